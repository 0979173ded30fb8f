// Keeps the last messages of a topic equal to a keyspace.
//
// Internal to bridges/kafka/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bridges/binding.h"
#include "bridges/kafka/kafka_export.h"
#include "bridges/kafka/placement.h"
#include "bridges/kafka/producer.h"
#include "bridges/kafka/size_limit.h"
#include "store/keyspace.h"

namespace syncline::kafka {

// Which version of the source has reached the topic. It is one field for each actor, so that saving it writes
// only the counters that changed.
class SavedVersion {
 public:
  // `store` names this replica, which counts its own repairs.
  SavedVersion(Keyspace places, std::string key, std::string store)
      : places_(std::move(places)), key_(std::move(key)), store_(std::move(store)) {}

  // `repairs` is Keyspace::repairs() of the source. Returns nothing if nothing was saved with this number.
  Result<std::optional<Version>> load(std::uint64_t repairs) const;
  // Returns the placement that was saved with the version. Returns nothing unless it was regular.
  Result<std::optional<Placement>> placement() const;
  // Like load(repairs), but also returns a version that was saved before a repair.
  Result<std::optional<Version>> load() const;
  // Returns a message that the topic had at that version, without its time.
  Result<std::optional<Landmark>> landmark() const;
  Result<void> save(const Version& version, std::uint64_t repairs, const Placement& placement,
                    const std::optional<Landmark>& landmark);

 private:
  std::string repairs_field() const { return "repairs of " + store_; }  // Longer than the id of an actor.

  Keyspace places_;
  std::string key_;
  std::string store_;
};

// Writes changes in rounds. After an error, or after `go_on` returned false, it can only be destroyed; a new
// one continues where the last complete round ended.
class TopicTable {
 public:
  // The steps of a round. A process may end before, in or after each.
  enum class Step {
    send,    // Queues the message of one key. Comes once for each key.
    commit,  // Waits until the brokers have all messages.
    save,    // Saves that all changes so far were written.
  };
  struct Hooks {
    std::function<bool()> stopping;   // Ends all waits once it returns true.
    std::function<bool(Step)> go_on;  // Called before each step. If it returns false, the round ends there.
    std::function<void(std::uint64_t KafkaExportMetrics::*)> count;  // Raises a metric by one.
  };

  static Result<std::unique_ptr<TopicTable>> open(Replica& replica, const KafkaExportOptions& options,
                                                  Hooks hooks);

  // Writes everything that changed since the last complete round. Returns the version that the topic has now.
  // Fails with `closed` if another export has taken over, and like Binding::allow().
  Result<Version> write_changes();
  // Fails unless the brokers answer and have the topic. The table stays usable after this error.
  Result<void> check();

 private:
  // What the last message of a key in one partition says.
  struct LastMessage {
    Landmark place;
    bool has_value = false;
    std::optional<std::string> digest;  // Only exports send this header.
    std::optional<std::string> dot;     // Only exports after 0.5 send this header.
  };
  using LastMessages = std::map<std::int32_t, LastMessage>;  // By partition.
  // What the topic has of the saved version: `whole` -> `unknown` or `lost` -> `whole` after a full round.
  enum class Contents { whole, unknown, lost };
  using States = std::map<std::string, LastMessages, std::less<>>;

  TopicTable(Replica& replica, KafkaExportOptions options, Hooks hooks);
  Result<void> connect();
  // Fails if the brokers say that the topic deletes old messages, unless the options allow that.
  Result<void> check_retention() const;
  // Both set `contents_`. The first only asks whether the landmark's partition has become shorter.
  Result<void> check_length();
  Result<void> check_landmark();
  Result<void> write_all();
  // Returns the keys that the export must leave alone, because it can't show that the keyspace has erased
  // them. In a topic that is new to the keyspace, fails instead, unless the options confirm the loss.
  Result<std::set<std::string>> foreign_keys(const States& in_topic) const;
  // Sends the states of these keys. If `in_topic` isn't null, leaves out those that the topic has.
  Result<void> write(std::vector<std::string> keys, const States* in_topic);
  // Like write(), but stops when the transaction is full or old. Returns how many keys it has dealt with.
  Result<std::size_t> write_transaction(std::span<const std::string> keys, const States* in_topic,
                                        Time begun);
  // Returns false if the key is too large.
  Result<bool> send(const std::string& key, const KeyState& state);
  // Returns how much time has passed, including any in which the machine slept.
  std::chrono::milliseconds age_of(Time begun) const;
  Error fenced(Error answer, Time begun) const;
  Result<void> commit();
  Result<void> wait_for_disk() const;
  // Returns the last messages of each key in these partitions.
  Result<States> states_in_topic(const std::vector<std::int32_t>& partitions) const;

  const Replica& replica_;
  Keyspace source_;
  SavedVersion saved_;
  KafkaExportOptions options_;
  Hooks hooks_;
  Patience patience_;
  std::unique_ptr<Producer> producer_;
  SizeLimit size_limit_;
  std::optional<Placement> placement_;  // Empty while only the topic can tell where its keys are.
  std::optional<Landmark> landmark_;
  Contents contents_ = Contents::whole;
};

}  // namespace syncline::kafka
