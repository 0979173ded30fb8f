// Remembers since when a replica has seen each hidden edit of a keyspace, so that apps have time to show it.
//
// An edit's own time wouldn't do: many edits have none, and one that was made offline may arrive late.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/dot.h"

namespace syncline {

// The kind of the notes with these ages; see store/core/commit/told_store.h.
inline constexpr std::string_view hidden_edit_notes = "hidden";

class HiddenEditAges {
 public:
  using Time = std::chrono::seconds;  // Since 1970.
  static constexpr Time spared_for = std::chrono::hours(30 * 24);

  // Reads what to_bytes() has returned: for each edit its actor, and as varints its counter and the time.
  explicit HiddenEditAges(std::string_view bytes = {}) {
    for (ByteReader reader(bytes); reader.left() > 0;) {
      const auto actor = ActorId::from(reader.take(ActorId::size_bytes).value_or(""));
      const auto counter = reader.varint(), since = reader.varint();
      if (!actor || !counter || !since) break;
      edits_[{*actor, *counter}] = {Time(static_cast<Time::rep>(*since >> 63 == 0 ? *since : 0))};
    }
  }
  std::string to_bytes() const {
    std::string bytes;
    for (const auto& [dot, edit] : edits_) {
      put_varint(bytes.append(dot.actor.view()), dot.counter);
      put_varint(bytes, static_cast<std::uint64_t>(edit.since.count()));
    }
    return bytes;
  }

  // Notes that a walk has met the edit. Returns whether its time is over.
  bool meet(const Dot& dot, Time now) {
    const auto [at, is_new] = edits_.try_emplace(dot, Edit{std::max(now, Time(0))});
    has_changed_ = has_changed_ || is_new;
    at->second.is_met = true;
    return at->second.since <= now - spared_for;
  }
  // Forgets the edits that a walk over all documents hasn't met.
  void end_walk() {
    if (std::erase_if(edits_, [](const auto& each) { return !each.second.is_met; }) > 0) has_changed_ = true;
    for (auto& [dot, edit] : edits_) edit.is_met = false;
  }
  // Returns whether the time of some edit has ended after `before`, and by `now`.
  bool has_ended_between(Time before, Time now) const {
    return std::ranges::any_of(edits_, [&](const auto& each) {
      return each.second.since > before - spared_for && each.second.since <= now - spared_for;
    });
  }
  // Returns whether to_bytes() has changed since the last call.
  bool take_change() { return std::exchange(has_changed_, false); }

 private:
  struct Edit {
    Time since{0};
    bool is_met = false;  // By the running walk.
  };

  std::map<Dot, Edit> edits_;
  bool has_changed_ = false;
};

}  // namespace syncline
