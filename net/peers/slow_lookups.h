// Tells which of a node's running lookups are slow. A silent name server holds a lookup far longer than a
// dead address holds a dial, so a slow lookup gives its place to other dials.
//
// It only decides. It has no resolver and no clock; all times are from one monotonic clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace syncline {

class SlowLookups {
 public:
  using Milliseconds = std::chrono::milliseconds;

  explicit SlowLookups(Milliseconds patience) : patience_(patience) {}

  void handle_begun(const std::string& name, Milliseconds now) { running_[name] = now; }
  // The next lookup of this name is slow only after twice the time of this one, if that is longer.
  void handle_answer(const std::string& name, Milliseconds now) {
    if (const auto begun = running_.find(name); begun != running_.end()) took_[name] = now - begun->second;
  }
  void handle_ended(const std::string& name) {
    running_.erase(name);
    slow_.erase(name);
  }
  void forget(const std::string& name) { took_.erase(name); }

  // Finds the lookups that have become slow. Returns when the next one will, if any runs.
  std::optional<Milliseconds> tend(Milliseconds now) {
    std::optional<Milliseconds> next;
    for (const auto& [name, begun] : running_) {
      const auto took = took_.find(name);
      const Milliseconds due =
          begun + (took == took_.end() ? patience_ : std::max(patience_, 2 * took->second));
      if (due <= now) {
        slow_.insert(name);
      } else {
        next = std::min(next.value_or(due), due);
      }
    }
    return next;
  }

  // Both go by the last tend().
  bool contains(const std::string& name) const { return slow_.contains(name); }
  std::size_t size() const { return slow_.size(); }

 private:
  Milliseconds patience_;
  std::map<std::string, Milliseconds> running_;  // When each began.
  std::map<std::string, Milliseconds> took_;
  std::set<std::string> slow_;
};

}  // namespace syncline
