// The body of Beacon. It names actors by id, so that it needs no dictionary.
#include "crdt/row.h"
#include "wire/body.h"

namespace syncline {
namespace {

tl::unexpected<Error> beacon_cut_short() { return failure(Errc::malformed, "beacon: cut short"); }

Result<void> take_beacon_text(ByteReader& in, std::string& text, std::size_t bytes_max) {
  const auto size = in.varint();
  if (size && *size > bytes_max) return failure(Errc::limit, "beacon: name or value too long");
  const auto bytes = size ? in.take(static_cast<std::size_t>(*size)) : std::nullopt;
  if (!bytes) return beacon_cut_short();
  text = *bytes;
  return {};
}

Result<void> take_beacon_dots(ByteReader& in, std::vector<Dot>& dots) {
  const auto count = in.varint();
  if (!count) return beacon_cut_short();
  if (*count > Beacon::dots_max) return failure(Errc::limit, "beacon: too many dots");
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto id = in.take(ActorId::size_bytes);
    const auto counter = in.varint();
    if (!id || !counter) return beacon_cut_short();
    if (!is_counter(*counter)) return failure(Errc::malformed, "beacon: counter out of range");
    dots.push_back({*ActorId::from(*id), *counter});
  }
  return {};
}

}  // namespace

void put_beacon(std::string& out, const Beacon& beacon) {
  put_varint(out, beacon.keyspace);
  put_varint(out, beacon.number);
  put_varint(out, beacon.hops);
  out.append(beacon.sender.view());
  put_varint(out, beacon.after.size());
  for (const Dot& dot : beacon.after) {
    out.append(dot.actor.view());
    put_varint(out, dot.counter);
  }
  for (const std::string* text : {&beacon.name, &beacon.value}) {
    put_varint(out, text->size());
    out += *text;
  }
}

Result<void> take_beacon(std::string_view body, Beacon& beacon, const WireLimits& limits) {
  ByteReader in(body);
  const auto keyspace = in.varint();
  const auto number = in.varint();
  const auto hops = in.varint();
  const auto sender = in.take(ActorId::size_bytes);
  if (!keyspace || !number || !hops || !sender) return beacon_cut_short();
  if (*keyspace >= limits.keyspaces_max) return failure(Errc::limit, "beacon: keyspace index out of range");
  if (*hops > Beacon::hops_max) return failure(Errc::limit, "beacon: too many hops");
  beacon.keyspace = static_cast<std::uint32_t>(*keyspace);
  beacon.number = *number;
  beacon.hops = static_cast<std::uint8_t>(*hops);
  beacon.sender = *ActorId::from(*sender);
  if (auto taken = take_beacon_dots(in, beacon.after); !taken) return taken;
  if (auto taken = take_beacon_text(in, beacon.name, Beacon::name_bytes_max); !taken) return taken;
  if (auto taken = take_beacon_text(in, beacon.value, Beacon::value_bytes_max); !taken) return taken;
  if (in.left() != 0) return failure(Errc::malformed, "beacon: bytes left over");
  return {};
}

}  // namespace syncline
