// Takes the result of a wait that has a completion.
#pragma once

#include <future>
#include <memory>
#include <string>

#include "store/pending.h"
#include "tests/support/eventually.h"

namespace syncline::test {

class WaitAnswer {
 public:
  Completion<void> completion() const {
    return [given = given_](const Result<void>& result) {
      given->set_value(result ? "ok" : name(result.error().code));
    };
  }
  // Returns "ok" or the name of the error. Returns "open" if the completion doesn't run within `limit`.
  std::string get(milliseconds limit = patience) const {
    return taken_.wait_for(limit) == std::future_status::ready ? taken_.get() : "open";
  }

 private:
  std::shared_ptr<std::promise<std::string>> given_ = std::make_shared<std::promise<std::string>>();
  std::shared_future<std::string> taken_ = given_->get_future();
};

}  // namespace syncline::test
