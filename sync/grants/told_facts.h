// What hubs have told this replica and it needs offline, such as its roles. The replica stores these facts.
//
// Internal to sync/ and store/.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace syncline {

class ToldFacts {
 public:
  using All = std::map<std::string, std::string, std::less<>>;

  // Returns an empty text if there is no such fact. The view is valid until the fact changes.
  std::string_view find(std::string_view key) const {
    const auto found = facts_.find(key);
    return found == facts_.end() ? std::string_view() : found->second;
  }
  // Empty bytes erase the fact. Returns whether it has changed.
  bool set(std::string_view key, std::string_view bytes) {
    if (find(key) == bytes) return false;
    const std::string& kept = *changed_.emplace(key).first;
    unsaved_.insert(kept);
    if (bytes.empty()) {
      facts_.erase(kept);
    } else {
      facts_[kept] = bytes;
    }
    ++revision_;
    return true;
  }
  const All& all() const { return facts_; }
  // Grows with each change, and with restore().
  std::uint64_t revision() const { return revision_; }

  // ---- for the store ----
  void restore(All stored) {
    facts_ = std::move(stored);
    ++revision_;
  }
  bool has_unsaved() const { return !unsaved_.empty(); }
  std::set<std::string> take_unsaved() { return std::exchange(unsaved_, {}); }
  void note_failed_commit() { unsaved_ = changed_; }

 private:
  All facts_;
  std::set<std::string> changed_;  // Since the replica was opened.
  std::set<std::string> unsaved_;
  std::uint64_t revision_ = 0;
};

}  // namespace syncline
