// Reads the server-sent events of a daemon.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "service/cli/client.h"
#include "service/data/exact_json.h"

namespace syncline::service {

inline constexpr milliseconds silence_max{15'000};  // Three heartbeats.

// Collects the events of one connection, line by line.
class EventParser {
 public:
  // Calls `take` for each event that is complete: its data, with "event" and "cursor".
  void feed(std::string_view bytes, absl::FunctionRef<void(const Json&)> take) {
    for (const char byte : bytes) {
      if (byte != '\n') {
        line_ += byte;
        continue;
      }
      if (line_.empty()) take(std::exchange(event_, {}));
      if (line_.starts_with("event: ")) event_["event"] = line_.substr(7);
      if (line_.starts_with("id: ")) event_["cursor"] = line_.substr(4);
      if (line_.starts_with("data: ")) event_.update(parse_exact(line_.substr(6)));
      line_.clear();
    }
  }

 private:
  std::string line_;
  Json event_;
};

}  // namespace syncline::service
