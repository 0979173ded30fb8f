// Marks a thread that reads an engine beside other threads, without a lock.
//
// Some const functions fill a cache. They assert that the mark isn't set, so a read that reaches one fails
// at once, and not only in a rare race. Internal to sync/ and store/.
#pragma once

#include "crdt/export.h"

namespace syncline {

class SYNCLINE_EXPORT SharedReadMark {
 public:
  // Sets the mark of this thread, until the object is destroyed.
  SharedReadMark();
  ~SharedReadMark();
  SharedReadMark(const SharedReadMark&) = delete;
  SharedReadMark& operator=(const SharedReadMark&) = delete;

  static bool is_set();
};

}  // namespace syncline
