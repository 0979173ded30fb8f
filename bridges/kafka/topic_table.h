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
#include <string>
#include <string_view>
#include <vector>

#include "bridges/kafka/kafka_export.h"
#include "bridges/kafka/producer.h"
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
  Result<void> save(const Version& version, std::uint64_t repairs);

 private:
  Result<std::optional<Version>> load() const;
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
  Result<Version> write_changes();

 private:
  using States = std::map<std::string, std::string, std::less<>>;  // KeyState::digest by key.

  TopicTable(Keyspace source, SavedVersion saved, KafkaExportOptions options, Hooks hooks);
  Result<void> write_all();
  // Sends the states of these keys. If `in_topic` isn't null, leaves out those that the topic has.
  Result<void> write(const std::vector<std::string>& keys, const States* in_topic);
  Result<void> send(std::string_view key, const KeyState& state);
  Result<void> commit();
  Result<void> wait_for_disk() const;
  // Returns the digest that the last message of each key has in the topic.
  Result<States> states_in_topic() const;

  Keyspace source_;
  SavedVersion saved_;
  KafkaExportOptions options_;
  Hooks hooks_;
  Patience patience_;
  std::unique_ptr<Producer> producer_;
};

}  // namespace syncline::kafka
