// Keys that end by themselves, such as sessions and the counters of rate limits; see docs/apps/expiry.md.
//
//   auto expiry = syncline::Expiry::start(replica, R"({"edge": {"expire": {"session/*": {"at":
//   "/until"}}}})"); edge.update([&](auto& tx) { expiry->put(tx, "session/f3a9", R"({"user":"ada"})", 30min);
//   });
//
// A key is over once this replica's clock has reached its deadline. It is erased only after the clocks of all
// members have, so that no renewal is lost. Until then, plain reads, watchers and queries still show it.
#pragma once

#include <absl/functional/function_ref.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "replica.h"

namespace syncline {

// What the last sweep found in one keyspace.
struct ExpiryReport {
  std::string keyspace;
  std::uint64_t erased = 0;   // Keys that this replica has erased since the start.
  std::uint64_t expired = 0;  // Keys that are over, but not erased yet.
  // How far erasing is behind this replica's clock. Zero while no key waits.
  std::chrono::seconds horizon_age{0};
  std::vector<std::string> waiting_for{};  // Ids of the members that hold up the oldest of these keys.
  bool needs_members = false;    // There are other hubs, and this one is neither a member nor ephemeral.
  std::optional<Error> error{};  // Why the sweep failed. The next one tries again.
};

// Any thread may call it. It compares deadlines with its replica's clock.
//
// It may move, and end anywhere. After a move, after the replica's end and in a forked child, sweeps and
// writes fail with `closed`.
class SYNCLINE_EXPORT Expiry {
 public:
  static constexpr std::chrono::hours ttl_max{100 * 365 * 24};

  // Sweeps the keyspaces that the rules name, about once a second. Start it with the same rules on every hub.
  // Uses a thread of its own, or Replica::run() with ReplicaOptions::host_runs. Fails with
  // `invalid_argument`, which names the wrong rule, and with `limit` if the system has no further thread.
  static Result<Expiry> start(Replica& replica, std::string_view rules);

  Expiry(Expiry&&) noexcept;
  Expiry& operator=(Expiry&&) noexcept;
  // Stops the sweeps.
  ~Expiry();

  // Returns whether a rule names this keyspace.
  bool covers(std::string_view keyspace) const;
  // Returns whether the key's deadline has come. Returns false for a key without one, such as an absent
  // document. So read the key through the same Reader or Update.
  bool is_over(Reader& reader, std::string_view key) const;
  bool is_over(Update& tx, std::string_view key) const;

  // Puts a JSON object that lasts for at least `ttl`. Fails the update like write().
  void put(Update& tx, std::string_view key, std::string_view json, std::chrono::milliseconds ttl) const;
  // Makes a document last for at least `ttl` from now on. A concurrent erasure wins. Returns false, and
  // writes nothing, if the document is absent or over. Fails the update for a wrong `ttl` or key, like
  // write().
  bool renew(Update& tx, std::string_view key, std::chrono::milliseconds ttl) const;
  // Calls `edit`, which writes to the key through `tx`. A document that is over is erased first. Any other
  // keeps its deadline, unless `edit` or `ttl` gives it a later one.
  //
  // Fails the update with `invalid_argument` if the key is over and has its time in its name, or if it is
  // over and `edit` doesn't create it again. With a `ttl`, also fails unless that is positive and at most
  // `ttl_max`, and the key has a rule with "at".
  void write(Update& tx, std::string_view key, absl::FunctionRef<void()> edit,
             std::optional<std::chrono::milliseconds> ttl = std::nullopt) const;

  // Sweeps all keyspaces now, and returns how many keys it erased. Fails with the first error of a keyspace,
  // like Keyspace::update(). Fails with `invalid_argument` in a watcher that a sweep runs. The first sweep
  // reads all documents with a rule. Later ones read the neighbours of the keys that have changed or ended.
  Result<std::uint64_t> sweep();
  // Returns a report on each keyspace with a rule, sorted by name.
  std::vector<ExpiryReport> reports() const;

 private:
  struct Impl;
  explicit Expiry(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
