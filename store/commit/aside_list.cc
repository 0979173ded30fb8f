#include "store/commit/aside_list.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/reader.h"
#include "store/update.h"

namespace syncline {
namespace {

// The keyspace has a register with the last id, and a set with the ids of all items. The key of an item is
// its id. It has a map with the fields below, and with the pieces of the values under "0", "1"...
constexpr std::string_view last_id_key = "last";
constexpr std::string_view ids_key = "ids";
constexpr std::string_view keyspace_field = "keyspace";
constexpr std::string_view time_field = "time";
constexpr std::string_view cause_field = "cause";
constexpr std::string_view rule_field = "rule";
constexpr std::string_view file_field = "file";  // Followed by 0, 1...
constexpr std::string_view bytes_field = "bytes";

std::uint64_t count_in(const std::optional<Value>& value) {
  return value && value->integer() != nullptr ? static_cast<std::uint64_t>(*value->integer()) : 0;
}

std::string blob_in(const std::optional<Value>& value) {
  return value && value->blob() != nullptr ? value->blob()->bytes : std::string();
}

struct AsideIndex {
  std::uint64_t last_id = 0;
  std::map<std::uint64_t, std::uint64_t> bytes;  // Of the values, by id.
};

Result<AsideIndex> read_aside_index(Engine& engine) {
  AsideIndex index;
  const KeyspaceState* const list = engine.find_keyspace(aside_keyspace);
  if (list == nullptr) return index;
  Reader reader(engine, *list);
  index.last_id = count_in(reader.reg(last_id_key).value());
  for (const Value& id : reader.set(ids_key).elements())
    index.bytes[count_in(id)] = count_in(reader.map(std::to_string(count_in(id))).find(bytes_field));
  if (reader.error()) return tl::unexpected(*reader.error());
  return index;
}

Result<SetAside> read_aside_item(Engine& engine, std::uint64_t id, std::uint64_t bytes) {
  Reader reader(engine, *engine.find_keyspace(aside_keyspace));
  const auto fields = reader.map(std::to_string(id));
  SetAside item;
  item.id = id;
  item.keyspace = blob_in(fields.find(keyspace_field));
  item.time = std::chrono::milliseconds(static_cast<std::int64_t>(count_in(fields.find(time_field))));
  item.obstacle = obstacle_from(count_in(fields.find(cause_field)));
  item.rule = blob_in(fields.find(rule_field));
  for (std::size_t number = 0; const auto piece = fields.find(std::to_string(number)); ++number)
    item.values += blob_in(piece);
  while (const auto file = fields.find(fmt::format("{}{}", file_field, item.files.size())))
    item.files.push_back(blob_in(file));
  if (reader.error()) return tl::unexpected(*reader.error());
  if (bytes == 0 || item.values.size() != bytes)
    return failure(Errc::damaged,
                   fmt::format("item {} of the work that was set aside is incomplete: dismiss it", id));
  return item;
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
Result<void> write_aside_item(Engine& engine, const SetAside& item) {
  const std::string key = std::to_string(item.id);
  const std::size_t room = std::min(engine.options().value_bytes_max, engine.options().change_bytes_max);
  const std::size_t piece_bytes = std::clamp<std::size_t>(room / 2, 1, 32 * 1024);
  Result<void> done = change_aside_list(engine, [&](Update& tx) { tx.map(key).clear(); });
  for (std::size_t at = 0; done && at < item.values.size(); at += piece_bytes) {
    done = change_aside_list(engine, [&](Update& tx) {
      tx.map(key).set(std::to_string(at / piece_bytes), Blob{item.values.substr(at, piece_bytes)});
    });
  }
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
    tx.map(key).set(bytes_field, item.values.size());
    tx.set(ids_key).insert(item.id);
    tx.reg(last_id_key).set(item.id);
  });
}

}  // namespace

Result<std::vector<SetAside>> AsideList::read(Engine& engine) {
  const auto index = read_aside_index(engine);
  if (!index) return tl::unexpected(index.error());
  std::vector<SetAside> items;
  for (const auto& [id, bytes] : index->bytes) {
    auto item = read_aside_item(engine, id, bytes);
    if (!item) return tl::unexpected(item.error());
    items.push_back(std::move(*item));
  }
  for (const SetAside& item : unsaved_)
    if (item.id > index->last_id) items.push_back(item);
  return items;
}

Result<std::uint64_t> AsideList::add(Engine& engine, SetAside item) {
  const auto index = redo(engine).and_then([&] { return read_aside_index(engine); });
  if (!index) return tl::unexpected(index.error());
  std::uint64_t total = item.values.size();
  for (const auto& [id, bytes] : index->bytes) total += bytes;
  if (const std::size_t limit = engine.options().log_unsent_bytes_max;
      total > limit && !index->bytes.empty()) {
    return failure(Errc::limit,
                   fmt::format("the work that is set aside would take {} bytes, and the limit is "
                               "{}: dismiss some of it first",
                               total, limit));
  }
  item.id = index->last_id + 1;
  if (const auto written = write_aside_item(engine, item); !written) return tl::unexpected(written.error());
  unsaved_.push_back(std::move(item));
  note_commit(engine);  // A replica in memory makes none.
  return index->last_id + 1;
}

Result<void> AsideList::remove(Engine& engine, std::uint64_t id) {
  const auto index = redo(engine).and_then([&] { return read_aside_index(engine); });
  if (!index) return tl::unexpected(index.error());
  if (!index->bytes.contains(id))
    return failure(Errc::invalid_argument, fmt::format("no work with the id {} is set aside", id));
  Result<void> done = change_aside_list(engine, [id](Update& tx) {
    tx.set(ids_key).erase(id);
    tx.map(std::to_string(id)).clear();
  });
  if (done) std::erase_if(unsaved_, [id](const SetAside& item) { return item.id == id; });
  return done;
}

Result<void> AsideList::redo(Engine& engine) {
  if (!is_undone_) return {};
  const auto index = read_aside_index(engine);
  if (!index) return tl::unexpected(index.error());
  for (const SetAside& item : unsaved_) {
    if (item.id <= index->last_id) continue;
    if (auto written = write_aside_item(engine, item); !written) return written;
  }
  is_undone_ = false;
  return {};
}

void AsideList::note_commit(Engine& engine) {
  if (!unsaved_.empty() && !is_undone_ && engine.is_persisted(*engine.find_keyspace(aside_keyspace)))
    unsaved_.clear();
}

}  // namespace syncline
