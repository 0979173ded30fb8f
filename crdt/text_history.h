// Undo and redo for one person's edits of one text: TextHistory.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "crdt/text.h"

namespace syncline {

// Remembers the edits that are made through it, and undoes only these. What others wrote meanwhile stays.
//
//   pad.update([&](Update& tx) { history.splice(tx.text("note"), 0, 0, "hello"); });
//   pad.update([&](Update& tx) { history.undo(tx.text("note")); });
//
// Undo is an ordinary edit, which peers receive like any other. The history lives in memory, and takes 48
// bytes for each edited character. If an update that used it fails, call clear(). Not thread-safe.
class TextHistory {
 public:
  // Forgets the oldest steps beyond `steps_max`.
  explicit TextHistory(std::size_t steps_max = 1'000) : steps_max_(std::max<std::size_t>(steps_max, 1)) {}

  // Calls text.splice(), and adds the edit to the current step. Nothing can be redone afterwards.
  template <LeafAccess A>
  void splice(BasicTextWriter<A> text, std::size_t at, std::size_t erased, std::string_view inserted) {
    if (erased == 0 && inserted.empty()) return;
    if (!std::exchange(is_in_step_, true)) begin_step();
    record(text, {at, erased, std::string(inserted)}, done_.back());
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

  void clear() { *this = TextHistory(steps_max_); }

 private:
  struct Edit {
    Anchor before, after;  // The neighbours of the erased characters.
    std::string erased_text;
    std::vector<Anchor> erased, inserted;  // One before each character.
  };
  using Step = std::vector<Edit>;

  // Restored characters have new dots. Returns the anchor at the newest copy of its character.
  Anchor current(Anchor anchor, Side side) const {
    for (auto copy = copies_.end(); (copy = copies_.find(anchor.character)) != copies_.end();)
      anchor = copy->second;
    anchor.side = side;
    return anchor;
  }
  void begin_step() {
    undone_.clear();
    if (done_.size() >= steps_max_) done_.pop_front();
    done_.emplace_back();
    if (copies_.empty()) return;
    for (Step& step : done_) {
      for (Edit& edit : step) {
        edit.before = current(edit.before, Side::left);
        edit.after = current(edit.after, Side::right);
        for (Anchor& each : edit.inserted) each = current(each, Side::right);
      }
    }
    copies_.clear();
  }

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
    if (!text.splice(made.at, made.erased, made.inserted)) return false;
    edit.inserted = anchors(made.inserted);
    step.push_back(std::move(edit));
    return true;
  }

  template <class Writer>
  std::optional<std::size_t> revert(Writer& text, std::deque<Step>& from, std::deque<Step>& to) {
    end_step();
    Step reverse;
    for (; reverse.empty() && !from.empty(); from.pop_back()) {
      for (auto edit = from.back().rbegin(); edit != from.back().rend(); ++edit) {
        erase_inserted(text, *edit, reverse);
        restore_erased(text, *edit, reverse);
      }
    }
    if (reverse.empty()) return std::nullopt;
    return text.find(to.emplace_back(std::move(reverse)).back().after);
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
      if (!record(text, {position + restored, 0, std::string(piece)}, reverse)) return;
      for (const Anchor& copy : reverse.back().inserted) {
        copies_[edit.erased[restored++].character] = copy;
        copies_.erase(copy.character);  // A failed update may have used this dot before.
      }
    }
  }

  std::size_t steps_max_;
  std::deque<Step> done_;
  std::deque<Step> undone_;
  std::map<Dot, Anchor> copies_;  // For each restored character, the copy that replaced it.
  bool is_in_step_ = false;
};

}  // namespace syncline
