#include "service/daemon/prober.h"

#include <algorithm>
#include <string>
#include <utility>

#include "fmt/core.h"
#include "net/grants/grant_service.h"
#include "service/daemon/daemon.h"
#include "service/daemon/restore_steps.h"
#include "store/core/keyspaces/keyspace_admin.h"

namespace syncline::service {

using namespace std::chrono_literals;

std::chrono::milliseconds Prober::now() const { return daemon_.replica.now().monotonic; }

void Prober::tick() {
  probe_peers();
  probe_bridges();
  const auto probe_others = [this] {
    probe_store();
    review_deletions(daemon_);
    probe_files();
    probe_grants();
  };
  if (now() >= others_due_ && worker_.run(probe_others)) others_due_ = now() + 10s;
}

void Prober::probe_peers() {
  const HealthAdmin health(daemon_.replica);
  health.tend();
  const std::optional<std::chrono::milliseconds> looked_at = health.looked_at();
  if (!looked_at || std::exchange(looked_at_, looked_at) == looked_at) return;
  evidence_.note_verified("peers", *looked_at);
  note_devices_with_more(daemon_);
}

void Prober::probe_store() {
  if (KeyspaceAdmin(daemon_.replica).await_disk()) evidence_.note_verified("store", now());
  const FileHealth health = daemon_.replica.health();
  if (std::exchange(scrubs_, health.scrubs) != health.scrubs || health.pages == 0)
    evidence_.note_verified("data", now());
  evidence_.note_state("data", std::to_string(health.pages_checked), now());
}

void Prober::probe_files() {
  std::uint64_t open = 0;
  std::uint64_t bytes = 0;
  for (const AttachmentReport& each : daemon_.replica.files().reports()) {
    const std::uint64_t lacking = each.lacking - std::min(each.awaited, each.lacking);
    const std::uint64_t waiting = each.unsent + each.fetching + lacking + each.only_here + each.damaged;
    open += waiting;
    if (waiting > 0) bytes += each.bytes;
  }
  const bool is_surveyed = now() - daemon_.replica.files().surveyed_at().value_or(now()) < 48h;
  if (open == 0 && is_surveyed) evidence_.note_verified("files", now());
  evidence_.note_state("files", fmt::format("{} {}", open, bytes), now());
}

// Connected voters may still be unable to decide, so this asks them.
void Prober::probe_grants() {
  const auto hub = daemon_.grants();
  if (!hub || hub->report().state != GrantReport::State::current)
    return evidence_.note_verified("voters", now());
  if (now() < grants_due_) return;
  const bool has_decided = hub->check_deciding(3s).has_value();
  if (has_decided) evidence_.note_verified("voters", now());
  grants_due_ = now() + (has_decided ? 300s : 30s);
}

void Prober::probe_bridges() {
  for (const BridgeReport& report : daemon_.bridges.reports()) {
    const std::string subject = "bridge " + report.bridge->name;
    const bool runs = report.state == BridgeReport::State::running;
    std::string work = std::to_string(report.pulse);
    for (const auto& [name, count] : report.counts)
      if (name != "failures") work += fmt::format(" {}", count);
    // The other states have findings of their own, and their time must not count afterwards.
    if (!runs && report.state != BridgeReport::State::starting) work = std::to_string(now().count());
    const bool has_advanced = evidence_.note_state(subject, std::move(work), now());
    // Another hub's bridge is that hub's to prove.
    if (!report.is_here && !report.hub.empty()) {
      evidence_.note_verified(subject, now());
    } else if (runs && (report.age || has_advanced)) {
      evidence_.note_verified(subject, now() - report.age.value_or(0ms));
    }
  }
}

}  // namespace syncline::service
