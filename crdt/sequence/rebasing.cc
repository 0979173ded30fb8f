// Repeats the edits that a caller made to an older state of a text.
#include <algorithm>
#include <vector>

#include "crdt/sequence/difference.h"
#include "crdt/sequence/lines.h"
#include "crdt/sequence/utf8.h"

namespace syncline::sequence {
namespace {

// Returns the edits with their positions in `base`, ascending.
std::vector<TextEdit> edits_of_base(std::string_view base, std::string_view later) {
  std::vector<TextEdit> edits = edits_between(base, later);
  std::size_t inserted = 0, erased = 0;
  for (TextEdit& edit : edits) {
    edit.at = edit.at + erased - inserted;
    inserted += measure(edit.inserted).characters;
    erased += edit.erased;
  }
  return edits;
}

// Characters of the base that the current text still has.
struct Stretch {
  TextRange in_base;
  std::size_t at = 0;  // Where it begins in the current text.
};

// The last stretch has no end.
std::vector<Stretch> stretches_around(const std::vector<TextEdit>& edits) {
  std::vector<Stretch> kept{{{0, std::string::npos}, 0}};
  for (const TextEdit& edit : edits) {
    kept.back().in_base.end = edit.at;
    const std::size_t end = kept.back().at + edit.at - kept.back().in_base.begin;
    kept.push_back({{edit.at + edit.erased, std::string::npos}, end + measure(edit.inserted).characters});
  }
  return kept;
}

// Erases only what is left of the base, so that what a peer typed in between stays.
void repeat(const TextEdit& edit, const std::vector<Stretch>& kept, std::vector<TextEdit>& edits) {
  const auto first = std::partition_point(kept.begin(), kept.end(),
                                          [&](const Stretch& each) { return each.in_base.end <= edit.at; });
  const auto clamped = [](const Stretch& stretch, std::size_t at) {
    return stretch.at + std::clamp(at, stretch.in_base.begin, stretch.in_base.end) - stretch.in_base.begin;
  };
  const std::size_t end = edit.at + edit.erased;
  for (auto each = std::partition_point(first, kept.end(),
                                        [end](const Stretch& one) { return one.in_base.begin < end; });
       each != first;) {
    const std::size_t from = clamped(*--each, edit.at);
    if (const std::size_t erased = clamped(*each, end) - from; erased > 0)
      edits.push_back({from, erased, {}});
  }
  if (!edit.inserted.empty()) edits.push_back({clamped(*first, edit.at), 0, edit.inserted});
}

// Returns the caller's characters of a text that stands at this position.
std::string own_part(std::string_view text, std::size_t at, const std::function<bool(std::size_t)>& is_own) {
  std::string own;
  for (; !text.empty(); text.remove_prefix(unit_size(text.front())))
    if (is_own(at++)) own.append(text.substr(0, unit_size(text.front())));
  return own;
}

// Returns how many characters a peer has inserted at the same place that must follow the caller's insertion.
// New lines go before the peer's first words of a line, and last words before the peer's new lines.
std::size_t characters_behind(std::string_view own, std::string_view of_peer, bool begins_line) {
  if (begins_line && own.ends_with('\n')) return measure(of_peer.substr(of_peer.rfind('\n') + 1)).characters;
  return !begins_line && !own.starts_with('\n') && of_peer.starts_with('\n') ? measure(of_peer).characters
                                                                             : 0;
}

// Returns the positions at which lines begin.
std::vector<std::size_t> line_starts(std::string_view text) {
  std::vector<std::size_t> starts{0};
  for (const std::string_view line : lines_of(text))
    if (line.ends_with('\n')) starts.push_back(starts.back() + measure(line).characters);
  return starts;
}

}  // namespace

std::vector<TextEdit> rebased_edits(std::string_view base, std::string_view wanted, std::string_view current,
                                    const std::function<bool(std::size_t)>& is_own) {
  if (base == current) return edits_between(base, wanted);
  const std::vector<TextEdit> theirs = edits_of_base(base, current);
  const std::vector<TextEdit> mine = edits_of_base(base, wanted);
  const std::vector<Stretch> kept = stretches_around(theirs);
  std::vector<TextEdit> edits;
  const std::vector<std::size_t> starts = line_starts(base);
  for (auto edit = mine.rbegin(); edit != mine.rend(); ++edit) {
    const std::span<const TextEdit> rivals(std::ranges::lower_bound(theirs, edit->at, {}, &TextEdit::at),
                                           std::ranges::upper_bound(theirs, edit->at, {}, &TextEdit::at));
    bool is_done = false;
    std::size_t behind = 0;
    for (const TextEdit& rival : rivals) {
      const Stretch& before = kept[static_cast<std::size_t>(&rival - theirs.data())];
      const std::size_t at = before.at + rival.at - before.in_base.begin;
      is_done = is_done || (edit->erased > 0 ? rival == *edit
                                             : rival.erased == 0 &&
                                                   own_part(rival.inserted, at, is_own) == edit->inserted);
      behind =
          characters_behind(edit->inserted, rival.inserted, std::ranges::binary_search(starts, edit->at));
    }
    if (is_done) continue;
    repeat(*edit, kept, edits);
    if (edit->erased == 0) edits.back().at -= behind;
  }
  return edits;
}

}  // namespace syncline::sequence
