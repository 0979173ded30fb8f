// Turns an array into a new one, and keeps the identity of its elements.
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "crdt/document/creating.h"
#include "crdt/document/updating.h"
#include "crdt/sequence/matching.h"

namespace syncline::document {
namespace {

using Nodes = std::span<const JsonNode>;
using sequence::ElementMatches;

std::string_view id_of(const JsonNode& element) {
  const JsonNode* const id = element.member("id");
  return id != nullptr && id->kind() != JsonKind::null ? id->text() : std::string_view();
}

std::vector<sequence::ElementOutline> outlines_of(Nodes elements) {
  std::vector<sequence::ElementOutline> outlines;
  outlines.reserve(elements.size());
  const std::hash<std::string_view> hash;
  for (const JsonNode& element : elements) {
    std::vector<std::size_t> parts;
    for (const JsonNode& part : element.children())
      parts.push_back(hash(part.name()) * 31 + hash(part.text()));
    outlines.emplace_back(std::nullopt, std::string(element.text()), std::string(id_of(element)),
                          std::move(parts));
  }
  return outlines;
}

// A row of cells, such as [0,0,1,0], has many equal values. There a match by content would shift cells that
// the caller only set.
bool is_row_of_cells(Nodes from, Nodes to, const ElementMatches& matches) {
  const auto is_object = [](const JsonNode& each) { return each.is_object(); };
  if (from.size() != to.size() || std::any_of(from.begin(), from.end(), is_object)) return false;
  std::size_t sets = 0, edits = to.size() - sequence::staying_elements(matches).size();
  for (std::size_t at = 0; at < to.size(); ++at) {
    if (from[at].text() != to[at].text()) ++sets;
    if (!matches[at] || from[*matches[at]].text() != to[at].text()) ++edits;  // An erasure, or a set.
  }
  return sets <= edits;
}

// Returns which old element each new one continues. Only looks closely between the equal ends.
ElementMatches matches_between(Nodes from, Nodes to) {
  const auto are_equal = [](const JsonNode& a, const JsonNode& b) { return a.text() == b.text(); };
  const auto head = static_cast<std::size_t>(
      std::mismatch(from.begin(), from.end(), to.begin(), to.end(), are_equal).first - from.begin());
  from = from.subspan(head), to = to.subspan(head);
  const auto tail = static_cast<std::size_t>(
      std::mismatch(from.rbegin(), from.rend(), to.rbegin(), to.rend(), are_equal).first - from.rbegin());
  from = from.first(from.size() - tail), to = to.first(to.size() - tail);
  ElementMatches middle = sequence::match_elements(outlines_of(from), outlines_of(to));
  if (is_row_of_cells(from, to, middle))
    for (std::size_t at = 0; at < middle.size(); ++at) middle[at] = at;
  ElementMatches matches;
  for (std::size_t at = 0; at < head; ++at) matches.emplace_back(at);
  for (const auto& old : middle) matches.push_back(old ? std::optional(head + *old) : std::nullopt);
  for (std::size_t at = 0; at < tail; ++at) matches.emplace_back(head + from.size() + at);
  return matches;
}

// Returns whether a peer put something else in the element's place, instead of editing it.
bool is_replaced(const JsonNode& was, const JsonNode& is) {
  const auto is_kept = [&is](const JsonNode& member) {
    const JsonNode* const other = is.member(member.name());
    return other != nullptr && other->text() == member.text();
  };
  return was.text() != is.text() && std::none_of(was.children().begin(), was.children().end(), is_kept);
}

class ArrayUpdate {
 public:
  ArrayUpdate(Sink& sink, const Spot& array, const Revision& revision)
      : sink_(sink),
        array_(array),
        current_(revision.current->children()),
        base_(revision.base->children()),
        wanted_(revision.wanted->children()),
        in_base_(matches_between(base_, wanted_)),
        base_now_(base_.size()),
        in_current_(wanted_.size()) {
    const sequence::Index& elements = array.elements(sink);
    if (elements.size() != current_.size())
      sink.fail({Errc::damaged, "an array of the document can't be read"});
    for (std::size_t at = 0; at < elements.size(); ++at) ids_.push_back(elements.element_at(at).id);
  }

  // A set costs a leaf. So a long array of numbers that changes throughout, such as an embedding, is new.
  bool is_new_series() const {
    constexpr std::size_t series_min = 32;
    std::size_t sets = 0;
    for (std::size_t at = 0; at < wanted_.size(); ++at) {
      if (wanted_[at].kind() != JsonKind::number) return false;
      if (in_base_[at] && base_[*in_base_[at]].text() != wanted_[at].text()) ++sets;
    }
    return sets >= series_min && sets > wanted_.size() / 2;
  }

  void write() {
    if (sink_.failed()) return;
    follow_peers();
    erase_missing();
    std::vector<bool> stays(wanted_.size());
    for (const std::size_t at : sequence::staying_elements(in_base_)) stays[at] = true;
    for (std::size_t at = 0; at < wanted_.size() && !sink_.failed(); ++at) {
      if (in_current_[at]) {
        keep(at, stays[at]);
      } else if (!in_base_[at]) {
        insert_element(sink_, array_, skip_inserted_by_peers(), wanted_[at]);
        ++next_;
      }
    }
  }

 private:
  // Finds the elements of the base in the current array. If a peer has inserted what the caller inserts, that
  // is one element.
  void follow_peers() {
    const ElementMatches matches = matches_between(base_, current_);
    const auto identity = [](const JsonNode& each) {
      return std::pair(id_of(each), id_of(each).empty() ? each.text() : "");
    };
    std::multimap<std::pair<std::string_view, std::string_view>, std::size_t> inserted;
    for (std::size_t at = 0; at < current_.size(); ++at) {
      if (matches[at]) {
        base_now_[*matches[at]] = at;
      } else {
        inserted.emplace(identity(current_[at]), at);
      }
    }
    for (std::size_t at = 0; at < wanted_.size(); ++at) {
      if (in_base_[at]) {
        in_current_[at] = base_now_[*in_base_[at]];
      } else if (const auto twin = inserted.lower_bound(identity(wanted_[at]));
                 twin != inserted.end() && twin->first == identity(wanted_[at])) {
        in_current_[at] = inserted.extract(twin).mapped();
      }
    }
    for (const auto& [unused, at] : inserted) of_peers_.insert(ids_[at]);
  }

  void erase_missing() {
    std::vector<bool> is_kept(base_.size());
    for (const auto& old : in_base_)
      if (old) is_kept[*old] = true;
    for (std::size_t old = 0; old < base_.size() && !sink_.failed(); ++old) {
      const auto now = base_now_[old];
      if (!is_kept[old] && now && !is_replaced(base_[old], current_[*now]))
        erase_element(sink_, array_, position_of(*now));
    }
  }

  // An element that doesn't stay goes right behind its predecessor.
  void keep(std::size_t at, bool stays) {
    const std::size_t from = position_of(*in_current_[at]);
    const std::size_t to = stays || (!in_base_[at] && from >= next_) ? from
                           : from < next_                            ? next_ - 1
                                                                     : next_;
    move_element(sink_, array_, from, to);
    next_ = to + 1;
    const JsonNode* const base = in_base_[at] ? &base_[*in_base_[at]] : nullptr;
    if (base == nullptr || base->text() != wanted_[at].text())
      update(sink_, array_.element(sink_, to), {&current_[*in_current_[at]], base, &wanted_[at]});
  }

  // So an append follows the appends of peers.
  std::size_t skip_inserted_by_peers() {
    const sequence::Index& elements = array_.elements(sink_);
    while (next_ < elements.size() && of_peers_.contains(elements.element_at(next_).id)) ++next_;
    return next_;
  }

  std::size_t position_of(std::size_t in_current) {
    return array_.elements(sink_).position_of(ids_[in_current]).value_or(0);
  }

  Sink& sink_;
  const Spot& array_;
  const Nodes current_, base_, wanted_;
  const ElementMatches in_base_;            // For each wanted element.
  ElementMatches base_now_;                 // For each element of the base, where it is in `current_`.
  ElementMatches in_current_;               // For each wanted element.
  std::vector<sequence::ElementId> ids_;    // Of the current elements.
  std::set<sequence::ElementId> of_peers_;  // The current elements that the caller doesn't know.
  std::size_t next_ = 0;                    // The position behind the last wanted element that was handled.
};

}  // namespace

void update_array(Sink& sink, const Spot& array, const Revision& revision) {
  ArrayUpdate edits(sink, array, revision);
  if (revision.base->text() == revision.current->text() && edits.is_new_series())
    return overwrite(sink, array, *revision.wanted);
  edits.write();
}

}  // namespace syncline::document
