#include "crdt/document/calls.h"

#include <algorithm>
#include <set>

#include "crdt/document/conflicts.h"
#include "crdt/document/editor.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/purging.h"
#include "crdt/document/rendering.h"
#include "crdt/document/struct_save.h"
#include "crdt/operation.h"

namespace syncline::document {
namespace {

using StepList = std::vector<std::string>;

constexpr std::string_view no_document_text =
    "there is no document; to create it, put it, or save it with the base {}";

std::optional<Reach> reach_pointer(Source& source, Place document, const Result<StepList>& steps) {
  return steps ? std::optional(reach(source, document, *steps)) : std::nullopt;
}

// A place inside a value has the writes of that value.
Survey survey_at(Source& source, Place document, std::string_view pointer,
                 Survey::Scope scope = Survey::Scope::kinds) {
  auto steps = parse_pointer(pointer);
  if (steps) name_elements(source, document, *steps, ElementNames::positions);
  const auto reached = reach_pointer(source, document, steps);
  if (!reached || (!reached->rest.empty() && !json_at(source, document, *steps))) return {};
  return survey(source, reached->spot, pointer_of(Steps(*steps).first(steps->size() - reached->rest.size())),
                scope);
}

// A place inside a value has the conflicts of that value, and an erased place those that were meant for it.
std::vector<Conflict> conflicts_below(Source& source, Place document, std::string_view pointer) {
  auto steps = parse_pointer(pointer);
  if (!steps) return {};
  name_elements(source, document, *steps, ElementNames::positions);
  const Reach reached = reach(source, document, *steps);
  if (!reached.rest.empty() && !json_at(source, document, *steps))
    return conflicts_of_absent(source, reached, *steps);
  return conflicts_at(source, reached.spot,
                      pointer_of(Steps(*steps).first(steps->size() - reached.rest.size())));
}

}  // namespace

std::optional<std::string> Reading::json() const {
  const auto steps = parse_pointer(pointer_);
  return steps ? json_at(source_, document_, *steps) : std::nullopt;
}

std::optional<Value> Reading::value() const {
  const auto steps = parse_pointer(pointer_);
  const auto reached = reach_pointer(source_, document_, steps);
  if (!reached || reached->spot.form() == Form::object || reached->spot.form() == Form::array)
    return std::nullopt;
  const auto text = reached->rest.empty() ? render(source_, reached->spot) : json();
  return text ? value_of(*text) : std::nullopt;
}

bool Reading::exists() const {
  const auto steps = parse_pointer(pointer_);
  const auto reached = reach_pointer(source_, document_, steps);
  return reached && (reached->rest.empty() ? reached->spot.form() != Form::absent : json().has_value());
}

std::size_t Reading::size() const {
  const auto steps = parse_pointer(pointer_);
  return steps ? array_size_at(source_, document_, *steps).value_or(0) : 0;
}

std::vector<Write> Reading::writes() const {
  std::set<Dot> lost;
  for (const Conflict& conflict : conflicts_below(source_, document_, pointer_))
    if (!conflict.write.json.empty()) lost.insert(conflict.dot);
  std::vector<Write> writes = survey_at(source_, document_, pointer_, Survey::Scope::writes).writes;
  for (Write& write : writes) write.is_lost = lost.contains(write.dot);
  return writes;
}

std::vector<DocumentConflict> Reading::conflicts() const {
  std::vector<DocumentConflict> listed;
  for (Conflict& conflict : conflicts_below(source_, document_, pointer_))
    if (!conflict.write.json.empty()) listed.push_back(std::move(conflict.write));
  return listed;
}

std::vector<Dot> Reading::hidden_edits() const {
  std::vector<Dot> dots;
  for (const Conflict& conflict : conflicts_below(source_, document_, pointer_))
    if (conflict.is_hidden_edit()) dots.push_back(conflict.dot);
  return dots;
}

std::vector<TypedPlace> Reading::typed_places() const {
  return survey_at(source_, document_, pointer_).typed_places;
}

std::optional<std::string> Reading::pinned() const {
  auto steps = parse_pointer(pointer_);
  if (!exists()) return std::nullopt;
  name_elements(source_, document_, *steps, ElementNames::identities);
  return pointer_of(*steps);
}

std::optional<std::size_t> Reading::position() const {
  auto steps = parse_pointer(pointer_);
  if (!exists() || steps->empty() ||
      !array_size_at(source_, document_, Steps(*steps).first(steps->size() - 1)))
    return std::nullopt;
  name_elements(source_, document_, *steps, ElementNames::positions);
  return position_of(steps->back(), 0);
}

std::vector<PinnedArray> Reading::arrays() const {
  return survey_at(source_, document_, pointer_, Survey::Scope::arrays).arrays;
}

std::optional<std::string> Reading::text_path() const {
  const auto steps = parse_pointer(pointer_);
  const auto reached = reach_pointer(source_, document_, steps);
  if (!reached || !reached->rest.empty() || reached->spot.form() != Form::text) return std::nullopt;
  return reached->spot.content();
}

// Calls fn(Editor&, StepList&), unless the change has failed or the pointer is invalid.
template <class Fn>
void Writing::edit(std::string_view operation, const Fn& fn) const {
  sink_.begin_call(hints_);
  Editor editor(sink_, document_, operation);
  auto steps = parse_pointer(pointer_);
  if (!steps)
    return editor.refuse(steps.error().code, {}, place_text(pointer_) + ": " + steps.error().detail);
  editor.unpin(*steps);
  if (!editor.failed()) fn(editor, *steps);
  editor.finish();
}

void Writing::put(std::string_view json) const {
  edit("put", [json](Editor& editor, Steps steps) {
    if (const auto tree = editor.parse(json)) editor.put(steps, tree->root());
  });
}

void Writing::put(std::string_view json, std::string_view base) const { save(json, base); }

bool Writing::put_if_absent(std::string_view json) const {
  bool is_absent = false;
  edit("put", [json, &is_absent](Editor& editor, Steps steps) {
    const auto tree = editor.parse(json);
    is_absent = tree && !editor.kind(steps);
    if (is_absent) editor.put_default(steps, tree->root());
  });
  return is_absent && !sink_.failed();
}

bool Writing::save(std::string_view json, std::optional<std::string_view> base) const {
  edit("put", [this, json, base](Editor& editor, Steps steps) {
    if (base) editor.require_same_elements(pointer_, *base);
    const auto tree = editor.parse(json);
    if (!tree) return;
    const std::string_view absent = tree->root().is_object() ? "{}" : "null";
    if (const auto base_tree = editor.parse(base.value_or(absent), "the base, "))
      editor.put(steps, tree->root(), base_tree->root());
  });
  return !sink_.has_dropped_edit() && !sink_.failed();
}

bool Writing::save_struct(std::string_view json, std::optional<std::string_view> base,
                          const Reread& reread) const {
  edit("save", [&](Editor& editor, Steps steps) {
    if (base) editor.require_same_elements(pointer_, *base);
    if (!editor.failed()) StructSave(sink_, editor, steps, reread).save(json, base);
  });
  return !sink_.has_dropped_edit() && !sink_.failed();
}

void Writing::edit_struct(std::string_view stored, std::string_view before, std::string_view after,
                          Result<std::string> (*reread)(std::string_view json)) const {
  adding().edit("edit", [&](Editor& editor, Steps steps) {
    const auto base = editor.parse(stored), was = editor.parse(before), is = editor.parse(after);
    if (base && was && is)
      StructSave(sink_, editor, steps, reread).edit(base->root(), was->root(), is->root());
  });
}

void Writing::set(const Value& value) const {
  edit("set in", [&value](Editor& editor, Steps steps) {
    if (value.is_out_of_range())
      return editor.refuse(Errc::overflow, steps, syncline::detail::out_of_range_text(value.to_bytes()));
    const auto json = json_of(value);
    if (!json)
      return editor.refuse(Errc::invalid_argument, steps,
                           "JSON has no blobs, NaN or infinity, and its text is UTF-8");
    if (const auto tree = editor.parse(*json)) editor.assign(steps, tree->root());
  });
}

void Writing::set_json(std::string_view json) const {
  edit("set in", [json](Editor& editor, Steps steps) {
    if (const auto tree = editor.parse(json)) editor.assign(steps, tree->root());
  });
}

void Writing::merge(std::string_view patch) const {
  edit("merge into", [this, patch](Editor& editor, StepList& steps) {
    // A seed is written against an empty keyspace, so it revives nothing.
    if (steps.empty() && !sink_.is_seed() && !editor.kind(steps))
      return editor.refuse(Errc::invalid_argument, steps, std::string(no_document_text));
    if (const auto tree = editor.parse(patch)) apply_merge_patch(editor, steps, tree->root());
  });
}

void Writing::merge_existing(std::string_view patch) const {
  edit("merge into", [patch](Editor& editor, StepList& steps) {
    if (!editor.kind(steps)) return editor.refuse(Errc::invalid_argument, steps, "there is nothing");
    if (const auto tree = editor.parse(patch)) apply_merge_patch(editor, steps, tree->root());
  });
}

void Writing::patch(std::string_view operations) const {
  edit("patch", [operations](Editor& editor, Steps steps) {
    if (const auto tree = editor.parse(operations)) apply_patch(editor, steps, tree->root());
  });
}

bool Writing::erase() const {
  bool existed = false;
  if (pointer_.empty()) sink_.begin_erasure(document_.path());
  edit("erase in", [&existed](Editor& editor, Steps steps) { existed = editor.erase(steps); });
  return existed;
}

void Writing::insert(std::optional<std::size_t> position, std::string_view json) const {
  edit("insert into", [position, json](Editor& editor, StepList& steps) {
    const auto tree = editor.parse(json);
    const auto kind = editor.kind(steps);
    if (!tree) return;
    if (kind && kind != JsonKind::array) return editor.refuse(Errc::wrong_type, steps, "there is no array");
    if (!kind) editor.begin_array(steps);
    steps.push_back(position ? std::to_string(*position) : "-");
    editor.add(steps, tree->root());
  });
}

void Writing::move(std::size_t from, std::size_t to) const {
  edit("move in", [from, to](Editor& editor, Steps steps) { editor.move(steps, from, to); });
}

// Each keystroke comes here, so a text that exists needs no Editor.
std::string Writing::make_text() const {
  if (const auto steps = parse_pointer(pointer_)) {
    const Reach reached = reach(sink_, document_, *steps);
    if (reached.rest.empty() && reached.spot.form() == Form::text && reached.spot.depth() <= place_depth_max)
      return reached.spot.content();
  }
  std::string path = Place().path();
  edit("edit a text in",
       [&path](Editor& editor, Steps steps) { path = editor.convert(steps, Form::text, Conversion::edit); });
  return path;
}

std::string Writing::make_counter() const {
  std::string path = Place().path();
  edit("count in", [&path](Editor& editor, Steps steps) {
    path = editor.convert(steps, Form::counter, Conversion::edit);
  });
  return path;
}

void Writing::declare_text() const {
  edit("edit a text in",
       [](Editor& editor, Steps steps) { editor.convert(steps, Form::text, Conversion::declaration); });
}

void Writing::declare_counter() const {
  edit("count in",
       [](Editor& editor, Steps steps) { editor.convert(steps, Form::counter, Conversion::declaration); });
}

void Writing::remove_hidden(std::span<const Dot> due) const {
  for (const Conflict& conflict : conflicts_below(sink_, document_, {}))
    if (conflict.is_hidden_edit() && std::ranges::count(due, conflict.dot) > 0)
      remove_conflict(sink_, conflict);
  remove_idle_notes(sink_, document_);
}

void Writing::purge() const {
  for (const Conflict& conflict : conflicts_below(sink_, document_, {}))
    if (conflict.is_hidden_edit()) remove_conflict(sink_, conflict);
  remove_idle_notes(sink_, document_);
  purge_content(sink_, document_);
}

Error error_at(std::string_view operation, Place document, std::string_view pointer, const Error& error) {
  const std::string where = pointer.empty() ? "" : "at " + place_text(pointer) + ", ";
  return refused(error.code, operation, Type::document, document, where + error.detail);
}

bool lacks_document(const Error& error) { return error.detail.ends_with(no_document_text); }

}  // namespace syncline::document
