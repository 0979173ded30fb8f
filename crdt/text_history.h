// Undo and redo for one person's edits of one text: TextHistory.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "sequence/format_history.h"
#include "text.h"

namespace syncline {

// Remembers the edits and formats that are made through it, and undoes only these. What others wrote
// meanwhile stays. Restored characters get their formats back.
//
//   pad.update([&](Update& tx) { history.splice(tx.text("note"), 0, 0, "hello"); });
//   pad.update([&](Update& tx) { history.undo(tx.text("note")); });
//
// Undo is an ordinary edit, which peers receive like any other. The history lives in memory, and takes 48
// bytes for each edited character. If an update that used it is aborted or refused, it forgets all steps. If
// only the disk fails, call clear(). Not thread-safe.
class TextHistory {
 public:
  // Forgets the oldest steps beyond `steps_max`.
  SYNCLINE_EXPORT explicit TextHistory(std::size_t steps_max = 1'000);

  // Calls text.splice(), and adds the edit to the current step. Nothing can be redone afterwards.
  template <LeafAccess A>
  void splice(BasicTextWriter<A> text, std::size_t at, std::size_t erased, std::string_view inserted) {
    if (erased == 0 && inserted.empty()) return;
    join(text.failure_flag());
    if (!std::exchange(is_in_step_, true)) begin_step();
    record(text, {at, erased, std::string(inserted)}, done_.back());
  }
  // Like splice(), but call text.mark() and text.unmark(). Undo leaves the characters to which others have
  // given another value since.
  template <LeafAccess A>
  void mark(BasicTextWriter<A> text, TextRange range, std::string_view attribute, const Value& value,
            Expand expand = Expand::after) {
    if (range.begin >= range.end || range.end > text.size())
      return text.mark(range, attribute, value, expand);
    join(text.failure_flag());
    if (!std::exchange(is_in_step_, true)) begin_step();
    record_mark(text, {range, std::string(attribute), value, expand}, done_.back());
  }
  template <LeafAccess A>
  void unmark(BasicTextWriter<A> text, TextRange range, std::string_view attribute,
              Expand expand = Expand::after) {
    mark(text, range, attribute, Value(), expand);
  }
  // Ends the current step, for example after a word or a pause.
  void end_step() { is_in_step_ = false; }

  // Undo or redo one step. They skip steps of which others have left nothing. They return the position behind
  // their last edit, for the cursor, or nothing if there was no step.
  template <LeafAccess A>
  std::optional<std::size_t> undo(BasicTextWriter<A> text) {
    return revert(text, done_, undone_);
  }
  template <LeafAccess A>
  std::optional<std::size_t> redo(BasicTextWriter<A> text) {
    return revert(text, undone_, done_);
  }

  SYNCLINE_EXPORT void clear();

 private:
  struct Edit {
    Anchor before, after;  // The neighbours of the erased characters.
    std::string erased_text;
    std::vector<Anchor> erased, inserted;  // One before each character.
    sequence::ErasedFormats erased_formats{};
  };
  // Characters that had one value of an attribute, and got another.
  struct Formatting {
    Anchor begin, end;
    TextFormat before;  // Its range isn't used.
    Value value;
  };
  using Step = std::vector<std::variant<Edit, Formatting>>;

  // Restored characters have new dots. Returns the anchor at the newest copy of its character.
  SYNCLINE_EXPORT Anchor current(Anchor anchor, Side side) const;
  SYNCLINE_EXPORT void begin_step();
  // Takes the flag of the running change. If the last one failed, the steps name characters that it hasn't
  // written or erased.
  SYNCLINE_EXPORT void join(std::shared_ptr<const bool> has_failed);

  template <class Writer>
  bool record(Writer& text, const TextEdit& made, Step& step) {
    const auto anchors = [&](std::string_view characters) {
      std::vector<Anchor> all(sequence::measure(characters).characters);
      for (std::size_t i = 0; i < all.size(); ++i) all[i] = text.anchor(made.at + i, Side::right);
      return all;
    };
    Edit edit{text.anchor(made.at, Side::left),
              text.anchor(made.at + made.erased, Side::right),
              text.slice(made.at, made.erased),
              {},
              {}};
    edit.erased = anchors(edit.erased_text);
    if (made.erased > 0)
      edit.erased_formats = {text.formats({made.at, made.at + made.erased}), made.at,
                             neighbours_of(text, edit)};
    if (!text.splice(made.at, made.erased, made.inserted)) return false;
    edit.inserted = anchors(made.inserted);
    step.emplace_back(std::move(edit));
    return true;
  }

  template <class Writer>
  sequence::ErasedFormats::Neighbours neighbours_of(Writer& text, const Edit& edit) const {
    const auto formats_at = [&](const Anchor& neighbour) -> std::optional<std::vector<TextFormat>> {
      const TextRange range{text.find(current(neighbour, Side::right)),
                            text.find(current(neighbour, Side::left))};
      return range.end == range.begin + 1 ? std::optional(text.formats(range)) : std::nullopt;
    };
    const Anchor& left = edit.before.character.counter != 0 ? edit.before : edit.after;
    const Anchor& right = edit.after.character.counter != 0 ? edit.after : edit.before;
    auto of_left = formats_at(left);
    auto of_right = formats_at(right);
    if (!of_left || !of_right) return std::nullopt;
    return std::pair(std::move(*of_left), std::move(*of_right));
  }

  // Returns the values of one attribute over the range, from left to right.
  template <class Writer>
  static std::vector<TextFormat> values_in(Writer& text, TextRange range, std::string_view attribute,
                                           Expand expand) {
    return sequence::values_over(range, attribute, text.formats(range, attribute), expand);
  }

  // At its outer edges, the undo also takes what the format will have grown by.
  template <class Writer>
  static void record_mark(Writer& text, const TextFormat& made, Step& step) {
    for (TextFormat& before : values_in(text, made.range, made.attribute, made.expand)) {
      if (before.value == made.value) continue;
      const auto [begin, end] = before.range;
      step.emplace_back(Formatting{
          text.anchor(begin, begin == made.range.begin ? sequence::begin_side(made.expand) : Side::right),
          text.anchor(end, end == made.range.end ? sequence::end_side(made.expand) : Side::right),
          std::move(before), made.value});
    }
    text.mark(made.range, made.attribute, made.value, made.expand);
  }

  template <class Writer>
  void restore_format(Writer& text, const Formatting& made, Step& reverse) {
    const TextRange range{text.find(current(made.begin, made.begin.side)),
                          text.find(current(made.end, made.end.side))};
    for (const TextFormat& now : values_in(text, range, made.before.attribute, made.before.expand)) {
      if (now.value == made.value)
        record_mark(text, {now.range, now.attribute, made.before.value, made.before.expand}, reverse);
    }
  }

  template <class Writer>
  std::optional<std::size_t> revert(Writer& text, std::deque<Step>& from, std::deque<Step>& to) {
    join(text.failure_flag());
    end_step();
    Step reverse;
    for (; reverse.empty() && !from.empty(); from.pop_back()) {
      for (auto entry = from.back().rbegin(); entry != from.back().rend(); ++entry) {
        if (const Edit* const edit = std::get_if<Edit>(&*entry)) {
          erase_inserted(text, *edit, reverse);
          restore_erased(text, *edit, reverse);
        } else {
          restore_format(text, std::get<Formatting>(*entry), reverse);
        }
      }
    }
    if (reverse.empty()) return std::nullopt;
    const auto& last = to.emplace_back(std::move(reverse)).back();
    const Edit* const edit = std::get_if<Edit>(&last);
    return text.find(edit != nullptr ? edit->after : std::get<Formatting>(last).end);
  }

  template <class Writer>
  void erase_inserted(Writer& text, const Edit& edit, Step& reverse) {
    const auto find = [&](std::size_t i, Side side) { return text.find(current(edit.inserted[i], side)); };
    for (std::size_t i = 0, count = 0; i < edit.inserted.size(); i += std::max<std::size_t>(count, 1)) {
      const std::size_t at = find(i, Side::right);
      // A character that is still there has different positions on its two sides.
      for (count = 0; i + count < edit.inserted.size(); ++count)
        if (find(i + count, Side::right) != at + count || find(i + count, Side::left) == at + count) break;
      if (count > 0) record(text, {at, count, {}}, reverse);
    }
  }

  // A character returns to where it stood. Its neighbours may be copies by now, so they limit the place.
  template <class Writer>
  void restore_erased(Writer& text, const Edit& edit, Step& reverse) {
    std::size_t at = text.find(current(edit.before, Side::left));
    const std::size_t end = text.find(current(edit.after, Side::right));
    std::map<std::size_t, std::size_t> counts;  // By position.
    for (const Anchor& each : edit.erased) ++counts[at = std::max(at, std::min(text.find(each), end))];
    std::string_view rest = edit.erased_text;
    std::size_t restored = 0;
    for (const auto& [position, count] : counts) {
      const std::string_view piece = rest.substr(0, units_size(rest, count));
      rest.remove_prefix(piece.size());
      const TextRange copies{position + restored, position + restored + count};
      if (!record(text, {copies.begin, 0, std::string(piece)}, reverse)) return;
      for (const auto& [range, attribute, value, expand] :
           edit.erased_formats.to_restore(restored, copies, text.formats(copies), neighbours_of(text, edit)))
        text.mark(range, attribute, value, expand);
      for (const Anchor& copy : std::get<Edit>(reverse.back()).inserted) {
        copies_[edit.erased[restored++].character] = copy;
        copies_.erase(copy.character);  // A failed update may have used this dot before.
      }
    }
  }

  std::size_t steps_max_;
  std::deque<Step> done_;
  std::deque<Step> undone_;
  std::map<Dot, Anchor> copies_;            // For each restored character, the copy that replaced it.
  std::shared_ptr<const bool> has_failed_;  // Of the last change that used the history.
  bool is_in_step_ = false;
};

}  // namespace syncline
