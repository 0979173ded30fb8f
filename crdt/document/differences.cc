#include "crdt/document/differences.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "crdt/document/json_scalars.h"
#include "crdt/document/rendering.h"

namespace syncline::document {
namespace {

using Keys = std::span<const std::string_view>;
using sequence::ElementDot;

// Returns the keys that begin with `prefix`.
Keys keys_below(Keys keys, std::string_view prefix) {
  const auto begin = std::lower_bound(keys.begin(), keys.end(), prefix);
  return {begin, std::partition_point(begin, keys.end(),
                                      [prefix](std::string_view key) { return key.starts_with(prefix); })};
}

// Calls fn(step, keys) for each path element behind `path` that some keys have.
template <class Fn>
void for_each_step(Keys keys, std::string_view path, const Fn& fn) {
  for (keys = keys_below(keys, path); !keys.empty();) {
    const auto step = PathStep::at(keys.front(), path.size());
    const Keys its = step ? keys_below(keys, keys.front().substr(0, step->end)) : keys.first(1);
    if (step) fn(*step, its);
    keys = keys.subspan(its.size());
  }
}

// The elements that left a position of an array, and those that took one.
struct Shifts {
  struct Shift {
    std::size_t at = 0;     // In the new array.
    bool is_added = false;  // At one position, removals come first.
    friend auto operator<=>(const Shift&, const Shift&) = default;
  };
  std::vector<Shift> sorted;
  std::set<sequence::ElementId> added;
  std::map<std::size_t, ElementDot> renewed;  // Where an element of `added` has kept its place, its old dot.
};

// Finds the shifts from the pages that changed and the new index, so the cost doesn't grow with the array.
class ShiftFinder {
 public:
  ShiftFinder(const Difference& difference, Keys pages) {
    for (const std::string_view page : pages) {
      read(difference.before, page, removed_);
      read(difference.after, page, added_);
    }
    std::erase_if(removed_, [this](const auto& each) { return added_.erase(each.first) != 0; });
  }

  // Returns nothing if the old position of an element can't be found, or may not have counted.
  std::optional<Shifts> find(const sequence::Index& index) const {
    for (const Dots* const dots : {&removed_, &added_})
      for (const auto& [dot, element] : *dots)
        if (element && element->is_tied) return std::nullopt;
    std::map<sequence::ElementId, sequence::Elements> old_dots;
    for (const auto& [dot, element] : added_)
      if (element) old_dots[element->id];
    bool lost_header = false;
    for (const auto& [dot, element] : removed_)
      element ? old_dots[element->id].add(*element) : void(lost_header = true);
    Shifts shifts;
    std::map<std::size_t, std::size_t> removals;  // How many each position has.
    for (auto& [id, dots] : old_dots) {
      for (const ElementDot* const each : index.elements.dots_of(id))
        if (!added_.contains(each->dot)) dots.add(*each);
      const ElementDot *const was = dots.shown(id), *const is = index.elements.shown(id);
      if (was != nullptr && is != nullptr && was->dot == is->dot) continue;
      const auto at = index.position_of(id);
      if (was != nullptr) {
        if (lost_header) return std::nullopt;
        const auto gap = index.order.place_of(was->dot);
        if (!gap) return std::nullopt;
        shifts.sorted.push_back({*gap, false}), ++removals[*gap];
        if (at && *gap == *at + 1) shifts.renewed.emplace(*at, *was);
      }
      if (at) shifts.sorted.push_back({*at, true}), shifts.added.insert(id);
    }
    // An element has kept its place if nothing stood or stands between its new and its old position.
    std::erase_if(shifts.renewed, [&](const auto& each) { return removals[each.first + 1] != 1; });
    std::erase_if(shifts.sorted, [&](const Shifts::Shift& shift) {
      return shifts.renewed.contains(shift.is_added ? shift.at : shift.at - 1);
    });
    std::sort(shifts.sorted.begin(), shifts.sorted.end());
    return shifts;
  }

 private:
  using Dots = std::map<Dot, std::optional<ElementDot>>;  // A header has no element.

  static void read(Source& source, std::string_view page, Dots& dots) {
    std::vector<DotRun> kept;
    source.for_each_live(page, [&](const LiveDotView& live) {
      const DotRun run{live.dot, {live.stamp, live.bytes}};
      if (!sequence::own_dots(page, sequence::LeafKind::content, {&run, 1}, kept).empty())
        dots.emplace(live.dot, ElementDot::from(run));
    });
  }

  Dots removed_, added_;
};

// Tells from the changed pages alone that a text reads differently: some byte occurs more or less often.
class ByteBalance {
 public:
  ByteBalance(const Difference& difference, Keys pages, const sequence::BaseCopies& copies)
      : copies_(copies) {
    for (const std::string_view page : pages) {
      count(difference.before, page, -1);
      count(difference.after, page, 1);
    }
  }

  bool proves_change() const { return copied_ == 0 && counts_ != Counts{}; }

 private:
  using Counts = std::array<std::ptrdiff_t, 256>;

  void count(Source& source, std::string_view page, std::ptrdiff_t sign) {
    source.for_each_live(page, [&](const LiveDotView& live) {
      if (live.bytes.empty() || continues_character(live.bytes.front())) return;  // A header.
      if (!copies_.empty() && copies_.touches({live.dot, {}})) {
        copied_ += sign;
        return;
      }
      for (const char byte : live.bytes) counts_[static_cast<unsigned char>(byte)] += sign;
    });
  }

  const sequence::BaseCopies& copies_;
  Counts counts_{};
  std::ptrdiff_t copied_ = 0;  // Characters in copies of the base, which readers may not see.
};

void append_operation(std::string& patch, std::string_view op, std::string_view pointer,
                      const std::optional<std::string>& json) {
  patch.append(patch.empty() ? "[" : ",").append(R"({"op":")").append(op).append(R"(","path":)");
  append_string(patch, pointer);
  if (json) patch.append(R"(,"value":)").append(*json);
  patch.push_back('}');
}

class PatchWriter {
 public:
  explicit PatchWriter(const Difference& difference)
      : difference_(difference), before_(difference.before), after_(difference.after) {}

  std::string take() && { return patch_.empty() ? std::string() : std::move(patch_) + ']'; }

  void compare(const Spot& was, const Spot& is, const std::string& pointer, Keys keys) {
    const bool is_same = was.form() == is.form() && was.held().bytes == is.held().bytes;
    if (is_same && is.form() == Form::object && hide_alike(was, is))
      return compare_members(was, is, pointer, keys);
    if (is_same && is.form() == Form::array && compare_elements(is, pointer, keys)) return;
    if (is_same && is.form() == Form::text && compare_text(is, pointer, keys)) return;
    compare_whole(was, is, pointer);
  }

 private:
  void compare_whole(const Spot& was, const Spot& is, const std::string& pointer) {
    const auto json = render(after_, is);
    if (was.form() == Form::absent || !json) {
      if (was.form() != is.form()) append_operation(patch_, json ? "add" : "remove", pointer, json);
    } else if (json != render(before_, was)) {
      append_operation(patch_, "replace", pointer, json);
    }
  }

  static std::string below(std::string pointer, std::string_view step) {
    append_step(pointer, step);
    return pointer;
  }

  // A note can hide or show members whose leaves haven't changed.
  static bool hide_alike(const Spot& was, const Spot& is) {
    const FormerEdits *const hid = was.former_members(), *const hides = is.former_members();
    return hid == nullptr || hides == nullptr ? hid == hides : *hid == *hides;
  }

  void compare_members(const Spot& was, const Spot& is, const std::string& pointer, Keys keys) {
    for_each_step(keys, is.path(), [&](const PathStep& step, Keys its) {
      if (const auto name = step.member_name())
        compare(was.member(before_, *name), is.member(after_, *name), below(pointer, *name), its);
    });
  }

  // Returns false, and writes nothing, if only the old text can show whether this one has changed.
  bool compare_text(const Spot& text, const std::string& pointer, Keys keys) {
    const std::string object = text.content() + static_cast<char>(Type::text);
    const Keys pages = keys_below(keys, sequence::leaves_of(object, sequence::LeafKind::content));
    if (pages.empty()) return true;
    const sequence::Index& index = after_.index(object);
    if (!ByteBalance(difference_, pages, index.order.copies()).proves_change()) return false;
    std::optional<std::string> json(std::in_place);
    append_string(*json, index.text());
    append_operation(patch_, "replace", pointer, json);
    return true;
  }

  // Returns whether the leaf is the register of a tied position, and has come or gone.
  bool changes_tie(const Spot& array, std::string_view leaf) {
    if (!sequence::element_of_register(leaf) || !array.elements(after_).depends_on(leaf)) return false;
    bool was_there = false, is_there = false;
    before_.for_each_live(leaf, [&](const LiveDotView&) { was_there = true; });
    after_.for_each_live(leaf, [&](const LiveDotView&) { is_there = true; });
    return was_there != is_there;
  }

  // Returns false, and writes nothing, if the array must be compared as a whole.
  bool compare_elements(const Spot& array, const std::string& pointer, Keys keys) {
    const std::string content = array.content();
    const Keys pages = keys_below(
        keys, sequence::leaves_of(content + static_cast<char>(Type::list), sequence::LeafKind::content));
    if (!pages.empty() && !difference_.is_one_change) return false;
    const ShiftFinder finder(difference_, pages);
    const auto shifts = finder.find(array.elements(after_));
    if (!shifts || std::ranges::any_of(keys, [&](std::string_view key) { return changes_tie(array, key); }))
      return false;
    for (const auto& [at, is_added] : shifts->sorted)
      append_operation(patch_, is_added ? "add" : "remove", below(pointer, std::to_string(at)),
                       is_added ? render(after_, array.element(after_, at)) : std::nullopt);
    for_each_step(keys, content, [&](const PathStep& step, Keys its) {
      const auto id = step.type == Type::list ? sequence::element_named(step.name) : std::nullopt;
      const auto at =
          id && !shifts->added.contains(*id) ? array.elements(after_).position_of(*id) : std::nullopt;
      if (!at) return;
      const ElementDot position = array.elements(after_).element_at(*at);
      compare(array.element(before_, position), array.element(after_, position),
              below(pointer, std::to_string(*at)), its);
    });
    for (const auto& [at, was] : shifts->renewed)
      compare(array.element(before_, was), array.element(after_, at), below(pointer, std::to_string(at)),
              keys);
    return true;
  }

  const Difference& difference_;
  Source& before_;
  Source& after_;
  std::string patch_;
};

}  // namespace

std::string patch_between(Place document, const Difference& difference) {
  PatchWriter writer(difference);
  const Spot was = Spot::root(difference.before, document), is = Spot::root(difference.after, document);
  writer.compare(was, is, "", difference.leaves);
  return std::move(writer).take();
}

std::string patch_to_whole(Source& source, Place document) {
  const auto json = render(source, leaf_key(document, Type::document, {}));
  std::string patch;
  append_operation(patch, json ? "add" : "remove", "", json);
  return patch + ']';
}

}  // namespace syncline::document
