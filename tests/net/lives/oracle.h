// Knows each write and each store, and checks what public calls claim. README.md has its table.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/net/lives/ledger.h"
#include "tests/net/lives/site.h"
#include "tests/net/lives/verdict.h"

namespace syncline::lives {

class Oracle {
 public:
  // Site::lag() comes on top of these times.
  //
  // Health must be true once the world has been unchanged for this long.
  static constexpr std::chrono::seconds health_time{30};
  // A new replica must have loaded after this time, unless its hub reports a fault.
  static constexpr std::chrono::seconds load_time{75};

  // Nodes have found each other after this time.
  static constexpr std::chrono::seconds finding_time{25};

  // How a copy goes.
  struct Parting {
    Host* host;
    std::string call;  // Such as "leave".
    Writes writes;     // What it had at the call.
  };

  Oracle(Site& site, const Ledger& ledger) : site_(site), ledger_(ledger) {}

  const Verdict& verdict() const { return verdict_; }
  void report(const std::string& check, const std::string& detail);

  // ---- what happens ----
  // Reads all replicas that run. Checks that none has lost a write, and that no key has expired early.
  void observe();
  // Call observe() before the start.
  void handle_start(Host& host, bool is_restored);
  // Notes that the host is about to be closed, and started again at once.
  void handle_restart(Host& host);
  void handle_link(const Host& host, const std::string& peer_store) {
    copy_of(host).greeted.try_emplace(peer_store, site_.world().age());
  }
  void handle_unready(const Host& host) { copy_of(host).unready_at = site_.world().age(); }
  void handle_bootstrap(const Host& host) { copy_of(host).was_bootstrapped = true; }
  // Notes that the operator or the world has changed something.
  void handle_change() { changed_at_ = moved_at_ = site_.world().age(); }
  // Notes a fault that changes no hub's reach.
  void handle_hiccup() { changed_at_ = site_.world().age(); }
  // Notes that the host's store may lose writes from now on.
  void handle_damage(const Host& host) { copy_of(host).is_damaged = true; }
  // Notes that the replica has given up data on request.
  void handle_drop(Host& host);
  // Notes that hubs need not miss the store any more, because it has left or was forgotten.
  void handle_retired(const std::string& store) { retired_.insert(store); }

  // ---- what is known ----
  bool was_ready(const Host& host) { return copy_of(host).when_ready.has_value(); }
  // Returns whether any replica has ever been ready.
  bool has_cluster_begun() const;
  bool is_damaged(const Host& host) { return copy_of(host).is_damaged; }
  const Ledger& ledger() const { return ledger_; }
  // Reads the replica. Returns what it has, with what it has set aside.
  Writes look_at(Host& host);
  // Like look_at(), for a call that asks no hub to read its copy. Leaves out what a peer's disk has lost
  // unnoticed, because only unequal digests could show that.
  Writes look_trustingly_at(Host& host);
  // Returns whether the store is in some memory or on some disk.
  bool exists(const std::string& store) const;

  // ---- claims ----
  // Asks each new replica whether it is ready. observe() does so, too.
  void check_ready();
  // Call the next seven after the success.
  void check_backup(Host& host);
  // None of these hosts counts as another copy.
  void check_partings(const std::vector<Parting>& partings);
  // A hub in memory has stopped without an error, while it was linked to a hub that stays.
  void check_stop_in_memory(const Parting& parting);
  // The wait for sync has begun after these writes.
  void check_delivered(Host& host, const Writes& writes);
  // The device had `before`, and has given up a part of it by a call that also works offline.
  void check_device_drop(Host& host, const std::string& call, const Writes& before);
  // `peers` are the stores that were connected throughout the wait.
  void check_synced(Host& host, const std::vector<std::string>& peers, const Writes& writes,
                    const std::string& check);
  void check_confirmed(Host& host, const Writes& write, std::size_t held_by);
  // Reads and writes on an instance that isn't ready.
  void check_early_use(Host& host);
  // Asks each hub whether it is healthy. Does nothing until `health_time` has passed without a change.
  void check_health();
  // Call it when a link has ended because its peer seemed dead.
  void check_timeout(const Host& host, const PeerState& peer);
  // For stories that know whether the replica must warn.
  void expect_health(Host& host, bool must_be_healthy);

 private:
  // What the oracle knows about one store.
  struct Copy {
    Host* host = nullptr;
    Micros started_at{0};
    Writes has{};
    Writes had{};  // At any time.
    Writes aside{};
    std::optional<Writes> when_ready{};
    // It became ready between these two looks.
    Micros unready_at{0};
    Micros ready_at{0};
    bool started_ready = false;                       // It became ready in an earlier run.
    std::map<std::string, Writes> others_at_start{};  // What the stores had that were ready then.
    std::set<std::string> gone_at_start{};
    bool began_beside_pair = false;  // Only two hubs were on at its start. They were linked, and held all.
    bool was_bootstrapped = false;
    bool is_damaged = false;
    bool keeps_count = false;  // It was cut off before its restart.
    std::optional<Micros> dropped_at{};
    std::map<std::string, Micros> met{};  // The hubs that it must count, and when it last had a link to each.
    std::map<std::string, Micros> greeted{};  // The stores to which it has ever had a link, and since when.
    std::set<std::string> lasting{};          // The lasting hubs that it or its peers have met.
  };

  Copy& copy_of(const Host& host) { return copies_.at(host.store()); }
  Writes comparable() const;
  Writes held_beside(const Host& host) const;
  void read(Host& host);
  void note_links(Host& host);
  void excuse_by_clocks(Host& host);

  void handle_ready(Host& host);
  bool has_what_another_had(const Copy& copy) const;
  void check_beginning(Host& host);
  bool can_find(Host& host, Host& hub);
  void check_best_source(Host& host);
  void check_overlooked(Host& hub, Host& other);
  void check_devices_awaited(Host& hub, Host& device);
  void inherit_doubt(Host& host);
  void check_parting(const Parting& parting, const std::set<const Host*>& leaving);

  std::set<const Host*> side_of(Host& hub);
  bool may_have_forgotten(Host& hub, const Host& absent, Micros linked_at);
  bool seems_replaced(Host& hub, const Host& absent, Micros linked_at);
  void check_partition(Host& hub, bool is_healthy);
  void check_lasting_hubs(Host& hub);
  bool awaits_damaged_hub(Host& hub);
  void check_majorities(Host& hub);
  void check_loads(Host& hub);

  Site& site_;
  const Ledger& ledger_;
  Verdict verdict_;
  std::map<std::string, Copy> copies_;  // By their stores.
  std::set<std::string> retired_;
  Writes may_expire_;  // Most clocks that some hub could know were past their deadlines.
  Micros changed_at_{0};
  Micros moved_at_{0};  // Like `changed_at_`, without the hiccups.
};

}  // namespace syncline::lives
