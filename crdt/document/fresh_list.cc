#include "crdt/document/fresh_list.h"

namespace syncline::document {
namespace {

using sequence::ElementDot;

// A list's values are Values. An array keeps the JSON of each as text, whose bytes begin with this tag.
constexpr char json_tag = '\x16';

}  // namespace

ElementDot position_for(sequence::ElementId id, Form form, std::string_view json) {
  if (form == Form::value) return {{}, ElementDot::Kind::value, id, 0, std::string(1, json_tag).append(json)};
  const Type type = form == Form::array ? Type::list : Type::document;
  return {{}, ElementDot::Kind::object, id, 0, std::string(1, static_cast<char>(type))};
}

std::optional<Held> element_held(ElementDot::Kind kind, std::string_view content) {
  if (kind == ElementDot::Kind::value && content.starts_with(json_tag) && is_canonical(content.substr(1)))
    return Held{Form::value, content.substr(1)};
  if (kind != ElementDot::Kind::object || content.size() != 1) return std::nullopt;
  if (content.front() == static_cast<char>(Type::document)) return Held{Form::object, {}};
  if (content.front() == static_cast<char>(Type::list)) return Held{Form::array, {}};
  return std::nullopt;
}

FreshListWriter::FreshListWriter(Sink& sink, std::string_view content)
    : sink_(sink), self_(sink.self()), object_(leaf_prefix(Place::at(content), Type::list)) {}

void FreshListWriter::add(const ElementDot& position) {
  if (!std::exchange(has_header_, true))
    append(sequence::to_payload({.dot = {self_, sink_.next_counter()}, .parent = {}, .side = Side::right}));
  if (position.kind == ElementDot::Kind::object)
    append(ElementDot{{}, ElementDot::Kind::presence, position.id, 0, {}}.to_payload());
  append(position.to_payload());
}

void FreshListWriter::append(std::string_view payload) {
  const std::uint64_t counter = sink_.next_counter();
  if (counter >= sequence::counter_end)
    return sink_.fail({Errc::limit, "this actor has made too many writes for an array"});
  sink_.append(page_.key(object_, sequence::LeafKind::content, self_, counter), {0, payload}, 1);
}

bool FreshListReader::read(std::string_view page, std::span<const LiveDotView> live,
                           std::vector<Element>& elements) {
  for (const LiveDotView& dot : live) {
    const bool is_on_its_page =
        dot.dot.counter < sequence::counter_end &&
        page_.key(object_, sequence::LeafKind::content, dot.dot.actor, dot.dot.counter) == page;
    if (!is_on_its_page || !read(dot, elements)) return false;
  }
  return true;
}

bool FreshListReader::read(const LiveDotView& dot, std::vector<Element>& elements) {
  if (!writer_) {
    const auto header = sequence::header_from({dot.dot, {dot.stamp, dot.bytes}});
    writer_ = dot.dot.actor;
    return header && header->parent.counter == 0;
  }
  constexpr std::size_t head_bytes = 1 + sizeof(sequence::ElementId) + 1;  // The kind, the id, no move.
  if (dot.dot.actor != *writer_ || dot.bytes.size() < head_bytes || dot.bytes[head_bytes - 1] != 0)
    return false;
  sequence::ElementId id = 0;
  for (const char byte : dot.bytes.substr(1, sizeof id)) id = id << 8 | static_cast<std::uint8_t>(byte);
  const auto kind = static_cast<ElementDot::Kind>(dot.bytes.front());
  if (last_ && id <= *last_) return false;
  if (kind == ElementDot::Kind::presence) return present_ = id, dot.bytes.size() == head_bytes;
  const auto held = element_held(kind, dot.bytes.substr(head_bytes));
  if (!held || (kind == ElementDot::Kind::object && present_ != id)) return false;
  elements.push_back({id, *held});
  last_ = id;
  return true;
}

}  // namespace syncline::document
