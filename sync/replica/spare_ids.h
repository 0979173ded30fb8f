// The ids that past writers have left to this replica; see NodeOptions::reuse_ids.
//
// An id that two replicas write under loses data (I5). So each id is in one place at most: a replica writes
// under it, it is spare here, or one message carries it. Each function that returns an id forgets it first.
// In doubt, an id is forgotten, which only costs a new one. sync/replica/writer-ids.md has all rules.
//
// Internal to sync/ and store/.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sync/names/spare_id.h"
#include "sync/replica/judged_keyspaces.h"
#include "sync/replica/own_actors.h"

namespace syncline {

class SYNCLINE_EXPORT SpareIds {
 public:
  using Millis = std::chrono::milliseconds;
  using Filter = absl::FunctionRef<bool(const SpareId&)>;

  SpareIds(const KeyspaceTable& keyspaces, const OwnNames& names, const JudgedKeyspaces& judged, Hlc& clock,
           OwnActors& own, EngineReports& reports)
      : keyspaces_(keyspaces), names_(names), judged_(judged), clock_(clock), own_(own), reports_(reports) {}

  // ---- the option ----
  // Call it before the first session. `wall` is the time of day, here and below.
  void begin(Millis wall);
  // Forgets all spare ids, and takes no more.
  void end();
  bool is_on() const { return looked_at_.has_value(); }

  // ---- clones ----
  // Calls distrust() if the process has stood still since the last call, or the clock was set. Call it every
  // second on a hub, and every five seconds on a device.
  void look(Millis wall);
  // Forgets all spare ids, and keeps back the own ones, because a copy of this memory may exist.
  void distrust();

  // ---- the own ids ----
  // Returns the actor for the keyspace's first write: a spare id if one fits, and otherwise a fresh one.
  std::uint32_t first_writer(OpenKeyspace& keyspace, Millis wall);
  // Returns whether the own id has changes that an earlier replica made.
  bool is_inherited(const KeyspaceState& keyspace) const;
  // Gives up each own id that may be handed on, and returns these. Commit the next record before add().
  std::vector<SpareId> retire(Millis wall);

  // ---- the spare ids ----
  void add(const SpareId& id, Millis wall);
  void note_dropped(const std::string& keyspace) { pools_.erase(keyspace); }
  // Removes and returns an id for a writer of this name, if `may_have` allows one. Keeps one id back while
  // this replica may need it.
  std::optional<SpareId> take_one(std::string_view keyspace, const std::optional<ActorPrefix>& name,
                                  Filter may_have, Millis wall);
  // Removes and returns all ids that `may_have` allows, sorted by keyspace.
  std::vector<SpareId> take_all(Filter may_have, Millis wall);

  // ---- asking the hubs ----
  // Returns whether this replica should ask for an id in the keyspace.
  bool lacks_id(const OpenKeyspace& keyspace) const;
  const std::optional<ActorPrefix>& own_name() const { return names_.for_new_actors(); }
  // The hubs are asked in turn, so that only one gives an id. `now` is monotonic time.
  bool may_ask(Millis now) const { return now >= answer_due_; }
  void note_question(Millis now) { answer_due_ = now + answer_patience; }
  void note_answer() { answer_due_ = Millis::min(); }
  // Returns whether a new replica that has its data should still wait for the hubs' answers. The first call
  // begins that wait.
  bool is_worth_waiting(Millis now);

  // ---- erased counters ----
  // Returns the spare ids under which remove_as() works now, with their counters.
  Version writable(const KeyspaceState& keyspace, Millis wall);
  // Removes leaves by a change of an id that writable() has just returned. The id's next writer must have
  // that change. Fails if the disk does.
  Result<void> remove_as(KeyspaceState& keyspace, const ActorId& id, std::vector<std::string> leaves,
                         Millis wall);
  // Returns each keyspace with spare ids in turn, or nothing if there is none.
  std::optional<std::string> next_keyspace();

 private:
  using Pool = std::map<ActorId, SpareId>;

  static constexpr Millis answer_patience{500};
  static constexpr Millis readiness_patience{2'000};

  Millis pause_max() const { return std::chrono::seconds(names_.is_hub ? 5 : 10); }
  bool covers(std::string_view keyspace) const;
  bool inherits_in(const OpenKeyspace& keyspace) const;
  const SpareId* find(const OpenKeyspace& keyspace, const std::optional<ActorPrefix>& name,
                      Filter fits) const;
  const SpareId* find_for_self(const OpenKeyspace& keyspace) const;
  SpareId take(const SpareId& id);

  const KeyspaceTable& keyspaces_;
  const OwnNames& names_;
  const JudgedKeyspaces& judged_;
  Hlc& clock_;
  OwnActors& own_;
  EngineReports& reports_;

  std::map<std::string, Pool, std::less<>> pools_;  // By keyspace. None is empty.
  std::optional<Millis> looked_at_;                 // Nothing while the option is off.
  Millis refuses_until_{0};                         // A clone may read the same messages until then.
  Millis answer_due_ = Millis::min();
  std::optional<Millis> waits_until_;
  std::string visited_;  // By next_keyspace().
};

}  // namespace syncline
