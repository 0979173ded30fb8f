// Says when the other hubs shall push nothing in one keyspace, because a pass brings the same data.
//
// On a narrow link, pushes beside a pass would take its room, and most of them would wait in vain for what
// the pass brings. The replica would then be behind again at the end of each pass. So pushes are suspended:
//
// 1. Before a pass, while the links drain. What was on its way then needn't come by the pass, too.
// 2. During a pass that follows such a wait, or that takes long.
// 3. For a moment after a long pass, because the next one will follow.
//
// Each link follows this with its PushControl. No data depends on it, only speed.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <vector>

#include "sync/pass/pass_slot.h"

namespace syncline {

class Suspension {
 public:
  using Millis = std::chrono::milliseconds;
  // A link on which pushes may still be on their way. It counts while its owner keeps it.
  struct Draining {
    const PassBorrower& link;
    Millis since;
  };

  // ---- before a pass ----
  // Suspends the pushes of all links while the result lives, but at most until this time.
  std::shared_ptr<const void> drain(Millis until) {
    drain_until_ = std::max(drain_until_, until);
    return askers_;
  }
  bool is_draining(Millis now) const { return askers_.use_count() > 1 && now < drain_until_; }
  void add(const std::shared_ptr<const Draining>& link) {
    std::erase_if(links_, [](const auto& each) { return each.expired(); });
    links_.push_back(link);
  }
  // Returns whether pushes are still arriving. A link that is silent has none in its queue. One that takes
  // longer than `patience` is probably slow by itself, and then doesn't hinder the others.
  bool awaits_pushes(Millis patience, Millis now) const {
    return std::ranges::any_of(links_, [patience, now](const std::weak_ptr<const Draining>& each) {
      const auto draining = each.lock();
      return draining != nullptr && now < draining->since + patience &&
             now < draining->link.heard() + silence_max;
    });
  }

  // ---- during a pass, and after it ----
  void cover_pass() { covers_pass_ = true; }
  // Notes that the slot has another pass or none. The suspension lasts until this time.
  void end_pass(Millis until) {
    covers_pass_ = false;
    until_ = until;
  }

  bool is_on(const PassSlot& slot, Millis now) const {
    return is_draining(now) || now < until_ || (covers_pass_ && !slot.is_free());
  }

 private:
  static constexpr Millis silence_max{1'000};

  const std::shared_ptr<const void> askers_ = std::make_shared<char>();
  Millis drain_until_ = Millis::min();
  std::vector<std::weak_ptr<const Draining>> links_;
  bool covers_pass_ = false;
  Millis until_ = Millis::min();
};

}  // namespace syncline
