#include "store/core/operations/declaring_writer.h"

#include <map>
#include <utility>

#include "crdt/document/layout.h"
#include "crdt/document/pointer.h"

namespace syncline::operations {
namespace {

using document::JsonKind;
using document::JsonNode;
using document::JsonTree;

// A text that may be absent or malformed. The write itself reports a malformed one.
class ParsedJson {
 public:
  explicit ParsedJson(const std::optional<std::string_view>& json) {
    if (!json) return;
    if (auto tree = JsonTree::parse(*json)) tree_.emplace(std::move(*tree));
  }

  const JsonNode* root() const { return tree_ ? &tree_->root() : nullptr; }

 private:
  std::optional<JsonTree> tree_;
};

const JsonNode* member_or_null(const JsonNode* node, std::string_view name) {
  return node != nullptr && node->is_object() ? node->member(name) : nullptr;
}

// Follows steps through objects only, because equal positions in two arrays needn't be one element.
const JsonNode* follow_members(const JsonNode* node, document::Steps steps) {
  for (const std::string& step : steps) node = member_or_null(node, step);
  return node;
}

bool can_become(const JsonNode* node, bool is_text) {
  return node != nullptr && (is_text ? node->kind() == JsonKind::string : node->integer().has_value());
}

bool have_same_text(const JsonNode* a, const JsonNode* b) {
  return a != nullptr && b != nullptr && a->text() == b->text();
}

std::string_view parent_pointer(std::string_view pointer) { return pointer.substr(0, pointer.rfind('/')); }

// Finds the edited parts of a saved value in the document, where peers may have shifted or erased them.
class SavedParts {
 public:
  SavedParts(const JsonNode& saved, const JsonNode* base, const JsonNode* stored)
      : saved_(saved), base_(base), stored_(stored) {}

  // Returns the stored part, and appends its steps to `pointer`. Returns null if the part equals its base.
  const JsonNode* find(document::Steps steps, std::string& pointer) {
    const JsonNode *saved = &saved_, *base = base_, *stored = stored_;
    for (const std::string& step : steps) {
      const JsonNode* const child = document::follow(*saved, {&step, 1});
      if (child == nullptr || stored == nullptr || stored->kind() != saved->kind()) return nullptr;
      if (saved->is_object()) {
        document::append_step(pointer, step);
        base = member_or_null(base, step);
        stored = stored->member(step);
      } else {
        const Elements& elements = elements_of(*saved, base, *stored);
        const auto found = elements.find(child);
        if (found == elements.end()) return nullptr;
        document::append_step(pointer, std::to_string(found->second));
        base = nullptr;
        stored = &stored->children()[found->second];
      }
      saved = child;
    }
    return have_same_text(saved, base) ? nullptr : stored;
  }

 private:
  // The stored position of each new or edited element. One that a peer has edited, too, isn't found.
  using Elements = std::map<const JsonNode*, std::size_t>;

  const Elements& elements_of(const JsonNode& saved, const JsonNode* base, const JsonNode& stored) {
    const auto [entry, is_new] = arrays_.try_emplace(&saved);
    if (!is_new) return entry->second;
    std::map<std::string_view, std::size_t> unchanged;
    if (base != nullptr && base->is_array())
      for (const JsonNode& element : base->children()) ++unchanged[element.text()];
    std::multimap<std::string_view, std::size_t> positions;
    for (std::size_t at = 0; at < stored.children().size(); ++at)
      positions.emplace(stored.children()[at].text(), at);
    for (const JsonNode& element : saved.children()) {
      const auto first = positions.lower_bound(element.text());
      if (first == positions.end() || first->first != element.text()) continue;
      if (std::size_t& left = unchanged[element.text()]; left > 0) {
        --left;
      } else {
        entry->second.emplace(&element, first->second);
      }
      positions.erase(first);
    }
    return entry->second;
  }

  const JsonNode& saved_;
  const JsonNode* base_;
  const JsonNode* stored_;
  std::map<const JsonNode*, Elements> arrays_;
};

}  // namespace

DeclaringWriter::DeclaringWriter(document::Sink& sink, Place document, Options options,
                                 std::string_view declared)
    : sink_(sink), document_(document), options_(options) {
  if (declared.empty()) return;
  const ParsedJson pairs(declared);
  bool is_valid = pairs.root() != nullptr && pairs.root()->is_array();
  if (is_valid)
    for (const JsonNode& pair : pairs.root()->children()) is_valid = is_valid && add_declaration(pair);
  if (is_valid) return;
  sink_.fail(document::error_at(
      "write", document_, options_.pointer,
      {Errc::invalid_argument,
       R"(declare pairs of a JSON Pointer and text, counter or whole, like [["/likes","counter"]])"}));
}

void DeclaringWriter::put(std::string_view json) {
  write_over(json, [json](const document::Writing& place) { place.put(json); });
}

void DeclaringWriter::set(std::string_view json) {
  write_all([json](const document::Writing& place) { place.set_json(json); });
  declare_all(written_);
}

bool DeclaringWriter::put_if_absent(std::string_view json) {
  bool is_put = false;
  write_all([&](const document::Writing& place) { is_put = place.put_if_absent(json); });
  if (is_put) declare_all(written_);
  return is_put;
}

void DeclaringWriter::insert(std::optional<std::size_t> position, std::string_view json) {
  writing(options_.pointer).with_whole(whole_).insert(position, json);
  if (typed_.empty() || sink_.failed()) return;
  std::string element(options_.pointer);
  document::append_step(element, std::to_string(position ? *position : reading(options_.pointer).size() - 1));
  declare_all(element);
}

void DeclaringWriter::merge(std::string_view patch, bool needs_existing) {
  write_over(patch, [&](const document::Writing& place) {
    needs_existing ? place.merge_existing(patch) : place.merge(patch);
  });
}

void DeclaringWriter::save(std::string_view json, std::optional<std::string_view> base, Write write) {
  if (typed_.empty()) return write_all(write);
  const ParsedJson saved(json), before(sink_.is_seed() ? std::nullopt : base);
  if (saved.root() != nullptr) prepare(*saved.root(), before.root(), true);
  write_all(write);
  if (saved.root() == nullptr || sink_.failed()) return;
  const ParsedJson stored(reading(written_).json());
  SavedParts parts(*saved.root(), before.root(), stored.root());
  for (const Typed& part : typed_)
    if (std::string pointer = written_; can_become(parts.find(part.steps, pointer), part.is_text))
      declare(pointer, part);
}

bool DeclaringWriter::add_declaration(const JsonNode& pair) {
  const bool is_copied = pair.children().size() == 3 && pair.children()[2].text() == "true";
  if (!pair.is_array() || (pair.children().size() != 2 && !is_copied) ||
      pair.children()[0].kind() != JsonKind::string)
    return false;
  if (is_copied && !sink_.has_concurrent_writes()) return true;
  std::string pointer = pair.children()[0].string();
  auto steps = document::parse_pointer(pointer);
  const std::string_view kind = pair.children()[1].text();
  if (!steps) return false;
  if (kind == R"("whole")") {
    whole_.push_back(std::move(pointer));
    return true;
  }
  typed_.push_back({std::move(pointer), std::move(*steps), kind == R"("text")", is_copied});
  return typed_.back().is_text || kind == R"("counter")";
}

document::Reading DeclaringWriter::reading(std::string_view pointer) const {
  return {sink_, document_, pointer};
}

document::Writing DeclaringWriter::writing(std::string_view pointer) const {
  return {sink_, document_, pointer, options_.id_member, options_.integers};
}

// Notes an element by its position, because the write may append it, or replace it by one with another id.
void DeclaringWriter::write_all(Write write) {
  const std::string_view pointer = options_.pointer;
  if (!typed_.empty()) {
    const ParsedJson parent(pointer.ends_with("/-") ? reading(parent_pointer(pointer)).json() : std::nullopt);
    const bool appends = parent.root() != nullptr && parent.root()->is_array();
    const auto at = appends ? std::optional(parent.root()->children().size()) : reading(pointer).position();
    written_ = at ? parent_pointer(pointer) : pointer;
    if (at) document::append_step(written_, std::to_string(*at));
  }
  write(writing(pointer).with_whole(whole_));
}

// Like write_all(), for a write without a base. Converts all declared parts.
void DeclaringWriter::write_over(std::string_view json, Write write) {
  if (typed_.empty()) return write_all(write);
  if (const ParsedJson wanted(json); wanted.root() != nullptr) prepare(*wanted.root(), nullptr, false);
  write_all(write);
  declare_all(written_);
}

void DeclaringWriter::declare_all(const std::string& pointer) const {
  for (const Typed& part : typed_) declare(pointer + part.pointer, part);
}

// Converts parts before the write, where that lets the write merge with concurrent ones.
void DeclaringWriter::prepare(const JsonNode& json, const JsonNode* base, bool is_save) const {
  if (sink_.is_seed()) return;
  for (const Typed& part : typed_) {
    const JsonNode* const wanted = follow_members(&json, part.steps);
    if (part.is_copied || wanted == nullptr || have_same_text(wanted, follow_members(base, part.steps)))
      continue;
    const bool is_empty = wanted->text() == "0" || wanted->text() == R"("")";
    if (!is_empty && !is_save) continue;
    const std::string pointer = std::string(options_.pointer) + part.pointer;
    const ParsedJson present(reading(pointer).json());
    const JsonNode* const now = present.root();
    const JsonNode* const old = is_save ? follow_members(base, part.steps) : now;
    if (is_empty && (old == nullptr || old->kind() == JsonKind::null)) {
      const bool is_free = now != nullptr
                               ? now->kind() == JsonKind::null
                               : old == nullptr && !pointer.empty() &&
                                     reading(parent_pointer(pointer)).json().value_or("").starts_with('{');
      if (is_free || can_become(now, part.is_text)) declare(pointer, part);
    } else if (is_save && have_same_text(now, old) && can_become(now, part.is_text)) {
      part.is_text ? writing(pointer).make_text() : writing(pointer).make_counter();
    }
  }
}

void DeclaringWriter::declare(std::string_view pointer, const Typed& part) const {
  if (part.is_copied) {
    const auto steps = document::parse_pointer(pointer);
    if (!steps || !document::reach(sink_, document_, *steps).may_have_leaves()) return;
  }
  part.is_text ? writing(pointer).declare_text() : writing(pointer).declare_counter();
}

}  // namespace syncline::operations
