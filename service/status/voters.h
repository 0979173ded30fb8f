// Finds out whether the voters of agreed keyspaces can decide, and says in words why not.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "net/node.h"
#include "service/status/findings.h"

namespace syncline::service {

// The voters of one keyspace, as this daemon sees them.
class VoterReport {
 public:
  // A call that waited in vain counts for this long, unless something is decided sooner.
  static constexpr std::chrono::minutes stall_time{1};

  // What this daemon knows about its cluster.
  struct View {
    std::chrono::milliseconds now{0};  // On the monotonic clock.
    std::vector<std::string> stores;   // Of all nodes that are known to be connected, sorted.
    bool is_device = false;            // A device sees only its own hubs.
    bool has_link = false;
  };
  enum class Reach { connected, away, silent, unknown };

  VoterReport(std::string keyspace, Voting voting, const View& view);

  const std::string& keyspace() const { return keyspace_; }
  const Voting& voting() const { return voting_; }
  // Returns how each of voting().voters is.
  const std::vector<Reach>& reach() const { return reach_; }
  std::size_t count(Reach reach) const;
  bool is_voter() const;
  // Returns false if a majority is known to be missing, or if a call has just waited in vain.
  bool can_decide() const { return has_majority() && !is_stalled_; }
  // Appends what is wrong.
  void diagnose(std::vector<Finding>& findings) const;

 private:
  bool has_majority() const;
  bool has_lost_vote() const;
  void diagnose_majority(std::vector<Finding>& findings) const;

  std::string keyspace_;
  Voting voting_;
  std::vector<Reach> reach_;
  bool is_stalled_;
  bool is_device_;
};

// Reports on the agreed keyspaces that `shows` accepts and that have voters or a rival order. Returns at most
// Census::keyspaces_max reports, and prefers those with findings.
std::vector<VoterReport> report_voters(const Replica& replica, const Node& node,
                                       const std::function<bool(std::string_view)>& shows);

// Appends a finding for each keyspace in which this device has had votes for long that no linked hub has.
void diagnose_stranded_votes(Replica& replica, const Node& node, const std::vector<VoterReport>& reports,
                             std::vector<Finding>& findings);

}  // namespace syncline::service
