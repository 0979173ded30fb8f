// The end of a life. All faults end, and the operator follows each remedy. All replicas must then become
// ready, equal and healthy. The operator of a life with the default options reads no finding.
#pragma once

#include <optional>

#include "tests/net/lives/crew.h"

namespace syncline::lives {

class Ending {
 public:
  Ending(Site& site, const Ledger& ledger, Oracle& oracle, Crew& crew)
      : site_(site), ledger_(ledger), oracle_(oracle), crew_(crew) {}

  // With `has_successor`, a new hub has started since the last one has ended. Unless a lasting hub is gone,
  // doubt must then end by itself.
  void run(bool has_successor);

 private:
  void end_faults();
  void await_equality();
  void await_end_of_doubt();
  void scrub_damaged();
  // Return what is still wrong.
  std::optional<Violation> find_trouble();
  std::optional<Violation> find_difference(Host& hub, Host& other);

  Site& site_;
  const Ledger& ledger_;
  Oracle& oracle_;
  Crew& crew_;
};

}  // namespace syncline::lives
