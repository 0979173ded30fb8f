#include "crdt/document/editor.h"

#include <algorithm>

#include "crdt/counter_logic.h"
#include "crdt/document/alignment.h"
#include "crdt/document/conflicts.h"
#include "crdt/document/creating.h"
#include "crdt/document/element_matching.h"
#include "crdt/document/hidden_writes.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/positions.h"
#include "crdt/document/rendering.h"
#include "crdt/document/replacing.h"
#include "crdt/document/spelling.h"
#include "crdt/document/updating.h"
#include "crdt/operation.h"

namespace syncline::document {
namespace {

// Returns the tree of what a place reads. A document that grew by edits may exceed the limits for input.
std::optional<JsonTree> tree_of(const std::optional<std::string>& json) {
  if (!json) return std::nullopt;
  constexpr JsonLimits stored{.levels_max = JsonLimits().levels_max + leaf_depth_max,
                              .values_max = JsonTree::bytes_max};
  auto tree = JsonTree::parse(*json, stored);
  return tree ? std::optional(std::move(*tree)) : std::nullopt;
}

const JsonNode* root_of(const std::optional<JsonTree>& tree) { return tree ? &tree->root() : nullptr; }

bool is_another_element(Sink& sink, const Spot& array, const Spot& element, const JsonNode& was,
                        const JsonNode& is) {
  if (ElementIds(sink, {&was, 1}, {&is, 1}, array.name()).tell_apart(was, is)) return true;
  return std::ranges::any_of(was.children(), holds_name) &&
         align_list(sink, {&was, 1}, {&is, 1}, array.name()).replaces.front() &&
         !was_edited_in_place(sink, element, was, is);
}

// Returns the text of an array or object, with one child replaced, inserted or, without `json`, left out.
std::string with_child(const JsonNode& parent, std::size_t at, bool replaces, std::string_view name,
                       std::string_view json) {
  std::string text(1, parent.text().front());
  const auto add = [&](std::string_view its_name, std::string_view its_json) {
    if (text.size() > 1) text.push_back(',');
    if (parent.is_object()) append_string(text, its_name), text.push_back(':');
    text.append(its_json);
  };
  for (const JsonNode& child : parent.children().first(at)) add(child.name(), child.text());
  if (!json.empty()) add(name, json);
  for (const JsonNode& child : parent.children().subspan(replaces ? at + 1 : at))
    add(child.name(), child.text());
  return text + parent.text().back();
}

}  // namespace

std::optional<std::string> json_at(Source& source, Place document, Steps steps) {
  if (steps.empty()) return render(source, leaf_key(document, Type::document, {}));
  const Reach reached = reach(source, document, steps);
  if (reached.rest.empty()) return render(source, reached.spot);
  const auto tree = reached.spot.is_one_value() ? tree_of(render(source, reached.spot)) : std::nullopt;
  const JsonNode* const node = tree ? follow(tree->root(), reached.rest) : nullptr;
  return node != nullptr ? std::optional<std::string>(node->text()) : std::nullopt;
}

std::optional<std::size_t> array_size_at(Source& source, Place document, Steps steps) {
  const Reach reached = reach(source, document, steps);
  if (reached.rest.empty() && reached.spot.form() == Form::array) return reached.spot.elements(source).size();
  const auto tree = reached.spot.is_one_value() ? tree_of(json_at(source, document, steps)) : std::nullopt;
  return tree && tree->root().is_array() ? std::optional(tree->root().children().size()) : std::nullopt;
}

std::optional<JsonKind> Editor::kind(Steps steps) const {
  const Reach reached = reach_to(steps);
  if (reached.rest.empty() && reached.spot.form() == Form::object) return JsonKind::object;
  if (reached.rest.empty() && reached.spot.form() == Form::array) return JsonKind::array;
  const auto tree = tree_of(json(steps));
  return tree ? std::optional(tree->root().kind()) : std::nullopt;
}

void Editor::put(Steps steps, const JsonNode& json) {
  if (!check_levels(steps, json)) return;
  const Reach reached = reach_to(steps);
  if (!reached.rest.empty()) {
    const auto current = tree_of(this->json(steps));
    const Respelled spelled(sink_, {root_of(current), root_of(current), &json}, integers_);
    edit_beyond(reached, steps, Edit::put, spelled.revision().wanted);
  } else if (!replace_element(reached.spot, steps, json)) {
    put_at(reached.spot, json);
  }
}

void Editor::put(Steps steps, const JsonNode& json, const JsonNode& base) {
  if (!check_levels(steps, json)) return;
  if (json.text() == base.text()) {
    if (kind(steps)) return;
    const bool was_absent = base.kind() == JsonKind::null || (base.levels() > 0 && base.children().empty());
    const bool has_parent = steps.empty() || kind(steps.first(steps.size() - 1)) == JsonKind::object;
    return was_absent && has_parent ? put(steps, json) : sink_.note_dropped_edit();
  }
  const Reach reached = reach_to(steps);
  if (reached.rest.empty()) {
    if (!replace_element(reached.spot, steps, json, &base)) put_at(reached.spot, json, &base);
    return;
  }
  const auto current = tree_of(this->json(steps));
  // The parent may be gone, and then even an empty base creates nothing.
  if (!current && json.levels() > 0 && json.kind() == base.kind() && !reached.spot.is_one_value() &&
      reached.rest.front() != "-")
    return write_below_erased(reached, base, json);
  const Respelled spelled(sink_, {root_of(current), &base, &json}, integers_);
  const auto merged = tree_of(updated_json(sink_, spelled.revision()));
  if (!merged) return;
  // The base of a part doesn't tell whether the caller has seen the rest of a peer's whole value.
  const bool may_mix = reached.spot.is_one_value() && !reached.spot.is_element() &&
                       reached.spot.depth() + 2 <= place_depth_max && reached.spot.stamp() > weakest_stamp &&
                       reached.spot.write().actor != sink_.self() && sink_.has_concurrent_writes() &&
                       !sink_.hints().adds && (!current || current->root().text() != merged->root().text());
  const bool is_unseen =
      may_mix || replaces_unseen(sink_, {root_of(current), spelled.revision().base, &merged->root()});
  edit_beyond(reached, steps, is_unseen ? Edit::put_over_unseen : Edit::put, &merged->root());
}

void Editor::put_default(Steps steps, const JsonNode& json) {
  if (!check_levels(steps, json)) return;
  const Reach reached = reach_to(steps);
  reached.rest.empty() ? write_default(sink_, reached.spot, json) : put(steps, json);
}

void Editor::assign(Steps steps, const JsonNode& json) {
  const Reach reached = reach_to(steps);
  const bool is_plain = json.levels() == 0 && reached.spot.is_one_value();
  if (is_plain && reached.rest.empty()) return overwrite_whole(sink_, reached.spot, json);
  const auto number = json.integer();
  if (number && reached.rest.empty() && reached.spot.form() == Form::counter && !sink_.hints().adds &&
      sink_.has_concurrent_writes() && render(sink_, reached.spot) == json.text()) {
    const std::string content = reached.spot.content();
    counter_assign(sink_, Place::at(content), *number, *number);
  } else {
    is_plain ? void(edit_beyond(reached, steps, Edit::put, &json)) : put(steps, json);
  }
  if (reached.spot.form() != Form::absent || json.levels() == 0) end_conflicts(steps);
}

// A place inside a value has the conflicts of that value. An element in the wrong place becomes a new one.
void Editor::end_conflicts(Steps steps) {
  if (failed() || !sink_.has_concurrent_writes()) return;
  const Reach reached = reach_to(steps);
  if (!reached.rest.empty() && !reached.spot.is_one_value()) return;
  const std::vector<Conflict> conflicts =
      conflicts_at(sink_, reached.spot, pointer_of(steps.first(steps.size() - reached.rest.size())));
  for (const Conflict& conflict : conflicts)
    if (!sink_.has_written(conflict.dot) && conflict.kind != Conflict::Kind::idle_note)
      remove_conflict(sink_, conflict);
  for (const Conflict& conflict : conflicts) {
    if (conflict.kind != Conflict::Kind::wrong_element) continue;
    const auto element = parse_pointer(conflict.write.pointer);
    const auto value = tree_of(conflict.write.json);
    if (!element || !value) continue;
    // Each replica that does this gives it the same id, so that they don't double it again.
    const Spot array = reach_to(Steps(*element).first(element->size() - 1)).spot;
    const std::size_t position = position_of(element->back(), 0).value_or(0);
    if (array.form() != Form::array || position >= array.elements(sink_).size()) continue;
    const sequence::ElementId id =
        sequence::stir(mixed(0, array.content()), array.elements(sink_).element_at(position).id);
    erase_element(sink_, array, position);
    const bool is_free = array.elements(sink_).elements.shown(id) == nullptr;
    insert_element(sink_, array, position, value->root(), is_free ? std::optional(id) : std::nullopt);
  }
}

// Steps that may be positions name no leaves, so such an edit is only reported.
void Editor::write_below_erased(const Reach& reached, const JsonNode& base, const JsonNode& json) {
  sink_.note_dropped_edit();
  Spot spot = reached.spot;
  for (const std::string& step : reached.rest) {
    if (position_of(step, 0) || step.starts_with('@') || spot.depth() >= place_depth_max ||
        !has_room(spot.path().size(), step))
      return;
    spot = spot.member(sink_, step);
  }
  write_hidden(sink_, spot, base, json);
}

void Editor::add(Steps steps, const JsonNode& json) {
  if (steps.empty()) return put(steps, json);
  Reach parent = reach_to(steps.first(steps.size() - 1));
  if (parent.rest.empty() && parent.spot.form() == Form::object) return put(steps, json);
  parent.rest = steps.last(parent.rest.size() + 1);
  if (check_levels(steps, json)) edit_beyond(parent, steps, Edit::add, &json);
}

void Editor::add_from(Steps from, Steps to, const JsonNode& json, bool erases) {
  const Reach source = reach_to(from);
  const Survey kinds = source.rest.empty() && sink_.has_concurrent_writes()
                           ? survey(sink_, source.spot, {}, Survey::Scope::arrays)
                           : Survey();
  if (erases) erase(from);
  std::vector<std::string> place(to.begin(), to.end());
  const auto size = to.empty() ? std::nullopt : array_size(to.first(to.size() - 1));
  if (size && to.back() == "-") place.back() = std::to_string(*size);
  for (const std::string& pointer : kinds.whole) {
    // An element may be one value only because it has replaced another.
    if (pointer.empty() && source.spot.is_element() && !size) continue;
    const auto steps = parse_pointer(pointer);
    if (const JsonNode* const part = steps ? follow(json, *steps) : nullptr) part->declare_whole();
  }
  add(to, json);
  for (const TypedPlace& typed : kinds.typed_places) {
    const auto steps = parse_pointer(pointer_of(place) + typed.pointer);
    if (steps && !failed() && reach_to(*steps).may_have_leaves())
      convert(*steps, typed.type == Type::text ? Form::text : Form::counter, Conversion::declaration);
  }
}

bool Editor::erase(Steps steps) {
  const Reach reached = reach_to(steps);
  if (!reached.rest.empty() && json(steps)) return edit_beyond(reached, steps, Edit::erase, nullptr);
  if (!reached.rest.empty()) {
    if (sink_.has_concurrent_writes())
      for (const Conflict& conflict : conflicts_of_absent(sink_, reached, steps))
        remove_conflict(sink_, conflict);
    return false;
  }
  if (reached.spot.is_element()) {
    erase_element(sink_, reach_to(steps.first(steps.size() - 1)).spot,
                  position_of(steps.back(), 0).value_or(0));
  } else {
    erase_spot(sink_, reached.spot);
  }
  return reached.spot.form() != Form::absent;
}

void Editor::move(Steps steps, std::size_t from, std::size_t to) {
  const auto size = array_size(steps);
  if (!size) return refuse(Errc::wrong_type, steps, "there is no array");
  if (std::max(from, to) >= *size)
    return refuse(
        Errc::invalid_argument, steps,
        "position " + std::to_string(std::max(from, to)) + " is beyond its size, " + std::to_string(*size));
  const Reach reached = reach_to(steps);
  if (reached.spot.form() == Form::array) return move_element(sink_, reached.spot, from, to);
  const auto value = tree_of(json(steps));
  if (!value || from == to || failed()) return;
  std::vector<std::string> element(steps.begin(), steps.end());
  element.push_back(std::to_string(from));
  erase(element);
  element.back() = std::to_string(to);
  add(element, value->root().children()[from]);
}

void Editor::begin_array(Steps steps) {
  const Reach reached = reach_to(steps);
  if (reached.rest.empty() && begin_array_at(sink_, reached.spot)) return;
  if (const auto empty = parse("[]")) put(steps, empty->root());
}

std::string Editor::convert(Steps steps, Form form, Conversion reason, const Dot* unfolded) {
  const Reach reached = reach_to(steps);
  const Spot& spot = reached.spot;
  if (reached.rest.empty() && spot.form() == form && spot.depth() <= place_depth_max) return spot.content();
  if (!reached.rest.empty() && spot.is_one_value() && spot.is_element()) {
    const auto element = tree_of(render(sink_, spot));
    if (element && unfold_element(sink_, spot, element->root()))
      return convert(steps, form, reason, &spot.write());
  }
  const auto old = tree_of(json(steps));
  const JsonNode* const value = root_of(old);
  if (!reached.rest.empty() && value == nullptr && !spot.is_one_value()) {
    refuse_missing(steps, steps.size() - reached.rest.size());
  } else if (!reached.rest.empty()) {
    refuse(Errc::unsupported, steps, "this place is inside a value that is only written as a whole");
  } else if (value != nullptr && value->kind() != JsonKind::null &&
             (form == Form::text ? value->kind() != JsonKind::string : !value->integer())) {
    refuse(Errc::wrong_type, steps,
           form == Form::text ? "there is no string" : "there is no integer of 64 bits");
  } else if (value != nullptr && value->kind() == JsonKind::null && form == Form::counter &&
             reason == Conversion::edit) {
    refuse(Errc::wrong_type, steps, "the number is null, so its sum is unknown: set a number first");
  } else {
    return convert_spot(sink_, spot, form, value, has_edited(spot, steps) ? Conversion::edit : reason,
                        unfolded);
  }
  return spot.path();
}

void Editor::finish() {
  const std::vector<std::string> written = sink_.take_written();
  if (written.empty() || failed()) return;
  const bool is_shared = naming_.counter != 0 && !sink_.has_written(naming_) && !sink_.is_unsent(naming_);
  name_objects(sink_, leaf_key(document_, Type::document, {}), written,
               !is_shared && !sink_.has_former_edits() && !sink_.has_dropped_edit());
}

void Editor::refuse(Errc code, Steps steps, std::string_view why) {
  std::string where;
  if (!steps.empty()) {
    const std::string pointer = pointer_of(steps);
    where = "at " + place_text(pointer) + ", ";
  }
  sink_.fail(refused(code, operation_, Type::document, document_, where.append(why)));
}

std::optional<JsonTree> Editor::parse(std::string_view json, std::string_view what) {
  auto tree = JsonTree::parse(json);
  if (!tree) return refuse(tree.error().code, {}, std::string(what) + tree.error().detail), std::nullopt;
  for (const std::string& pointer : sink_.hints().whole) {
    const auto steps = parse_pointer(pointer);
    if (!steps)
      return refuse(steps.error().code, {}, place_text(pointer) + ": " + steps.error().detail), std::nullopt;
    if (const JsonNode* const part = follow(tree->root(), *steps)) part->declare_whole();
  }
  return std::move(*tree);
}

// Returns whether the running change has written the place. An empty value in a new object is only a default.
bool Editor::has_edited(const Spot& spot, Steps steps) const {
  const auto is_written = [this](const Spot& place) {
    return place.write().counter != 0 && sink_.has_written(place.write());
  };
  if (!is_written(spot) || spot.stamp() == weakest_stamp) return false;
  const bool is_empty = spot.held().bytes == "0" || spot.held().bytes == R"("")";
  if (!is_empty || steps.empty() || spot.is_element()) return true;
  return !is_written(reach_to(steps.first(steps.size() - 1)).spot);
}

void Editor::require_same_elements(std::string_view pointer, std::string_view base) {
  if (pointer.find_first_of("0123456789") == std::string_view::npos || sink_.is_seed() || sink_.hints().adds)
    return;
  const auto given = parse_pointer(pointer);
  for (std::size_t at = 0; given && at < given->size() && !failed(); ++at) {
    const Steps array = Steps(*given).first(at), element = Steps(*given).first(at + 1);
    if (element.back() == "-" || !position_of(element.back(), 0) || !array_size(array)) continue;
    const auto read = at + 1 == given->size() ? parse(base, "the base, ") : std::nullopt;
    if (!failed() && (!read || !shows_its_element(element, read->root())))
      refuse(Errc::invalid_argument, element,
             "another element may have taken this position since the base was read: save the whole array "
             "or record, or use a pinned pointer");
  }
}

// Returns whether the base tells if the element at this position is still the one that the caller has read.
bool Editor::shows_its_element(Steps element, const JsonNode& base) const {
  const auto now = tree_of(json(element));
  if (!now || are_equivalent(now->root(), base)) return true;
  const Reach reached = reach_to(element);
  // The position of a number in a point is its meaning.
  if (!reached.rest.empty()) return base.kind() == JsonKind::number && sink_.has_concurrent_writes();
  if (reached.spot.form() != Form::object || !base.is_object()) return false;
  const Spot array = reach_to(element.first(element.size() - 1)).spot;
  if (is_another_element(sink_, array, reached.spot, base, now->root())) return true;
  const auto all = tree_of(render(sink_, array));
  if (!all) return false;
  const Alignment found = align_list(sink_, {&base, 1}, all->root().children(), array.name());
  const std::size_t at = position_of(element.back(), 0).value_or(0);
  return at < found.olds.size() && found.olds[at] && !found.replaces[at];
}

bool Editor::check_levels(Steps steps, const JsonNode& json) {
  constexpr std::size_t levels_max = JsonLimits().levels_max;
  if (steps.size() + json.levels() > levels_max)
    refuse(Errc::too_large, steps, "a document has at most " + std::to_string(levels_max) + " levels");
  return !failed();
}

// An object with another id is another element, which must not get concurrent edits of the old one. So may be
// one with another name, unless it comes from a form. Returns false, and does nothing, in all other cases.
bool Editor::replace_element(const Spot& spot, Steps steps, const JsonNode& json, const JsonNode* base) {
  if (!spot.is_element() || spot.form() != Form::object || !json.is_object() || sink_.is_seed()) return false;
  const auto current = tree_of(render(sink_, spot));
  if (!current) return false;
  const Respelled spelled(sink_, {root_of(current), base != nullptr ? base : root_of(current), &json},
                          integers_);
  const JsonNode *const was = spelled.revision().base, *const wanted = spelled.revision().wanted;
  const Spot array = reach_to(steps.first(steps.size() - 1)).spot;
  // The form's element is gone, and another has taken its position.
  if (base != nullptr && is_another_element(sink_, array, spot, *was, current->root()))
    return write_hidden_element(sink_, array, *was, *wanted), true;
  if (!ElementIds(sink_, {was, 1}, {wanted, 1}, array.name()).tell_apart(*was, *wanted))
    return base == nullptr &&
           replace_renamed(sink_, array, position_of(steps.back(), 0).value_or(0), *was, *wanted);
  erase(steps);
  add(steps, *wanted);
  return true;
}

void Editor::put_at(const Spot& spot, const JsonNode& json, const JsonNode* base) {
  const bool has_numbers = json.kind() == JsonKind::number || json.levels() > 0;
  if (base == nullptr && (spot.form() == Form::absent || (spot.form() == Form::value && !has_numbers))) {
    if (spot.held().bytes != json.text()) overwrite(sink_, spot, json);
    return;
  }
  const std::optional<std::string> text = render(sink_, spot);
  if (base == nullptr && text == json.text()) return;
  const auto current = tree_of(text);
  const Respelled spelled(sink_, {root_of(current), base != nullptr ? base : root_of(current), &json},
                          integers_);
  update_within_budget(sink_, spot, spelled.revision());
}

// Handles steps that go beyond the places with leaves: to a new element, into a value, or nowhere.
bool Editor::edit_beyond(const Reach& reached, Steps steps, Edit edit, const JsonNode* json) {
  const std::size_t first = steps.size() - reached.rest.size();
  if (reached.spot.form() == Form::array) {
    const std::size_t size = reached.spot.elements(sink_).size();
    const auto position = position_of(reached.rest.front(), size);
    if (reached.rest.size() > 1 || !position || *position > size ||
        (edit != Edit::add && reached.rest.front() != "-"))
      return refuse_missing(steps, first, size), false;
    return insert_element(sink_, reached.spot, *position, *json), true;
  }
  const auto value = tree_of(render(sink_, reached.spot));
  if (!value)
    return refuse(Errc::invalid_argument, steps.first(first),
                  "there is nothing; put an object or an array there first"),
           false;
  const auto edited =
      tree_of(spliced(value->root(), steps, first, edit, json != nullptr ? json->text() : ""));
  if (!edited) return false;
  if (edit == Edit::put_over_unseen && reached.spot.is_one_value()) {
    overwrite_unseen(sink_, reached.spot, edited->root(), {}, true);
  } else {
    update(sink_, reached.spot, {root_of(value), root_of(value), root_of(edited)});
  }
  return true;
}

// Returns the text of `value` after an edit inside it. The steps from `first` on lead from `value` to the
// place.
std::optional<std::string> Editor::spliced(const JsonNode& value, Steps steps, std::size_t first, Edit edit,
                                           std::string_view json) {
  const JsonNode* parent = &value;
  for (; first + 1 < steps.size(); ++first) {
    const JsonNode* const child = follow(*parent, steps.subspan(first, 1));
    if (child == nullptr) break;
    parent = child;
  }
  const std::size_t size = parent->children().size();
  const JsonNode* const child = follow(*parent, steps.subspan(first, 1));
  const auto at = child != nullptr ? static_cast<std::size_t>(child - parent->children().data()) : size;
  const bool appends = steps.back() == "-" || (edit == Edit::add && position_of(steps.back(), size) == size);
  if (first + 1 < steps.size() ||
      !(child != nullptr || parent->is_object() || (parent->is_array() && appends)))
    return refuse_missing(steps, first, parent->is_array() ? std::optional(size) : std::nullopt),
           std::nullopt;
  const bool replaces = child != nullptr && (parent->is_object() || edit != Edit::add);
  return std::string(value.text())
      .replace(static_cast<std::size_t>(parent->text().data() - value.text().data()), parent->text().size(),
               with_child(*parent, at, replaces, steps.back(), json));
}

void Editor::refuse_missing(Steps steps, std::size_t existing, std::optional<std::size_t> array_size) {
  refuse(Errc::invalid_argument, steps.first(existing + 1),
         array_size ? "there is no element: the array's size is " + std::to_string(*array_size)
                    : "there is no such place");
}

}  // namespace syncline::document
