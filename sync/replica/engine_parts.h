// Puts together the parts that all keyspaces and sessions of an engine share. Only code that builds other
// parts sees this whole, and gives each of them what it uses. Internal to sync/.
#pragma once

#include "sync/beacons/beacons.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/delivery/turned_away.h"
#include "sync/intake/intake.h"
#include "sync/own/relayed_requests.h"
#include "sync/replica/audiences.h"
#include "sync/replica/known_grants.h"
#include "sync/replica/listed_members.h"
#include "sync/replica/refused_changes.h"
#include "sync/replica/spare_ids.h"

namespace syncline {

struct EngineParts {
  explicit EngineParts(const EngineOptions& chosen) : options(chosen) {}
  static EngineParts& of(Engine& engine);

  const EngineOptions options;
  Hlc clock{options.drift_max};
  IdSource ids{tuning_of(options).entropy};
  KeyspaceWork work;
  OwnNames names;
  FrontLinks fronts;
  KeyspaceTable keyspaces;
  EngineReports reports{options, work, names};
  OpenSessions sessions{keyspaces};
  SentRounds sent_rounds;
  RelayedRequests relayed;
  ListedMembers members{options, reports};
  Doubts doubts;
  Admission admission{options, keyspaces, reports};
  Beacons beacons{keyspaces, work.changes, ids};
  Audiences audiences{work.changes, beacons.table()};
  ToldFacts told;
  KnownGrants grants{told};
  DeliveryTracker delivery{keyspaces, work.changes, names, grants, tuning_of(options).stores_pending};
  TurnedAway turned_away;
  JudgedKeyspaces edits{told};
  rules::KnownRules write_rules{keyspaces, told, names, edits};
  Lending lending{clock, ids, names, reports};
  OwnActors own{options, clock, ids, names, keyspaces, reports, sessions, sent_rounds, lending};
  RefusedChanges refused{options,  clock,    ids,         names,  keyspaces, own,
                         sessions, delivery, write_rules, grants, told,      reports};
  Intake intake{options, clock, work.passes, reports, admission, own, edits, write_rules};
  SpareIds spares{keyspaces, names, edits, clock, own, reports};
};

}  // namespace syncline
