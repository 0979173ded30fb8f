// Keys that end by themselves, such as sessions and the counters of rate limits; see docs/apps/expiry.md.
//
//   auto expiry = syncline::Expiry::start(replica, R"({"edge": {"expire": {"session/*": {"at":
//   "/until"}}}})"); edge.update([&](auto& tx) { expiry->put(tx, "session/f3a9", R"({"user":"ada"})", 30min);
//   });
//
// A key is over once this replica's clock has reached its deadline. All reads, updates and queries of the
// replica then treat it as absent. It is erased only after the clocks of all members have reached the
// deadline, so that no renewal is lost. Until then, peers, backups and watchers still have it. So does
// the first read of Keyspace::read_and_watch(), on which the events build.
//
// Each update of the replica follows these rules, and otherwise fails with `invalid_argument`:
// - A new document under a rule with "at" needs a deadline.
// - A write that names a deadline sets it, even an earlier one. A write that omits the deadline keeps it.
// - A key with a time in its name takes no write after its deadline.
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

  // Hides the expired keys of the keyspaces that the rules name, and sweeps them about once a second. Start
  // it with the same rules on every hub. Uses a thread of its own, or Replica::run() with
  // ReplicaOptions::host_runs. Fails with `invalid_argument`, which names the wrong rule, and with `limit` if
  // the system has no further thread.
  static Result<Expiry> start(Replica& replica, std::string_view rules);

  Expiry(Expiry&&) noexcept;
  Expiry& operator=(Expiry&&) noexcept;
  // Stops the sweeps. The replica then shows expired keys again.
  ~Expiry();

  // Returns whether a rule names this keyspace.
  bool covers(std::string_view keyspace) const;
  // Returns whether the key's deadline has come. Returns false for a key without one, such as a document that
  // was erased.
  bool is_over(Reader& reader, std::string_view key) const;
  bool is_over(Update& tx, std::string_view key) const;

  // Puts a JSON object that ends `ttl` from now, whatever deadline it had. Fails the update like write().
  void put(Update& tx, std::string_view key, std::string_view json, std::chrono::milliseconds ttl) const;
  // Like put(), but calls `edit`, which writes the document through `tx`.
  void replace(Update& tx, std::string_view key, absl::FunctionRef<void()> edit,
               std::chrono::milliseconds ttl) const;
  // Makes a document last for at least `ttl` from now on. A concurrent erasure wins. Returns false, and
  // writes nothing, if the document is absent or over. Fails the update for a wrong `ttl` or key, like
  // write().
  bool renew(Update& tx, std::string_view key, std::chrono::milliseconds ttl) const;
  // Calls `edit`, which writes to the key through `tx`. With a `ttl`, then renews the document like renew().
  // Fails the update with `invalid_argument` unless the `ttl` is positive and at most `ttl_max`, and the key
  // has a rule with "at".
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
