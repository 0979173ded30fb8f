#include "crdt/sequence/parts.h"

#include "crdt/bytes.h"

namespace syncline {

std::string Anchor::to_bytes() const {
  std::string out;
  put_varint(out, static_cast<std::uint64_t>(side));
  put_varint(out, position);
  put_varint(out, character.counter);
  if (character.counter == 0) return out;
  put_varint(out, character.counter - header);
  return out.append(character.actor.view());
}

Result<Anchor> Anchor::from_bytes(std::string_view bytes) {
  ByteReader in(bytes);
  const auto which = in.varint();
  const auto at = in.varint();
  const auto counter = in.varint();
  const auto distance = counter == 0U ? counter : in.varint();
  const auto actor = counter == 0U && in.left() == 0 ? ActorId() : ActorId::from(in.rest());
  if (!which || *which > 1 || !at || !counter || !distance || *distance > *counter || !actor)
    return failure(Errc::malformed, "these bytes aren't an anchor");
  return Anchor{{*actor, *counter}, *counter - *distance, static_cast<Side>(*which), *at};
}

}  // namespace syncline
