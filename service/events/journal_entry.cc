#include "service/events/journal_entry.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "service/data/key_form.h"
#include "store/core/operations/json.h"
#include "store/disk/leaf_group.h"

namespace syncline::service {
namespace {

using Need = Listeners::Need;

constexpr std::size_t overhead_bytes = 128;  // Of an entry, and of each key in it.
// Each reader copies an entry to send it. So a larger change goes out in parts, like a snapshot.
constexpr std::size_t entry_bytes_max = 256 * 1024;
// Each batch looks at the changes after it. Beyond this many dots, one entry takes them all instead.
constexpr std::uint64_t dots_behind_max = 32;
// The value of a key with more dots isn't read for a reader that has left.
constexpr std::size_t small_dots_max = 1'024;

bool is_small_key(Reader& reader, std::string_view key) {
  std::size_t dots = 0;
  std::size_t bytes = 0;
  const auto is_small = [&] { return dots <= small_dots_max && bytes <= entry_bytes_max; };
  reader.scan(Place(key).path(), [&](std::string_view, std::span<const LiveDotView> live) {
    dots += live.size();
    for (const LiveDotView& each : live) bytes += each.bytes.size();
    return is_small();
  });
  return is_small();
}

bool has_edits(const Event& event) {
  return (is_sequence(event.type) || event.type == Type::document) && !event.lacks_details;
}

// A value has no ids of elements, and an edit doesn't have the content of an object that it inserts.
bool edits_say_all(const Event& event) {
  const auto inserts_object = [](const ListEdit& edit) {
    return std::any_of(edit.inserted.begin(), edit.inserted.end(),
                       [](const ListItem& item) { return item.type.has_value(); });
  };
  return has_edits(event) && event.path.empty() &&
         std::none_of(event.list.begin(), event.list.end(), inserts_object);
}

std::string edit_text(std::string_view key, Type type, Json inserted, Json erased) {
  return json_text(for_javascript({{"key", member_name(key)},
                                   {"path", Json::array()},
                                   {"type", type_name(type)},
                                   {"insert", std::move(inserted)},
                                   {"erase", std::move(erased)}}));
}

// Returns the edit of a key's own set or map, or an empty text if the events tell of anything else.
std::string edit_of_elements(std::span<const Event> events) {
  const Event& first = events.front();
  const auto is_alike = [&](const Event& each) { return each.type == first.type && each.path.empty(); };
  const bool has_fields = first.type == Type::lww_map;
  if (!(has_fields || operations::is_set(first.type)) || !std::ranges::all_of(events, is_alike)) return {};
  Json inserted = has_fields ? Json::object() : Json::array();
  Json erased = Json::array();
  for (const Event& each : events) {
    if (each.after) {
      (has_fields ? inserted[member_name(each.element)] : inserted.emplace_back()) =
          value_to_json(*each.after);
    } else {
      erased.push_back(has_fields ? Json(member_name(each.element))
                                  : value_to_json(each.before.value_or(Value())));
    }
  }
  return edit_text(first.key, first.type, std::move(inserted), std::move(erased));
}

// Like edit_of_elements(), but for a map of objects. Each changed child comes whole, as the reader has it. So
// the key must have no later change.
std::string edit_of_children(Reader& reader, std::span<const Event> events) {
  if (events.front().path.empty() && !is_map(events.front().type)) return {};
  const Place map(events.front().key);
  const std::vector<Type> own = types_at(reader, map);
  if (own.size() != 1 || !is_map(own.front())) return {};
  std::set<std::string_view> names;
  for (const Event& each : events) {
    if (each.path.empty() && each.type != own.front()) return {};
    names.insert(each.path.empty() ? each.element : each.path.front());
  }
  Json inserted = Json::object();
  Json erased = Json::array();
  for (const std::string_view name : names) {
    const std::string path = child_path(map, own.front(), name);
    const std::vector<Type> types = types_at(reader, Place::at(path));
    if (types.empty()) {
      erased.push_back(member_name(name));
    } else if (types.size() == 1 && is_known(types.front())) {
      inserted[member_name(name)] =
          object_to_json(reader, Place::at(path), types.front(), JsonTypes::where_needed);
    } else {
      return {};  // The key's value names such types.
    }
  }
  return edit_text(events.front().key, own.front(), std::move(inserted), std::move(erased));
}

// Fills one entry, within its limit.
class EntryWriter {
 public:
  EntryWriter(const std::vector<std::string>& keys, const Listeners& listeners, std::uint64_t dots) {
    entry_->dots = dots;
    entry_->bytes = overhead_bytes;
    for (const std::string& key : keys) entry_->bytes += key.size() + overhead_bytes;
    if (!fits(0)) return;
    for (const std::string& key : keys) {
      entry_->keys.push_back({key});
      needs_.push_back(listeners.need_of(key));
    }
  }

  // Adds what the batch says about its keys, which must be those of the entry.
  void add_change(Reader& reader, const EventBatch& batch) {
    entry_->change_dots = batch.version.size();
    if (batch.origin && batch.time)
      entry_->about =
          fmt::format(R"(,"writer":"{}","time":{})", to_string(*batch.origin), batch.time->count());
    std::size_t first = 0;
    for (std::size_t i = 0; i < entry_->keys.size(); ++i) {
      std::size_t end = first;
      while (end < batch.events.size() && batch.events[end].key == entry_->keys[i].name) ++end;
      const std::span<const Event> events = batch.events.subspan(first, end - first);
      first = end;
      if (events.front().lacks_details) needs_[i] = Need::nothing;  // Its reader came after the change.
      if (batch.origin && needs_[i] != Need::nothing && !add_edits(entry_->keys[i], events))
        needs_[i] = Need::nothing;
      // With a greater need, the entry gets the key's whole value anyway.
      if (needs_[i] == Need::all_edits && entry_->is_exact() && entry_->keys[i].elements.empty())
        add_elements(entry_->keys[i], edit_of_children(reader, events));
    }
  }

  // Adds the present values that readers need. Returns null if the keys alone are too large.
  std::shared_ptr<const JournalEntry> finish(Reader& reader) && {
    if (!fits(0)) return nullptr;
    for (std::size_t i = 0; i < entry_->keys.size(); ++i) {
      JournalEntry::Key& key = entry_->keys[i];
      const bool lacks_edits =
          needs_[i] == Need::edits || (needs_[i] == Need::all_edits && key.elements.empty());
      const bool is_needed =
          needs_[i] == Need::value || (lacks_edits && !key.is_edited_only && entry_->is_exact());
      if (!is_needed && (needs_[i] == Need::nothing || !is_small_key(reader, key.name))) continue;
      std::string member = key_member(reader, key.name);
      if (!fits(member.size())) break;
      entry_->bytes += member.size();
      key.member = std::move(member);
    }
    return std::move(entry_);
  }

 private:
  bool fits(std::size_t bytes) const { return entry_->bytes + bytes <= entry_bytes_max; }

  // Returns false if they don't fit.
  bool add_edits(JournalEntry::Key& key, std::span<const Event> events) {
    std::string edits;
    for (const Event& event : events) {
      if (!has_edits(event)) continue;
      append_item(edits,
                  json_text(for_javascript(operations::event_to_json(event, operations::Dialect::http))));
      if (!fits(edits.size())) return false;
    }
    entry_->bytes += edits.size();
    key.edits = std::move(edits);
    key.is_edited_only = std::all_of(events.begin(), events.end(), edits_say_all);
    add_elements(key, edit_of_elements(events));
    return true;
  }

  // Without room for them, readers get the value.
  void add_elements(JournalEntry::Key& key, std::string elements) {
    if (!fits(2 * elements.size())) return;
    entry_->bytes += elements.size();
    key.elements = std::move(elements);
  }

  std::shared_ptr<JournalEntry> entry_ = std::make_shared<JournalEntry>();
  std::vector<Need> needs_;  // For each key.
};

}  // namespace

std::span<const JournalEntry::Key> JournalEntry::keys_with(std::string_view prefix) const {
  const auto first =
      std::partition_point(keys.begin(), keys.end(), [prefix](const Key& key) { return key.name < prefix; });
  return {first, std::partition_point(first, keys.end(),
                                      [prefix](const Key& key) { return key.name.starts_with(prefix); })};
}

// The keyspace may have later changes, whose own batches are still to come. If they touch the batch's keys,
// those keys show a part of them. So an entry with all of their keys comes first.
std::vector<std::shared_ptr<const JournalEntry>> entries_of(Reader& reader, const EventBatch& batch,
                                                            const Listeners& listeners, Version& shown) {
  const Version now = reader.version();
  shown.merge(batch.version);
  if (batch.is_too_large) {
    shown = now;
    return {nullptr};
  }
  std::vector<std::string> keys;
  for (const Event& event : batch.events)
    if (keys.empty() || keys.back() != event.key) keys.push_back(event.key);
  std::vector<std::shared_ptr<const JournalEntry>> entries;
  if (shown != now) {
    const auto later = reader.logged_changes_since(shown);
    if (!later || !now.includes(shown)) {  // The log is too short, or changes were undone.
      shown = now;
      return {nullptr};
    }
    std::vector<std::string> all;
    std::set_union(keys.begin(), keys.end(), later->begin(), later->end(), std::back_inserter(all));
    if (all.size() < keys.size() + later->size() || now.size() - shown.size() > dots_behind_max) {
      shown = now;
      if (all.size() > keys.size()) entries.push_back(EntryWriter(all, listeners, now.size()).finish(reader));
    }
  }
  EntryWriter entry(keys, listeners, shown.size());
  entry.add_change(reader, batch);
  entries.push_back(std::move(entry).finish(reader));
  return entries;
}

}  // namespace syncline::service
