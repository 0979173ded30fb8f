#include "crdt/document/garbage.h"

#include "crdt/document/conflicts.h"
#include "crdt/document/layout.h"

namespace syncline::document {
namespace {

// Returns whether the place at `path` has a live marker for the step below it.
bool holds(Source& source, std::string_view path, bool is_element, const PathStep& step) {
  bool is_held = false, has_register = false;
  source.for_each_live(path, [&](const LiveDotView& dot) {
    if (is_record_note(dot.bytes)) return;
    const Held held = Held::from(dot.bytes);
    has_register = true;
    if (held.form == Form::absent) is_held = true;  // It may be a marker of newer code.
    if (step.is_member()) {
      is_held = is_held || held.form == Form::object;
    } else if (step.type == Type::document && held.form != Form::value) {
      is_held = is_held || held.bytes == step.name.substr(1);
    }
  });
  const bool is_content = step.type == Type::document && !step.is_member();
  return is_held || (is_element && !has_register && !is_content);
}

}  // namespace

bool GarbageFinder::is_garbage(std::string_view leaf) {
  const auto document = enclosing_document(leaf);
  auto step = document ? PathStep::at(leaf, document->place.size()) : std::nullopt;
  if (!step || !step->name.empty()) return false;
  bool is_place = true, is_element = false;  // Of the path up to the next step.
  for (std::size_t at = step->end; (step = PathStep::at(leaf, at)); at = step->end) {
    const bool is_known = held_.starts_with(leaf.substr(0, step->end));
    if (is_place && !is_known && !holds(source_, leaf.substr(0, at), is_element, *step)) return true;
    is_element = step->type == Type::list;
    is_place = is_element || (is_place && step->is_member());
  }
  held_ = leaf;
  return false;
}

std::vector<Dot> leftovers_of(Source& source, Place document) {
  std::vector<Dot> edits, notes;
  for (const Conflict& conflict : conflicts_at(source, Spot::root(source, document), {})) {
    if (conflict.is_hidden_edit()) edits.push_back(conflict.dot);
    if (conflict.kind == Conflict::Kind::idle_note) notes.push_back(conflict.dot);
  }
  return edits.empty() ? notes : edits;
}

}  // namespace syncline::document
