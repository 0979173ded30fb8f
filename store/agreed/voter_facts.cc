#include "store/agreed/voter_facts.h"

#include <algorithm>
#include <vector>

#include "fmt/core.h"
#include "store/core/json/keyspace_json.h"
#include "store/disk/file/sqlite_store.h"
#include "store/reader.h"
#include "sync/names/names.h"

namespace syncline {

std::optional<ActorId> present_voter(const WriteAccess& access, const Agreements& agreements,
                                     std::string_view keyspace) {
  const std::vector<ActorId> voters = agreements.council(access).voters(keyspace);
  const KeyspaceState* const votes = access.engine().find_keyspace(votes_about(keyspace));
  const auto self = votes == nullptr ? std::nullopt : access.engine().own_actor(*votes);
  return std::find(voters.begin(), voters.end(), self) == voters.end() ? std::nullopt : self;
}

Result<std::optional<ActorId>> former_voter(const WriteAccess& access, const Agreements& agreements,
                                            const ScrubbedFile& file, std::string_view keyspace) {
  if (!file.store() || present_voter(access, agreements, keyspace)) return std::nullopt;
  for (const ActorId& voter : agreements.council(access).voters(keyspace)) {
    const auto was = file.store()->was_voter(voter);
    if (!was) return tl::unexpected(was.error());
    if (*was) return voter;
  }
  return std::nullopt;
}

// Hubs that limit this replica accept only ids of its name. Then the old id would be of no use.
std::vector<std::string> votes_to_keep(const WriteAccess& access, const Agreements& agreements) {
  std::vector<std::string> kept;
  for (const std::string& keyspace : agreements.council(access).keyspaces()) {
    if (!present_voter(access, agreements, keyspace)) continue;
    const KeyspaceState& votes = *access.engine().find_keyspace(votes_about(keyspace));
    if (access.engine().access(votes) == Access::carry) kept.push_back(votes_about(keyspace));
  }
  return kept;
}

void report_lost_votes(const WriteAccess& access, const Agreements& agreements, const ScrubbedFile& file,
                       ReplicaLog& log) {
  for (const std::string& keyspace : agreements.council(access).keyspaces()) {
    const auto voter = former_voter(access, agreements, file, keyspace).value_or(std::nullopt);
    if (!voter) continue;
    agreements.council(access).succeed(keyspace, *voter);
    log.add(LogLevel::warning,
            "this store doesn't vote, because it can't prove that its files are the newest",
            {{"keyspace", keyspace},
             {"voter", to_string(*voter)},
             {"remedy",
              "unless the other voters name it again by themselves, name its new id on one of them "
              "(`syncline voters`, Replica::set_voters); if no majority is left and the files are the "
              "newest, use `syncline vouch` or Replica::vouch"}});
  }
}

Result<std::string> read_to_rejoin(const WriteAccess& access, const Agreements& agreements,
                                   const Links& links, std::string_view name) {
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  if (keyspace == nullptr)
    return failure(Errc::invalid_argument, fmt::format("there is no keyspace \"{}\" here", name));
  const auto has_data = [&](const auto& link) {
    return link->session && link->session->peer_version(name) != Version();
  };
  if (std::none_of(links.all().begin(), links.all().end(), has_data))
    return failure(
        Errc::no_peer,
        fmt::format("no linked peer has \"{}\", so this may be the last copy: connect one first", name));
  if (present_voter(access, agreements, name) && !links.has_rival_order(name))
    return failure(
        Errc::denied,
        fmt::format("this replica votes in \"{}\", and no linked peer follows another order: remove "
                    "it from the voters first",
                    name));
  Reader reader(access.engine(), *keyspace);
  std::string json = to_json(reader, {}, JsonTypes::always);
  if (reader.error()) return tl::unexpected(*reader.error());
  return json;
}

}  // namespace syncline
