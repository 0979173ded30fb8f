#include "sync/link/relay_message.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "crdt/bytes.h"
#include "sync/link/relay_link.h"

namespace syncline {
namespace {

// The first flag is the lowest bit.
constexpr std::array note_flags = {&RelayNote::is_relay,   &RelayNote::is_leaving, &RelayNote::is_cut_off,
                                   &RelayNote::needs_link, &RelayNote::appoints,   &RelayNote::is_full};

std::string begin_relay_body(RelayLink::Kind kind) { return std::string(1, static_cast<char>(kind)); }

bool take_relay_kind(ByteReader& in, RelayLink::Kind kind) { return in.take(1) == begin_relay_body(kind); }

void put_relay_text(std::string& bytes, const std::string& text) {
  put_varint(bytes, text.size());
  bytes.append(text);
}

// Logs show these texts, so they must be printable.
std::optional<std::string> take_relay_text(ByteReader& in, std::size_t bytes_max) {
  const auto size = in.varint();
  const auto text = size && *size > 0 && *size <= bytes_max ? in.take(*size) : std::nullopt;
  if (!text || !std::ranges::all_of(*text, [](char c) { return c > ' ' && c <= '~'; })) return std::nullopt;
  return std::string(*text);
}

void put_relay_texts(std::string& bytes, const std::vector<std::string>& texts) {
  put_varint(bytes, texts.size());
  for (const std::string& text : texts) put_relay_text(bytes, text);
}

Result<std::vector<std::string>> take_relay_texts(ByteReader& in, std::size_t count_max,
                                                  std::size_t bytes_max) {
  const auto count = in.varint();
  if (!count) return failure(Errc::malformed, "relays: cut short");
  if (*count > count_max) return failure(Errc::limit, "relays: too many names");
  std::vector<std::string> texts;
  while (texts.size() < *count) {
    auto text = take_relay_text(in, bytes_max);
    if (!text) return failure(Errc::malformed, "relays: a malformed name");
    texts.push_back(*std::move(text));
  }
  return texts;
}

}  // namespace

Result<RelayNote> RelayNote::parse(std::string_view body) {
  ByteReader in(body);
  if (!take_relay_kind(in, RelayLink::Kind::note)) return failure(Errc::malformed, "relays: no note");
  const auto flags = in.varint();
  const auto its_rank = in.varint();
  const auto its_size = in.varint();
  const auto count = in.varint();
  if (!flags || !its_rank || !its_size || !count) return failure(Errc::malformed, "relays: cut short");
  if (*its_size > size_max || *count > names_max) return failure(Errc::limit, "relays: too many hubs");
  RelayNote note{.rank = *its_rank, .size = static_cast<std::size_t>(*its_size)};
  for (std::size_t bit = 0; bit < note_flags.size(); ++bit) note.*note_flags[bit] = (*flags >> bit & 1U) != 0;
  while (note.relays.size() < *count) {
    NamedRelay& relay = note.relays.emplace_back();
    const auto node = in.take(relay.node.size());
    const auto since = in.varint();
    auto address = take_relay_text(in, address_bytes_max);
    if (!node || !since || !address) return failure(Errc::malformed, "relays: a malformed relay");
    std::ranges::transform(*node, relay.node.begin(), [](char c) { return static_cast<std::uint8_t>(c); });
    relay.rank = *since;
    relay.address = *std::move(address);
  }
  auto addresses = take_relay_texts(in, names_max, address_bytes_max);
  if (!addresses) return tl::unexpected(std::move(addresses.error()));
  note.outsiders = *std::move(addresses);
  return note;
}

std::string RelayNote::body() const {
  std::string bytes = begin_relay_body(RelayLink::Kind::note);
  std::uint64_t flags = 0;
  for (std::size_t bit = 0; bit < note_flags.size(); ++bit)
    if (this->*note_flags[bit]) flags |= std::uint64_t{1} << bit;
  for (const std::uint64_t each : {flags, rank, std::uint64_t{size}, std::uint64_t{relays.size()}})
    put_varint(bytes, each);
  for (const NamedRelay& relay : relays) {
    bytes.append(relay.node.begin(), relay.node.end());
    put_varint(bytes, relay.rank);
    put_relay_text(bytes, relay.address);
  }
  put_relay_texts(bytes, outsiders);
  return bytes;
}

Result<RelayCall> RelayCall::parse(std::string_view body) {
  ByteReader in(body);
  const auto its_number = take_relay_kind(in, RelayLink::Kind::call) ? in.varint() : std::nullopt;
  if (!its_number) return failure(Errc::malformed, "relays: no call");
  return RelayCall{*its_number};
}

std::string RelayCall::body() const {
  std::string bytes = begin_relay_body(RelayLink::Kind::call);
  put_varint(bytes, number);
  return bytes;
}

Result<RelayTally> RelayTally::parse(std::string_view body) {
  ByteReader in(body);
  if (!take_relay_kind(in, RelayLink::Kind::tally)) return failure(Errc::malformed, "relays: no tally");
  const auto its_number = in.varint();
  const auto clock = in.varint();
  if (!its_number || !clock || std::cmp_greater(*clock, clock_max.count()))
    return failure(Errc::malformed, "relays: no time");
  auto names = take_relay_texts(in, stores_max, store_bytes_max);
  if (!names) return tl::unexpected(std::move(names.error()));
  return RelayTally{*its_number, std::chrono::milliseconds(static_cast<std::int64_t>(*clock)),
                    *std::move(names)};
}

std::string RelayTally::body() const {
  std::string bytes = begin_relay_body(RelayLink::Kind::tally);
  put_varint(bytes, number);
  put_varint(bytes, static_cast<std::uint64_t>(slowest_clock.count()));
  put_relay_texts(bytes, stores);
  return bytes;
}

}  // namespace syncline
