#include "store/members/deletion_holds.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "fmt/core.h"
#include "store/reader.h"
#include "store/update.h"

namespace syncline {
namespace {

constexpr std::string_view deletion_holds_key = "holds";
constexpr std::string_view end_of_holds_key = "holds ended";

// A new hub may get the data of a restored one before its hold.
bool awaits_first_holds(Engine& engine, const Links& links) {
  const KeyspaceState* const here = engine.find_keyspace(hubs_keyspace);
  if (here == nullptr || !engine.version(*here).empty()) return false;
  return std::any_of(links.all().begin(), links.all().end(), [](const auto& link) {
    const auto copy = link->session ? link->session->peer_copy(hubs_keyspace) : std::nullopt;
    return copy && !copy->equal;
  });
}

}  // namespace

Result<DeletionHolds> read_deletion_holds(Engine& engine) {
  DeletionHolds holds;
  const KeyspaceState* const keyspace = engine.find_keyspace(hubs_keyspace);
  if (keyspace == nullptr) return holds;
  Reader reader(engine, *keyspace);
  reader.map(deletion_holds_key).for_each({}, [&](std::string_view store, const Value& reason) {
    if (reason.text() != nullptr) holds.emplace(store, *reason.text());
    return true;
  });
  if (reader.error()) return tl::unexpected(*reader.error());
  return holds;
}

std::uint64_t read_end_of_holds(Engine& engine) {
  const KeyspaceState* const keyspace = engine.find_keyspace(hubs_keyspace);
  const auto holds = read_deletion_holds(engine);
  if (keyspace == nullptr || !holds || !holds->empty()) return 0;
  Reader reader(engine, *keyspace);
  const std::optional<Value> time = reader.reg(end_of_holds_key).value();
  return time && time->integer() != nullptr ? static_cast<std::uint64_t>(*time->integer()) : 0;
}

Result<void> change_deletion_holds(const WriteAccess& access, const DeletionHolds& before,
                                   const DeletionHolds& after) {
  const auto keyspace = access.engine().open_keyspace(hubs_keyspace);
  if (!keyspace) return tl::unexpected(keyspace.error());
  Transaction transaction = access.engine().begin(**keyspace, access.now());
  Update tx(transaction);
  for (const auto& [store, reason] : before) {
    if (after.contains(store)) continue;
    tx.map(deletion_holds_key).erase(store);
    tx.reg(end_of_holds_key).set(std::int64_t{access.now().wall.count()});
  }
  for (const auto& [store, reason] : after)
    if (!before.contains(store) || before.at(store) != reason)
      tx.map(deletion_holds_key).set(store, Value(reason));
  const auto written = access.engine().commit(std::move(transaction));
  return written ? Result<void>() : tl::unexpected(written.error());
}

Result<void> check_holds_of_others(Engine& engine, const Links& links, std::string_view self) {
  const auto holds = read_deletion_holds(engine);
  if (!holds) return failure(Errc::aborted, "the holds of other hubs can't be read: " + holds.error().detail);
  for (const auto& [store, reason] : *holds)
    if (store != self)
      return failure(Errc::aborted,
                     fmt::format("the hub with the store {} holds deletions back (\"{}\")", store, reason));
  if (awaits_first_holds(engine, links))
    return failure(Errc::aborted, "this hub hasn't heard yet whether another one holds deletions back");
  return {};
}

}  // namespace syncline
