// Files in the order in which they joined, and a link's place among them. Internal to sync/attachments/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "sync/attachments/file_entry.h"

namespace syncline::attaching {

class Line {
 public:
  using Place = std::uint64_t;  // From 1 on.

  // Appends or removes an entry. One that is in the line keeps its place. Returns whether the line changed.
  bool set(Entry& entry, bool is_in) {
    const Place place = place_of(entry);
    if ((place != 0) == is_in) return false;
    if (is_in) {
      entries_.emplace(places_[&entry] = ++last_, &entry);
    } else {
      entries_.erase(place);
      places_.erase(&entry);
    }
    return true;
  }
  // Moves an entry to the end, if it is in the line.
  void renew(Entry& entry) {
    if (set(entry, false)) set(entry, true);
  }
  // Removes and returns the first entry, or returns null.
  Entry* take() {
    if (entries_.empty()) return nullptr;
    Entry* const first = entries_.begin()->second;
    set(*first, false);
    return first;
  }

  // Returns 0 if the entry isn't in the line.
  Place place_of(const Entry& entry) const {
    const auto found = places_.find(&entry);
    return found == places_.end() ? 0 : found->second;
  }
  bool has(const Entry& entry) const { return places_.contains(&entry); }
  std::size_t size() const { return entries_.size(); }
  const std::map<Place, Entry*>& all() const { return entries_; }

 private:
  std::map<Place, Entry*> entries_;
  std::map<const Entry*, Place> places_;  // Only for look-ups, because its order differs between runs.
  Place last_ = 0;
};

// Asks one peer about each file of a line. Its memory doesn't grow with the line.
class Canvass {
 public:
  static constexpr std::size_t unanswered_max = 64;

  explicit Canvass(const Line& line) : line_(line) {}

  bool has_room() const { return unanswered_.size() < unanswered_max; }
  bool has_next() const {
    return has_room() && line_.size() > 0 && (must_repeat_ || line_.all().rbegin()->first > passed_);
  }
  // Call it only if has_next().
  Entry& next() {
    auto found = line_.all().upper_bound(passed_);
    if (found == line_.all().end()) {
      must_repeat_ = false;
      found = line_.all().begin();
    }
    passed_ = found->first;
    return *found->second;
  }
  // Goes through the line once more, after its end.
  void repeat() { must_repeat_ = line_.size() > 0 && line_.all().begin()->first <= passed_; }

  void note_asked(const FileId& file) { unanswered_.insert(file); }
  void note_answered(const FileId& file) { unanswered_.erase(file); }
  // Returns whether the question about this entry is still to be asked or answered.
  bool is_open(const Entry& entry) const {
    return must_repeat_ || line_.place_of(entry) > passed_ || unanswered_.contains(entry.file());
  }

 private:
  const Line& line_;
  Line::Place passed_ = 0;
  bool must_repeat_ = false;
  std::set<FileId> unanswered_;
};

}  // namespace syncline::attaching
