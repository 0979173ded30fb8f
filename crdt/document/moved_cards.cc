#include "crdt/document/moved_cards.h"

#include <vector>

#include "crdt/document/alignment.h"

namespace syncline::document {

sequence::ElementId MovedCards::element_id(const Spot& array, const JsonNode& element, const JsonNode& id) {
  if (!departed_) {
    departed_.emplace();
    if (base_ != nullptr) find_departed(*base_, &wanted_, name_);
  }
  const std::uint64_t hash = departed_->contains(id.text())
                                 ? mixed(mixed(1, id.name()), id.text())
                                 : mixed(mixed(2, array.content()), element.text());
  return sequence::stir(hash, 0);
}

void MovedCards::find_departed(const JsonNode& was, const JsonNode* is, std::string_view name) {
  if (was.levels() == 0 || (is != nullptr && is->text() == was.text())) return;
  if (is != nullptr && is->kind() != was.kind()) is = nullptr;
  if (was.is_object()) {
    for (const JsonNode& member : was.children())
      find_departed(member, is != nullptr ? is->member(member.name()) : nullptr, member.name());
    return;
  }
  const Nodes olds = was.children(), news = is != nullptr ? is->children() : Nodes();
  const Alignment alignment = align(sink_, olds, news, name);
  std::vector<const JsonNode*> successors(olds.size());
  for (std::size_t at = 0; at < news.size(); ++at)
    if (alignment.olds[at] && !alignment.replaces[at]) successors[*alignment.olds[at]] = &news[at];
  const ElementIds ids(sink_, olds, news, name);
  for (std::size_t at = 0; at < olds.size(); ++at) {
    const JsonNode* const id = successors[at] == nullptr ? ids.of(olds[at]) : nullptr;
    if (id != nullptr) departed_->insert(id->text());
    find_departed(olds[at], successors[at], {});
  }
}

}  // namespace syncline::document
