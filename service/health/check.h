// One claim about a daemon, with its evidence and with what speaks against it.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "service/daemon/evidence.h"
#include "service/status/findings.h"

namespace syncline::service {

struct Claim {
  std::string name;                    // Also the subject of its evidence.
  std::string text;                    // Such as "the store takes writes".
  std::chrono::milliseconds patience;  // How long the claim holds without new evidence.
  std::string advice;                  // What to do after that.
};

class Check {
 public:
  // Adds a finding if the evidence is too old, and none of `findings` explains that.
  Check(Claim claim, const Evidence::Ages& ages, std::vector<Remark> findings);

  const Claim& claim() const { return claim_; }
  std::optional<std::chrono::milliseconds> age() const { return age_; }
  const std::vector<Remark>& findings() const { return findings_; }
  // Returns whether no finding is a warning or an error.
  bool is_well() const;

 private:
  Claim claim_;
  std::optional<std::chrono::milliseconds> age_;
  std::vector<Remark> findings_;
};

}  // namespace syncline::service
