#include "store/edits/edit_reading.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <tuple>
#include <utility>

#include "crdt/document/calls.h"
#include "crdt/document/json_tree.h"
#include "crdt/document/layout.h"
#include "store/disk/leaf_group.h"

namespace syncline {
namespace {

// Reads the first key under `$edit/` from the leaf `from` on, without its text.
std::optional<StoredEdit> next_stored_edit(document::Source& source, std::string_view from) {
  std::optional<StoredEdit> edit;
  std::string path, root;
  source.scan_from(edit_prefix, from, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    if (live.empty()) return true;
    if (!edit) {
      edit = StoredEdit{path_names(leaf).key, live.front().dot.actor, 0, {}, true};
      path = Place(edit->key).path();
      root = leaf_key(edit->key, Type::document, {});
      const document::Form form = document::Held::from(live.front().bytes).form;
      edit->sound = leaf == root && (form == document::Form::value || form == document::Form::pieces);
    }
    if (!leaf.starts_with(path)) return false;
    edit->sound = edit->sound && live.size() == 1 && leaf.starts_with(root);
    for (const LiveDotView& each : live) {
      edit->sound = edit->sound && each.dot.actor == edit->actor;
      if (each.dot.counter > edit->counter) edit->actor = each.dot.actor, edit->counter = each.dot.counter;
    }
    return true;
  });
  return edit;
}

// Returns an empty text unless the object has a string of this name.
std::string string_member(const document::JsonNode& object, std::string_view name) {
  const document::JsonNode* const member = object.is_object() ? object.member(name) : nullptr;
  return member != nullptr && member->kind() == document::JsonKind::string ? member->string() : std::string();
}

template <class Number>
bool read_whole_number(std::string_view text, int base, Number& number) {
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return read.ec == std::errc() && read.ptr == text.data() + text.size();
}

std::optional<Dot> dot_of_rejection(std::string_view actor, std::string_view counter) {
  Dot dot;
  if (actor.size() != 2 * dot.actor.bytes.size() || !read_whole_number(counter, 10, dot.counter))
    return std::nullopt;
  for (std::size_t i = 0; i < dot.actor.bytes.size(); ++i)
    if (!read_whole_number(actor.substr(2 * i, 2), 16, dot.actor.bytes[i])) return std::nullopt;
  return dot.counter > 0 ? std::optional(dot) : std::nullopt;
}

Rejection rejection_from(std::string_view key, std::string_view json) {
  Rejection rejection;
  rejection.id = key.substr(rejection_prefix.size());
  const auto tree = document::JsonTree::parse(json);
  if (!tree) return rejection;
  const document::JsonNode& root = tree->root();
  rejection.code = string_member(root, "code");
  rejection.reason = string_member(root, "reason");
  rejection.at = string_member(root, "at");
  rejection.edit_key = string_member(root, "edit_key");
  rejection.dot = dot_of_rejection(string_member(root, "actor"), string_member(root, "counter"));
  if (auto record = parse_edit_record(string_member(root, "edit"))) {
    rejection.by = std::move(record->by);
    rejection.rows = std::move(record->rows);
  }
  return rejection;
}

void for_each_rejection(Reader& reader, absl::FunctionRef<bool(Rejection)> take) {
  for_each_group(reader, rejection_prefix, [&](const LeafGroup& group) {
    const auto json = group.type == Type::document ? reader.doc(group.key).json() : std::nullopt;
    return !json || take(rejection_from(group.key, *json));
  });
}

}  // namespace

std::vector<StoredEdit> read_stored_edits(document::Source& source, std::size_t max) {
  std::vector<StoredEdit> edits;
  for (std::string from(edit_prefix); edits.size() < max;) {
    std::optional<StoredEdit> edit = next_stored_edit(source, from);
    if (!edit) break;
    from = prefix_end(Place(edit->key).path());
    const std::optional<Value> value = document::Reading(source, edit->key).value();
    const std::string* const text = value ? value->text() : nullptr;
    if (text != nullptr) edit->text = *text;
    edit->sound = edit->sound && text != nullptr;
    // What erasing leaves of a counter is no record.
    if (edit->sound || !types_at(source, edit->key).empty()) edits.push_back(*std::move(edit));
  }
  return edits;
}

std::vector<WaitingEdit> read_waiting_edits(Reader& reader) {
  document::SourceOf source(reader);
  std::vector<WaitingEdit> waiting;
  for (StoredEdit& edit : read_stored_edits(source, std::numeric_limits<std::size_t>::max())) {
    const std::string text = std::move(edit.text);
    EditRecord record = edit.sound ? parse_edit_record(text).value_or(EditRecord()) : EditRecord();
    waiting.push_back(
        {std::move(edit.key), {edit.actor, edit.counter}, std::move(record.by), std::move(record.rows)});
  }
  return waiting;
}

std::vector<Rejection> read_rejections(Reader& reader) {
  std::vector<Rejection> all;
  for_each_rejection(reader, [&](Rejection rejection) {
    all.push_back(std::move(rejection));
    return true;
  });
  std::sort(all.begin(), all.end(), [](const Rejection& a, const Rejection& b) {
    return std::tie(a.at, a.edit_key, a.id) < std::tie(b.at, b.edit_key, b.id);
  });
  return all;
}

VerdictSearch::State VerdictSearch::look(Reader& reader) {
  if (has_record(reader)) return State::waiting;
  if (!reader.version().contains(last_)) return State::absent;
  for_each_rejection(reader, [this](Rejection each) {
    if (each.dot == last_) rejection_ = std::move(each);
    return !rejection_;
  });
  if (rejection_) return State::rejected;
  const std::optional<Value> code = reader.map(rejection_codes_key).find(rejection_code_field(last_));
  if (!code) return State::accepted;
  Rejection& dismissed = rejection_.emplace();
  if (code->text() != nullptr) dismissed.code = *code->text();
  dismissed.reason = "the rejection was dismissed, or an operator has erased the edit";
  dismissed.dot = last_;
  return State::rejected;
}

bool VerdictSearch::has_record(Reader& reader) {
  const std::string known = std::exchange(leaf_, {});
  reader.scan(known.empty() ? edit_prefix : known,
              [this](std::string_view leaf, std::span<const LiveDotView> live) {
                if (std::ranges::find(live, last_, &LiveDotView::dot) != live.end()) leaf_ = leaf;
                return leaf_.empty();
              });
  return !leaf_.empty();
}

}  // namespace syncline
