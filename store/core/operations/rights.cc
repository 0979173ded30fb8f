#include "store/core/operations/rights.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "crdt/reading.h"
#include "fmt/core.h"
#include "store/disk/leaf_group.h"

namespace syncline::operations {
namespace {

Result<KeyspaceHome> bounded_home(const Keyspace& keyspace, const Path& path) {
  std::optional<std::string> found;
  std::vector<Type> types;
  const Result<void> read = keyspace.read([&](Reader& reader) {
    found = path.to_read(reader);
    if (found) types = types_at(reader, Place::at(*found));
  });
  if (!read) return tl::unexpected(read.error());
  if (!found) return failure(Errc::invalid_argument, "a list lacks an element of the path: read it again");
  const Place place = Place::at(*found);
  if (types.empty() || std::ranges::count(types, Type::bounded_counter) > 0)
    return KeyspaceHome(keyspace, place);
  return failure(Errc::wrong_type, fmt::format("{} has the type {}, but only a bounded_counter has rights",
                                               place_text(place), type_name(types.front())));
}

}  // namespace

Result<ActorId> actor_named(std::string_view digits) {
  ActorId actor;
  for (std::size_t i = 0; i < std::min(ActorId::size_bytes, digits.size() / 2); ++i) {
    const char* const pair = &digits[2 * i];
    if (std::from_chars(pair, pair + 2, actor.bytes[i], 16).ec != std::errc()) break;
  }
  if (to_string(actor) == digits) return actor;
  return failure(Errc::invalid_argument,
                 "an actor has 32 lower-case hexadecimal digits: pass one that a replica has reserved, or "
                 "one from the holdings");
}

Result<std::string> rights_json(const Keyspace& keyspace, const Path& path) {
  const Result<KeyspaceHome> home = bounded_home(keyspace, path);
  if (!home) return tl::unexpected(home.error());
  return home->look([](Reader& reader, Place place) {
    std::int64_t available = 0;
    std::string holdings;
    for (const Holding& each : bounded_holdings(reader, place)) {
      if (each.actor == reader.self()) available = std::max<std::int64_t>(each.rights, 0);
      holdings +=
          fmt::format(R"({}"{}":{})", holdings.empty() ? "" : ",", to_string(each.actor), each.rights);
    }
    return fmt::format(R"({{"available":{},"holdings":{{{}}}}})", available, holdings);
  });
}

Result<BoundedView> request_rights(const Keyspace& keyspace, const Path& path, std::int64_t amount) {
  Result<KeyspaceHome> home = bounded_home(keyspace, path);
  if (!home) return tl::unexpected(home.error());
  BoundedView counter(*std::move(home));
  if (amount >= 0 && counter.available().value_or(0) >= amount) return counter;
  if (const Result<void> asked = counter.request(amount); !asked) return tl::unexpected(asked.error());
  return counter;
}

Error too_few_rights(const BoundedView& counter, std::int64_t amount) {
  return {Errc::timeout,
          fmt::format("this replica holds {} of the {} rights that it asked for, and {} exist: "
                      "ask again, or let a holder give some, because only linked peers are asked",
                      counter.available().value_or(0), amount, counter.total().value_or(0))};
}

}  // namespace syncline::operations
