// Turns an array into a new one, and keeps the identity of its elements.
#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "crdt/document/alignment.h"
#include "crdt/document/creating.h"
#include "crdt/document/hidden_writes.h"
#include "crdt/document/moved_cards.h"
#include "crdt/document/positions.h"
#include "crdt/document/replacing.h"
#include "crdt/document/spelling.h"
#include "crdt/document/updating.h"

namespace syncline::document {
namespace {

using sequence::ElementMatches;

// The first replacement in a list may be a new element, which must outlive an erasure of the old one. Later
// ones aren't renewed, because each renewal leaves a header.
bool needs_renewal(const Spot& replaced, const JsonNode& wanted) {
  return replaced.write().counter == 0 && wanted.text().size() <= piece_bytes_max;
}

class ArrayUpdate {
 public:
  ArrayUpdate(Sink& sink, const Spot& array, const Revision& revision)
      : sink_(sink),
        array_(array),
        revision_(revision),
        current_(revision.current->children()),
        base_(revision.base->children()),
        wanted_(revision.wanted->children()),
        mine_(align(sink, base_, wanted_, array.name())) {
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
      if (mine_.olds[at] && base_[*mine_.olds[at]].text() != wanted_[at].text()) ++sets;
    }
    return sets >= series_min && sets > wanted_.size() / 2;
  }

  void write() {
    if (sink_.failed()) return;
    follow_peers();
    erase_missing();
    const std::vector<bool> stays = unmoved();
    for (std::size_t at = 0; at < wanted_.size() && !sink_.failed(); ++at) {
      if (in_current_[at]) {
        keep(at, stays[at]);
      } else if (!mine_.olds[at]) {
        insert(wanted_[at]);
      } else if (base_[*mine_.olds[at]].text() != wanted_[at].text()) {
        write_hidden_element(sink_, array_, base_[*mine_.olds[at]], wanted_[at]);
      }
    }
    for (auto each = renewed_.rbegin(); each != renewed_.rend() && !sink_.failed(); ++each)
      if (can_renew(sink_, array_, position_of(*each))) renew_element(sink_, array_, position_of(*each));
  }

 private:
  // What has become of an element of the base.
  struct Found {
    std::optional<std::size_t> at;  // In `current_`.
    bool is_replaced = false;       // A peer has written another value into it.
    bool is_cell = false;           // That was in a row, so the value doesn't outlive an erasure.
  };

  // The rows of a seed depend on which elements stay.
  std::vector<bool> unmoved() const {
    if (!sink_.is_seed()) return unmoved_elements(mine_.olds);
    std::vector<bool> stays(wanted_.size());
    for (const std::size_t at : sequence::staying_elements(mine_.olds)) stays[at] = true;
    return stays;
  }

  // Finds the elements of the base in the current array. Where the JSON leaves a doubt, the leaves tell.
  // Returns whether they agree with the alignment.
  bool find_base(const Alignment& theirs) {
    bool agrees = true;
    found_.assign(base_.size(), {});
    for (std::size_t at = 0; at < current_.size(); ++at) {
      if (!theirs.olds[at]) continue;
      Found& found = found_[*theirs.olds[at]] = {at, false};
      if (!theirs.replaces[at] || is_as_seen(sink_, base_[*theirs.olds[at]], current_[at])) continue;
      const Spot element = array_.element(sink_, at);
      if (was_edited_in_place(sink_, element, base_[*theirs.olds[at]], current_[at])) continue;
      found.is_replaced = true;
      found.is_cell = theirs.shape != Alignment::Shape::list;
      if (element.write().counter == 0) found = {}, agrees = false;
    }
    return agrees;
  }

  void follow_peers() {
    if (revision_.base->text() == revision_.current->text()) {
      for (std::size_t at = 0; at < base_.size(); ++at) found_.push_back({at, false});
    } else {
      const Alignment theirs = align(sink_, base_, current_, array_.name());
      has_peers_tuple_ = theirs.shape == Alignment::Shape::tuple;
      if (!find_base(theirs) && theirs.shape != Alignment::Shape::list)
        find_base(align_list(sink_, base_, current_, array_.name()));
    }
    for (std::size_t at = 0; at < wanted_.size(); ++at) {
      const auto old = mine_.olds[at];
      if (!old) continue;
      in_current_[at] = found_[*old].at;
      is_kept_[*old] = true;
      // A peer has erased the old element, so the caller's value is a new one.
      if (!in_current_[at] && mine_.replaces[at] && mine_.shape == Alignment::Shape::list)
        mine_.olds[at].reset();
    }
    if (revision_.base->text() != revision_.current->text()) find_work_of_peers();
  }

  void find_work_of_peers() {
    ElementMatches in_base(current_.size());
    for (std::size_t old = 0; old < base_.size(); ++old)
      if (found_[old].at) in_base[*found_[old].at] = old;
    const std::vector<bool> stays = unmoved_elements(in_base);
    std::vector<std::size_t> added;
    for (std::size_t at = 0; at < current_.size(); ++at) {
      const auto old = in_base[at];
      const bool is_added = !old || (!is_kept_[*old] && found_[*old].is_replaced);
      if (is_added) added.push_back(at);
      if (is_added || !stays[at]) of_peers_.insert(ids_[at]);
    }
    if (!added.empty()) find_twins(added);
  }

  // Finds the caller's insertions among the elements that were added since the base: its own from an earlier
  // save, and those of peers that are one with it.
  void find_twins(const std::vector<std::size_t>& added) {
    std::multimap<std::string, std::size_t> twins;
    const auto own_name = [this](const JsonNode& each) {
      const JsonNode* const id = element_ids().of(each);
      return id != nullptr ? '#' + std::string(id->text()) : with_rounded_numbers(each);
    };
    for (const std::size_t at : added) {
      if (is_own(at)) twins.emplace(own_name(current_[at]), at);
      if (element_ids().of(current_[at]) == nullptr) continue;
      twins.emplace(current_[at].text(), at);
      twins.emplace('@' + sequence::element_name(ids_[at]), at);
    }
    std::set<std::size_t> taken;
    for (std::size_t at = 0; at < wanted_.size() && !twins.empty(); ++at) {
      if (mine_.olds[at]) continue;
      const JsonNode& wanted = wanted_[at];
      const auto id = derived_id(wanted);
      const auto take = [&](const std::string& name) {
        auto [twin, end] = twins.equal_range(name);
        twin = std::find_if(twin, end, [&](const auto& each) { return !taken.contains(each.second); });
        if (twin == end ||
            (element_ids().of(wanted) == nullptr && !are_equivalent(current_[twin->second], wanted)))
          return false;
        in_current_[at] = *taken.insert(twin->second).first;
        of_peers_.erase(ids_[twin->second]);
        twins.erase(twin);
        return true;
      };
      if (!take(own_name(wanted)) && id && !take(std::string(wanted.text())))
        take('@' + sequence::element_name(*id));
    }
  }

  // A moved element doesn't name its author, so it counts as a peer's.
  bool is_own(std::size_t in_current) {
    const sequence::ElementDot& position = array_.elements(sink_).element_at(in_current);
    return sink_.is_seed() || (position.dot.actor == sink_.self() && position.stamp <= weakest_stamp);
  }

  const ElementIds& element_ids() {
    if (!element_ids_) element_ids_.emplace(sink_, base_, wanted_, array_.name());
    return *element_ids_;
  }

  std::optional<sequence::ElementId> derived_id(const JsonNode& element) {
    const bool derives = element.is_object() && revision_.cards != nullptr && sink_.has_concurrent_writes();
    const JsonNode* const id = derives ? element_ids().of(element) : nullptr;
    return id != nullptr ? std::optional(revision_.cards->element_id(array_, element, *id)) : std::nullopt;
  }

  void erase_missing() {
    for (std::size_t old = 0; old < base_.size() && !sink_.failed(); ++old)
      if (const auto [now, is_replaced, is_cell] = found_[old];
          !is_kept_[old] && now && (!is_replaced || is_cell))
        remove_seen_element(sink_, array_, position_of(*now), base_[old], current_[*now]);
  }

  // An insertion follows those of peers.
  void insert(const JsonNode& element) {
    auto id = derived_id(element);
    const sequence::Index& elements = array_.elements(sink_);
    while (next_ < elements.size() && of_peers_.contains(elements.element_at(next_).id)) ++next_;
    if (id && elements.elements.shown(*id) != nullptr) id.reset();
    insert_element(sink_, array_, next_++, element, id);
  }

  // An element that doesn't stay goes right behind its predecessor. An element that a peer has moved away is
  // no predecessor.
  void keep(std::size_t at, bool stays) {
    const auto old = mine_.olds[at];
    const std::size_t from = position_of(*in_current_[at]);
    const std::size_t to = stays || (!old && from >= next_) ? from : from < next_ ? next_ - 1 : next_;
    move_element(sink_, array_, from, to);
    if (!stays || !of_peers_.contains(ids_[*in_current_[at]])) next_ = to + 1;
    const Revision part =
        revision_.of_part(&current_[*in_current_[at]], old ? &base_[*old] : nullptr, wanted_[at]);
    const bool is_cell_of_tuple = mine_.shape == Alignment::Shape::tuple;
    if (sink_.failed() || (old && part.base->text() == part.wanted->text() && !is_cell_of_tuple)) return;
    const Spot element = array_.element(sink_, to);
    if (old && (mine_.replaces[at] || is_cell_of_tuple) &&
        !edits_typed_place(sink_, element, *part.base, *part.wanted))
      return replace(element, part, *in_current_[at]);
    if (old && found_[*old].is_replaced) return write_hidden_element(sink_, array_, *part.base, *part.wanted);
    update(sink_, element, part);
  }

  void replace(const Spot& element, Revision part, std::size_t in_current) {
    const bool is_cell_of_tuple = mine_.shape == Alignment::Shape::tuple;
    if (part.current->text() == part.wanted->text() && !is_cell_of_tuple) return;
    if (mine_.shape == Alignment::Shape::list && part.base->text() == part.current->text()) {
      const auto id = replace_typed_element(sink_, array_, position_of(in_current), *part.wanted);
      if (id) return void(ids_[in_current] = *id);
    }
    // A peer that has changed the tuple has written this cell, too.
    if ((is_cell_of_tuple || has_peers_tuple_) && element.write().counter != 0 &&
        revision_.base->text() != revision_.current->text())
      part.base = nullptr;
    replace_whole(sink_, element, part);
    if (mine_.shape == Alignment::Shape::list && needs_renewal(element, *part.wanted))
      renewed_.push_back(in_current);
  }

  std::size_t position_of(std::size_t in_current) {
    return array_.elements(sink_).position_of(ids_[in_current]).value_or(0);
  }

  Sink& sink_;
  const Spot& array_;
  const Revision& revision_;
  const Nodes current_, base_, wanted_;
  Alignment mine_;                                               // Of the wanted elements with the base.
  std::vector<Found> found_;                                     // For each element of the base.
  std::vector<bool> is_kept_ = std::vector<bool>(base_.size());  // For each element of the base.
  ElementMatches in_current_ = ElementMatches(wanted_.size());   // For each wanted element.
  std::optional<ElementIds> element_ids_;
  std::vector<sequence::ElementId> ids_;    // Of the current elements.
  std::set<sequence::ElementId> of_peers_;  // The current elements that peers have added or moved.
  std::vector<std::size_t> renewed_;        // The current elements that may be new ones now.
  bool has_peers_tuple_ = false;            // Peers have changed the base as a tuple.
  std::size_t next_ = 0;                    // The position behind the last wanted element that was handled.
};

}  // namespace

bool replace_renamed(Sink& sink, const Spot& array, std::size_t position, const JsonNode& current,
                     const JsonNode& wanted) {
  const Spot element = array.element(sink, position);
  if (std::ranges::none_of(current.children(), holds_name) ||
      !align_list(sink, {&current, 1}, {&wanted, 1}, array.name()).replaces.front() ||
      edits_typed_place(sink, element, current, wanted))
    return false;
  if (replace_typed_element(sink, array, position, wanted)) return true;
  overwrite_whole(sink, element, wanted);
  if (needs_renewal(element, wanted) && can_renew(sink, array, position))
    renew_element(sink, array, position);
  return true;
}

void update_array(Sink& sink, const Spot& array, const Revision& revision) {
  ArrayUpdate edits(sink, array, revision);
  if (revision.base->text() == revision.current->text() && edits.is_new_series())
    return overwrite(sink, array, *revision.wanted);
  edits.write();
}

}  // namespace syncline::document
