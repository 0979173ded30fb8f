// What a bad disk, or a careless hand, does to the files of a host.
#pragma once

#include "tests/net/lives/crew.h"

namespace syncline::lives {

class DiskFaults {
 public:
  DiskFaults(Site& site, Ledger& ledger, Oracle& oracle, Crew& crew)
      : site_(site), ledger_(ledger), oracle_(oracle), crew_(crew) {}

  // Deletes the attached files of a host that runs.
  void lose_files(Host& host);
  // Deletes the database of a host that runs.
  void lose_database(Host& host);
  // Changes some bytes of a value, while the host restarts.
  void damage_value(Host& host);
  // Writes a value, and lets peers get it. The disk then loses that write of its page, while the host
  // restarts.
  void lose_write(Host& host);
  // Writes a key again that lose_write() has set back.
  static void overwrite(Host& host);

 private:
  Site& site_;
  Ledger& ledger_;
  Oracle& oracle_;
  Crew& crew_;
  int lost_writes_ = 0;
};

}  // namespace syncline::lives
