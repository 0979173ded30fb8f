// The one answer to "healthy?": turns what a replica knows at one moment into findings.
//
// The level of a finding says whether this replica can do its job now. So what only one user's device does is
// a notice, and so is a fault that has ended.
//
// Internal to the library and service/. Use it on one thread, outside updates and reads.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "store/health/health_admin.h"
#include "store/health/voter_report.h"

namespace syncline {

// Why a keyspace needs attention.
struct SYNCLINE_EXPORT Trouble {
  // From the mildest to the worst.
  enum class Kind : std::uint8_t {
    receiving,  // A peer's state is arriving.
    behind,     // A connected peer has lacked a change for `patience` or longer.
    away,       // A hub that is away may lack changes.
    unheld,     // No connected hub holds the keyspace.
    stalled,    // A connected peer is neither equal nor advancing.
    paused,     // A peer's state can't be stored.
    refused,    // The hubs don't accept the changes of a device.
  };
  // On a busy replica, some change is always on its way.
  static constexpr std::chrono::seconds patience{2};

  Kind kind{};
  std::size_t peers = 0;  // How many peers lack changes.
  PeerLag lag{};          // The most changes that one of them lacks, and the oldest change that any lacks.

  void add(const Trouble& more);
};
using Troubles = std::map<std::string, Trouble, std::less<>>;

class SYNCLINE_EXPORT Diagnosis {
 public:
  // What the reader may see. An empty function allows everything.
  struct View {
    std::function<bool(std::string_view keyspace)> shows{};
    std::function<bool(const RefusedWork&)> shows_refusal{};
    // Returns the part of an error's text that a finding with this code may quote.
    std::function<std::string(Finding::Code, const std::string& detail)> quotes{};
  };

  // `replica` must outlive the diagnosis.
  Diagnosis(Replica& replica, View view);

  std::vector<Finding> take_findings();
  // Returns the keyspaces that need attention, without looking at all the others.
  Troubles troubles() const;
  // Returns reports on the agreed keyspaces that have voters or a rival order.
  const std::vector<VoterReport>& voters();
  // Returns the keyspaces that no connected hub holds, sorted.
  const std::vector<std::string>& unheld() const { return unheld_; }
  // On a device: returns the keyspaces with changes that no hub takes.
  const std::vector<Delivery>& undelivered() const { return undelivered_; }
  const HealthFacts& facts() const { return facts_; }

  // ---- for a FindingSource ----
  Replica& replica() const { return replica_; }
  bool shows(std::string_view keyspace) const { return !view_.shows || view_.shows(keyspace); }
  std::string quote(Finding::Code code, const std::string& detail) const {
    return view_.quotes ? view_.quotes(code, detail) : detail;
  }
  // The result lasts until the next call.
  Finding& add(Finding::Code code, Finding::Level level, std::string subject, std::string what,
               std::string remedy);

 private:
  using Code = Finding::Code;
  using Level = Finding::Level;

  bool has(Code code) const;
  void find_unheld();
  std::vector<std::string> connected_among(const std::vector<std::string>& stores) const;
  void check_voters();
  void explain_replaced_voters(const VoterReport& report, Finding& missing) const;
  // store_findings.cc
  void check_store(const FileHealth& file);
  void check_damage(const FileHealth& file);
  void check_past();
  void protect_good_copies(const FileHealth& file);
  // peer_findings.cc
  void check_joining();
  void check_doubts();
  void check_stalls();
  void check_deliveries();
  void check_refusals();
  void check_passes();
  void check_staleness();
  void check_groups();
  // member_findings.cc
  void check_clocks();
  void check_members();
  void check_writers();
  void check_ids();
  void check_rights();
  // file_findings.cc
  void check_file_room();
  void check_files();

  Replica& replica_;
  const View view_;
  const HealthFacts facts_;
  std::vector<Stall> stalls_;
  std::vector<RefusedWork> refused_;
  std::vector<Delivery> undelivered_;
  std::vector<Delivery> hindered_;  // On a device: the keyspaces with any other obstacle.
  std::vector<PassProgress> passes_;
  std::vector<std::string> unheld_;
  std::optional<std::vector<VoterReport>> voters_;
  std::vector<Finding> found_;
};

Finding hanging_disk_finding(std::chrono::milliseconds length);
// Returns the finding about a fault that has ended, or nothing if the notice tells of none.
SYNCLINE_EXPORT std::optional<Finding> past_fault_of(const Notice& notice);
// Returns a phrase about the stalls of one peer, such as `has changes in "shop" that this hub has lost`.
SYNCLINE_EXPORT std::string stall_text(std::span<const Stall> stalls);
// Return one sentence with the keyspace and the reason.
SYNCLINE_EXPORT std::string refusal_text(const Delivery& refused);
SYNCLINE_EXPORT std::string refusal_text(const RefusedWork& refused);

}  // namespace syncline
