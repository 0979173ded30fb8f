#include "sync/doubts.h"

#include <utility>

#include "crdt/bytes.h"
#include "sync/engine.h"

namespace syncline {

Doubts::Doubts(Names names) : names_(std::move(names)) {}

Doubts Doubts::about_everything() {
  Doubts doubts;
  doubts.is_everything_ = true;
  return doubts;
}

Doubts::Extent Doubts::extent() const {
  if (is_everything_) return Extent::everything;
  return names_.empty() ? Extent::none : Extent::named;
}

bool Doubts::cover(std::string_view keyspace) const {
  return is_everything_ || (!names_.empty() && (keyspace == members_keyspace || names_.contains(keyspace)));
}

void Doubts::add(std::string_view keyspace) {
  if (!is_everything_) names_.emplace(keyspace);
}

void Doubts::remove(std::string_view keyspace) {
  if (const auto found = names_.find(keyspace); found != names_.end()) names_.erase(found);
}

// Each name follows its size. No keyspace has the empty name, so that one stands for everything.
std::string Doubts::to_bytes() const {
  std::string bytes;
  if (is_everything_) put_varint(bytes, 0);
  for (const std::string& name : names_) {
    put_varint(bytes, name.size());
    bytes += name;
  }
  return bytes;
}

Doubts Doubts::from_bytes(std::string_view bytes) {
  Doubts doubts;
  for (ByteReader in(bytes); in.left() > 0;) {
    const auto name = in.take(in.varint().value_or(0));
    if (!name || name->empty()) return about_everything();
    doubts.add(*name);
  }
  return doubts;
}

}  // namespace syncline
