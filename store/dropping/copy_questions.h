// Asks hubs whether they still have keyspaces, because their last reports may be from before their own drops.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "store/links/links.h"

namespace syncline {

class CopyQuestions {
 public:
  enum class Answer {
    none,
    in_doubt,  // The hub is dropping the keyspace, too, or is a member in doubt.
    keeps,
  };

  explicit CopyQuestions(Links& links) : links_(links) {}

  // Asks unless this link was asked before, and returns the answer so far. The link must have a session.
  Answer ask(const std::shared_ptr<LinkState>& link, const std::string& keyspace) {
    Session& hub = *link->session;
    std::uint64_t& number = numbers_[{link, keyspace}];
    if (number == 0) {
      number = hub.ask_version(keyspace).value_or(0);
      if (number != 0) links_.wake_later();
      return Answer::none;
    }
    if (hub.answer(keyspace, number)) return Answer::keeps;
    return hub.answer_even_in_doubt(keyspace, number) ? Answer::in_doubt : Answer::none;
  }

 private:
  Links& links_;
  std::map<std::pair<std::shared_ptr<LinkState>, std::string>, std::uint64_t> numbers_;
};

}  // namespace syncline
