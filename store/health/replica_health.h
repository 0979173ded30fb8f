// The one judge of a replica: whether it is in sync, ready and healthy. docs/operate/health.md explains the
// questions.
//
// This part keeps what needs time or links to be judged. A Diagnosis turns it into findings. A device's
// delivery reads the same results, so the two can't contradict each other.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "store/attachments/file_connector.h"
#include "store/core/access/app_gate.h"
#include "store/core/commit/scrubbed_file.h"
#include "store/health/finding_log.h"
#include "store/health/health_admin.h"
#include "store/health/id_census.h"
#include "store/health/joining.h"
#include "store/health/lasting_copies.h"
#include "store/health/peer_progress.h"
#include "store/health/peer_reach.h"
#include "store/health/shared_doubts.h"
#include "store/health/summary_judge.h"
#include "store/health/sync_point.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline {

class ReplicaHealth final : public HealthViewer {
 public:
  using Millis = std::chrono::milliseconds;

  // Must outlive the engine.
  ReplicaHealth(Engine& engine, const ScrubbedFile& file, const FileConnector& files, Links& links,
                OpenWaits& waits, AppGate& app_gate, ReplicaLog& log);

  // ---- events; wake the links afterwards ----
  // Looks at what is due. Call it after a link has worked.
  void handle_work(const Session& session, Time now);
  // Call the first before a link's session ends, and the second afterwards.
  void handle_closing(const Session& session);
  void handle_closed(Time now);
  void handle_notice(const Notice& notice, Time now);
  // Looks at the store and at all links if that is due.
  void look_if_due(Time now);
  // Takes what a transport knows. Nothing means that it has ended.
  void set_surroundings(const NodeName& node, std::optional<Surroundings> around, Time now);
  void add_source(std::weak_ptr<FindingSource> source);

  // ---- in sync? ----
  SyncPoint::Facts sync_facts() { return {engine_, links_, joining_, transports_}; }
  // A blocking wait goes on with the probes of one that has just timed out on its thread, because callers
  // wait in slices that may be shorter than a round trip.
  void keep_probes(SyncPoint::Probes probes);
  SyncPoint::Probes take_probes();
  SummaryJudge& summary_judge() { return summary_judge_; }
  const LastingCopies& lasting_copies() const { return lasting_copies_; }

  // ---- ready? ----
  Joining& joining() { return joining_; }
  // See Joining::bootstrap().
  bool bootstrap(Time now);
  void handle_failed_start(Error why) { failed_start_ = std::move(why); }
  // Fails with `no_peer` if no transport runs, although the replica needs one to get its cluster's data.
  Result<void> check_transport() const;
  // Fails with `storage` if the database, its log or the folder of attached files is gone.
  Result<void> check_store();

  // ---- healthy? ----
  const Transports& transports() const { return transports_; }
  SharedDoubts& doubts() { return doubts_; }
  PeerReach& reach() { return reach_; }
  FindingLog& finding_log() { return finding_log_; }
  IdCensus& id_census() { return id_census_; }
  std::vector<Stall> stalls() const { return progress_.stalls(); }
  const std::vector<Staleness>& staleness() const { return progress_.staleness(); }
  // Forgets which devices had more when they left.
  void forget_unlinked() { progress_.forget_unlinked(); }
  // Returns the last notice of each kind, if it came within an hour.
  std::vector<Notice> recent_notices(Time now) const;
  bool has_had(Notice::Kind kind) const { return notices_.contains(kind); }
  const std::vector<std::weak_ptr<FindingSource>>& sources() const { return sources_; }
  // Returns the keyspaces that have had half of the writers that a link allows, with their numbers.
  const std::map<std::string, std::size_t>& crowded_keyspaces();
  // Returns when all links were last looked at.
  std::optional<Millis> looked_at() const { return looked_at_; }
  std::optional<Obstacle> obstacle_in(const KeyspaceState& keyspace) const override;

 private:
  // running <-> damaged: pages with unknown content were found. gone: check_store() fails.
  enum class Store { running, damaged, gone };
  template <class T>
  struct Dated {
    Millis at{0};
    T value;
  };

  void tend_joining(Time now);
  void handle_settled();
  std::size_t look_at_links(Time now);
  bool has_other_obstacle(const std::string& keyspace, Time now) const;
  std::set<std::string> stalled_at_all_hubs() const;

  Engine& engine_;
  const ScrubbedFile& file_;
  const FileConnector& files_;
  Links& links_;
  OpenWaits& waits_;
  AppGate& app_gate_;
  Transports transports_;
  PeerProgress progress_;
  Joining joining_;
  SharedDoubts doubts_{engine_, links_, transports_, joining_};
  std::optional<Error> failed_start_;  // Until a transport begins.
  bool has_had_link_ = false;
  LastingCopies lasting_copies_;
  PeerReach reach_{links_, transports_};
  FindingLog finding_log_;
  Store store_ = Store::running;
  std::set<std::string> stalled_;  // On a device: keyspaces in which no hub is equal or advancing.
  std::map<std::string, std::size_t> crowded_;
  std::uint64_t counted_until_ = 0;  // For Engine::for_each_changed().
  Millis look_at_{0};
  std::optional<Millis> looked_at_;
  std::map<Notice::Kind, Dated<Notice>> notices_;
  std::map<std::thread::id, Dated<SyncPoint::Probes>> probes_;
  std::vector<std::weak_ptr<FindingSource>> sources_;
  SummaryJudge summary_judge_{engine_, links_, files_, transports_};
  IdCensus id_census_{engine_};
};

}  // namespace syncline
