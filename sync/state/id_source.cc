#include "sync/state/id_source.h"

#include <cstring>

#include "sync/state/digest.h"

namespace syncline {

ActorId IdSource::draw() {
  char bytes[sizeof entropy_ + sizeof drawn_];
  ++drawn_;
  std::memcpy(bytes, entropy_.data(), sizeof entropy_);
  std::memcpy(bytes + sizeof entropy_, &drawn_, sizeof drawn_);
  ActorId id;
  const std::uint64_t halves[] = {hash_bytes({bytes, sizeof bytes}, 1 + apart_),
                                  hash_bytes({bytes, sizeof bytes}, 2 + apart_)};
  static_assert(sizeof halves == ActorId::size_bytes);
  std::memcpy(id.bytes.data(), halves, sizeof halves);
  return id;
}

}  // namespace syncline
