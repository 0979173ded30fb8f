#include "sync/rules/document_rows.h"

#include <algorithm>
#include <utility>

#include "crdt/document/fresh_list.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/pieces.h"

namespace syncline::rules {

using document::Form;
using document::JsonKind;

namespace {

// Returns whether the leaf of a counter holds totals, or the note of a branch.
bool is_counter_payload(const RowView& row) {
  ByteReader in(row.payload);
  std::size_t numbers = 0;
  for (; in.left() > 0; ++numbers)
    if (!in.varint()) return false;
  return row.count == 1 && (numbers == 2 || numbers == 3);
}

bool is_text_payload(const RowView& row) {
  return are_units({row.stamp, row.payload}, row.count) ||
         !sequence::object_of_page(row.leaf, sequence::LeafKind::spans).empty();
}

// Returns true if the value is an array of numbers that fit, such as a point. Many of these need no parser.
bool is_fitting_point(std::string_view json, const Schema& schema) {
  if (json.front() != '[' || schema.check_growing(JsonKind::array) != Flaw::none) return false;
  for (json.remove_prefix(1); !json.empty();) {
    const std::size_t size = document::number_size(json);
    if (size == 0 || schema.items().check_scalar(json.substr(0, size)) != Flaw::none) return false;
    json.remove_prefix(size + 1);
  }
  return true;
}

}  // namespace

bool DocumentRows::fit(std::span<const RowView> rows, std::size_t key_size, const Schema& root) {
  std::span<const RowView> pieces;  // Those that came with the last marker.
  std::string_view gone;            // A place that the change removes with all its members.
  std::string_view located;
  LeafPlace place;
  for (; !rows.empty(); rows = rows.subspan(1)) {
    const RowView& row = rows.front();
    if (!row.has_payload && (outcome_ == nullptr || (!gone.empty() && row.leaf.starts_with(gone)))) continue;
    if (!is_in_document(row.leaf, key_size)) continue;
    if (std::exchange(located, row.leaf) != row.leaf) place = LeafPlace::of(row.leaf, key_size, root);
    const Where where{row.leaf.substr(0, place.path_size), *place.schema};
    bool fits = false;
    if (!row.has_payload) {
      fits = keeps_required(row.leaf, place, gone);
    } else if (place.flaw != Flaw::none) {
      refuse(place.flaw, where);
    } else if (place.part == LeafPlace::Part::value) {
      fits = (row.count == 1 && document::is_record_note(row.payload)) ||
             fits_register(rows, where.schema, pieces);
    } else if (place.part == LeafPlace::Part::list) {
      fits = fits_position(row, {where.path, where.schema.items(), true});
    } else if (place.part == LeafPlace::Part::piece) {
      fits = (!pieces.empty() && &row >= pieces.data() && &row <= &pieces.back()) ||
             refuse(Flaw::incomplete, where);
    } else {
      fits = (place.part == LeafPlace::Part::text ? is_text_payload(row) : is_counter_payload(row)) ||
             refuse(Flaw::unreadable, where);
    }
    if (!fits) return false;
  }
  return true;
}

bool DocumentRows::fits_register(std::span<const RowView> from, const Schema& schema,
                                 std::span<const RowView>& pieces) {
  const RowView& row = from.front();
  const Where where{row.leaf, schema};
  switch (row.count == 1 ? document::Held::from(row.payload).form : Form::absent) {
    case Form::value:
      return fits_value(row.payload, where);
    case Form::object:
      return accept(schema.check_growing(JsonKind::object), where) && has_required(row.leaf, schema);
    case Form::array:
      return accept(schema.check_growing(JsonKind::array), where);
    case Form::text:
      return accept(schema.check_growing(JsonKind::string), where);
    case Form::counter:
      return accept(schema.check_growing(JsonKind::number), where);
    case Form::pieces:
      return fits_pieces(from, where, pieces);
    default:
      return refuse(Flaw::unreadable, where);
  }
}

// The pieces must be adjacent rows. Then they have consecutive dots, by which readers know that they belong
// together (crdt/document/pieces.h).
bool DocumentRows::fits_pieces(std::span<const RowView> from, const Where& where,
                               std::span<const RowView>& pieces) {
  std::string content(where.path);
  document::append_content(content, from.front().payload.substr(1));
  const auto first =
      std::find_if(from.begin() + 1, from.end(), [](const RowView& row) { return row.has_payload; });
  std::string json;
  auto end = first;
  for (; end != from.end() && end->has_payload && end->leaf.starts_with(content); ++end) {
    const auto number = static_cast<std::size_t>(end - first);
    if (end->count != 1 || json.size() != number * document::piece_bytes_max ||
        !document::is_piece(end->leaf, content.size(), number))
      return refuse(Flaw::incomplete, where);
    json.append(end->payload);
  }
  pieces = {first, end};
  if (!document::is_canonical(json)) return refuse(Flaw::incomplete, where);
  // Without its last piece, a number would be another valid one.
  if (document::number_size(json) > 0) return refuse({{}, "must be a number with fewer digits"}, where);
  return fits_value(json, where);
}

bool DocumentRows::fits_position(const RowView& row, const Where& where) {
  using Kind = sequence::ElementDot::Kind;
  if (are_units({row.stamp, row.payload}, row.count)) return true;  // Headers.
  ByteReader in(row.payload);
  const auto head = in.take(1 + sizeof(sequence::ElementId));
  const auto moved_at = in.varint();
  if (!head || !moved_at) return refuse(Flaw::unreadable, where);
  const Kind kind{head->front()};
  const std::string_view content = in.rest();
  const bool is_presence = kind == Kind::presence && content.empty();
  const document::Held held = document::element_held(kind, content).value_or(document::Held());
  if (held.form == Form::value) return fits_value(held.bytes, where);
  const Flaw as_array = where.schema.check_growing(JsonKind::array);
  if (held.form == Form::array) return accept(as_array, where);
  if (held.form != Form::object && !is_presence) return refuse(Flaw::unreadable, where);

  const Flaw as_object = where.schema.check_growing(JsonKind::object);
  if (as_object == Flaw::none &&
      (!is_presence || outcome_ == nullptr || where.schema.required_steps().empty()))
    return true;
  element_.assign(row.leaf.substr(0, row.leaf.size() - sequence::page_name_bytes));
  for (const char byte : head->substr(1))
    for (const unsigned shift : {4U, 0U})
      element_.push_back("0123456789abcdef"[unsigned{static_cast<std::uint8_t>(byte)} >> shift & 15U]);
  append_escaped(element_, {});
  if (as_object == Flaw::none) return has_required(element_, where.schema);
  if (is_presence && as_array == Flaw::none) return true;
  // A long element stands in its list as an object, and its register has the value. A move leaves that alone.
  const bool is_long = where.schema.may_exceed(document::piece_bytes_max) &&
                       ((!is_presence && *moved_at != 0) || has_payload_at(element_, {}));
  return is_long || refuse(as_object, where);
}

bool DocumentRows::fits_value(std::string_view json, const Where& where) {
  if (json.front() != '[' && json.front() != '{') return accept(where.schema.check_scalar(json), where);
  if (where.schema.is_unstated() || is_fitting_point(json, where.schema)) return true;
  const auto tree = document::JsonTree::parse(json);
  if (!tree) return refuse(Flaw::unreadable, where);
  auto inside = where.schema.check(tree->root(), outcome_ != nullptr);
  return !inside || refuse(*std::move(inside), where);
}

// ---- required members ----

bool DocumentRows::has_required(std::string_view path, const Schema& schema) {
  if (outcome_ == nullptr) return true;
  for (const std::string& step : schema.required_steps()) {
    if (has_payload_at(path, step)) continue;
    const std::string leaf = std::string(path).append(step);
    if (outcome_->lacks_member(leaf)) return refuse(Flaw::missing, {leaf, schema});
  }
  return true;
}

bool DocumentRows::keeps_required(std::string_view leaf, const LeafPlace& place, std::string_view& gone) {
  if (place.flaw != Flaw::none || place.part != LeafPlace::Part::value) return true;
  gone = leaf;
  if (place.parent == nullptr) return true;
  const auto steps = place.parent->required_steps();
  if (!std::binary_search(steps.begin(), steps.end(), leaf.substr(place.parent_size))) return true;
  gone = leaf.substr(0, place.parent_size);
  return !outcome_->lacks_member(leaf) || refuse(Flaw::missing, {leaf, *place.parent});
}

bool DocumentRows::has_payload_at(std::string_view path, std::string_view step) {
  constexpr std::size_t scanned_max = 32;  // Most leaves differ in size, so a short scan beats a search.
  const auto is_wanted = [&](const RowView& row) {
    return row.leaf.size() == path.size() + step.size() && row.has_payload && row.leaf.ends_with(step) &&
           row.leaf.starts_with(path);
  };
  if (change_.size() <= scanned_max) return std::ranges::any_of(change_, is_wanted);
  if (sorted_.empty()) {
    std::size_t begin = change_.size() - 1;
    while (begin > 0 && change_[begin - 1].leaf <= change_[begin].leaf) --begin;
    sorted_ = change_.subspan(begin);
  }
  const auto found = std::partition_point(sorted_.begin(), sorted_.end(), [&](const RowView& row) {
    const int order = row.leaf.substr(0, path.size()).compare(path);
    return order != 0 ? order < 0 : row.leaf.substr(path.size()) < step;
  });
  return found != sorted_.end() && is_wanted(*found);
}

// ---- refusals ----

bool DocumentRows::refuse(Flaw flaw, const Where& where) {
  is_incomplete_ = flaw == Flaw::incomplete;
  return refuse({{}, where.schema.demand(flaw)}, where);
}

bool DocumentRows::refuse(Misfit inside, const Where& where) {
  inside.pointer = document::pointer_of(steps_to(where.path, false))
                       .append(where.is_array ? "/*" : "")
                       .append(inside.pointer);
  misfit_ = std::make_unique<Misfit>(std::move(inside));
  return false;
}

}  // namespace syncline::rules
