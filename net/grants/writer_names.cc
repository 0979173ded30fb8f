#include "net/grants/writer_names.h"

#include <algorithm>
#include <set>
#include <string>

#include "fmt/format.h"
#include "fmt/ranges.h"
#include "store/update.h"
#include "sync/engine.h"

namespace syncline::granting {
namespace {

constexpr std::string_view writer_names_key = "writers";

std::string field_of(const ActorPrefix& prefix) { return fmt::format("{:02x}", fmt::join(prefix.bytes, "")); }

// Returns an empty text if there is no note, or if it can't be read.
std::string user_behind(Replica& replica, const ActorPrefix& prefix) {
  const auto notes = replica.find_keyspace(hubs_keyspace);
  if (!notes) return {};
  const auto user = notes->map(writer_names_key).find(field_of(prefix));
  return user && *user && (*user)->text() != nullptr ? *(*user)->text() : std::string();
}

}  // namespace

void note_writer(Replica& replica, const ActorPrefix& writes_as, std::string_view user) {
  if (!user_behind(replica, writes_as).empty()) return;
  const auto write = [field = field_of(writes_as), name = std::string(user)](Update& tx) {
    if (!tx.map(writer_names_key).find(field)) tx.map(writer_names_key).set(field, Value(name));
  };
  static_cast<void>(replica.keyspace(hubs_keyspace).update_async(write, [](const Result<Version>&) {}));
}

void add_writers(Replica& replica, std::string_view keyspace, std::vector<Grantee>& users) {
  const auto here = replica.find_keyspace(keyspace);
  const Version version = here ? here->version() : Version();
  std::set<ActorPrefix> seen;
  for (const Grantee& each : users) seen.insert(each.writes_as);
  for (const auto& [actor, counter] : version.entries()) {
    ActorPrefix prefix;
    std::copy_n(actor.bytes.begin(), prefix.bytes.size(), prefix.bytes.begin());
    if (!seen.insert(prefix).second) continue;
    if (const std::string user = user_behind(replica, prefix); !user.empty())
      users.push_back({user, {}, prefix});
  }
  std::ranges::sort(users, {}, &Grantee::user);
}

}  // namespace syncline::granting
