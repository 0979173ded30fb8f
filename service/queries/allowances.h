// Limits the live queries of each caller, and the memory of the results that the daemon holds for it.
//
// Callers without a token count as one. Any thread may call this.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "query/rows.h"

namespace syncline::service {

class QueryAllowances {
 public:
  static constexpr std::size_t live_of_caller_max = 100;
  static constexpr std::size_t bytes_of_caller_max = std::size_t{256} << 20;
  static constexpr std::size_t bytes_max = std::size_t{1} << 30;

  // What a caller has taken. Its end gives that back, so the allowances must outlive it.
  using Share = std::shared_ptr<void>;

  // These throw a Refusal if the limit is reached.
  Share take_live(const std::string& caller);
  Share take_bytes(const std::string& caller, std::size_t bytes);

 private:
  struct Taken {
    std::size_t live = 0;
    std::size_t bytes = 0;
  };

  Share take(const std::string& caller, Taken more);

  std::mutex mutex_;
  std::map<std::string, Taken> by_caller_;
  std::size_t bytes_ = 0;
};

// Returns about how much memory a result takes.
std::size_t memory_of(const Rows& rows);

}  // namespace syncline::service
