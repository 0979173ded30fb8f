#include "sync/link/health_message.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"

namespace syncline {
namespace {

// Findings show these texts, so they must be printable.
std::optional<std::string> take_hub_text(ByteReader& in) {
  const auto size = in.varint();
  const auto text = size && *size <= HealthMessage::name_bytes_max ? in.take(*size) : std::nullopt;
  if (!text || !std::ranges::all_of(*text, [](char c) { return c > ' ' && c <= '~'; })) return std::nullopt;
  return std::string(*text);
}

Result<HubDoubts> take_doubts(ByteReader& in) {
  const auto minority = in.varint();
  if (!minority || *minority > UINT16_MAX) return failure(Errc::malformed, "health: no count of hubs");
  HubDoubts doubts{.minority = static_cast<std::uint32_t>(*minority)};
  while (in.left() > 0) {
    if (doubts.hubs.size() == HealthMessage::names_max) return failure(Errc::limit, "health: too many hubs");
    const auto kind = in.varint();
    const auto away = in.varint();
    auto address = take_hub_text(in);
    auto store = take_hub_text(in);
    if (!kind || !away || *away > UINT32_MAX || !address || !store)
      return failure(Errc::malformed, "health: a malformed hub");
    if (*kind == 0 || *kind > static_cast<std::uint64_t>(MissedHub::Kind::passed_over)) continue;
    doubts.hubs.push_back({static_cast<MissedHub::Kind>(*kind), *std::move(address), *std::move(store),
                           std::chrono::seconds(static_cast<std::int64_t>(*away))});
  }
  return doubts;
}

void put_health_text(std::string& bytes, const std::string& text) {
  put_varint(bytes, text.size());
  bytes.append(text);
}

}  // namespace

Result<std::optional<HealthMessage>> HealthMessage::parse(std::string_view body) {
  ByteReader in(body);
  const auto number = in.varint();
  if (!number) return failure(Errc::malformed, "health: cut short");
  if (*number == 0 || *number > static_cast<std::uint64_t>(Kind::last_stamp)) return std::nullopt;
  HealthMessage message{.kind = static_cast<Kind>(*number)};
  if (message.has_time()) {
    const auto time = in.varint();
    if (!time || std::cmp_greater(*time, wall_max.count()))
      return failure(Errc::malformed, "health: no time");
    message.wall = std::chrono::milliseconds(static_cast<std::int64_t>(*time));
    return message;
  }
  if (message.kind == Kind::doubts) {
    auto told = take_doubts(in);
    if (!told) return tl::unexpected(std::move(told.error()));
    message.doubts = *std::move(told);
    return message;
  }
  while (in.left() > 0) {
    const auto size = in.varint();
    if (message.names.size() == names_max || size > name_bytes_max)
      return failure(Errc::limit, "health: too many names, or a long one");
    const auto name = size ? in.take(*size) : std::nullopt;
    if (!name) return failure(Errc::malformed, "health: cut short");
    message.names.emplace_back(*name);
  }
  return message;
}

std::string HealthMessage::body() const {
  std::string bytes;
  put_varint(bytes, static_cast<std::uint64_t>(kind));
  if (has_time()) put_varint(bytes, static_cast<std::uint64_t>(wall.count()));
  for (const std::string& name : names) put_health_text(bytes, name);
  if (kind == Kind::doubts) put_varint(bytes, doubts.minority);
  for (const MissedHub& hub : doubts.hubs) {
    put_varint(bytes, static_cast<std::uint64_t>(hub.kind));
    put_varint(bytes, static_cast<std::uint64_t>(hub.away.count()));
    put_health_text(bytes, hub.address);
    put_health_text(bytes, hub.store);
  }
  return bytes;
}

}  // namespace syncline
