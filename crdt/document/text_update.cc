// Turns a text into a new one, and notes which lines that has changed.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "crdt/document/hidden_writes.h"
#include "crdt/document/line_notes.h"
#include "crdt/document/updating.h"
#include "crdt/sequence/lines.h"
#include "crdt/sequence/text_logic.h"

namespace syncline::document {
namespace {

using sequence::LineChange;

class TextUpdate {
 public:
  TextUpdate(Sink& sink, const Spot& text, const Revision& revision)
      : sink_(sink),
        spot_(text),
        content_(text.content()),
        base_(revision.base->string()),
        wanted_(revision.wanted->string()),
        current_(revision.current->string()) {}

  void write() {
    const std::string possible = plan();
    first_ = sink_.next_counter();
    sequence::text_assign(sink_, Place::at(content_), possible, base_);
    if (sink_.failed()) return;
    write_notes();
    if (!lost_.empty()) write_hidden_lines(sink_, spot_, lost_);
  }

 private:
  using Kind = LineNote::Kind;

  // A line of the base in the current text.
  struct Found {
    std::optional<std::size_t> line;
    bool is_changed = false;
  };
  // A note that is due, unless the edits turn out not to need it.
  struct Planned {
    Kind kind;
    NotedLines::Name name;
    bool stays_beside = false;  // A peer has changed the line since the base.
    std::string_view line{};    // As the caller wants it.
    bool is_done = false;       // The line reads as wanted already.
    bool is_erasure = false;    // Of a line at the end.
  };

  struct NoteRow {
    std::string payload;  // Empty for a removal.
    std::vector<Dot> kept;
  };

  std::string object() const { return content_ + static_cast<char>(Type::text); }

  static bool is_one_line(const LineChange& change) {
    return change.from.end == change.from.begin + 1 && change.to.end == change.to.begin + 1;
  }

  // Returns whether a peer may have erased a line, and written another in its place.
  bool is_other_line(const NotedLines& lines, const LineChange& change) const {
    return is_one_line(change) &&
           !sequence::are_alike(without_feed(base_lines_[change.from.begin]),
                                without_feed(current_lines_[change.to.begin])) &&
           lines.order().dot_at(lines.range_of(change.to.begin).begin).actor != sink_.self();
  }

  void follow_peers(const NotedLines& lines) {
    std::size_t x = 0, y = 0;
    for (const LineChange& change : sequence::line_changes(base_lines_, current_lines_)) {
      while (x < change.from.begin) found_[x++].line = y++;
      const bool is_gone = change.erases() || is_other_line(lines, change);
      for (; x < change.from.end; ++x)
        if (!is_gone) found_[x] = {std::min(y + x - change.from.begin, change.to.end - 1), true};
      for (y = change.to.begin; y < change.to.end; ++y) new_lines_.insert(without_feed(current_lines_[y]));
    }
    while (x < base_lines_.size()) found_[x++].line = y++;
  }

  // One replica may save from several forms, or twice from one base.
  void find_unseen_own(const NotedLines& lines) {
    for (const TextEdit& edit : sequence::edits_between(base_, current_)) {
      const std::size_t end =
          std::min(edit.at + sequence::measure(edit.inserted).characters, lines.order().size());
      for (std::size_t at = edit.at; at < end; ++at)
        if (const Dot dot = lines.order().dot_at(at); dot.actor == sink_.self())
          unseen_own_.insert(dot.counter);
    }
  }

  bool is_unseen(const LineNote& own) const {
    const auto next = unseen_own_.lower_bound(own.first);
    return own.kind == Kind::changed && next != unseen_own_.end() && *next - own.first < own.count;
  }

  // Returns the wanted text without the edits of lines that a peer has erased or moved.
  std::string plan() {
    const NotedLines lines(sink_, object());
    follow_peers(lines);
    if (base_ != current_) find_unseen_own(lines);
    std::vector<std::string> written(wanted_lines_.begin(), wanted_lines_.end());
    for (const LineChange& change : sequence::line_changes(base_lines_, wanted_lines_)) {
      const std::size_t x = change.from.begin;
      if (change.inserts()) {
        const bool ends_text = x == base_lines_.size();
        if (ends_text && !has_last_line()) plan_empty_end(wanted_lines_[change.to.begin]);
        if (ends_text || found_[x].line) {
          plan_note({Kind::new_line, ends_text ? NotedLines::end : lines.name_of(*found_[x].line)});
        } else if (!found_.back().line && !current_.ends_with('\n')) {
          plan_note({Kind::new_line, NotedLines::last_line, true});
        }
        continue;
      }
      const std::optional<std::size_t> y = is_one_line(change) ? change.to.begin : change.moved_to;
      if (y && !found_[x].line) {
        const std::string_view line = without_feed(wanted_lines_[*y]), old = without_feed(base_lines_[x]);
        if (line != old && !new_lines_.contains(line)) lost_.append(wanted_lines_[*y]);
        is_one_line(change) ? void(written[*y].replace(0, line.size(), old)) : written[*y].clear();
      } else if (!change.erases() || change.moved_to) {
        for (std::size_t old = x; old < change.from.end; ++old) plan_line(lines, old, y, change.erases());
      }
      if (change.erases() && change.to.begin == wanted_lines_.size()) plan_erased_end(lines, x);
    }
    std::string possible;
    for (const std::string& line : written) possible.append(line);
    return possible;
  }

  // The last lines go with the line feed before them. So what a peer writes there joins the line above.
  void plan_erased_end(const NotedLines& lines, std::size_t x) {
    if (!found_[x].line || wanted_.empty() || wanted_.ends_with('\n')) return;
    const NotedLines::Name name = lines.name_of(*found_[x].line);
    plan_note({Kind::first_word, name, true, {}, false, true});
    if (name == NotedLines::last_line)
      plan_note({Kind::changed, name, found_[x].is_changed, {}, false, true});
  }

  void plan_line(const NotedLines& lines, std::size_t x, std::optional<std::size_t> y, bool moves) {
    if (!found_[x].line) return;
    const NotedLines::Name name = lines.name_of(*found_[x].line);
    if (moves) return plan_note({Kind::moved, name, found_[x].is_changed, wanted_lines_[*y]});
    if (y && without_feed(wanted_lines_[*y]) == without_feed(base_lines_[x])) return;
    plan_note({Kind::changed, name, found_[x].is_changed, y ? wanted_lines_[*y] : std::string_view(),
               y && wanted_lines_[*y] == current_lines_[*found_[x].line]});
    plan_note({Kind::first_word, name});
    if (name == NotedLines::last_line) return plan_note({Kind::first_word, NotedLines::end});
    // A peer that has changed the line before it got its line feed has left its note at the last line.
    const std::string_view now = without_feed(current_lines_[*found_[x].line]);
    if (is_last_line(x) && y && now != base_lines_[x] && now != without_feed(wanted_lines_[*y]))
      plan_note({Kind::changed, NotedLines::last_line, true, wanted_lines_[*y]});
  }

  bool is_last_line(std::size_t x) const { return x + 1 == base_lines_.size() && has_last_line(); }

  // Returns whether the base ends in a line without a line feed.
  bool has_last_line() const { return !base_.empty() && !base_.ends_with('\n'); }

  // Behind the last line feed stands an empty line, which the caller has filled, or put a line before.
  void plan_empty_end(std::string_view line) {
    if (line.ends_with('\n')) return plan_note({Kind::new_line, NotedLines::last_line});
    const bool is_filled = !current_.empty() && !current_.ends_with('\n');
    plan_note(
        {Kind::changed, NotedLines::last_line, is_filled, line, is_filled && current_lines_.back() == line});
    plan_note({Kind::first_word, NotedLines::last_line});
  }

  void plan_note(const Planned& note) {
    const bool is_at_start = LineNote{note.kind}.is_at_start();
    if (note.name != NotedLines::end || has_last_line()) planned_.try_emplace({note.name, is_at_start}, note);
  }

  static std::string_view without_feed(std::string_view line) {
    return line.substr(0, line.size() - (line.ends_with('\n') ? 1 : 0));
  }

  // All is read before the first write, because that may drop the text's index.
  void write_notes() {
    constexpr std::size_t notes_max = 1'000;  // A save that changes more lines is a new text.
    const NotedLines lines(sink_, object());
    std::map<std::string, NoteRow> rows;
    for (std::string& leaf : lines.outdated_leaves()) rows[std::move(leaf)];
    std::size_t count = 0;
    for (auto each = planned_.begin(); each != planned_.end() && count < notes_max; ++each) {
      auto note = note_for(lines, each->second);
      if (!note) continue;
      if (each->second.line.size() <= LineNote::line_bytes_max) note->line = without_feed(each->second.line);
      const std::string leaf = lines.leaf_for(each->second.name, note->is_at_start());
      rows[leaf] = row_for(lines, leaf, std::move(*note), each->second.stays_beside);
      ++count;
    }
    for (const auto& [leaf, row] : rows)
      row.payload.empty() ? void(sink_.remove(leaf))
                          : sink_.put_beside(leaf, sink_.hlc(), row.payload, row.kept);
  }

  // A note without characters takes over those of its writer's last one. Of the writer's notes whose
  // characters the base lacks, one stays as a conflict.
  NoteRow row_for(const NotedLines& lines, std::string_view leaf, LineNote note, bool stays_beside) const {
    NoteRow row;
    bool may_keep_own = stays_beside && note.count > 0;
    for (const LineNote& earlier : lines.notes_at(leaf)) {
      const bool is_own = earlier.dot.actor == sink_.self();
      if (!is_own && stays_beside) row.kept.push_back(earlier.dot);
      if (is_own && is_unseen(earlier) && std::exchange(may_keep_own, false)) row.kept.push_back(earlier.dot);
      if (is_own && note.count == 0 && lines.first_inserted(earlier))
        note.first = earlier.first, note.count = earlier.count;
    }
    row.payload = NotedLines::payload_of(note);
    return row;
  }

  std::optional<LineNote> note_for(const NotedLines& lines, const Planned& planned) const {
    if (lines.order().size() == 0) return std::nullopt;
    if (planned.is_erasure) return LineNote{planned.kind};
    const std::size_t last = lines.order().size() - 1;
    if (planned.kind == Kind::moved) return note_of_move(lines, planned.line);
    if (planned.name == NotedLines::end) return note_of_character(lines, planned.kind, last);
    const auto line = lines.line_named(planned.name);
    if (!line && planned.kind == Kind::new_line && planned.name == NotedLines::last_line)
      return note_of_character(lines, planned.kind, last);
    // The line may have got its first line feed, or have been joined with the next one.
    if (!line)
      return planned.name == NotedLines::last_line && planned.kind == Kind::changed
                 ? std::optional(LineNote())
                 : std::nullopt;
    const TextRange range = lines.range_of(*line);
    if (planned.kind == Kind::changed) {
      const LineNote note = note_of_line(lines, Kind::changed, range);
      return planned.is_done && note.count == 0 ? std::nullopt : std::optional(note);
    }
    if (planned.kind == Kind::first_word) return note_of_character(lines, planned.kind, range.begin);
    return range.begin > 0 ? note_of_character(lines, planned.kind, range.begin - 1) : std::nullopt;
  }

  bool is_fresh(const Dot& dot) const { return dot.actor == sink_.self() && dot.counter >= first_; }

  // Returns nothing unless this save has inserted the character.
  std::optional<LineNote> note_of_character(const NotedLines& lines, Kind kind, std::size_t position) const {
    const Dot dot = lines.order().dot_at(position);
    return is_fresh(dot) ? std::optional(LineNote{kind, dot.counter, 1}) : std::nullopt;
  }

  LineNote note_of_line(const NotedLines& lines, Kind kind, TextRange range) const {
    LineNote note{kind};
    for (std::size_t at = range.begin; at < range.end; ++at) {
      const Dot dot = lines.order().dot_at(at);
      if (!is_fresh(dot)) {
        if (note.kept == 0 && at + 1 < range.end)
          note.kept = static_cast<std::uint32_t>(lines.identity_at(at));
        continue;
      }
      const std::uint64_t end = std::max(note.first + note.count, dot.counter + 1);
      note.first = note.count == 0 ? dot.counter : std::min(note.first, dot.counter);
      note.count = end - note.first;
    }
    return note;
  }

  std::optional<LineNote> note_of_move(const NotedLines& lines, std::string_view moved) const {
    const std::string_view text = lines.text();
    moved = without_feed(moved);
    for (std::size_t byte = text.find(moved); byte < text.size(); byte = text.find(moved, byte + 1)) {
      const std::size_t at = lines.order().tree().prefix(&sequence::Length::utf8, byte).characters;
      if (is_fresh(lines.order().dot_at(at)))
        return note_of_line(lines, Kind::moved, {at, at + sequence::measure(moved).characters});
    }
    return std::nullopt;
  }

  Sink& sink_;
  const Spot& spot_;
  const std::string content_;
  const std::string base_, wanted_, current_;
  const std::vector<std::string_view> base_lines_ = sequence::lines_of(base_);
  const std::vector<std::string_view> wanted_lines_ = sequence::lines_of(wanted_);
  const std::vector<std::string_view> current_lines_ = sequence::lines_of(current_);
  std::vector<Found> found_ = std::vector<Found>(base_lines_.size());
  std::set<std::string_view> new_lines_;  // What peers or earlier saves have written since the base.
  std::map<std::pair<NotedLines::Name, bool>, Planned> planned_;  // By register.
  std::string lost_;                                              // The edited lines that a peer has erased.
  std::set<std::uint64_t> unseen_own_;  // The counters of this writer's characters that the base lacks.
  std::uint64_t first_ = 0;             // Of the counters of this save's characters.
};

}  // namespace

void update_text(Sink& sink, const Spot& text, const Revision& revision) {
  if (sink.has_concurrent_writes()) return TextUpdate(sink, text, revision).write();
  const std::string content = text.content();
  sequence::text_assign(sink, Place::at(content), revision.wanted->string(), revision.base->string());
}

}  // namespace syncline::document
