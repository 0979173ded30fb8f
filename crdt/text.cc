#include "crdt/text.h"

namespace syncline {

Result<Text> Text::splice(const ActorId& actor, std::size_t at, std::size_t erased,
                          std::string_view inserted) {
  return update(actor, 0, [&](Writer<LeafEdit>& text) { text.splice(at, erased, inserted); });
}

}  // namespace syncline
