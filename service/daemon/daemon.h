// The parts of a running service, as the handlers of requests see them. Any thread may call each part.
#pragma once

#include "service/access/gate.h"
#include "service/access/write_quotas.h"
#include "service/bridges/bridges.h"
#include "service/daemon/lent_leases.h"
#include "service/daemon/prober.h"
#include "service/daemon/rules_in_use.h"
#include "service/daemon/small_writes.h"
#include "service/daemon/write_gate.h"
#include "service/events/journals.h"
#include "service/http/server.h"
#include "service/http/workers.h"
#include "service/options/service_options.h"
#include "service/queries/allowances.h"
#include "service/queries/catalog.h"
#include "service/queries/turns.h"
#include "service/status/findings.h"
#include "service/status/marks.h"
#include "service/status/trends.h"
#include "store/core/async/shared_replica.h"
#include "store/expiry.h"
#include "sync/names/names.h"

namespace syncline {
class GrantAnswerer;
}

namespace syncline::service {

// Returns whether a keyspace belongs to Syncline itself.
inline bool is_reserved(std::string_view keyspace) {
  return keyspace.starts_with("syncline.") || has_votes(keyspace);
}

struct Daemon {
  // How long a request waits for the first sync.
  static constexpr std::chrono::seconds data_patience{3};

  Daemon(Replica& its_replica, ServiceOptions its_options);

  // Does the chores. Call it once a second.
  void tick();
  // Moves the replica's new notices to `notices`.
  void take_notices();
  // Fails with the reason while the daemon has no data of its cluster yet, takes no writes, leaves or stops.
  Result<void> check_ready();
  // Waits until this hub has had its first sync. Fails with `no_peer` at the deadline, on the monotonic
  // clock.
  Result<void> await_data(std::chrono::milliseconds deadline);
  // Like Replica::offered(), but first visits the hubs that are apart. May wait for two ticks.
  std::vector<std::string> offered() const;
  // See Service::reload().
  Result<void> reload();
  // Returns why the last reload has failed, or an empty text.
  std::string reload_failure() const;
  // Returns a warning for each role in use that the file of the rules lacks now. Fails if that file is wrong.
  Result<std::vector<std::string>> lost_roles() const;
  void log_lost_roles() const;
  // Begins a search for references if an earlier run had attached files, and this one knows of none.
  void look_for_lost_files();
  // Returns the options for `node`. Without a certificate, the node takes no tokens, and only the gate does.
  NodeOptions node_options() const;
  // Returns what is suspicious about the policy, the tokens, the keys and the certificates in use.
  std::vector<std::string> file_warnings() const;
  // Logs warnings of the gate, unless the node reads the same files and logs them.
  void log_for_gate(const std::vector<std::string>& warnings);
  // Fails if the rules are wrong, or cover the keyspace of a mirror.
  Result<void> start_expiry();
  // Returns null unless keys of this keyspace can expire.
  const Expiry* expiry_of(std::string_view keyspace) const;
  // Lets the grants follow the roles in the rules, also if only the gate reads those.
  Result<void> use_roles();
  // Returns null unless this is a hub with grants.
  std::shared_ptr<GrantService> grants() const;
  // Like grants(), but a hub with logins always has one.
  std::shared_ptr<GrantAnswerer> grant_answerer() const;
  // Hands the data over, ends the membership, and asks for the stop. On error, the daemon goes on. Returns
  // what is lost, which is nothing without `force`. Fails with `aborted` once `is_cancelled` returns true.
  Result<std::vector<LastCopy>> begin_leaving(std::chrono::milliseconds timeout, LeaveOptions chosen,
                                              const std::function<bool()>& is_cancelled);
  // Answers the running requests, which takes at most three seconds. Then hands the data over.
  void stop();

  const SharedReplica shared;  // Makes the daemon's watchers and completions run at once.
  Replica& replica = *shared;
  const ServiceOptions options;
  std::atomic<bool> leaves = options.node.ephemeral;
  std::atomic<bool> ends_waits = false;  // Requests must stop waiting, because the daemon stops.
  std::atomic<bool> lacks_data = false;  // Requests for data must call await_data().
  Gate gate;
  WriteQuotas quotas;
  Journals journals;
  Census census;
  Marks marks;
  Marks marks_of_users;  // Apart, so that users can't displace the marks of operators.
  Trends trends;
  RecentNotices notices;
  LentLeases leases;
  RulesInUse write_rules{replica, options};
  TableCatalog catalog{replica, options};
  QueryAllowances query_allowances;
  std::optional<Node> node;  // BackupApi has neither a node nor a server.
  std::optional<Expiry> expiry;
  Bridges bridges;
  std::unique_ptr<HttpServer> server;  // Its streams use the parts above.
  // Separate groups keep long waits from holding up short ones. Callers that wait for a key must not hold up
  // its release.
  Workers disk_workers{4, 1'024};
  Workers read_workers{4, 1'024};
  SmallWrites small_writes;
  Workers waiting_workers{256, 256};
  Workers key_workers{256, 256};
  Workers file_workers{16, 4'096};
  Workers early_workers{4, 1'024};  // Their requests wait for the first sync.
  QueryTurns query_turns;
  Prober prober{*this, replica.now().monotonic};
  WriteGate writes;
  std::mutex leaving;  // Held by begin_leaving().

 private:
  Result<void> read_files_again();

  mutable std::mutex reload_mutex_;
  std::string reload_failure_;
};

}  // namespace syncline::service
