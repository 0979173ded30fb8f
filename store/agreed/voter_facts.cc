#include "store/agreed/voter_facts.h"

#include <algorithm>
#include <vector>

#include "fmt/core.h"
#include "store/file/sqlite_store.h"
#include "store/reader.h"
#include "sync/agreed/names.h"

namespace syncline {

std::optional<ActorId> present_voter(const ReplicaState& state, std::string_view keyspace) {
  const std::vector<ActorId> voters = state.agreed.council->voters(keyspace);
  const KeyspaceState* const votes = state.engine->find_keyspace(votes_about(keyspace));
  const auto self = votes == nullptr ? std::nullopt : state.engine->own_actor(*votes);
  return std::find(voters.begin(), voters.end(), self) == voters.end() ? std::nullopt : self;
}

Result<std::optional<ActorId>> former_voter(const ReplicaState& state, std::string_view keyspace) {
  if (!state.file.store() || present_voter(state, keyspace)) return std::nullopt;
  for (const ActorId& voter : state.agreed.council->voters(keyspace)) {
    const auto was = state.file.store()->was_voter(voter);
    if (!was) return tl::unexpected(was.error());
    if (*was) return voter;
  }
  return std::nullopt;
}

// Hubs that limit this replica accept only ids of its name. Then the old id would be of no use.
std::vector<std::string> votes_to_keep(const ReplicaState& state) {
  std::vector<std::string> kept;
  for (const std::string& keyspace : state.agreed.council->keyspaces()) {
    if (!present_voter(state, keyspace)) continue;
    const KeyspaceState& votes = *state.engine->find_keyspace(votes_about(keyspace));
    if (state.engine->access(votes) == Access::carry) kept.push_back(votes_about(keyspace));
  }
  return kept;
}

void report_lost_votes(ReplicaState& state) {
  for (const std::string& keyspace : state.agreed.council->keyspaces()) {
    const auto voter = former_voter(state, keyspace).value_or(std::nullopt);
    if (!voter) continue;
    state.log.add(
        LogLevel::warning, "this store doesn't vote, because it can't prove that its files are the newest",
        {{"keyspace", keyspace},
         {"voter", to_string(*voter)},
         {"remedy",
          "name its new id on another voter (`syncline voters`, Replica::set_voters); if no majority "
          "is left and the files are the newest, use `syncline vouch` or Replica::vouch"}});
  }
}

Result<std::string> read_to_rejoin(const ReplicaState& state, std::string_view name) {
  const KeyspaceState* const keyspace = state.engine->find_keyspace(name);
  if (keyspace == nullptr)
    return failure(Errc::invalid_argument, fmt::format("there is no keyspace \"{}\" here", name));
  const auto has_data = [&](const auto& link) {
    return link->session && link->session->peer_version(name) != Version();
  };
  if (std::none_of(state.links.all().begin(), state.links.all().end(), has_data))
    return failure(
        Errc::no_peer,
        fmt::format("no linked peer has \"{}\", so this may be the last copy: connect one first", name));
  if (present_voter(state, name) && !state.links.has_rival_order(name))
    return failure(
        Errc::denied,
        fmt::format("this replica votes in \"{}\", and no linked peer follows another order: remove "
                    "it from the voters first",
                    name));
  Reader reader(*state.engine, *keyspace);
  std::string json = to_json(reader, {}, JsonTypes::always);
  if (reader.error()) return tl::unexpected(*reader.error());
  return json;
}

}  // namespace syncline
