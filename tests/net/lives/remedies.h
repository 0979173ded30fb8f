// An operator who reads the findings of all replicas, and does what their remedies say.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "tests/net/lives/crew.h"

namespace syncline::lives {

class Remedies {
 public:
  Remedies(Site& site, const Ledger& ledger, Oracle& oracle, Crew& crew)
      : site_(site), ledger_(ledger), oracle_(oracle), crew_(crew) {}

  // Call it again and again, and only while each host that is off is gone for good. A remedy that may give up
  // data is followed only after its finding has lasted for a while.
  void follow();

 private:
  // Each returns whether it has done something.
  bool follow(Host& host, const Finding& finding, bool has_lasted);
  bool bootstrap_if_none_is_ready(Host& host);
  void replace(Host& hub);
  bool add_lasting_hub(const std::string& name);
  bool forget_if_gone(const std::string& address);
  bool forget_gone_hubs(Host& host);
  bool correct_seeds(Host& host);
  bool remove_gone_members(Host& host);
  bool mend_voters(Host& host, bool has_lasted);
  bool mend_data(Host& host, const Finding& finding);
  bool restore(Host& host);
  bool empty_disk(Host& host);
  bool adopt_devices();

  Site& site_;
  const Ledger& ledger_;
  Oracle& oracle_;
  Crew& crew_;
  std::map<std::pair<std::string, Finding::Code>, Micros> first_seen_;  // By store and code.
  std::map<std::string, Micros> forgotten_at_;                          // By address.
};

}  // namespace syncline::lives
