// The state of delivery, and a device's ways out; see docs/apps/delivery.md. store/delivery/ prints the
// records.
#pragma once

#include "calls/signature.h"
#include "store/replica.h"

namespace syncline::calls {

template <class Table>
void add_delivery_calls(Table& table) {
  table.choice("Access", "What a replica may do in a keyspace.", Values::fixed,
               {"none", "read", "write", "carry"});
  table.choice("DeliveryState", "How a keyspace stands with its hubs. The first that applies counts.",
               Values::fixed, {"refused", "unavailable", "offline", "loading", "sending", "synced"});
  table.choice("Stage", "What happens to the data that is arriving.", Values::fixed,
               {"receiving", "merging", "moving", "interrupted", "paused"});
  table.choice("Cause", "Why a hub doesn't take changes, or doesn't serve a keyspace.", Values::growing,
               {"not_accepted", "read_only", "no_access", "not_held", "hub_lost_data", "log_lost", "quota",
                "foreign_actor", "hub_cannot_write", "hub_too_old", "forbidden", "needs_judged",
                "store_stopped", "needs_login", "damaged", "stalled"});
  table.record("Progress", "How much of a hub's state has arrived.",
               {{"stage", "Stage"},
                {"bytes", "integer"},
                {"share", "number?", "Runs from 0 to 1, if it is known."},
                {"problem", "string?"}});
  table.record("Delivery", "How one keyspace stands with its hubs.",
               {{"keyspace", "string"},
                {"state", "DeliveryState", "`refused` and `unavailable` have a `cause`."},
                {"loaded", "bool", "Whether the first sync has come. It stays true offline."},
                {"connected", "bool"},
                {"access", "Access?", "What a hub allowed last, if one has answered."},
                {"progress", "Progress?"},
                {"waiting", "integer", "The own changes that no hub is known to have, or that a hub lost."},
                {"cause", "Cause?"},
                {"reason", "string?", "The cause in words. For `forbidden`, it names the key and the rule."},
                {"remedy", "string?", "What the user or the operator can do."}});
  table.record(
      "SetAside", "Unsent changes that rules forbid, or that waited when the device gave up a keyspace.",
      {{"id", "integer"},
       {"keyspace", "string"},
       {"time", "time", "When it was set aside."},
       {"cause", "Cause?", "There is none if no hub had refused the changes."},
       {"reason", "string"},
       {"values", "object", "The keys that the changes touched, with their values. A removed key has none."},
       {"restorable", "bool", "Whether a restore can repeat the changes. Else there are only values."},
       {"uncertain", "bool", "Whether some changes were sent, and may still take effect."},
       {"arrived", "bool", "Whether the changes that were sent have taken effect."},
       {"files?", "[string]", "The references of the files that no hub had."},
       {"lost_by_hub?", "bool?", "True if this is no unsent work, but what a restored hub has lost."}});
  table.choice("LastCopyCause", "Why no other replica is proven to keep some data.", Values::growing,
               {"unsent", "unconfirmed", "unheld", "refused", "damaged", "files", "set_aside"});
  table.record("LastCopy", "Data of one keyspace that no other replica is proven to keep.",
               {{"keyspace", "string"},
                {"cause", "LastCopyCause"},
                {"reason", "string", "What would be lost, for people. It may change."},
                {"remedy", "string", "What to do, for people. It may change."}});
  table.choice("SyncProblemKind", "What a problem concerns.", Values::growing,
               {"storage", "login", "delivery", "files", "set_aside"});
  table.record("SyncProblem", "Something that won't get better unless the user or an operator acts.",
               {{"kind", "SyncProblemKind"},
                {"keyspace", "string?", "There is none if it concerns the whole device."},
                {"cause", "Cause?", "There is none for `files` and `set_aside`."},
                {"reason", "string", "What is wrong, for people. It may change."},
                {"remedy", "string", "What to do, for people. It may change."}});
  table.record("SyncSummary", "What an app shows about all keyspaces of a device.",
               {{"safe", "bool", "Whether hubs have all changes and files, and nothing is set aside."},
                {"current", "bool", "Whether the device is connected, and has its hubs' data and its roles."},
                {"current_at", "time?", "When it was last current, if ever."},
                {"problems", "[SyncProblem]", "It is empty if nobody must act."}});
  table.record("RefusedWork", "Changes of a device that this hub doesn't take.",
               {{"device", "string"},
                {"store", "string"},
                {"keyspace", "string?", "There is none if the hub doesn't let the device in at all."},
                {"cause", "Cause"},
                {"reason", "string"},
                {"remedy", "string"}});

  table.portable_answer(
      {"summary", "Returns whether a device's data is safe and current.", {}, "SyncSummary"},
      [](const auto& call) { return summary_json(call.replica().summary()); });
  table.watch(
      {"watch_summary", "Reports `summary` when more than its time has changed.", {}, "SyncSummary"},
      [](const auto& call, const auto& emit) {
        return call.replica().watch_summary([emit](const SyncSummary& now) { emit(summary_json(now)); });
      });
  table.wait(
      {"catch_up_all", "Waits until a device has what its hubs have now, in all keyspaces.", {}},
      [](const auto& call) { return call.replica().catch_up_all(call.timeout()); },
      [](const auto& call, const auto& done) {
        return call.replica().catch_up_all_async(call.timeout(), done);
      });
  table.answer({"delivery", "Returns how a keyspace stands with its hubs.", {open_keyspace}, "Delivery"},
               [](const auto& call) {
                 return call.living_keyspace().map(
                     [](const Keyspace& data) { return delivery_json(data.delivery()); });
               });
  table.answer({"deliveries", "Returns the state of each keyspace.", {}, "[Delivery]"},
               [](const auto& call) { return delivery_json(call.replica().deliveries()); });
  table.watch(
      {"watch_deliveries", "Reports each keyspace whose state has changed.", {}, "Delivery"},
      [](const auto& call, const auto& emit) {
        return call.replica().watch_deliveries([emit](const Delivery& now) { emit(delivery_json(now)); });
      });
  table.wait(
      {"wait_loaded", "Waits for the first sync. Fails at once if it can't come.", {open_keyspace}},
      [](const auto& call) { return call.keyspace().wait_loaded(call.timeout()); },
      [](const auto& call, const auto& done) {
        return call.keyspace().wait_loaded_async(call.timeout(), done);
      });
  table.answer(
      {"may_write", "Returns whether this replica may write a key.", {open_keyspace, {"key"}}, "bool"},
      [](const auto& call) { return call.keyspace().may_write(call.text("key")); });
  table.answer(
      {"may_remove", "Returns whether this replica may erase a key.", {open_keyspace, {"key"}}, "bool"},
      [](const auto& call) { return call.keyspace().may_remove(call.text("key")); });

  table.answer(
      {"only_here", "Returns the keys that the hub lacks, with their values.", {any_keyspace}, "object"},
      [](const auto& call) { return call.replica().only_here(call.text("keyspace")); });
  table.portable_answer({"start_over",
                         "Sets `only_here` aside, returns it, and gets the hub's state.",
                         {any_keyspace, {"force", Takes::flag, "false"}},
                         "object"},
                        [](const auto& call) {
                          return call.replica().start_over(call.text("keyspace"), {call.flag("force")});
                        });
  table.answer({"drop",
                "Removes a keyspace here. Without `last_copy`, a hub fails unless another hub keeps it.",
                {any_keyspace, {"last_copy", Takes::flag, "false"}}},
               [](const auto& call) {
                 return call.replica().drop_keyspace(call.text("keyspace"), {call.flag("last_copy")});
               });
  table.wait(
      {"last_copies", "Asks the hubs, and returns what would be lost with this replica.", {}, "[LastCopy]"},
      [](const auto& call) { return call.replica().last_copies(call.timeout()).map(last_copies_json); });
  table.answer({"rejoin",
                "Returns this copy of an agreed keyspace, and gets that of peers.",
                {any_keyspace},
                "object"},
               [](const auto& call) { return call.replica().rejoin(call.text("keyspace")); });
  table.portable_answer(
      {"set_aside", "Returns the changes that were set aside, oldest first.", {}, "[SetAside]"},
      [](const auto& call) { return call.replica().set_aside().map(set_aside_json); });
  table.answer({"count_set_aside", "Returns how many items `set_aside` has.", {}, "integer"},
               [](const auto& call) { return call.replica().count_set_aside(); });
  table.watch({"watch_set_aside", "Reports that `set_aside` may have changed.", {}, "object"},
              [](const auto& call, const auto& emit) {
                return call.replica().watch_set_aside([emit] { emit(R"({"set_aside":true})"); });
              });
  table.portable_answer({"restore",
                         "Repeats the changes of an item as if they had arrived late, and removes it.",
                         {{"id", Takes::count},
                          {"skip_forbidden", Takes::flag, "false"},
                          {"even_if_uncertain", Takes::flag, "false"}}},
                        [](const auto& call) {
                          return call.replica().restore(call.count("id"), {call.flag("skip_forbidden"),
                                                                           call.flag("even_if_uncertain")});
                        });
  table.portable_answer({"dismiss", "Removes an item that was set aside.", {{"id", Takes::count}}},
                        [](const auto& call) { return call.replica().dismiss(call.count("id")); });
  table.answer({"refused_work", "Returns the unsent changes that this hub refuses.", {}, "[RefusedWork]"},
               [](const auto& call) { return refused_work_json(call.replica().refused_work()); });
}

}  // namespace syncline::calls
