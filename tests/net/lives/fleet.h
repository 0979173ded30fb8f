// The steps and checks of clusters with relays: lives of 13 to 40 instances.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {

// The seeds from here to 999,999,999 give lives of fleets.
inline constexpr std::uint64_t first_fleet_seed = 900'000'000;

Story make_fleet_story(std::uint64_t seed);

class Fleet {
 public:
  using TakeStep = std::function<void(const Step&)>;

  // `take_other` takes the steps of other subjects.
  Fleet(Site& site, Ledger& ledger, Oracle& oracle, TakeStep take_other)
      : site_(site), ledger_(ledger), oracle_(oracle), take_other_(std::move(take_other)) {}

  // Returns false for the step of another subject.
  bool take(const Step& step);

 private:
  enum class Role { relay, follower };

  // Returns the running hubs with this role, in the order of their names. Outsiders have none.
  std::vector<Host*> all_of(Role role);
  std::vector<Host*> instances();
  void take_on_each(Role role, const Step& step);
  void cut_off_from_first_relay(Role role, std::size_t count);
  Step start_next();
  void grow(std::size_t size);
  void shrink(std::size_t size, const std::string& verb);
  void replace_all(std::size_t batch);

  void check_lists();
  void check_shape();
  void check_pushes();
  void check_own_writes();
  void check_confirm(std::size_t hubs);
  void check_marks();
  void check_expiry();
  // fleet_promises.cc
  void check_rights();
  void check_presence();
  void check_files();
  void check_agreement();
  void check_waits();
  void check_confirm_by_all();
  void check_hand_over();

  Site& site_;
  Ledger& ledger_;
  Oracle& oracle_;
  const TakeStep take_other_;
  std::size_t started_ = 0;
};

}  // namespace syncline::lives
