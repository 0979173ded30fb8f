// Decides which waiting changes can pass those that must be set aside. Internal to sync/.
#pragma once

#include <vector>

#include "sync/refused/waiting_changes.h"

namespace syncline {

struct Triage {
  // `is_aside` says for each change whether it can't be kept in any case. Also sets aside each change that
  // - writes at or below a container of a document that an earlier such change has written or removed;
  // - shares a text, a list, a counter that was reset, or a value without a stamp with such a change;
  // - changes a bounded counter, whose rights belong to its actor.
  static Triage of(const Changes& changes, std::vector<bool> is_aside);

  Changes kept;
  Changes aside;
  // What the kept changes would have removed themselves, if the others had never been made.
  RemovedDots owed;
};

}  // namespace syncline
