// The C functions that read data.
#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/object.h"
#include "bindings/step.h"
#include "bindings/text_units.h"
#include "crdt/document/layout.h"
#include "crdt/document/pointer.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/core/operations/json.h"
#include "store/disk/leaf_group.h"

using namespace syncline;
using namespace syncline::bindings;

namespace {

std::string digest_to_text(const Digest& digest) {
  return fmt::format("{:016x}{:016x}", digest.high, digest.low);
}

template <LeafReader R>
std::string objects_to_text(R& reader, const operations::Path& path) {
  Json objects = Json::object();
  if (const auto found = path.to_read(reader)) {
    const Place place = Place::at(*found);
    for (const Type type : types_at(reader, place))
      objects[type_name(type)] = object_to_json(reader, place, type, JsonTypes::always);
  }
  return dump(objects);
}

template <LeafReader R>
bool exists_at(R& reader, sl_text place, sl_text type, sl_text pointer) {
  const std::optional<Type> wanted = view(type).empty() ? std::nullopt : std::optional(parse_type(type));
  if (wanted != Type::document && !view(pointer).empty())
    refuse("only a document takes a `pointer`: leave it empty");
  take(document::parse_pointer(view(pointer)));
  const auto found = parse_place(place).to_read(reader);
  if (!found) return false;
  if (!wanted) return !types_at(reader, Place::at(*found)).empty();
  if (wanted != Type::document) return object_exists(reader, Place::at(*found), *wanted);
  document::SourceOf<R> source(reader);
  return document::Reading(source, Place::at(*found), view(pointer)).exists();
}

// Passes reads on, and notes each document whose root a scan has shown. Right after a first sync, reading a
// root again costs ten times as much as scanning its whole record.
class RootNotes {
 public:
  explicit RootNotes(Reader& reader) : reader_(reader) {}

  template <class See>
  void for_each_live(std::string_view leaf, See&& see) {
    reader_.for_each_live(leaf, see);
  }
  template <class Visit>
  void scan(std::string_view prefix, Visit&& visit) {
    scan_from(prefix, prefix, visit);
  }
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, Visit&& visit) {
    reader_.scan_from(prefix, from, [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
      note(leaf, live);
      return visit(leaf, live);
    });
  }

  [[nodiscard]] bool exists(const LeafGroup& group) const {
    return (group.type == Type::document && documents_.contains(group.key)) ||
           object_exists(reader_, group.key, group.type);
  }

 private:
  void note(std::string_view leaf, std::span<const LiveDotView> live) {
    LeafGroup group;
    if (parse_group(leaf, group) == 0 || leaf != leaf_key(Place(group.key), Type::document, {})) return;
    document::Held held;
    // A value in pieces exists only if it has all of them.
    if (document::winner_of(live, held) != nullptr && held.form != document::Form::pieces)
      documents_.insert(std::move(group.key));
  }

  Reader& reader_;
  std::set<std::string> documents_;
};

Json keys_from(Reader& reader, std::string_view prefix, std::string_view first, std::size_t count) {
  constexpr std::size_t batch_max = 1024;
  std::string leaves;
  std::string from;
  append_escaped_prefix(leaves, prefix);
  append_escaped_prefix(from, std::max(prefix, first));
  Json keys = Json::array();
  std::optional<std::string> last;
  for (std::size_t size = std::min(count, batch_max); keys.size() < count && !reader.error();
       size = std::min(2 * size, batch_max)) {
    RootNotes notes(reader);
    GroupBatch batch = scan_groups(notes, reader.is_judged(), leaves, from, {}, size);
    for (const LeafGroup& group : batch.groups)
      if (keys.size() < count && group.key != last && notes.exists(group))
        keys.push_back(value_to_json(last.emplace(group.key)));
    if (batch.rest.empty()) break;
    from = std::move(batch.rest);
  }
  return keys;
}

// Reports a keyspace that is closed or dropped, for calls that would take it for an empty one.
Keyspace& unwrap_open(sl_keyspace* keyspace) {
  read_repeatable(keyspace, [](Reader&) {});
  return unwrap(keyspace);
}

}  // namespace

sl_code sl_get(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text element, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    std::string found;
    read_repeatable(keyspace, [&](Reader& reader) {
      found = read_object(reader, keyspace->type_checks, place, type, element);
    });
    out = copy_out(found);
  });
}

sl_code sl_spans(sl_keyspace* keyspace, sl_text place, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    const operations::Path path = parse_place(place);
    std::vector<TextSpan> spans;
    take(unwrap(keyspace).read([&](Reader& reader) {
      const auto found = path.to_read(reader);
      if (!found) return;
      spans = shown_spans(Reader::View<Text>(ReadHome<Reader>(reader, *found)), keyspace->positions);
      if (spans.empty()) keyspace->type_checks.expect(reader, Place::at(*found), Type::text);
    }));
    out = copy_out(dump(operations::spans_to_json(spans)));
  });
}

sl_code sl_json(sl_keyspace* keyspace, sl_text prefix, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(take(unwrap(keyspace).to_json(name_view(prefix))));
  });
}

sl_code sl_keys(sl_keyspace* keyspace, sl_text prefix, sl_text first, size_t count, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    Json keys;
    read_repeatable(keyspace, [&](Reader& reader) {
      keys = keys_from(reader, name_view(prefix), name_view(first), count);
    });
    out = copy_out(dump(keys));
  });
}

sl_code sl_peek_keys(sl_update* update, sl_text prefix, sl_text first, size_t count, sl_bytes* json) {
  return step(update, [&](Transaction& transaction) {
    sl_bytes& out = required(json, "json");
    const KeyRange range{
        .prefix = std::string(name_view(prefix)), .from = std::string(name_view(first)), .limit = count};
    Update tx(transaction);
    Json keys = Json::array();
    for (const std::string& key : tx.keys(range)) keys.push_back(value_to_json(key));
    if (!transaction.failed()) out = copy_out(dump(keys));
  });
}

sl_code sl_exists(sl_keyspace* keyspace, sl_text place, sl_text type, sl_text pointer, int* exists) {
  return call([&] {
    int& out = required(exists, "exists");
    bool found = false;
    read_repeatable(keyspace, [&](Reader& reader) { found = exists_at(reader, place, type, pointer); });
    out = found ? 1 : 0;
  });
}

sl_code sl_peek_exists(sl_update* update, sl_text place, sl_text type, sl_text pointer, int* exists) {
  return step(update, [&](Transaction& transaction) {
    int& out = required(exists, "exists");
    const bool found = exists_at(transaction, place, type, pointer);
    if (!transaction.failed()) out = found ? 1 : 0;
  });
}

sl_code sl_objects(sl_keyspace* keyspace, sl_text place, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    const operations::Path path = parse_place(place);
    std::string found;
    read_repeatable(keyspace, [&](Reader& reader) { found = objects_to_text(reader, path); });
    out = copy_out(found);
  });
}

sl_code sl_peek_objects(sl_update* update, sl_text place, sl_bytes* json) {
  return step(update, [&](Transaction& transaction) {
    sl_bytes& out = required(json, "json");
    const std::string found = objects_to_text(transaction, parse_place(place));
    if (!transaction.failed()) out = copy_out(found);
  });
}

sl_code sl_describe(sl_keyspace* keyspace, sl_text key, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    Json writes = Json::array();
    for (const LiveWrite& write : operations::condensed(take(unwrap(keyspace).describe(name_view(key)))))
      writes.push_back(operations::write_to_json(name_view(key), write, operations::Dialect::library));
    out = copy_out(dump(writes));
  });
}

sl_code sl_digest(sl_keyspace* keyspace, sl_bytes* version, sl_bytes* digest) {
  return call([&] {
    Version now;
    take(KeyspaceAdmin::inspect(unwrap(keyspace), [&](Reader& reader) { now = reader.version(); }));
    const DigestPair pair = unwrap(keyspace).digests();
    if (version != nullptr) *version = copy_out(version_to_text(now));
    if (digest != nullptr) *digest = copy_out(digest_to_text(pair.context) + digest_to_text(pair.state));
  });
}

sl_code sl_changes_since(sl_keyspace* keyspace, sl_text version, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    Json keys = Json::array();
    for (const std::string& key : take(unwrap(keyspace).changes_since(version_from_text(version))))
      keys.push_back(value_to_json(key));
    out = copy_out(dump(keys));
  });
}

sl_code sl_repairs(sl_keyspace* keyspace, uint64_t* count) {
  return call([&] { required(count, "count") = unwrap(keyspace).repairs(); });
}

sl_code sl_pending(sl_keyspace* keyspace, uint64_t* changes) {
  return call([&] { required(changes, "changes") = unwrap_open(keyspace).pending_changes(); });
}

void sl_unwatch(sl_subscription* subscription) { delete subscription; }

sl_code sl_presence_set(sl_keyspace* keyspace, sl_text value) {
  return call([&] {
    Keyspace& data = unwrap_open(keyspace);
    value.size == 0 ? data.clear_presence() : take(data.set_presence(view(value)));
  });
}

sl_code sl_presence(sl_keyspace* keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    Json others = Json::array();
    for (const PeerPresence& other : unwrap_open(keyspace).others_present())
      others.push_back(
          {{"name", other.name}, {"id", to_string(other.id)}, {"value", value_to_json(other.value)}});
    out = copy_out(dump(others));
  });
}
