#include "crdt/document/struct_edit.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "crdt/document/element_matching.h"
#include "crdt/document/json_scalars.h"

namespace syncline::document {
namespace {

using sequence::ElementMatches;

double rounded_number(const JsonNode& number) {
  const Value value = value_of(number.text()).value_or(Value());
  if (const std::int64_t* const integer = value.integer()) return static_cast<double>(*integer);
  return value.real() != nullptr ? *value.real() : std::numeric_limits<double>::quiet_NaN();
}

// Returns whether a struct may show `stored` as `read`. It drops and adds members, and rounds to a float.
bool reads_as(const JsonNode& stored, const JsonNode& read) {
  if (stored.text() == read.text()) return true;
  if (stored.kind() != read.kind()) return false;
  const Nodes parts = read.children();
  if (read.is_array()) return std::ranges::equal(stored.children(), parts, reads_as);
  if (read.is_object()) {
    return std::ranges::all_of(parts, [&stored](const JsonNode& member) {
      const JsonNode* const was = stored.member(member.name());
      return was == nullptr || reads_as(*was, member);
    });
  }
  if (read.kind() != JsonKind::number || read.integer()) return are_equivalent(stored, read);
  const double exact = rounded_number(stored);
  const double shown = rounded_number(read);
  return exact == shown || (std::abs(exact) <= static_cast<double>(std::numeric_limits<float>::max()) &&
                            static_cast<double>(static_cast<float>(exact)) == shown);
}

std::size_t changed_members(const JsonNode& before, const JsonNode& after) {
  return static_cast<std::size_t>(std::ranges::count_if(after.children(), [&before](const JsonNode& member) {
    const JsonNode* const was = before.member(member.name());
    return was == nullptr || was->text() != member.text();
  }));
}

// Where the elements that a struct has read are in the stored array. A std::vector keeps their positions,
// which takes linear time here. Other containers sort them, or leave some out.
class ElementOrigins {
 public:
  ElementOrigins(Nodes stored, Nodes read) : origins_(read.size()) {
    for (std::size_t at = 0; at < stored.size(); ++at) {
      if (at < read.size() && reads_as(stored[at], read[at])) {
        origins_[at] = &stored[at];
      } else {
        unread_.push_back(&stored[at]);
      }
    }
    for (std::size_t at = 0; at < read.size(); ++at) {
      const auto fits = [&](const JsonNode* element) { return reads_as(*element, read[at]); };
      if (origins_[at] == nullptr) claim(at, std::ranges::find_if(unread_, fits));
    }
    if (stored.size() > read.size()) drop_duplicates(read);
    // The codec has changed the other elements, for example an enumerator that it doesn't know.
    for (std::size_t at = 0; at < read.size(); ++at) {
      const auto distance = [&](const JsonNode* element) { return changed_members(*element, read[at]); };
      if (origins_[at] == nullptr) claim(at, std::ranges::min_element(unread_, {}, distance));
    }
  }

  // Returns null for an element that the codec has added.
  const JsonNode* of(std::size_t read) const { return origins_[read]; }
  // Returns the elements that the codec has left out.
  const std::vector<const JsonNode*>& unread() const { return unread_; }

 private:
  void claim(std::size_t at, std::vector<const JsonNode*>::iterator found) {
    if (found == unread_.end()) return;
    origins_[at] = *found;
    unread_.erase(found);
  }

  // A duplicate would bring back an element that the caller erases from a set.
  void drop_duplicates(Nodes read) {
    std::erase_if(unread_, [read](const JsonNode* element) {
      return std::ranges::any_of(read, [element](const JsonNode& each) { return reads_as(*element, each); });
    });
  }

  std::vector<const JsonNode*> origins_;
  std::vector<const JsonNode*> unread_;
};

// Matches the objects that were both edited and moved, by a text that no other element has in that member.
void match_by_texts(Nodes before, Nodes after, const ElementIds& ids, ElementMatches& matches) {
  std::vector<bool> is_taken(before.size());
  for (const auto& old : matches)
    if (old) is_taken[*old] = true;
  std::map<std::pair<std::string_view, std::string_view>, std::vector<std::size_t>> holders;
  for (std::size_t old = 0; old < before.size(); ++old)
    for (const JsonNode& member : before[old].children())
      if (member.kind() == JsonKind::string) holders[{member.name(), member.text()}].push_back(old);
  for (std::size_t at = 0; at < after.size(); ++at) {
    for (const JsonNode& member : after[at].children()) {
      if (matches[at]) break;
      const std::vector<std::size_t>& olds = holders[{member.name(), member.text()}];
      if (olds.size() != 1 || is_taken[olds[0]] || ids.tell_apart(before[olds[0]], after[at])) continue;
      matches[at] = olds[0];
      is_taken[olds[0]] = true;
    }
  }
}

bool keeps_its_texts(const JsonNode& before, const JsonNode& after) {
  return after.is_object() && std::ranges::all_of(after.children(), [&before](const JsonNode& member) {
           const JsonNode* const was = before.member(member.name());
           return member.kind() != JsonKind::string || (was != nullptr && was->text() == member.text());
         });
}

// Like match(), but leaves all objects in their places if that explains the edit as well, and changes no
// text. A struct knows only some members, so a new count easily makes an element look like its neighbour.
ElementMatches match_edited(const Sink& sink, Nodes before, Nodes after) {
  ElementMatches matches = match(sink, before, after);
  const ElementIds ids(sink, before, after);
  match_by_texts(before, after, ids, matches);
  if (before.size() != after.size()) return matches;
  std::size_t edits_in_place = 0;
  std::size_t edits_as_matched = 0;
  for (std::size_t at = 0; at < after.size(); ++at) {
    if (!keeps_its_texts(before[at], after[at]) || ids.tell_apart(before[at], after[at])) return matches;
    edits_in_place += changed_members(before[at], after[at]);
    const auto old = matches[at];
    edits_as_matched += old ? changed_members(before[*old], after[at]) : 2 * after[at].children().size();
  }
  if (edits_in_place <= edits_as_matched)
    for (std::size_t at = 0; at < after.size(); ++at) matches[at] = at;
  return matches;
}

class StructEdit {
 public:
  // What to write of an object that the struct had by default, and the stored JSON lacks.
  enum class NewObjects { changes, whole };

  StructEdit(const Sink& sink, NewObjects new_objects) : sink_(sink), new_objects_(new_objects) {}

  // `stored` and `before` are null where they lack the place.
  void write(const JsonNode* stored, const JsonNode* before, const JsonNode& after) {
    const auto has_kind = [&after](const JsonNode* node) {
      return node != nullptr && node->kind() == after.kind();
    };
    if (stored != nullptr && is_unchanged(before, after)) {
      json_ += stored->text();
    } else if (after.is_object() && has_kind(stored)) {
      write_object(stored, before, after);
    } else if (after.is_object() && stored == nullptr && has_kind(before)) {
      has_new_object_ = true;
      write_object(nullptr, before, after);
    } else if (after.is_array() && has_kind(stored) && has_kind(before) && !is_unchanged(before, *stored)) {
      write_array(stored->children(), before->children(), after.children());
    } else {
      if (stored == nullptr && after.is_array() && has_kind(before) && before->children().empty())
        new_arrays_.emplace_back(json_.size(), after.text().size());
      json_ += after.text();
    }
  }

  const std::string& json() const { return json_; }
  bool has_new_object() const { return has_new_object_; }
  std::vector<std::string> stages() const {
    if (new_arrays_.empty()) return {json_};
    std::string emptied;
    std::size_t copied = 0;
    for (const auto& [at, size] : new_arrays_) {
      emptied.append(json_, copied, at - copied).append("[]");
      copied = at + size;
    }
    return {emptied.append(json_, copied), json_};
  }

 private:
  static bool is_unchanged(const JsonNode* before, const JsonNode& after) {
    return before != nullptr && before->text() == after.text();
  }

  void write_object(const JsonNode* stored, const JsonNode* before, const JsonNode& after) {
    const auto known = [before](std::string_view name) {
      return before != nullptr ? before->member(name) : nullptr;
    };
    const bool is_whole = stored == nullptr && new_objects_ == NewObjects::whole;
    json_ += '{';
    for (const JsonNode& member : stored != nullptr ? stored->children() : Nodes()) {
      if (known(member.name()) != nullptr || after.member(member.name()) != nullptr) continue;
      begin_member(member.name());
      json_ += member.text();
    }
    for (const JsonNode& member : after.children()) {
      const JsonNode* const was = stored != nullptr ? stored->member(member.name()) : nullptr;
      // A default that is written could beat what a peer writes there on purpose.
      if (was == nullptr && !is_whole && is_unchanged(known(member.name()), member)) continue;
      begin_member(member.name());
      write(was, known(member.name()), member);
    }
    json_ += '}';
  }

  void write_array(Nodes stored, Nodes before, Nodes after) {
    const ElementOrigins origins(stored, before);
    const ElementMatches matches = match_edited(sink_, before, after);
    json_ += '[';
    for (std::size_t at = 0; at < after.size(); ++at) {
      separate();
      const auto old = matches[at];
      write(old ? origins.of(*old) : nullptr, old ? &before[*old] : nullptr, after[at]);
    }
    for (const JsonNode* const element : origins.unread()) {
      separate();
      json_ += element->text();
    }
    json_ += ']';
  }

  void begin_member(std::string_view name) {
    separate();
    append_string(json_, name);
    json_ += ':';
  }
  void separate() {
    if (json_.back() != '{' && json_.back() != '[') json_ += ',';
  }

  const Sink& sink_;
  NewObjects new_objects_;
  bool has_new_object_ = false;
  std::string json_;
  std::vector<std::pair<std::size_t, std::size_t>> new_arrays_;  // Their places and sizes in `json_`.
};

}  // namespace

std::vector<std::string> with_struct_edit(const Sink& sink, const JsonNode& stored, const JsonNode& before,
                                          const JsonNode& after,
                                          const std::function<bool(std::string_view)>& reads_as_after) {
  StructEdit lean(sink, StructEdit::NewObjects::changes);
  lean.write(&stored, &before, after);
  if (!lean.has_new_object() || reads_as_after(lean.json())) return lean.stages();
  StructEdit whole(sink, StructEdit::NewObjects::whole);
  whole.write(&stored, &before, after);
  return whole.stages();
}

}  // namespace syncline::document
