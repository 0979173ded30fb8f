// Draws the actors under which this replica and its fronts write, and replaces those that it may not use.
//
// Internal to sync/.
#pragma once

#include <set>
#include <string>

#include "crdt/hlc.h"
#include "sync/own/sent_rounds.h"
#include "sync/replica/engine_reports.h"
#include "sync/replica/open_sessions.h"
#include "sync/state/id_source.h"

namespace syncline {

class OwnActors;

class Lending {
 public:
  Lending(const Hlc& clock, IdSource& ids, const OwnNames& names, EngineReports& reports)
      : clock_(clock), ids_(ids), names_(names), reports_(reports) {}

  // Returns the slot's loan without its version and terms. The next record stores it.
  Result<Loan> lend(OpenKeyspace& keyspace, std::uint32_t slot, OwnActors& own);
  // Retires the lent actors if a peer has changes of one that no front brought.
  void check_lent(OpenKeyspace& keyspace, const LocalVersion& peer);

 private:
  const Hlc& clock_;
  IdSource& ids_;
  const OwnNames& names_;
  EngineReports& reports_;
};

class OwnActors {
 public:
  OwnActors(const EngineOptions& options, Hlc& clock, IdSource& ids, OwnNames& names,
            const KeyspaceTable& keyspaces, EngineReports& reports, OpenSessions& sessions,
            SentRounds& sent_rounds, Lending& lending)
      : options_(options),
        clock_(clock),
        ids_(ids),
        names_(names),
        keyspaces_(keyspaces),
        reports_(reports),
        sessions_(sessions),
        sent_rounds_(sent_rounds),
        lending_(lending) {}

  // Returns the actor to write under. Draws one if there is none. The actor is never handed on
  // afterwards, because the caller may let peers give it rights.
  std::uint32_t writer(OpenKeyspace& keyspace);
  // Call it when the keyspace has got an actor in another way.
  void note_named_writer(OpenKeyspace& keyspace) const;
  // See Engine::write_as().
  Result<void> write_as(const ActorPrefix& prefix, Time now, std::vector<ActorPrefix> former,
                        const std::vector<std::string>& kept);
  // Gives up our actor if a peer has changes of it that we never made (R-ID-3).
  void check_amnesia(OpenKeyspace& keyspace, const LocalVersion& peer);
  // Compares our unsent changes with what a peer has under the same actors. If the peer has other changes
  // there, moves ours to a fresh actor and returns false; all sessions are invalid then. On error the disk
  // failed, and nothing was moved.
  Result<bool> compare_own_work(OpenKeyspace& keyspace, const std::vector<Prints::Known>& theirs, Time now);
  // Notes what a hub lets this replica do.
  void note_access(OpenKeyspace& keyspace, Access access);
  // Ends all sessions after so many changes have moved to the keyspace's present actor.
  void end_move(OpenKeyspace& keyspace, std::size_t changes);

  // ---- keyspaces whose waiting work a copy of this store has moved first; they must start over ----
  const std::set<std::string>& overtaken() const { return overtaken_; }
  void note_overtaken(const OpenKeyspace& keyspace) { overtaken_.insert(keyspace.name()); }
  void note_dropped(const OpenKeyspace& keyspace) { overtaken_.erase(keyspace.name()); }

 private:
  Result<void> move_to_name(OpenKeyspace& keyspace, Time now);

  const EngineOptions& options_;
  Hlc& clock_;
  IdSource& ids_;
  OwnNames& names_;
  const KeyspaceTable& keyspaces_;
  EngineReports& reports_;
  OpenSessions& sessions_;
  SentRounds& sent_rounds_;
  Lending& lending_;
  std::set<std::string> overtaken_;
};

}  // namespace syncline
