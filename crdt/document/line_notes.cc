#include "crdt/document/line_notes.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/document/layout.h"
#include "crdt/sequence/lines.h"

namespace syncline::document {
namespace {

// A note's leaf looks like a page of formats, which a peer without these rules stores and ignores. Where a
// page has the highest digit of its number, it has one of these bytes. The other eight name the line.
constexpr std::size_t note_mark_at = 4;
constexpr char line_mark = '\xfe';
constexpr char start_mark = '\xff';
constexpr std::size_t line_name_digits = 8;
constexpr std::uint64_t line_name_base = 128;

std::string_view page_name_of(std::string_view leaf) {
  return leaf.substr(leaf.size() - sequence::page_name_bytes + 1, line_name_digits + 1);
}

NotedLines::Name line_name_in(std::string_view leaf) {
  NotedLines::Name name = 0;
  std::string digits(page_name_of(leaf));
  for (const char digit : digits.erase(note_mark_at, 1))
    name = name * line_name_base + (static_cast<std::uint8_t>(digit) - 1U);
  return name;
}

std::optional<LineNote> line_note_from(const LiveDotView& dot) {
  constexpr std::uint64_t count_max = std::uint64_t{1} << 26;  // No change has more characters.
  if (dot.bytes.empty() || std::string_view("cmwn").find(dot.bytes.front()) == std::string_view::npos)
    return std::nullopt;
  ByteReader in(dot.bytes.substr(1));
  const auto first = in.varint(), count = in.varint(), kept = in.varint();
  if (!first || !count || !kept || *count > count_max || *first >= sequence::counter_end) return std::nullopt;
  const std::string_view line = in.rest();
  if (sequence::measure(line).utf8 != line.size()) return std::nullopt;
  return LineNote{
      LineNote::Kind{dot.bytes.front()}, *first, *count, *kept, std::string(line), dot.dot, dot.stamp};
}

}  // namespace

bool is_line_note(std::string_view leaf) {
  if (sequence::object_of_page(leaf, sequence::LeafKind::spans).empty()) return false;
  const char mark = page_name_of(leaf)[note_mark_at];
  return mark == line_mark || mark == start_mark;
}

NotedLines::NotedLines(Source& source, std::string object)
    : object_(std::move(object)),
      copies_(sequence::BaseCopy::all_of(object_, sequence::scan_of(source))),
      index_(source.index(object_)),
      text_(index_.text()) {
  source.scan(sequence::leaves_of(object_, sequence::LeafKind::spans),
              [&](std::string_view leaf, std::span<const LiveDotView> live) {
                if (!is_line_note(leaf)) return true;
                Register& line = registers_[std::string(leaf)] = {line_name_in(leaf), {}};
                for (const LiveDotView& dot : live)
                  if (const auto note = line_note_from(dot)) line.notes.push_back(*note);
                return true;
              });
  for (const std::string_view line : sequence::lines_of(text_)) {
    starts_.push_back(starts_.back() + sequence::measure(line).characters);
    names_.push_back(line.ends_with('\n') ? identity_at(starts_.back() - 1) : last_line);
    lines_.emplace(names_.back(), names_.size() - 1);
  }
  find_met_registers();
}

// Returns the line in which a note of a change lies now.
std::optional<std::size_t> NotedLines::line_of(Name name, const LineNote& note) const {
  constexpr std::size_t searched_max = 10'000;  // A line that was or is the last one is near the end.
  if (note.kind != LineNote::Kind::changed) return std::nullopt;
  if (const auto at = first_inserted(note)) return line_at(*at);
  if (note.count > 0) return std::nullopt;
  if (name != last_line && line_named(name)) return line_named(name);
  const std::size_t size = order().size();
  for (std::size_t at = size; note.kept != 0 && at > size - std::min(size, searched_max); --at) {
    if (static_cast<std::uint32_t>(identity_at(at - 1)) == note.kept) return line_at(at - 1);
    if (name != last_line && at == starts_[names_.size() - 1]) break;
  }
  return std::nullopt;
}

std::multimap<std::size_t, NotedLines::Name> NotedLines::displaced_names() const {
  std::multimap<std::size_t, Name> names;
  for (const auto& [leaf, each] : registers_) {
    if (each.name != last_line && line_named(each.name)) continue;
    for (const LineNote& note : each.notes) {
      const auto line = line_of(each.name, note);
      if (!line || names_[*line] == each.name) continue;
      names.emplace(*line, each.name);
      break;
    }
  }
  return names;
}

// A save removes the displaced notes that it has seen in its line. So two that are left there were
// concurrent.
void NotedLines::find_met_registers() {
  const auto last = registers_.find(leaf_for(last_line, false));
  if (last == registers_.end() || last->second.notes.size() != 1) return;
  const LineNote& note = last->second.notes.front();
  const auto line = line_of(last_line, note);
  if (!line) return;
  for (const auto& [leaf, each] : registers_) {
    if (each.notes.size() != 1 || each.notes.front().dot.actor == note.dot.actor) continue;
    const bool may_lie_there =
        names_[*line] == last_line ? !line_named(each.name) : names_[*line] == each.name;
    if (may_lie_there && line_of(each.name, each.notes.front()) == line) met_.insert({last_line, each.name});
  }
}

std::optional<std::size_t> NotedLines::line_named(Name name) const {
  const auto found = lines_.find(name);
  return found != lines_.end() ? std::optional(found->second) : std::nullopt;
}

std::size_t NotedLines::line_at(std::size_t position) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(starts_, position) - starts_.begin()) - 1;
}

// Each replica that converts a string has its own copy of the characters, so those count by their places.
std::uint64_t NotedLines::identity_at(std::size_t position) const {
  Dot dot = order().dot_at(position);
  const auto copy =
      std::ranges::find_if(copies_, [&](const sequence::BaseCopy& each) { return each.touches(dot); });
  if (copy != copies_.end()) dot = {ActorId(), dot.counter - copy->first.counter};
  constexpr unsigned spare_bits = 8;  // A name has eight digits of seven bits.
  return sequence::stir(mixed(0, dot.actor.view()), dot.counter) >> spare_bits | 2U;
}

std::string NotedLines::leaf_for(Name name, bool is_at_start) const {
  std::string digits(line_name_digits, '\0');
  for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit, name /= line_name_base)
    *digit = static_cast<char>(1 + name % line_name_base);
  std::string leaf = sequence::leaves_of(object_, sequence::LeafKind::spans);
  append_escaped(leaf, digits.insert(note_mark_at, 1, is_at_start ? start_mark : line_mark));
  return leaf;
}

std::vector<LineNote> NotedLines::notes_at(std::string_view leaf) const {
  const auto found = registers_.find(leaf);
  return found != registers_.end() ? found->second.notes : std::vector<LineNote>();
}

std::string NotedLines::payload_of(const LineNote& note) {
  std::string payload(1, static_cast<char>(note.kind));
  for (const std::uint64_t number : {note.first, note.count, note.kept}) put_varint(payload, number);
  return payload + note.line;
}

std::optional<std::size_t> NotedLines::first_inserted(const LineNote& note) const {
  for (Dot dot{note.dot.actor, note.first}; note.has_inserted(dot); ++dot.counter) {
    const auto at = order().place_of(dot);
    if (at && *at < order().size() && order().dot_at(*at) == dot) return at;
  }
  return std::nullopt;
}

// Returns whether a note's characters have stayed behind, when the rest of their line was erased or moved.
bool NotedLines::is_stray(const LineNote& note) const {
  const auto at = note.kind == LineNote::Kind::changed ? first_inserted(note) : std::nullopt;
  if (!at) return false;
  const TextRange line = range_of(line_at(*at));
  for (std::size_t position = line.begin; position < line.end; ++position)
    if (static_cast<std::uint32_t>(identity_at(position)) == note.kept) return false;
  return true;
}

// Like is_stray(), for the last line, which has no line feed whose absence would tell.
bool NotedLines::stands_alone(const LineNote& note) const {
  if (note.kept == 0 || !is_stray(note)) return false;
  const TextRange line = range_of(line_at(*first_inserted(note)));
  return line.end - line.begin <= note.count && note.has_inserted(order().dot_at(line.begin));
}

// Returns the notes that are in conflict. One whose characters are all erased has been dealt with.
std::vector<LineNote> NotedLines::rivals_in(const Register& line) const {
  std::vector<LineNote> notes = line.notes;
  if (notes.size() == 1) {
    if (!notes.front().is_at_start() && met_.contains(line.name)) return notes;
    if (line.name == last_line) return stands_alone(notes.front()) ? notes : std::vector<LineNote>();
    const bool is_gone = line.name > end && !line_named(line.name);
    return is_gone && is_stray(notes.front()) ? notes : std::vector<LineNote>();
  }
  std::erase_if(notes, [this](const LineNote& note) { return note.count > 0 && !first_inserted(note); });
  // A new line is harmless if it stands outside the words that were inserted at the same place.
  const auto splits_line = [&](const LineNote& word) {
    return word.kind == LineNote::Kind::first_word && std::ranges::any_of(notes, [&](const LineNote& other) {
             return other.kind == LineNote::Kind::new_line &&
                    (first_inserted(word) < first_inserted(other)) == (line.name != end);
           });
  };
  if (notes.size() < 2 || (notes.front().is_at_start() && std::ranges::none_of(notes, splits_line)))
    notes.clear();
  std::erase_if(notes, [](const LineNote& note) { return note.is_erasure(); });
  return notes;
}

// A note of new lines has their last character. The rest of that line has the dots before it.
std::string NotedLines::new_line_of(const LineNote& note) const {
  const std::size_t last = first_inserted(note).value_or(0), line_begin = starts_[line_at(last)];
  std::size_t begin = last;
  while (begin > line_begin &&
         order().dot_at(begin - 1) == Dot{note.dot.actor, note.first - (last - begin) - 1})
    --begin;
  std::string line = order().tree().text(begin, last + 1);
  return line.erase(line.find_last_not_of("\r\n") + 1);
}

// A long line isn't in its note. It is returned without what the other writers have inserted.
std::string NotedLines::version_of(const Register& line, const LineNote& note) const {
  if (!note.line.empty()) return note.line;
  const auto own = first_inserted(note);
  if (own && note.kind == LineNote::Kind::new_line) return new_line_of(note);
  if (note.kind == LineNote::Kind::first_word) {
    for (const auto& [leaf, each] : registers_)
      for (const LineNote& whole : each.notes)
        if (!whole.line.empty() && whole.has_inserted({note.dot.actor, note.first})) return whole.line;
  }
  const auto number = own ? line_at(*own) : line_named(line.name);
  if (!number) return {};
  const bool is_alone = note.kind == LineNote::Kind::changed && !line_named(line.name);
  const TextRange range = range_of(*number);
  std::string version;
  for (std::size_t at = range.begin; at < range.end; ++at) {
    const Dot dot = order().dot_at(at);
    const auto has_inserted = [&](const LineNote& each) { return each.has_inserted(dot); };
    if (has_inserted(note) || (!is_alone && std::ranges::none_of(line.notes, has_inserted)))
      version += order().tree().text(at, at + 1);
  }
  if (version.ends_with('\n')) version.pop_back();
  return version;
}

std::vector<LineVersion> NotedLines::conflicts() const {
  std::vector<LineVersion> versions;
  for (const auto& [leaf, line] : registers_)
    for (const LineNote& note : rivals_in(line)) versions.push_back({leaf, note, version_of(line, note)});
  return versions;
}

std::vector<std::string> NotedLines::leaves_with_erased_words() const {
  const auto is_erased = [this](const LineNote& note) { return text_.find(note.line) == std::string::npos; };
  std::vector<std::string> leaves;
  for (const auto& [leaf, line] : registers_)
    if (std::ranges::any_of(line.notes, is_erased) && rivals_in(line).size() < 2) leaves.push_back(leaf);
  return leaves;
}

std::vector<std::string> NotedLines::outdated_leaves() const {
  // A line that has become the last one can still meet a peer's note under its former name.
  const auto has_moved = [this](const LineNote& note) {
    return note.kind == LineNote::Kind::moved ? first_inserted(note).has_value()
                                              : !note.line.empty() && text_.ends_with(note.line);
  };
  std::vector<std::string> leaves;
  for (const auto& [leaf, line] : registers_)
    if (line.name > end && !line_named(line.name) && std::ranges::none_of(line.notes, has_moved) &&
        rivals_in(line).empty())
      leaves.push_back(leaf);
  return leaves;
}

}  // namespace syncline::document
