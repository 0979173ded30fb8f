#include "store/core/commit/aside_list.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/core/commit/aside_heads.h"
#include "store/core/json/json.h"
#include "store/disk/leaf_group.h"
#include "store/reader.h"
#include "store/update.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/edits/edit_record.h"
#include "sync/engine.h"
#include "sync/intake/removed_keys.h"

namespace syncline {
namespace {

// The keyspace has a register with the last id, and a set with the ids of all items. The key of an item is
// its id. It has a map with the fields below, and with the pieces of the values under "0", "1"...
constexpr std::string_view last_id_key = "last";
constexpr std::string_view ids_key = "ids";
constexpr std::string_view returned_key = "returned";  // A set of former ids.
constexpr std::string_view keyspace_field = "keyspace";
constexpr std::string_view time_field = "time";
constexpr std::string_view cause_field = "cause";
constexpr std::string_view rule_field = "rule";
constexpr std::string_view lost_field = "lost";
constexpr std::string_view role_field = "role";  // These two are the ticket.
constexpr std::string_view after_field = "after";
constexpr std::string_view file_field = "file";  // Followed by 0, 1...
constexpr std::string_view bytes_field = "bytes";
constexpr std::string_view work_bytes_field = "work";
constexpr std::string_view work_field = "work/";  // These two are followed by the numbers of their pieces.
constexpr std::string_view left_field = "left/";

using AsideEntry = AsideList::Entry;

std::uint64_t count_in(const std::optional<Value>& value) {
  return value && value->integer() != nullptr ? static_cast<std::uint64_t>(*value->integer()) : 0;
}

std::string blob_in(const std::optional<Value>& value) {
  return value && value->blob() != nullptr ? value->blob()->bytes : std::string();
}

struct AsideIndex {
  std::uint64_t last_id = 0;
  std::map<std::uint64_t, std::uint64_t> bytes;  // Of the values and the work, by id.
};

Result<AsideIndex> read_aside_index(Engine& engine) {
  AsideIndex index;
  const KeyspaceState* const list = engine.find_keyspace(aside_keyspace);
  if (list == nullptr) return index;
  Reader reader(engine, *list);
  index.last_id = count_in(reader.reg(last_id_key).value());
  for (const Value& id : reader.set(ids_key).elements())
    for (const std::string_view field : {bytes_field, work_bytes_field})
      index.bytes[count_in(id)] += count_in(reader.map(std::to_string(count_in(id))).find(field));
  if (reader.error()) return tl::unexpected(*reader.error());
  return index;
}

bool has_arrived(Engine& engine, std::string_view name, const Version& left) {
  const KeyspaceState* const keyspace = engine.find_keyspace(name);
  return !left.empty() && keyspace != nullptr && engine.version(*keyspace).includes(left);
}

void judge_aside_item(Engine& engine, AsideEntry& entry) {
  SetAside& item = entry.item;
  item.arrived = has_arrived(engine, item.keyspace, entry.left);
  item.uncertain = entry.left.empty() ? !item.restorable : !item.arrived;
}

Error no_item_error(std::uint64_t id) {
  return {Errc::invalid_argument, fmt::format("no item with the id {} is set aside", id)};
}

Result<AsideEntry> read_aside_item(Engine& engine, std::uint64_t id, bool with_work) {
  Reader reader(engine, *engine.find_keyspace(aside_keyspace));
  const auto fields = reader.map(std::to_string(id));
  const auto joined = [&fields](std::string_view name) {
    std::string bytes;
    for (std::size_t number = 0; const auto piece = fields.find(fmt::format("{}{}", name, number)); ++number)
      bytes += blob_in(piece);
    return bytes;
  };
  AsideEntry entry;
  SetAside& item = entry.item;
  item.id = id;
  item.keyspace = blob_in(fields.find(keyspace_field));
  item.time = std::chrono::milliseconds(static_cast<std::int64_t>(count_in(fields.find(time_field))));
  item.obstacle = obstacle_from(count_in(fields.find(cause_field)));
  item.rule = blob_in(fields.find(rule_field));
  item.lost_by_hub = fields.find(lost_field).has_value();
  entry.ticket = {blob_in(fields.find(role_field)), count_in(fields.find(after_field))};
  item.values = joined("");
  const std::uint64_t work_bytes = count_in(fields.find(work_bytes_field));
  const auto left = Version::from_bytes(joined(left_field));
  entry.left = left.value_or(Version());
  if (with_work) entry.work = joined(work_field);
  item.restorable = left && work_bytes > 0 && (!with_work || entry.work.size() == work_bytes);
  const std::uint64_t bytes = count_in(fields.find(bytes_field));
  while (const auto file = fields.find(fmt::format("{}{}", file_field, item.files.size())))
    item.files.push_back(blob_in(file));
  if (reader.error()) return tl::unexpected(*reader.error());
  if (bytes == 0 || item.values.size() != bytes)
    return failure(Errc::damaged,
                   fmt::format("item {} of the changes that were set aside is incomplete: dismiss it", id));
  judge_aside_item(engine, entry);
  return entry;
}

// No peer needs the log, which would keep a second copy of the values.
Result<void> change_aside_list(Engine& engine, absl::FunctionRef<void(Update&)> write) {
  const auto list = engine.open_keyspace(aside_keyspace);
  if (!list) return tl::unexpected(list.error());
  Transaction transaction = engine.begin(**list, {});
  Update update(transaction);
  write(update);
  if (const auto done = engine.commit(std::move(transaction)); !done) return tl::unexpected(done.error());
  engine.cut_log(**list, 0);
  return {};
}

// Makes a change for each piece, because an item may exceed the limits of one. The last change lists it.
Result<void> write_aside_item(Engine& engine, const AsideEntry& entry) {
  const SetAside& item = entry.item;
  const std::string key = std::to_string(item.id);
  const std::size_t room = std::min(engine.options().value_bytes_max, engine.options().change_bytes_max);
  const std::size_t piece_bytes = std::clamp<std::size_t>(room / 2, 1, 32 * 1024);
  Result<void> done = change_aside_list(engine, [&](Update& tx) { tx.map(key).clear(); });
  const auto write_pieces = [&](std::string_view name, const std::string& bytes) {
    for (std::size_t at = 0; done && at < bytes.size(); at += piece_bytes) {
      done = change_aside_list(engine, [&](Update& tx) {
        tx.map(key).set(fmt::format("{}{}", name, at / piece_bytes), Blob{bytes.substr(at, piece_bytes)});
      });
    }
  };
  write_pieces("", item.values);
  write_pieces(work_field, entry.work);
  write_pieces(left_field, entry.left.to_bytes());
  for (std::size_t i = 0; done && i < item.files.size(); ++i) {
    done = change_aside_list(engine, [&](Update& tx) {
      tx.map(key).set(fmt::format("{}{}", file_field, i), Blob{item.files[i]});
    });
  }
  if (!done) return done;
  return change_aside_list(engine, [&](Update& tx) {
    tx.map(key).set(keyspace_field, Blob{item.keyspace});
    tx.map(key).set(time_field, item.time.count());
    tx.map(key).set(cause_field, std::int64_t{number_of(item.obstacle)});
    if (!item.rule.empty()) tx.map(key).set(rule_field, Blob{item.rule.substr(0, piece_bytes)});
    if (item.lost_by_hub) tx.map(key).set(lost_field, true);
    if (!entry.ticket.role.empty()) {
      tx.map(key).set(role_field, Blob{entry.ticket.role});
      tx.map(key).set(after_field, entry.ticket.after);
    }
    tx.map(key).set(bytes_field, item.values.size());
    tx.map(key).set(work_bytes_field, entry.work.size());
    tx.set(ids_key).insert(item.id);
    tx.reg(last_id_key).set(std::max(item.id, count_in(tx.reg(last_id_key).value())));
  });
}

Result<void> erase_ticket(Engine& engine, std::uint64_t id) {
  return change_aside_list(engine, [id](Update& tx) { tx.map(std::to_string(id)).erase(role_field); });
}

// Returns the keys that an app can read, as a JSON object.
std::string values_of_removed(const RemovedKeys& removed, bool is_judged) {
  Engine scratch{EngineOptions()};
  KeyspaceState& copy = **scratch.open_keyspace("removed");
  removed.load_into(copy);
  Reader reader(scratch, copy);
  std::set<std::string> keys;
  for_each_group(reader, {}, [&](const LeafGroup& group) {
    if (!is_judged || !is_reserved_for_edits(group.key)) keys.emplace(group.key);
    return true;
  });
  return keys_to_json(reader, keys);
}

}  // namespace

Result<std::vector<AsideHead>> read_aside_heads(Engine& engine) {
  constexpr std::size_t empty_object_bytes = 2;
  std::vector<AsideHead> heads;
  const auto index = read_aside_index(engine);
  if (!index) return tl::unexpected(index.error());
  if (index->bytes.empty()) return heads;
  Reader reader(engine, *engine.find_keyspace(aside_keyspace));
  for (const auto& [id, bytes] : index->bytes) {
    const auto fields = reader.map(std::to_string(id));
    heads.push_back({id, blob_in(fields.find(keyspace_field)),
                     bytes == empty_object_bytes && fields.find(fmt::format("{}0", file_field)),
                     fields.find(lost_field).has_value()});
  }
  if (reader.error()) return tl::unexpected(*reader.error());
  return heads;
}

Result<std::vector<SetAside>> AsideList::read(Engine& engine) {
  const auto index = read_aside_index(engine);
  if (!index) return tl::unexpected(index.error());
  std::vector<SetAside> items;
  awaited_.clear();
  for (const auto& [id, bytes] : index->bytes) {
    auto entry = read_aside_item(engine, id, false);
    if (!entry) return tl::unexpected(entry.error());
    if (entry->item.uncertain && !entry->left.empty())
      awaited_.emplace_back(entry->item.keyspace, entry->left);
    items.push_back(std::move(entry->item));
  }
  for (const Entry& entry : unsaved_)
    if (entry.item.id > index->last_id) items.push_back(entry.item);
  return items;
}

Result<std::size_t> AsideList::count(Engine& engine) const {
  const auto index = read_aside_index(engine);
  if (!index) return tl::unexpected(index.error());
  const auto heads = read_aside_heads(engine);
  if (!heads) return tl::unexpected(heads.error());
  const auto is_unsent = [](const AsideHead& head) { return !head.is_lost_by_hub; };
  const auto is_undone = [&](const Entry& entry) {
    return entry.item.id > index->last_id && !entry.item.lost_by_hub;
  };
  return static_cast<std::size_t>(std::ranges::count_if(*heads, is_unsent) +
                                  std::ranges::count_if(unsaved_, is_undone));
}

Result<AsideEntry> AsideList::find(Engine& engine, std::uint64_t id) {
  const auto index = redo(engine).and_then([&] { return read_aside_index(engine); });
  if (!index) return tl::unexpected(index.error());
  return index->bytes.contains(id) ? read_aside_item(engine, id, true) : tl::unexpected(no_item_error(id));
}

std::vector<std::uint64_t> AsideList::with_tickets(Engine& engine) const {
  std::vector<std::uint64_t> ids;
  const auto index = read_aside_index(engine);
  if (!index || index->bytes.empty()) return ids;
  Reader reader(engine, *engine.find_keyspace(aside_keyspace));
  for (const auto& [id, bytes] : index->bytes)
    if (reader.map(std::to_string(id)).find(role_field) && std::ranges::find(voided_, id) == voided_.end())
      ids.push_back(id);
  return ids;
}

void AsideList::void_ticket(Engine& engine, std::uint64_t id) {
  ++revision_;
  voided_.push_back(id);
  if (!erase_ticket(engine, id)) is_undone_ = true;
}

void AsideList::void_tickets(Engine& engine, std::string_view keyspace) {
  for (const std::uint64_t id : with_tickets(engine))
    if (const auto entry = read_aside_item(engine, id, false); entry && entry->item.keyspace == keyspace)
      void_ticket(engine, id);
}

Result<void> AsideList::remove_returned(Engine& engine, std::uint64_t id) {
  constexpr std::size_t returned_max = 1'024;
  const Result<void> noted = change_aside_list(engine, [id](Update& tx) {
    const std::vector<Value> ids = tx.set(returned_key).elements();
    if (ids.size() >= returned_max) tx.set(returned_key).erase(ids.front());
    tx.set(returned_key).insert(id);
  });
  return noted ? remove(engine, id) : noted;
}

bool AsideList::has_returned(Engine& engine, std::uint64_t id) {
  const KeyspaceState* const list = engine.find_keyspace(aside_keyspace);
  if (list == nullptr || id > INT64_MAX) return false;
  Reader reader(engine, *list);
  return reader.set(returned_key).contains(id) && !reader.set(ids_key).contains(id);
}

std::vector<std::string> AsideList::take_arrivals(Engine& engine) {
  std::vector<std::string> keyspaces;
  std::erase_if(awaited_, [&](const auto& each) {
    if (!has_arrived(engine, each.first, each.second)) return false;
    keyspaces.push_back(each.first);
    return true;
  });
  return keyspaces;
}

Result<void> AsideList::replace(Engine& engine, const Entry& entry) {
  ++revision_;
  return write_aside_item(engine, entry);
}

Result<std::uint64_t> AsideList::add(Engine& engine, Entry entry, OnFailure on_failure) {
  const auto index = redo(engine).and_then([&] { return read_aside_index(engine); });
  if (!index) return tl::unexpected(index.error());
  std::uint64_t total = entry.item.values.size() + entry.work.size();
  for (const auto& [id, bytes] : index->bytes) total += bytes;
  if (const std::size_t limit = engine.options().log_unsent_bytes_max;
      total > limit && !index->bytes.empty()) {
    return failure(Errc::limit,
                   fmt::format("the changes that are set aside would take {} bytes, and the limit is "
                               "{}: dismiss some of it first",
                               total, limit));
  }
  ++revision_;
  entry.item.id = index->last_id + 1;
  entry.item.restorable = !entry.work.empty();
  judge_aside_item(engine, entry);
  if (const auto written = write_aside_item(engine, entry); !written) return tl::unexpected(written.error());
  if (on_failure == OnFailure::repeated) unsaved_.push_back(std::move(entry));
  note_commit(engine);  // A replica in memory makes none.
  return index->last_id + 1;
}

void AsideList::add_removed_keys(const WriteAccess& access) {
  Engine& engine = access.engine();
  std::erase_if(engine.removed_keys(), [&](const RemovedKeys& each) {
    if (!has_delivery(each.keyspace())) return true;
    if (full_at_ == revision_) return false;
    SetAside item{0, each.keyspace(), access.now().wall, Obstacle::hub_lost_data,
                  values_of_removed(each, engine.records_edits(each.keyspace()))};
    if (item.values == "{}") return true;
    const auto added = add(engine, {std::move(item)}, OnFailure::repeated);
    if (!added && added.error().code == Errc::limit) full_at_ = revision_;
    has_news_ = has_news_ || added.has_value();
    return added.has_value();
  });
}

Result<void> AsideList::remove(Engine& engine, std::uint64_t id) {
  const auto index = redo(engine).and_then([&] { return read_aside_index(engine); });
  if (!index) return tl::unexpected(index.error());
  if (!index->bytes.contains(id)) return tl::unexpected(no_item_error(id));
  ++revision_;
  Result<void> done = change_aside_list(engine, [id](Update& tx) {
    tx.set(ids_key).erase(id);
    tx.map(std::to_string(id)).clear();
  });
  if (done) std::erase_if(unsaved_, [id](const Entry& entry) { return entry.item.id == id; });
  return done;
}

Result<void> AsideList::redo(Engine& engine) {
  if (!is_undone_) return {};
  const auto index = read_aside_index(engine);
  if (!index) return tl::unexpected(index.error());
  for (const Entry& entry : unsaved_) {
    if (entry.item.id <= index->last_id) continue;
    if (auto written = write_aside_item(engine, entry); !written) return written;
  }
  for (const std::uint64_t id : voided_)
    if (auto erased = erase_ticket(engine, id); !erased) return erased;
  is_undone_ = false;
  return {};
}

void AsideList::note_commit(Engine& engine) {
  if ((unsaved_.empty() && voided_.empty()) || is_undone_) return;
  if (!engine.is_persisted(*engine.find_keyspace(aside_keyspace))) return;
  unsaved_.clear();
  voided_.clear();
}

}  // namespace syncline
