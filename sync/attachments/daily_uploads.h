// Counts the bytes of each name, for a day from its first upload. Internal to sync/attachments/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "sync/attachments/file_entry.h"

namespace syncline::attaching {

class DailyUploads {
 public:
  std::uint64_t of(std::string_view name, Millis now) const {
    const auto found = days_.find(name);
    return found != days_.end() && now < found->second.end ? found->second.bytes : 0;
  }
  void add(std::string_view name, std::uint64_t bytes, Millis now) {
    if (name.empty()) return;
    Day& day = days_[std::string(name)];
    if (day.end <= now) day = {now + std::chrono::hours(24), 0};
    day.bytes += bytes;
  }
  void refund(std::string_view name, std::uint64_t bytes) {
    if (const auto found = days_.find(name); found != days_.end())
      found->second.bytes -= std::min(bytes, found->second.bytes);
  }
  void forget_past(Millis now) {
    std::erase_if(days_, [now](const auto& each) { return each.second.end <= now; });
  }

 private:
  struct Day {
    Millis end = Millis::min();
    std::uint64_t bytes = 0;
  };

  std::map<std::string, Day, std::less<>> days_;
};

}  // namespace syncline::attaching
