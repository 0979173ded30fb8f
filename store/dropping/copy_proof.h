// The one proof that another hub keeps a keyspace, before this replica gives its copy up.
//
// A hub is an *heir* of
// - a lasting copy if its store lasts and is healthy, it isn't leaving, and it has just read its copy again;
// - an ephemeral copy if it is ready, has the data now, and isn't leaving.
//
// An heir has all changes and attached files, and its digests don't differ. What a hub has said before the
// proof began doesn't count, because it may have dropped or lost its copy since. sync/border/README.md has
// the reasons.
//
// Internal to the library. Use it under the replica's lock. It may be destroyed anywhere.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "store/attachments/file_connector.h"
#include "store/core/links/questions.h"

namespace syncline {

class CopyProof {
 public:
  // How one hub's copy stands. A later value is closer to the proof.
  enum class State : std::uint8_t {
    // ---- waiting doesn't help ----
    absent,     // The hub doesn't replicate the keyspace.
    fleeting,   // This copy lasts, and the hub's ends with its process.
    unguarded,  // The hub may give its copy up without asking this replica.
    leaving,    // The hub is leaving, or has lost its store.
    refuses,    // The hub doesn't take this device's changes.
    // ---- waiting may help ----
    in_doubt,  // The hub is dropping the keyspace, too, or was restored.
    unanswered,
    behind,   // The hub lacks changes.
    unready,  // The hub awaits its first sync.
    reading,  // The hub is reading its copy again.
    differs,  // The digests differ at equal versions.
    damaged,
    lacks_files,
    // ----
    heir,
  };
  // What the proof asks of the hubs.
  enum class Asks : std::uint8_t {
    nothing,   // The caller can't wait, so what the hubs said last must do.
    checks,    // To check their data and files. Use it only for hubs that would never rely on this copy.
    versions,  // Also which versions they have now. An answer in doubt counts, because it is still true,
               // unless it may come from a drop that relies on this copy.
    promises,  // Also that they aren't in doubt. Drops tell each other in no other way.
  };

  CopyProof(const WriteAccess& access, Links& links, FileConnector& files, ReplicaLog& log, Asks asks);

  // Returns whether this replica's copies outlive its process.
  static bool is_lasting(const Engine& engine) { return engine.has_store() && !engine.is_ephemeral(); }
  // Returns why this hub can't be an heir, whatever it has.
  static std::optional<State> unfitness(Engine& engine, const Session& hub, const std::string& keyspace);
  // Returns `absent`, `refuses`, `behind`, or `heir` if the hub has acknowledged the version. That alone is
  // enough only for a replica that keeps its own copy.
  static State reach(const WriteAccess& access, Session& hub, const std::string& keyspace,
                     const Version& version);
  // Returns what is wrong with the hub on this store, as a clause.
  static std::string objection(const std::string& store, State state);

  // From now on, no drop of another hub relies on this replica's copy of the keyspace.
  void withdraw(const WriteAccess& access, const std::string& keyspace);
  // Returns whether attached files of the keyspace are here.
  bool has_files(const std::string& keyspace) const { return file_heirs_.are_needed(keyspace); }
  // Asks the hub of this link unless that was done, and returns how it stands. Wake the links afterwards.
  State judge(const WriteAccess& access, const std::shared_ptr<LinkState>& link, const std::string& keyspace,
              const Version& version);
  // Returns how many versions judge() has asked for.
  std::uint64_t questions() const { return questions_; }
  // Lets an ephemeral copy go without the rereads that haven't ended, because its process ends anyway.
  void handle_time_up() { patient_until_ = std::chrono::milliseconds::min(); }
  // Call it when a hub's copy goes because of this heir. Warns once if the heir has only given its word.
  void note_heir(const WriteAccess& access, const Session& hub);
  // Ends the questions, and takes withdraw() back. The hubs' rereads then count for no other request. Wake
  // the links afterwards.
  void end(const WriteAccess& access);
  // Like end(), but after a `timeout`, the rereads still count if the caller repeats the request.
  void end_with(const WriteAccess& access, const Result<void>& outcome);

 private:
  // A call that repeats one that timed out takes its late answers. Otherwise a large keyspace could never go.
  static constexpr std::chrono::minutes reread_lifetime{1};
  // How long an ephemeral copy waits for a reread. It leaves half of a usual stop for the rest.
  static constexpr std::chrono::seconds ephemeral_patience{5};

  std::optional<State> ask_version(AskedPeer& hub, const std::string& keyspace);
  Reread ask_reread(const WriteAccess& access, AskedPeer& hub, const std::string& keyspace) const;
  bool lacks_files(const WriteAccess& access, const Session& hub, const std::string& keyspace);

  Links& links_;
  FileConnector& files_;
  ReplicaLog& log_;
  const Asks asks_;
  const std::chrono::milliseconds rereads_since_;
  std::chrono::milliseconds patient_until_;
  FileHeirs file_heirs_;
  QuestionTable<> hubs_;
  std::uint64_t questions_ = 0;
  std::set<std::string> withdrawn_;
  std::set<std::string> warned_of_;  // Stores.
};

// Returns whether a linked hub keeps all of a keyspace. Goes by what the hubs said last, so it needn't wait.
bool is_kept_by_hub(const WriteAccess& access, Links& links, FileConnector& files, ReplicaLog& log,
                    const std::string& name);

}  // namespace syncline
