// The deadlines of the keys in a copy of one keyspace. Such a key changes without a write.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace syncline {

class KeyDeadlines {
 public:
  void set(std::string_view path, std::chrono::seconds deadline) {
    erase(path);
    by_time_.emplace(deadline, by_path_.emplace(path, deadline).first->first);
  }
  void erase(std::string_view path) {
    const auto found = by_path_.find(path);
    if (found == by_path_.end()) return;
    by_time_.erase({found->second, path});
    by_path_.erase(found);
  }

  // Returns the paths of the keys that are over at one of these times, but not at the other.
  std::vector<std::string> between(std::chrono::seconds one, std::chrono::seconds other) const {
    std::vector<std::string> paths;
    for (auto each = by_time_.lower_bound({std::min(one, other) + std::chrono::seconds(1), {}});
         each != by_time_.end() && each->first <= std::max(one, other); ++each)
      paths.emplace_back(each->second);
    return paths;
  }

 private:
  std::map<std::string, std::chrono::seconds, std::less<>> by_path_;
  std::set<std::pair<std::chrono::seconds, std::string_view>> by_time_;  // Borrows the keys of `by_path_`.
};

}  // namespace syncline
