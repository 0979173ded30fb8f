// Tracks which keys of a keyspace have readers. The journal encodes changes only for these keys.
//
// Any thread may call it, also under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <mutex>
#include <string>
#include <string_view>

#include "sync/prefix_map.h"

namespace syncline::service {

class Listeners {
 public:
  // What the readers need of a key that changed. Each includes those before it.
  enum class Need {
    nothing,
    little,     // A reader left and may return: the edits, and the value if it is small.
    all_edits,  // Like `edits`, but those of sets and maps also describe a change.
    edits,      // The value only if no edits describe the change.
    value,
  };
  // Of so many prefixes, it remembers that their readers left.
  static constexpr std::size_t left_max = 1'024;

  // `need` is at least `all_edits`.
  void join(const std::string& prefix, Need need);
  // Takes back one join(). The prefix needs `little` until expire() gets a time behind `until`.
  void leave(const std::string& prefix, Need need, std::chrono::milliseconds until);
  void expire(std::chrono::milliseconds now);

  Need need_of(std::string_view key) const;

 private:
  struct Readers {
    std::size_t of_values = 0;
    std::size_t of_edits = 0;
    std::size_t all = 0;
    std::chrono::milliseconds until{0};
  };

  mutable std::mutex mutex_;
  PrefixMap<Readers> prefixes_;
  std::size_t left_ = 0;  // How many of them have no reader.
};

}  // namespace syncline::service
