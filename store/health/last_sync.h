// Decides when a node may stop without losing data. Each linked hub should have what this replica had when
// the stop began, and one must. If the replica leaves, that hub must have its attached files, too.
//
// Two hubs that leave together must not rely on each other. So each first says that it leaves, and counts
// only a hub that has then answered a probe without saying so, too.
//
// Internal to the library and service/. Look at it under the replica's lock. It may end anywhere.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/health/sync_point.h"

namespace syncline {

class LastSync {
 public:
  struct Terms {
    NodeName node{};                       // Only the links of this transport count.
    std::vector<std::string> keyspaces{};  // Empty if all count.
    // A hub that leaves may have the last copy of what others wrote. Otherwise, only its own writes count.
    bool leaves = false;
    bool awaits_links = false;  // It is worth waiting for a hub that has no link now.
    bool can_wait = true;       // Otherwise, what the hubs said last must do.
  };

  // Returns whether files of the keyspace may be only here. A hub that hands over is asked about each heir.
  using KeepsFiles = absl::FunctionRef<bool(const std::string& keyspace, const Session* heir)>;

  // The first look begins it.
  explicit LastSync(Terms terms) : terms_(std::move(terms)) {}

  // Returns whether waiting longer may help. May give links work, so wake them afterwards.
  bool look(const SyncPoint::Facts& facts, KeepsFiles keeps_files);
  // Returns what the last look has found. Fails with `timeout` if waiting may help, with `denied` if the hubs
  // refuse changes, and otherwise with `no_peer`.
  const Result<void>& verdict() const { return verdict_; }
  // Tells the hubs that this one stays after all. Wake the links afterwards.
  void cancel(Links& links) const;

 private:
  struct Goal {
    Version version;
    bool has_arrived = false;  // At one hub or more.
  };
  struct Asked {
    std::uint64_t first = 0;
    std::uint64_t probe = 0;
    int count = 0;
  };
  using Goals = std::map<std::string, Goal>;
  // A peer tells what it got from third replicas only when it is asked, or at a tick.
  static constexpr int probes_max = 4;

  bool has_unsent(Engine& engine, const std::string& keyspace, KeepsFiles keeps_files) const;
  Goals goals_of(Engine& engine, KeepsFiles keeps_files) const;
  bool expects_link(const SyncPoint::Facts& facts, std::size_t linked) const;
  std::vector<std::shared_ptr<LinkState>> hubs_in(const Links& links) const;
  void ask(const std::shared_ptr<LinkState>& link, Links& links);

  Terms terms_;
  std::optional<Goals> goals_;
  std::map<std::uint64_t, Asked> asked_;  // By the tags of the links.
  Result<void> verdict_;
};

}  // namespace syncline
