// Finds the voters that have returned without their vote, and decides when the others name them again.
// sync/agreed/README.md has the rules.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "store/core/commit/agreements.h"
#include "store/core/commit/scrubbed_file.h"
#include "store/core/links/links.h"

namespace syncline {

class Successions {
 public:
  using Millis = std::chrono::milliseconds;
  // Returns whether a linked hub has a link to the store with this id.
  using IsReached = std::function<bool(const std::string& store, Millis now)>;

  // A voter that still runs has so long to object to a claim.
  static constexpr Millis grace{2'000};

  struct Succession {
    ActorId voter;
    ActorId heir;

    friend bool operator==(const Succession&, const Succession&) = default;
  };

  Successions(const Agreements& agreements, const ScrubbedFile& file, const Links& links, std::string store,
              IsReached is_reached)
      : agreements_(agreements),
        file_(file),
        links_(links),
        store_(std::move(store)),
        is_reached_(std::move(is_reached)) {}

  // Returns false if speak() and begin() have nothing to do.
  bool has_work(const WriteAccess& access, const std::string& keyspace) const;
  // Claims the seat that this hub has lost, or objects to the claims on its present one. `node` is its
  // transport's. Returns whether it wrote something, which the caller commits.
  bool speak(const WriteAccess& access, const std::string& keyspace, const Council::NodeId& node) const;
  // Returns a claim that the voters can grant now.
  std::optional<Succession> find(const WriteAccess& access, const std::string& keyspace) const;
  // Returns a claim that this voter should grant now, because it has stood for `grace`. Then call end().
  std::optional<Succession> begin(const WriteAccess& access, const std::string& keyspace);
  void end(const std::string& keyspace) { watched_.erase(keyspace); }
  // Asks the voters to grant the claim. Fails with `aborted` if find() no longer returns it.
  Result<Request> ask(const WriteAccess& access, const std::string& keyspace, const Succession& claim) const;

 private:
  // standing -> asked
  struct Watched {
    enum class State { standing, asked };

    Succession claim;
    Millis since{0};
    State state = State::standing;
  };
  // How the node that an actor has named in its seat is connected.
  enum class Presence {
    absent,
    present,   // It is this one or has a link. Or no node on its store has, and a linked hub reaches that.
    doubled,   // It is present, and so is another node on its store.
    replaced,  // Only another node on its store is present.
  };

  Presence presence_of(const WriteAccess& access, const std::string& keyspace, const ActorId& actor) const;

  const Agreements& agreements_;
  const ScrubbedFile& file_;
  const Links& links_;
  const std::string store_;  // The id of this one.
  const IsReached is_reached_;
  std::map<std::string, Watched> watched_;  // By keyspace.
};

// What VoterAdmin keeps between its looks.
struct VoterUpkeep {
  Successions successions;
  std::optional<Council::NodeId> node{};  // Of the first transport that has announced itself.
  std::chrono::milliseconds due{0};
};

}  // namespace syncline
