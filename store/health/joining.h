// Decides when a new replica has its cluster's data. Until then, it isn't ready, and vouches for nothing.
//
// hub_offers.h says what each linked hub has, and has_data() whether that is enough. A hub that finds too
// little may begin a cluster instead. But silence doesn't prove that no data exists, so assess() has rules.
//
// New hubs begin a cluster together. For that, each tells the others a *stage*:
//
//   1        It isn't `agreeing`.
//   2 to 6   It is. This is one more than the lowest stage of its linked hubs.
//
// A hub that would get beyond the last stage knows that no hub within that many hops waits, and begins the
// cluster. The others then load from it. A hub that has seen some data, also a device's, ends two stages
// earlier. So the empty ones aren't ready without that data.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/core/access/replica_log.h"
#include "store/core/links/questions.h"
#include "store/health/hub_offers.h"
#include "store/health/joining_state.h"
#include "store/health/surroundings.h"

namespace syncline {

class Joining {
 public:
  using Millis = std::chrono::milliseconds;
  using State = JoiningState;

  // Files beside the store at `store_path` keep the state through a restart. An empty path means none.
  Joining(Engine& engine, Links& links, const Transports& transports, const PeerProgress& progress,
          ReplicaLog& log, const std::string& store_path);

  // Begins the wait if the store is new, or was waiting when it was last open. Without a hub to dial and
  // without `bootstrap_after`, there is none. Call it before `first` is among the transports.
  void handle_transport(const Surroundings& first, bool is_new);
  // Looks at the links and the transports. Returns whether the wait has just ended.
  bool tend(Millis now);
  // Begins a cluster now, unless this hub has found one. Returns whether it did.
  bool bootstrap(Millis now);

  // Notes a wait among the engine's facts, so that a replica from a forced backup waits, too.
  void mark_store();

  // Returns the path of a file beside the store, or an empty one if there is no store.
  std::string side_file(std::string_view suffix) const;
  State state() const { return state_; }
  bool is_awaited() const { return state_ != State::settled; }
  // Like is_awaited(), but also counts the wait of an earlier run before a transport has begun.
  bool lacks_data() const;
  // Returns whether a hub with `bootstrap_after` has ended its wait. It then isn't new, even without data.
  bool has_joined() const;
  // Returns the addresses of the hubs that may have data, and have no link.
  std::vector<std::string> unanswered() const;
  // Returns whether this replica has loaded from that hub during its wait.
  bool is_source(const NodeName& hub) const { return offers_.sources().contains(hub); }
  // Returns the addresses that were silent when this hub began a cluster, or agreed that another one did.
  const std::vector<std::string>& passed_over() const { return passed_over_; }
  const std::optional<ClusterBeginning>& beginning() const { return beginning_; }

 private:
  // Both are even, so that the hub that agreed last begins. It is the one that has waited for a silent hub.
  static constexpr std::uint8_t last_stage = 6;
  static constexpr std::uint8_t last_stage_with_data = 4;
  // A longer time between two looks means that the process was stopped, so it doesn't count as looking.
  static constexpr Millis look_pause_max{5'000};
  // How long a replica that has the data of one hub still waits for first dials. Those hubs may have more.
  static constexpr Millis dial_patience{1'000};
  // How long a hub takes the data of its devices, before it begins a cluster.
  static constexpr Millis device_patience{60'000};

  // The progress of a hub that finds no data. Data or a refusal starts it again.
  struct Search {
    Millis looked{0};                   // The time with good evidence.
    std::optional<Millis> looked_at{};  // Nothing if the evidence was bad at the last look.
    std::optional<Millis> gathers_since{};
    QuestionTable<> devices{};  // Those whose data hasn't arrived.
    bool has_met_device = false;
  };

  void look(Millis now);
  bool has_data(Millis now) const;
  bool has_all_parts() const;
  bool expects_data() const;
  bool has_seen_data() const;
  State assess(Millis now);
  bool has_looked_for(Millis time, Millis now);
  bool is_outnumbered() const;
  bool waits_for_devices(Millis now);
  bool waits_for_ids(Millis now);
  const Surroundings& around() const { return transports_.begin()->second; }
  void begin_cluster(bool was_ordered, Millis now);
  bool is_marked() const;
  void settle();
  void set_joined(bool is_set);
  void tell(std::uint8_t stage);

  Engine& engine_;
  Links& links_;
  const Transports& transports_;
  ReplicaLog& log_;
  const std::string store_path_;
  const std::string joining_mark_;  // Exists while the wait lasts.
  const std::string joined_mark_;   // See has_joined().
  State state_ = State::settled;
  bool has_joined_ = false;
  HubOffers offers_;
  std::optional<Millis> whole_since_;  // When the first whole offer arrived. Its link may have ended.
  Search search_;
  bool has_agreed_ = false;  // It was `agreeing`, and has met only new hubs since.
  std::optional<ClusterBeginning> beginning_;
  std::vector<std::string> passed_over_;
};

}  // namespace syncline
