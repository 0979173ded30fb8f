// The rules of a text, wherever its leaves are. crdt/text.h describes each call.
#pragma once

#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "../stamp_limit.h"
#include "difference.h"
#include "editor.h"
#include "restamping.h"

namespace syncline {
class LeafEdit;
}  // namespace syncline

namespace syncline::sequence {

template <LeafAccess A>
[[gnu::cold]] void refuse_byte(Editor<A>& editor, std::size_t at) {
  editor.refuse(Errc::invalid_argument, "byte " + std::to_string(at) + " of the new text isn't UTF-8");
}

// Returns the number of characters. Fails the change and returns nothing unless `text` is UTF-8.
template <LeafAccess A>
[[gnu::always_inline]] inline std::optional<std::size_t> checked_length(Editor<A>& editor,
                                                                        std::string_view text) {
  const Length valid = measure(text);
  if (valid.utf8 == text.size()) return valid.characters;
  refuse_byte(editor, valid.utf8);
  return std::nullopt;
}

template <LeafAccess A>
bool text_splice(A& access, Place place, std::size_t at, std::size_t erased, std::string_view inserted) {
  Editor editor(access, place, Type::text);
  const auto count = checked_length(editor, inserted);
  if (!count || !editor.has(at, erased)) return false;
  editor.erase(at, erased);
  if (*count > 0) editor.type(at, inserted, *count);
  return true;
}

// A text that is used alone has the time 0, too.
template <LeafAccess A>
bool is_seed(A& access) {
  return !std::is_same_v<A, LeafEdit> && access.hlc() == 0;
}

template <LeafAccess A>
bool text_assign(A& access, Place place, std::string_view text) {
  Editor editor(access, place, Type::text);
  if (!checked_length(editor, text)) return false;
  const auto compare = is_seed(access) ? edits_of_seed : edits_between;
  const std::vector<TextEdit> edits = compare(editor.index().text(), text);
  for (const TextEdit& edit : edits) text_splice(access, place, edit.at, edit.erased, edit.inserted);
  return !edits.empty();
}

template <LeafAccess A>
bool text_assign(A& access, Place place, std::string_view text, std::string_view base) {
  Editor editor(access, place, Type::text);
  if (!checked_length(editor, text) || !checked_length(editor, base)) return false;
  if (is_seed(access) && base == editor.index().text()) return text_assign(access, place, text);
  const auto is_own = [&](std::size_t at) { return editor.index().order.dot_at(at).actor == access.self(); };
  const std::vector<TextEdit> edits = rebased_edits(base, text, editor.index().text(), is_own);
  for (const TextEdit& edit : edits) text_splice(access, place, edit.at, edit.erased, edit.inserted);
  return !edits.empty();
}

// Removes the marks that can never show again.
template <LeafAccess A>
void text_mark(A& access, Place place, TextRange range, std::string_view attribute, const Value& value,
               Expand expand) {
  Editor editor(access, place, Type::text);
  if (value.is_out_of_range()) {
    editor.refuse(Errc::overflow, syncline::detail::out_of_range_text(value.to_bytes()));
    return;
  }
  if (range.begin > range.end) editor.refuse(Errc::invalid_argument, "the range ends before it begins");
  if (!editor.has(range.end, 0) || range.begin >= range.end) return;
  const Order& order = editor.index().order;
  Mark mark{.dot = {},
            .stamp = access.hlc(),
            .begin = order.anchor(range.begin, begin_side(expand)),
            .end = order.anchor(range.end, end_side(expand)),
            .attribute = std::string(attribute),
            .value = value};
  editor.apply(editor.marks().to_write(std::move(mark), range, stamp_limit(access), order));
}

template <LeafAccess A>
std::vector<TextFormat> text_formats(A& access, Place place, TextRange range,
                                     std::optional<std::string_view> attribute) {
  Editor editor(access, place, Type::text);
  const Order& order = editor.index().order;
  return editor.marks().formats({range.begin, std::min(range.end, order.size())}, attribute, order);
}

}  // namespace syncline::sequence
