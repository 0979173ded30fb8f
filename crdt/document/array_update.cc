// Turns an array into a new one, and keeps the identity of its elements.
#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "crdt/document/creating.h"
#include "crdt/document/element_matching.h"
#include "crdt/document/spelling.h"
#include "crdt/document/updating.h"

namespace syncline::document {
namespace {

using sequence::ElementMatches;

// Returns whether a peer put something else in the element's place, instead of editing it.
bool is_replaced(const JsonNode& was, const JsonNode& is) {
  const auto is_kept = [&is](const JsonNode& member) {
    const JsonNode* const other = is.member(member.name());
    return other != nullptr && other->text() == member.text();
  };
  return was.text() != is.text() && std::none_of(was.children().begin(), was.children().end(), is_kept);
}

// Returns whether the caller may have erased one element and inserted another, instead of editing it. Objects
// of numbers only are measurements that change in place.
bool may_be_new(const JsonNode& was, const JsonNode& is) {
  if (!is_replaced(was, is)) return false;
  if (was.levels() == 0) return true;
  const auto is_string = [](const JsonNode& member) { return member.kind() == JsonKind::string; };
  return was.is_object() && is.is_object() && is.levels() == 1 &&
         std::any_of(is.children().begin(), is.children().end(), is_string);
}

class ArrayUpdate {
 public:
  ArrayUpdate(Sink& sink, const Spot& array, const Revision& revision)
      : sink_(sink),
        array_(array),
        current_(revision.current->children()),
        base_(revision.base->children()),
        wanted_(revision.wanted->children()),
        in_base_(match(sink, base_, wanted_)),
        base_now_(base_.size()),
        in_current_(wanted_.size()),
        is_large_(revision.is_large),
        was_absent_(revision.was_absent),
        is_list_(!sink.is_seed() && !has_blank_cells(base_) && !has_blank_cells(wanted_)) {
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
    const std::vector<bool> stays = unmoved_elements(sink_, in_base_);
    for (std::size_t at = 0; at < wanted_.size() && !sink_.failed(); ++at) {
      if (in_current_[at]) {
        keep(at, stays[at]);
      } else if (!in_base_[at]) {
        insert_element(sink_, array_, skip_inserted_by_peers(), wanted_[at]);
        ++next_;
      } else if (base_[*in_base_[at]].text() != wanted_[at].text()) {
        sink_.note_dropped_edit();
      }
    }
    for (auto each = replaced_.rbegin(); each != replaced_.rend() && !sink_.failed(); ++each)
      renew_element(sink_, array_, position_of(*each));
  }

 private:
  // Finds the elements of the base in the current array.
  void follow_peers() {
    const ElementMatches matches = match(sink_, base_, current_);
    const std::vector<bool> stays = unmoved_elements(sink_, matches);
    for (std::size_t at = 0; at < current_.size(); ++at)
      if (matches[at]) base_now_[*matches[at]] = at;
    for (std::size_t at = 0; at < wanted_.size(); ++at) {
      const auto old = in_base_[at];
      if (!old) continue;
      in_current_[at] = base_now_[*old];
      if (!in_current_[at] && is_list_ && may_be_new(base_[*old], wanted_[at])) {
        in_base_[at].reset();  // A peer has erased the old element, so the caller's value is a new one.
      } else {
        is_kept_[*old] = true;
      }
    }
    std::vector<std::size_t> added;
    for (std::size_t at = 0; at < current_.size(); ++at) {
      const auto old = matches[at];
      if (old && sink_.is_seed()) continue;
      const bool is_added = !old || (!is_kept_[*old] && is_replaced(base_[*old], current_[at]));
      if (is_added) added.push_back(at);
      if (is_added || !stays[at]) of_peers_.insert(ids_[at]);
    }
    if (!added.empty()) find_twins(added);
  }

  // Finds the caller's insertions among the elements that were added since the base. Equal additions of two
  // writers both count, unless they have one id, or both writers have created the array.
  void find_twins(const std::vector<std::size_t>& added) {
    std::optional<ElementIds> ids;
    const auto identity = [&](const JsonNode& each) {
      if (!ids) ids.emplace(sink_, current_, wanted_);
      const JsonNode* const id = ids->of(each);
      if (id != nullptr || sink_.is_seed())
        return std::pair(id != nullptr, std::string((id != nullptr ? *id : each).text()));
      return std::pair(false, with_rounded_numbers(each));
    };
    std::multimap<std::pair<bool, std::string>, std::size_t> inserted;
    for (const std::size_t at : added)
      if (auto name = identity(current_[at]); name.first || was_absent_ || is_own(at))
        inserted.emplace(std::move(name), at);
    for (std::size_t at = 0; at < wanted_.size() && !inserted.empty(); ++at) {
      if (in_base_[at]) continue;
      const auto [twin, end] = inserted.equal_range(identity(wanted_[at]));
      if (twin == end || !(twin->first.first || are_equivalent(current_[twin->second], wanted_[at])))
        continue;
      of_peers_.erase(ids_[twin->second]);
      in_current_[at] = inserted.extract(twin).mapped();
    }
  }

  // A moved element doesn't name its author, so it counts as a peer's.
  bool is_own(std::size_t in_current) {
    const sequence::ElementDot& position = array_.elements(sink_).element_at(in_current);
    return sink_.is_seed() || (position.dot.actor == sink_.self() && position.stamp <= weakest_stamp);
  }

  void erase_missing() {
    for (std::size_t old = 0; old < base_.size() && !sink_.failed(); ++old) {
      const auto now = base_now_[old];
      if (!is_kept_[old] && now && !is_replaced(base_[old], current_[*now]))
        erase_element(sink_, array_, position_of(*now));
    }
  }

  // An element that doesn't stay goes right behind its predecessor. An element that a peer has moved away is
  // no predecessor.
  void keep(std::size_t at, bool stays) {
    const std::size_t from = position_of(*in_current_[at]);
    const std::size_t to = stays || (!in_base_[at] && from >= next_) ? from
                           : from < next_                            ? next_ - 1
                                                                     : next_;
    move_element(sink_, array_, from, to);
    if (!stays || !of_peers_.contains(ids_[*in_current_[at]])) next_ = to + 1;
    const JsonNode* const base = in_base_[at] ? &base_[*in_base_[at]] : nullptr;
    const JsonNode &current = current_[*in_current_[at]], &wanted = wanted_[at];
    if (base != nullptr && base->text() == wanted.text()) return;
    const Spot element = array_.element(sink_, to);
    const bool is_new = base != nullptr && is_list_ && !is_large_ && may_be_new(*base, wanted) &&
                        is_written_whole(element, to, current, wanted);
    update(sink_, element, {&current, base, &wanted, is_large_});
    if (is_new) replaced_.push_back(*in_current_[at]);
  }

  // Returns whether update() writes all that the element then has. A number that was replaced before is taken
  // for a cell, so that frequent changes of it leave nothing behind.
  bool is_written_whole(const Spot& element, std::size_t position, const JsonNode& current,
                        const JsonNode& wanted) {
    const bool has_register = element.write().counter != 0;
    if (!is_replaced(current, wanted)) return false;
    if (array_.elements(sink_).element_at(position).kind == sequence::ElementDot::Kind::value)
      return element.form() == Form::value && (!has_register || wanted.kind() != JsonKind::number);
    const auto is_plain = [&](const JsonNode& member) {
      return element.member(sink_, member.name()).form() == Form::value;
    };
    return element.form() == Form::object && !has_register && wanted.is_object() &&
           std::all_of(current.children().begin(), current.children().end(), is_plain);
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
  ElementMatches in_base_;     // For each wanted element.
  ElementMatches base_now_;    // For each element of the base, where it is in `current_`.
  ElementMatches in_current_;  // For each wanted element.
  std::vector<bool> is_kept_ = std::vector<bool>(base_.size());  // For each element of the base.
  bool is_large_;
  bool was_absent_;
  bool is_list_;                            // Unlike in a row of cells, a new value may be a new element.
  std::vector<sequence::ElementId> ids_;    // Of the current elements.
  std::set<sequence::ElementId> of_peers_;  // The current elements that peers have added or moved.
  std::vector<std::size_t> replaced_;       // The current elements that may be new ones now.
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
