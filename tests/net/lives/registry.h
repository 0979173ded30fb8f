// What the instances of a service do without members: they confirm writes by hubs, and find each other by
// tags. It has the steps, their checks, and the part of the author that draws them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {

// Adds the steps of Registry to about half of the stories.
void add_registry_steps(Story& story, std::uint64_t seed);

class Registry {
 public:
  using TakeStep = std::function<void(const Step&)>;

  // `take_other` takes the steps of other subjects.
  Registry(Site& site, Ledger& ledger, Oracle& oracle, TakeStep take_other)
      : site_(site), ledger_(ledger), oracle_(oracle), take_other_(std::move(take_other)) {}

  // Returns false for the step of another subject.
  bool take(const Step& step);

 private:
  void confirm(Host& host, std::size_t hubs);
  // Returns the hubs that are in sync with the host, and that nothing keeps from answering it.
  std::set<const Host*> prompt_hubs(Host& host);
  void tag(Host& host);
  void fail_over(Host& device, const std::string& verb);
  void check_authors();
  void check_lists();

  Site& site_;
  Ledger& ledger_;
  Oracle& oracle_;
  const TakeStep take_other_;
  std::map<NodeTags, std::string> authors_;  // The store that has announced these tags.
};

}  // namespace syncline::lives
