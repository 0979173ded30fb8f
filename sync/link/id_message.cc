#include "sync/link/id_message.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/row.h"

namespace syncline {
namespace {

std::optional<bool> take_id_flag(ByteReader& in) {
  const auto number = in.varint();
  return number && *number <= 1 ? std::optional(*number == 1) : std::nullopt;
}

std::optional<std::string> take_id_keyspace(ByteReader& in) {
  const auto size = in.varint();
  const auto name =
      size && *size > 0 && *size <= IdMessage::keyspace_bytes_max ? in.take(*size) : std::nullopt;
  return name ? std::optional(std::string(*name)) : std::nullopt;
}

void put_id_keyspace(std::string& bytes, const std::string& name) {
  put_varint(bytes, name.size());
  bytes.append(name);
}

Result<void> take_id_want(ByteReader& in, IdMessage& want) {
  const auto has_name = take_id_flag(in);
  const auto name = has_name ? in.take(*has_name ? sizeof(ActorPrefix) : 0) : std::nullopt;
  if (!name) return failure(Errc::malformed, "spare ids: a malformed name");
  if (!name->empty()) std::ranges::copy(*name, want.name.emplace().bytes.begin());
  while (in.left() > 0) {
    if (want.keyspaces.size() == IdMessage::entries_max)
      return failure(Errc::limit, "spare ids: too many keyspaces");
    auto keyspace = take_id_keyspace(in);
    if (!keyspace) return failure(Errc::malformed, "spare ids: a malformed keyspace");
    want.keyspaces.push_back(*std::move(keyspace));
  }
  return {};
}

Result<void> take_id_gift(ByteReader& in, IdMessage& gift) {
  const auto is_answer = take_id_flag(in);
  if (!is_answer) return failure(Errc::malformed, "spare ids: a malformed gift");
  gift.is_answer = *is_answer;
  while (in.left() > 0) {
    if (gift.ids.size() == IdMessage::entries_max) return failure(Errc::limit, "spare ids: too many ids");
    auto keyspace = take_id_keyspace(in);
    const auto actor = ActorId::from(in.take(ActorId::size_bytes).value_or(std::string_view()));
    const auto counter = in.varint();
    const auto is_named = take_id_flag(in);
    if (!keyspace || !actor || !counter || !is_counter(*counter) || !is_named)
      return failure(Errc::malformed, "spare ids: a malformed id");
    gift.ids.push_back({*std::move(keyspace), {*actor, *counter}, *is_named});
  }
  return {};
}

}  // namespace

Result<std::optional<IdMessage>> IdMessage::parse(std::string_view body) {
  ByteReader in(body);
  const auto number = in.varint();
  if (!number) return failure(Errc::malformed, "spare ids: cut short");
  if (*number == 0 || *number > static_cast<std::uint64_t>(Kind::give)) return std::nullopt;
  IdMessage message{.kind = static_cast<Kind>(*number)};
  if (auto taken = message.kind == Kind::want ? take_id_want(in, message) : take_id_gift(in, message); !taken)
    return tl::unexpected(std::move(taken.error()));
  return message;
}

std::string IdMessage::body() const {
  std::string bytes;
  put_varint(bytes, static_cast<std::uint64_t>(kind));
  put_varint(bytes, (kind == Kind::want ? name.has_value() : is_answer) ? 1U : 0U);
  if (name) bytes.append(name->bytes.begin(), name->bytes.end());
  for (const std::string& keyspace : keyspaces) put_id_keyspace(bytes, keyspace);
  for (const SpareId& id : ids) {
    put_id_keyspace(bytes, id.keyspace);
    bytes.append(id.last.actor.view());
    put_varint(bytes, id.last.counter);
    put_varint(bytes, id.is_named ? 1U : 0U);
  }
  return bytes;
}

}  // namespace syncline
