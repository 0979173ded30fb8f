// Turns a text into a new one line by line, and notes which lines that has changed.
//
// Here a line feed separates two lines, so a text that ends with one has an empty last line. The edits of a
// line never touch a line feed. A new line brings its own, and an erased line takes one along.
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
#include "crdt/shared_base.h"

namespace syncline::document {
namespace {

using sequence::LineChange;

std::size_t length_of(std::string_view text) { return sequence::measure(text).characters; }

// Returns "\r\n" if all line feeds of these texts follow a carriage return.
std::string_view feed_of(std::initializer_list<std::string_view> texts) {
  std::string_view feed = "\n";
  for (const std::string_view text : texts) {
    for (std::size_t at = text.find('\n'); at < text.size(); at = text.find('\n', at + 1)) {
      if (at == 0 || text[at - 1] != '\r') return "\n";
      feed = "\r\n";
    }
  }
  return feed;
}

// A text with a further line feed, so that its last line compares like the others.
class SplitText {
 public:
  SplitText(std::string_view text, std::string_view feed)
      : text_(std::string(text).append(feed)), feed_size_(feed.size()) {}
  SplitText(const SplitText&) = delete;

  const std::vector<std::string_view>& lines() const { return lines_; }
  std::size_t size() const { return lines_.size(); }
  // Returns these lines without the line feed behind them. There must be at least one.
  std::string_view words(TextRange range) const {
    const std::string_view last = lines_[range.end - 1];
    const char* const begin = lines_[range.begin].data();
    return {begin, static_cast<std::size_t>(last.data() - begin) + last.size() - feed_size_};
  }
  std::string_view words(std::size_t line) const { return words({line, line + 1}); }

 private:
  const std::string text_;
  const std::size_t feed_size_;
  const std::vector<std::string_view> lines_ = sequence::lines_of(text_);
};

class TextUpdate {
 public:
  TextUpdate(Sink& sink, const Spot& text, std::string_view base, std::string_view wanted,
             std::string_view current)
      : sink_(sink),
        spot_(text),
        content_(text.content()),
        feed_(feed_of({base, wanted, current})),
        base_(base, feed_),
        wanted_(wanted, feed_),
        current_(current, feed_) {
    for (const std::string_view line : current_.lines()) starts_.push_back(starts_.back() + length_of(line));
  }

  // Lines are erased last. So what this save inserts behind one stays behind a peer's new line before it.
  void write() {
    plan();
    first_ = sink_.next_counter();
    apply(plan_.edits);
    if (sink_.failed()) return;
    // All is read before the next write, because that may drop the text's index.
    std::optional<NotedLines> lines(std::in_place, sink_, object());
    Rows rows = rows_of_notes(*lines);
    if (!plan_.erased.empty()) {
      apply(erasures(*lines, rows));
      if (sink_.failed()) return;
      lines.emplace(sink_, object());
    }
    for (std::string& leaf : lines->outdated_leaves()) rows[std::move(leaf)];
    for (const auto& [leaf, row] : rows)
      row.note ? sink_.put_beside(leaf, sink_.hlc(), NotedLines::payload_of(*row.note), row.kept)
               : void(sink_.remove(leaf));
    if (!plan_.lost.empty()) write_hidden_lines(sink_, spot_, plan_.lost);
  }

 private:
  using Kind = LineNote::Kind;
  using Name = NotedLines::Name;

  // A line of the base in the current text.
  struct Found {
    TextRange lines;  // Empty if the line is gone, and several if a peer has split it.
    bool is_changed = false;
    bool is_joined = false;    // With the line before, so both have the same `lines`.
    bool is_replaced = false;  // It is gone, and the next line has taken its place.

    bool is_gone() const { return lines.begin == lines.end; }
  };
  // A note that is due, unless the edits turn out not to need it.
  struct Planned {
    Kind kind;
    Name name;
    std::optional<TextRange> range{};  // Of its characters after the edits. An erasure has none.
    std::string_view line{};           // As the caller wants it.
    bool stays_beside = false;         // A peer has changed the line since the base.
    bool is_done = false;              // It is needless if the line gets no characters.
    bool is_inner = false;             // The edits may move or erase its line feed, so `range` is unknown.
  };
  struct ErasedLines {
    TextRange range;              // After the edits, without the last line feed.
    std::vector<TextEdit> edits;  // They count from range.begin, and leave what a peer has written.
    bool ends_text = false;       // No line of the current text follows.
  };
  struct Plan {
    std::vector<TextEdit> edits;
    std::size_t growth = 0;  // Of the text by these edits. It wraps if the text shrinks.
    std::vector<ErasedLines> erased;
    std::vector<Planned> notes;           // The first for a register counts.
    std::map<Name, TextRange> new_lines;  // The last character that is inserted at each place.
    std::vector<std::string> seen_leaves;
    std::string lost;  // The edited lines that a peer has erased.
  };
  struct NoteRow {
    std::optional<LineNote> note;  // None for a removal.
    std::vector<Dot> kept;
  };
  using Rows = std::map<std::string, NoteRow>;

  std::string object() const { return content_ + static_cast<char>(Type::text); }
  std::size_t end_of(std::size_t line) const { return starts_[line + 1] - feed_.size(); }
  // More edits and their notes might not fit into one change.
  std::size_t edits_max() const {
    return std::min<std::size_t>(20'000, sink_.change_bytes_max() / 4 / (content_.size() + 64));
  }

  static bool is_one_line(const LineChange& change) {
    return change.from.end == change.from.begin + 1 && change.to.end == change.to.begin + 1;
  }

  bool is_own(const NotedLines& lines, std::size_t at) const {
    const std::size_t size = lines.order().size();
    return size > 0 && lines.order().dot_at(std::min(at, size - 1)).actor == sink_.self();
  }

  // Returns whether a peer may have erased a line, and written another in its place.
  bool is_other_line(const NotedLines& lines, const LineChange& change) const {
    return is_one_line(change) && !sequence::are_alike(base_.words(change.from), current_.words(change.to)) &&
           !is_own(lines, starts_[change.to.begin]);
  }

  void follow_peers(const NotedLines& lines) {
    std::size_t y = 0;
    const auto keep_until = [&](std::size_t x) {
      for (; found_.size() < x; ++y) found_.push_back({{y, y + 1}});
    };
    for (const LineChange& change : sequence::line_changes(base_.lines(), current_.lines())) {
      keep_until(change.from.begin);
      const bool is_gone = change.erases() || is_other_line(lines, change);
      for (std::size_t x = change.from.begin; x < change.from.end; ++x)
        found_.push_back(is_gone ? Found{{y, y}, false, false, !change.erases()}
                                 : Found{change.to, true, x > change.from.begin});
      for (; y < change.to.end; ++y) {
        new_lines_.insert(current_.words(y));
        if (change.inserts() && is_own(lines, starts_[y]))
          own_lines_.emplace(change.from.begin, current_.words(y));
      }
    }
    keep_until(base_.size());
  }

  // One replica may save from several forms, or twice from one base.
  void find_unseen_own(const NotedLines& lines) {
    const std::string_view base = base_.words({0, base_.size()});
    if (base == lines.text()) return;
    for (const TextEdit& edit : sequence::edits_between(base, lines.text())) {
      for (std::size_t at = edit.at, end = at + length_of(edit.inserted); at < end; ++at)
        if (const Dot dot = lines.order().dot_at(at); dot.actor == sink_.self())
          unseen_own_.insert(dot.counter);
    }
  }

  bool is_unseen(const LineNote& own) const {
    const auto next = unseen_own_.lower_bound(own.first);
    return own.kind == Kind::changed && next != unseen_own_.end() && *next - own.first < own.count;
  }

  // Returns the changes such that none begins or ends between lines that a peer has joined.
  std::vector<LineChange> widened(const std::vector<LineChange>& changes) const {
    const auto is_joined = [this](std::size_t x) { return x < found_.size() && found_[x].is_joined; };
    std::vector<LineChange> wide;
    const auto extend_until = [&](std::size_t x) {
      while (!wide.empty() && wide.back().from.end < x && is_joined(wide.back().from.end))
        ++wide.back().from.end, ++wide.back().to.end;
    };
    for (LineChange change : changes) {
      extend_until(change.from.begin);
      if (!wide.empty() && is_joined(wide.back().from.end)) {
        wide.back().from.end = change.from.end, wide.back().to.end = change.to.end;
        continue;
      }
      while (is_joined(change.from.begin)) --change.from.begin, --change.to.begin;
      wide.push_back(change);
    }
    extend_until(found_.size());
    return wide;
  }

  void plan() {
    const NotedLines lines(sink_, object());
    follow_peers(lines);
    find_unseen_own(lines);
    displaced_ = lines.displaced_names();
    const std::vector<LineChange> changes = widened(sequence::line_changes(base_.lines(), wanted_.lines()));
    plan_changes(lines, changes);
    std::size_t count = plan_.edits.size();
    for (std::size_t at = 1; at < plan_.erased.size(); ++at)
      if (plan_.erased[at].range.begin != plan_.erased[at - 1].range.end + feed_.size()) ++count;
    if (count <= edits_max()) return;
    // All lines become one change. A peer's edit of a replaced line stays behind, and two such saves meet in
    // one note.
    plan_ = {};
    const LineChange all{{0, base_.size()}, {0, wanted_.size()}};
    plan_edit(lines, all, {0, current_.size()});
    for (Planned& note : plan_.notes) note.is_done = true;
    const TextRange whole{0, end_of(current_.size() - 1) + plan_.growth};
    plan_.notes.insert(plan_.notes.begin(),
                       {Kind::changed, NotedLines::last_line, whole, {}, !new_lines_.empty()});
  }

  void plan_changes(const NotedLines& lines, const std::vector<LineChange>& changes) {
    std::set<std::size_t> unmoved;  // A line that a peer has erased or moved doesn't come back by a move.
    for (const LineChange& change : changes)
      if (change.moved_to && found_[change.from.begin].is_gone()) unmoved.insert(*change.moved_to);
    std::map<std::size_t, TextRange> inserted;
    for (const LineChange& change : changes) {
      if (change.inserts()) {
        if (unmoved.contains(change.to.begin)) continue;
        if (const auto range = plan_insertion(lines, change)) inserted[change.to.begin] = *range;
        continue;
      }
      const TextRange now{found_[change.from.begin].lines.begin, found_[change.from.end - 1].lines.end};
      if (now.begin < now.end) {
        change.erases() ? plan_erasure(lines, change, now) : plan_edit(lines, change, now);
      } else if (change.erases() && !change.moved_to) {
        if (found_[change.from.begin].is_replaced) plan_doubt(lines, now.begin);
      } else {
        plan_loss(change.from,
                  change.erases() ? TextRange{*change.moved_to, *change.moved_to + 1} : change.to);
      }
    }
    std::vector<Planned> moves;
    for (const LineChange& change : changes) {
      const auto range =
          change.erases() && change.moved_to ? inserted.find(*change.moved_to) : inserted.end();
      if (range == inserted.end()) continue;
      const Found& found = found_[change.from.begin];
      for (const Name name : names_for(lines, found.lines.end - 1, found.is_changed))
        moves.push_back({Kind::moved, name, range->second, wanted_.words(range->first), found.is_changed});
    }
    plan_.notes.insert(plan_.notes.begin(), moves.begin(), moves.end());
    // A new line matters only where this save has no first word, which a peer's new line would cut off.
    for (const auto& [name, range] : plan_.new_lines) plan_.notes.push_back({Kind::new_line, name, range});
  }

  // The caller erases a line that a peer may have rewritten. The peer's line stays, in conflict with its
  // note.
  void plan_doubt(const NotedLines& lines, std::size_t line) {
    for (const Name name : names_for(lines, line, true))
      if (!lines.notes_at(lines.leaf_for(name, false)).empty())
        plan_.notes.push_back({Kind::changed, name, {}, {}, true});
  }

  void plan_loss(TextRange from, TextRange to) {
    const std::string_view words = wanted_.words(to);
    if (words != base_.words(from) && !new_lines_.contains(words))
      plan_.lost.append(words).append(to.end < wanted_.size() ? feed_ : "");
  }

  void add_edit(TextEdit edit) {
    const std::size_t length = length_of(edit.inserted);
    plan_.growth += length - edit.erased;
    const bool continues = !plan_.edits.empty() && edit.erased == 0 && edit.at == typed_until_;
    typed_until_ = edit.at + length;
    continues ? void(plan_.edits.back().inserted += edit.inserted) : plan_.edits.push_back(std::move(edit));
  }

  // Returns where the line will be, or nothing if this writer has inserted it since the base.
  std::optional<TextRange> plan_insertion(const NotedLines& lines, const LineChange& change) {
    const std::string_view words = wanted_.words(change.to);
    if (const auto own = own_lines_.find({change.from.begin, words}); own != own_lines_.end())
      return own_lines_.erase(own), std::nullopt;
    const std::size_t next =
        change.from.begin < found_.size() ? found_[change.from.begin].lines.begin : current_.size();
    const bool appends = next == current_.size();
    const std::size_t at = (appends ? end_of(next - 1) : starts_[next]) + plan_.growth;
    const std::size_t begin = appends ? at + feed_.size() : at, length = length_of(words);
    add_edit({at, 0, appends ? std::string(feed_).append(words) : std::string(words).append(feed_)});
    const std::size_t end = at + length + feed_.size();
    plan_.new_lines[appends ? NotedLines::end : lines.name_of(next)] = {end - 1, end};
    // Behind an empty line is also before it.
    if (appends && current_.words(next - 1).empty())
      plan_.notes.push_back({Kind::first_word, NotedLines::last_line, TextRange{at, at + 1}});
    return TextRange{begin, begin + length};
  }

  std::vector<TextEdit> edits_in(const NotedLines& lines, TextRange from, std::string_view wanted,
                                 TextRange now) const {
    return sequence::rebased_edits(base_.words(from), wanted, current_.words(now),
                                   [&](std::size_t at) { return is_own(lines, starts_[now.begin] + at); });
  }

  // Returns the registers in which a note of this line meets the notes that it hasn't seen.
  std::vector<Name> names_for(const NotedLines& lines, std::size_t line, bool is_changed) {
    std::vector<Name> names;
    for (auto [each, end] = displaced_.equal_range(line); each != end; ++each)
      is_changed ? names.push_back(each->second)
                 : plan_.seen_leaves.push_back(lines.leaf_for(each->second, false));
    if (names.empty() || !lines.notes_at(lines.leaf_for(lines.name_of(line), false)).empty())
      names.push_back(lines.name_of(line));
    return names;
  }

  bool is_changed(TextRange from, TextRange now) const { return base_.words(from) != current_.words(now); }

  void plan_edit(const NotedLines& lines, const LineChange& change, TextRange now) {
    const std::string_view words = wanted_.words(change.to);
    const std::size_t begin = starts_[now.begin] + plan_.growth;
    for (TextEdit& edit : edits_in(lines, change.from, words, now))
      edit.at += begin, add_edit(std::move(edit));
    const std::size_t end = end_of(now.end - 1) + plan_.growth;
    const bool is_block = !is_one_line(change) || now.end > now.begin + 1;
    const std::size_t length =
        is_block ? std::min(length_of(wanted_.words(change.to.end - 1)), end - begin) : end - begin;
    const auto range =
        words.empty() && !is_block ? std::nullopt : std::optional(TextRange{end - length, end});
    const bool stays_beside = is_changed(change.from, now), is_done = words == current_.words(now);
    for (std::size_t line = now.begin; line < now.end; ++line) {
      for (const Name name : names_for(lines, line, stays_beside))
        plan_.notes.push_back({Kind::changed, name, range, words, stays_beside, is_done, line + 1 < now.end});
    }
    if (begin == end) return;
    plan_.notes.push_back({Kind::first_word, lines.name_of(now.begin), TextRange{begin, begin + 1}});
    if (now.end == current_.size())
      plan_.notes.push_back({Kind::first_word, NotedLines::end, TextRange{end - 1, end}});
  }

  // An erasure needs no note where the absence of its line feed tells of it.
  void plan_erasure(const NotedLines& lines, const LineChange& change, TextRange now) {
    const bool stays_beside = is_changed(change.from, now);
    plan_.erased.push_back({{starts_[now.begin] + plan_.growth, end_of(now.end - 1) + plan_.growth},
                            edits_in(lines, change.from, {}, now),
                            now.end == current_.size()});
    for (const Name name : names_for(lines, now.end - 1, stays_beside)) {
      if (name == NotedLines::last_line || (stays_beside && name != lines.name_of(now.end - 1))) {
        plan_.notes.push_back({Kind::changed, name, {}, {}, stays_beside});
      } else if (!stays_beside) {
        plan_.seen_leaves.push_back(lines.leaf_for(name, false));
      }
    }
  }

  // Returns the edits that erase the lines, from back to front. The last lines go with the line feed before
  // them.
  std::vector<TextEdit> erasures(const NotedLines& lines, Rows& rows) const {
    std::vector<TextEdit> edits;
    const auto erase = [&](std::size_t at, std::size_t count) {
      const bool continues = !edits.empty() && edits.back().at == at + count;
      continues ? void(edits.back() = {at, count + edits.back().erased}) : edits.push_back({at, count});
    };
    std::size_t end = plan_.erased.back().ends_text ? plan_.erased.back().range.end : std::string::npos;
    for (auto each = plan_.erased.rbegin(); each != plan_.erased.rend(); ++each) {
      const auto [begin, words_end] = each->range;
      const bool is_last = words_end == end;
      if (!is_last) erase(words_end, feed_.size());
      for (const TextEdit& edit : each->edits) erase(begin + edit.at, edit.erased);
      if (!is_last || begin == 0) continue;
      erase(end = begin - feed_.size(), feed_.size());
      note_erased_end(
          lines, each->ends_text ? NotedLines::last_line : lines.identity_at(words_end + feed_.size() - 1),
          rows);
      const auto above = std::next(each);
      if (above == plan_.erased.rend() || above->range.end != end)
        spare_note(lines, lines.identity_at(begin - 1), rows);
    }
    return edits;
  }

  // What a peer writes in or before such a line would join the line above.
  void note_erased_end(const NotedLines& lines, Name name, Rows& rows) const {
    if (rows.size() > 2 * edits_max()) return;
    rows[lines.leaf_for(name, true)] = {LineNote{Kind::first_word}, {}};
    const std::string leaf = lines.leaf_for(name, false);
    const auto [row, is_new] = rows.try_emplace(leaf);
    if (!row->second.note) row->second = row_for(lines, leaf, {}, is_new);
  }

  // A line stays, but loses its line feed. If it was all rewritten, its note would take it for erased.
  void spare_note(const NotedLines& lines, Name name, Rows& rows) const {
    const std::string leaf = lines.leaf_for(name, false);
    const auto row = rows.find(leaf);
    std::vector<LineNote> notes = lines.notes_at(leaf);
    if (row != rows.end()) notes.assign(row->second.note ? 1 : 0, row->second.note.value_or(LineNote()));
    if (notes.size() != 1 || notes.front().kind != Kind::changed || notes.front().kept != 0) return;
    notes.front().count = 0;
    if (row == rows.end() && notes.front().dot.actor != sink_.self()) return void(rows[leaf]);
    rows[leaf].note = notes.front();
  }

  void apply(const std::vector<TextEdit>& edits) {
    for (const TextEdit& edit : edits)
      sequence::text_splice(sink_, Place::at(content_), edit.at, edit.erased, edit.inserted);
  }

  Rows rows_of_notes(const NotedLines& lines) const {
    std::size_t bytes_left = sink_.change_bytes_max() / 16;  // For the saved lines.
    Rows rows;
    std::vector<std::string> seen = plan_.seen_leaves;
    for (const Planned& planned : plan_.notes) {
      std::string leaf = lines.leaf_for(planned.name, LineNote{planned.kind}.is_at_start());
      if (rows.contains(leaf) || rows.size() > 2 * edits_max()) continue;
      if (auto note = note_for(lines, planned)) {
        if (planned.line.size() <= std::min(LineNote::line_bytes_max, bytes_left))
          note->line = planned.line, bytes_left -= planned.line.size();
        rows[leaf] = row_for(lines, leaf, std::move(*note), planned.stays_beside);
      } else if (planned.is_inner && !planned.stays_beside) {
        seen.push_back(std::move(leaf));
      }
    }
    for (std::string& leaf : seen)
      if (!lines.notes_at(leaf).empty()) rows[std::move(leaf)];
    return rows;
  }

  // Of the writer's notes whose
  // characters the base lacks, one stays as a conflict. Its first word stays beside its new line.
  NoteRow row_for(const NotedLines& lines, std::string_view leaf, LineNote note, bool stays_beside) const {
    NoteRow row;
    bool may_keep_own = note.kind == Kind::new_line || (stays_beside && note.count > 0);
    for (const LineNote& earlier : lines.notes_at(leaf)) {
      const bool is_own = earlier.dot.actor == sink_.self();
      const bool matters =
          note.kind == Kind::new_line ? is_word_beside(lines, leaf, earlier, note) : is_unseen(earlier);
      if (is_own ? matters && std::exchange(may_keep_own, false) : stays_beside)
        row.kept.push_back(earlier.dot);
    }
    row.note = std::move(note);
    return row;
  }

  // Returns whether an earlier note has a word that the new line leaves in its own line.
  bool is_word_beside(const NotedLines& lines, std::string_view leaf, const LineNote& word,
                      const LineNote& new_line) const {
    const auto at = word.kind == Kind::first_word ? lines.first_inserted(word) : std::nullopt;
    const bool is_at_end = leaf == lines.leaf_for(NotedLines::end, true);
    return at && (at < lines.order().place_of({sink_.self(), new_line.first})) == is_at_end;
  }

  std::optional<LineNote> note_for(const NotedLines& lines, const Planned& planned) const {
    if (!planned.range) return LineNote{planned.kind};
    TextRange range = *planned.range;
    if (planned.is_inner) {
      const auto line = lines.line_named(planned.name);
      if (!line) return std::nullopt;
      range = lines.range_of(*line), --range.end;
    }
    LineNote note = note_of_characters(lines, planned.kind, range);
    if (note.count > 0) return note;
    if (planned.kind != Kind::changed || planned.is_done) return std::nullopt;
    // A note without characters takes over those of its writer's last one.
    for (const LineNote& earlier : lines.notes_at(lines.leaf_for(planned.name, false))) {
      const auto at = earlier.dot.actor == sink_.self() ? lines.first_inserted(earlier) : std::nullopt;
      if (at && *at >= range.begin && *at < range.end) note.first = earlier.first, note.count = earlier.count;
    }
    return note;
  }

  LineNote note_of_characters(const NotedLines& lines, Kind kind, TextRange range) const {
    LineNote note{kind};
    for (std::size_t at = range.begin; at < range.end; ++at) {
      const Dot dot = lines.order().dot_at(at);
      if (dot.actor != sink_.self() || dot.counter < first_) {
        if (note.kept == 0) note.kept = static_cast<std::uint32_t>(lines.identity_at(at));
        continue;
      }
      const std::uint64_t end = std::max(note.first + note.count, dot.counter + 1);
      note.first = note.count == 0 ? dot.counter : std::min(note.first, dot.counter);
      note.count = end - note.first;
    }
    return note;
  }

  Sink& sink_;
  const Spot& spot_;
  const std::string content_;
  const std::string_view feed_;
  const SplitText base_, wanted_, current_;
  std::vector<std::size_t> starts_{0};    // The positions of the current lines.
  std::vector<Found> found_;              // For each line of the base.
  std::set<std::string_view> new_lines_;  // What peers or earlier saves have written since the base.
  // The lines that this writer has inserted since the base, each with the base's next line.
  std::multiset<std::pair<std::size_t, std::string_view>> own_lines_;
  std::set<std::uint64_t> unseen_own_;  // The counters of this writer's characters that the base lacks.
  std::multimap<std::size_t, Name> displaced_;
  Plan plan_;
  std::size_t typed_until_ = 0;  // The end of the last edit's characters.
  std::uint64_t first_ = 0;      // Of the counters of this save's characters.
};

// After its own save, a caller passes what it has saved, which the text may never have read.
bool has_own_note(Sink& sink, const std::string& object) {
  bool found = false;
  sink.scan(sequence::leaves_of(object, sequence::LeafKind::spans),
            [&](std::string_view leaf, std::span<const LiveDotView> notes) {
              for (const LiveDotView& note : notes)
                found = found || (note.dot.actor == sink.self() && is_line_note(leaf));
              return !found;
            });
  return found;
}

// Each reading of a text has had those of its first characters that are left, in their order. They are the
// copy of a shared base, or else come before the marker in their change.
bool may_have_read(Sink& sink, const Spot& text, const std::string& object, std::string_view base,
                   std::string_view current) {
  if (sink.has_written(text.write())) return true;
  const sequence::BaseCopy first = has_derived_id(object)
                                       ? sink.index(object).order.copies().first()
                                       : sequence::BaseCopy{{text.write().actor, 0}, text.write().counter};
  const sequence::Order& order = sink.index(object).order;
  for (std::size_t at = 0; at < order.size() && !current.empty(); ++at) {
    const std::string_view character = current.substr(0, unit_size(current.front()));
    current.remove_prefix(character.size());
    if (!first.touches(order.dot_at(at))) continue;
    const std::size_t found = base.find(character);
    if (found == std::string_view::npos) return has_own_note(sink, object);
    base.remove_prefix(found + character.size());
  }
  return true;
}

}  // namespace

bool update_text(Sink& sink, const Spot& text, const Revision& revision) {
  const std::string content = text.content(), base = revision.base->string(),
                    wanted = revision.wanted->string();
  const auto is_valid = [](std::string_view each) { return sequence::measure(each).utf8 == each.size(); };
  if (!sink.has_concurrent_writes() || !is_valid(base) || !is_valid(wanted))
    return sequence::text_assign(sink, Place::at(content), wanted, base), true;
  const std::string object = content + static_cast<char>(Type::text), current = sink.index(object).text();
  if (base != current && !may_have_read(sink, text, object, base, current)) return false;
  TextUpdate(sink, text, base, wanted, current).write();
  return true;
}

}  // namespace syncline::document
