// The body of AskCount. It names actors by id, because the hub may not know them yet.
#include "crdt/row.h"
#include "wire/body.h"

namespace syncline {
namespace {

tl::unexpected<Error> count_cut_short() { return failure(Errc::malformed, "count: cut short"); }

Result<void> take_counted_members(ByteReader& in, std::vector<std::uint64_t>& members) {
  const auto count = in.varint();
  if (!count) return count_cut_short();
  if (*count > AskCount::members_max) return failure(Errc::limit, "count: too many members");
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto member = in.varint();
    if (!member) return count_cut_short();
    members.push_back(*member);
  }
  return {};
}

Result<void> take_counted_version(ByteReader& in, std::vector<Dot>& version) {
  const auto count = in.varint();
  if (!count) return count_cut_short();
  if (*count > AskCount::entries_max) return failure(Errc::limit, "count: too many actors");
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto id = in.take(ActorId::size_bytes);
    const auto counter = in.varint();
    if (!id || !counter) return count_cut_short();
    if (*counter == 0 || *counter == pending_counter)
      return failure(Errc::malformed, "count: counter out of range");
    version.push_back({*ActorId::from(*id), *counter});
  }
  return {};
}

}  // namespace

void put_ask_count(std::string& out, const AskCount& ask) {
  put_varint(out, ask.keyspace);
  put_varint(out, ask.number);
  put_varint(out, static_cast<std::uint64_t>(ask.kind));
  put_varint(out, ask.needed);
  put_varint(out, ask.members.size());
  for (const std::uint64_t member : ask.members) put_varint(out, member);
  put_varint(out, ask.version.size());
  for (const Dot& dot : ask.version) {
    out.append(dot.actor.view());
    put_varint(out, dot.counter);
  }
}

Result<void> take_ask_count(std::string_view body, AskCount& ask, const WireLimits& limits) {
  ByteReader in(body);
  const auto keyspace = in.varint();
  const auto number = in.varint();
  const auto kind = in.varint();
  const auto needed = in.varint();
  if (!keyspace || !number || !kind || !needed) return count_cut_short();
  if (*keyspace >= limits.keyspaces_max) return failure(Errc::limit, "count: keyspace index out of range");
  if (*needed > AskCount::members_max) return failure(Errc::limit, "count: too many members are needed");
  if (*kind > static_cast<std::uint64_t>(AskCount::Kind::hubs_have_all))
    return failure(Errc::malformed, "count: unknown kind");
  ask.keyspace = static_cast<std::uint32_t>(*keyspace);
  ask.number = *number;
  ask.kind = static_cast<AskCount::Kind>(*kind);
  ask.needed = static_cast<std::uint16_t>(*needed);
  if (auto taken = take_counted_members(in, ask.members); !taken) return taken;
  if (auto taken = take_counted_version(in, ask.version); !taken) return taken;
  if (in.left() != 0) return failure(Errc::malformed, "count: bytes left over");
  return {};
}

}  // namespace syncline
