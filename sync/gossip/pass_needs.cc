#include "sync/gossip/pass_needs.h"

#include <algorithm>

namespace syncline {

void PassNeeds::want_repair(Millis pause_min) {
  repair_wanted_ = true;
  repair_pause_ = std::max(repair_pause_, pause_min);
}

void PassNeeds::begin_repair(Millis now) {
  repair_wanted_ = false;
  repair_at_ = now + repair_pause_;
  repair_pause_ = std::min(repair_pause_ * 2, pause_max);
}

void PassNeeds::begin_mending(Millis now, Millis pause_min) {
  mend_pause_ = std::max(std::min(mend_pause_ * 2, pause_max), pause_min);
  mend_at_ = now + mend_pause_;
}

void PassNeeds::set_merged() {
  misses_ = 0;
  needs_all_ = false;
}

}  // namespace syncline
