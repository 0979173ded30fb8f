// The bodies of AskPrints and Prints. They name actors by id, because these messages are rare and short.
#include "crdt/row.h"
#include "wire/body.h"

namespace syncline {
namespace {

constexpr std::size_t hash_bytes = 4;

tl::unexpected<Error> cut_short() { return failure(Errc::malformed, "prints: cut short"); }

// Reads the keyspace and the number of actors.
Result<std::size_t> take_head(ByteReader& in, std::uint32_t& keyspace, const WireLimits& limits) {
  const auto index = in.varint();
  const auto count = in.varint();
  if (!index || !count) return cut_short();
  if (*index >= limits.keyspaces_max) return failure(Errc::limit, "prints: keyspace index out of range");
  if (*count > AskPrints::actors_max) return failure(Errc::limit, "prints: too many actors");
  keyspace = static_cast<std::uint32_t>(*index);
  return static_cast<std::size_t>(*count);
}

Result<Dot> take_dot(ByteReader& in) {
  const auto id = in.take(ActorId::size_bytes);
  const auto counter = in.varint();
  if (!id || !counter) return cut_short();
  if (*counter == pending_counter) return failure(Errc::malformed, "prints: counter out of range");
  return Dot{*ActorId::from(*id), *counter};
}

Result<void> take_list(ByteReader& in, std::vector<ChangePrint>& prints) {
  const auto count = in.varint();
  if (!count) return cut_short();
  if (*count > Prints::prints_max) return failure(Errc::limit, "prints: too many of one actor");
  std::uint64_t last = 0;
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto step = in.varint();
    const auto bytes = in.take(hash_bytes);
    if (!step || !bytes) return cut_short();
    if (*step == 0 || *step >= pending_counter - last)
      return failure(Errc::malformed, "prints: counter out of range");
    last += *step;
    std::uint32_t hash = 0;
    for (std::size_t byte = hash_bytes; byte-- > 0;)
      hash = hash << 8 | static_cast<std::uint8_t>((*bytes)[byte]);
    prints.push_back({last, hash});
  }
  return {};
}

}  // namespace

void put_ask_prints(std::string& out, const AskPrints& ask) {
  put_varint(out, ask.keyspace);
  put_varint(out, ask.above.size());
  for (const Dot& dot : ask.above) {
    out.append(dot.actor.view());
    put_varint(out, dot.counter);
  }
}

Result<void> take_ask_prints(std::string_view body, AskPrints& ask, const WireLimits& limits) {
  ByteReader in(body);
  const auto count = take_head(in, ask.keyspace, limits);
  if (!count) return tl::unexpected(count.error());
  for (std::size_t i = 0; i < *count; ++i) {
    const auto dot = take_dot(in);
    if (!dot) return tl::unexpected(dot.error());
    ask.above.push_back(*dot);
  }
  if (in.left() != 0) return failure(Errc::malformed, "prints: bytes left over");
  return {};
}

void put_prints(std::string& out, const Prints& prints) {
  put_varint(out, prints.keyspace);
  put_varint(out, prints.known.size());
  out.push_back(static_cast<char>(prints.kind));
  for (const Prints::Known& known : prints.known) {
    out.append(known.actor.view());
    put_varint(out, known.counter);
    put_varint(out, known.prints.size());
    std::uint64_t last = 0;
    for (const ChangePrint& print : known.prints) {
      put_varint(out, print.last - last);
      last = print.last;
      for (std::size_t byte = 0; byte < hash_bytes; ++byte)
        out.push_back(static_cast<char>(print.hash >> (8 * byte)));
    }
  }
}

Result<void> take_prints(std::string_view body, Prints& prints, const WireLimits& limits) {
  ByteReader in(body);
  const auto count = take_head(in, prints.keyspace, limits);
  if (!count) return tl::unexpected(count.error());
  const auto kind = in.take(1);
  if (!kind) return cut_short();
  prints.kind = static_cast<Prints::Kind>(kind->front());
  if (prints.kind > Prints::Kind::receipt) return failure(Errc::malformed, "prints: unknown kind");
  for (std::size_t i = 0; i < *count; ++i) {
    const auto dot = take_dot(in);
    if (!dot) return tl::unexpected(dot.error());
    Prints::Known& known = prints.known.emplace_back();
    known.actor = dot->actor;
    known.counter = dot->counter;
    if (auto taken = take_list(in, known.prints); !taken) return taken;
  }
  if (in.left() != 0) return failure(Errc::malformed, "prints: bytes left over");
  return {};
}

}  // namespace syncline
