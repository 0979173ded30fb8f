#include "service/queries/catalog.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <utility>

#include "service/data/refusal.h"

namespace syncline::service {
namespace {

constexpr std::string_view keys_tables_prefix = "_keys_";
constexpr std::size_t keys_cache_bytes = std::size_t{2} << 20;

TablesOptions tables_options_of(const ServiceOptions& options) {
  // QueryAllowances counts the live queries of a caller, over all tables.
  return {.time_max = options.query_time_max, .live_max = SIZE_MAX};
}

}  // namespace

Result<void> TableCatalog::open() {
  // A daemon that was killed has left these behind.
  delete_files([](std::string_view tables) { return tables.starts_with(keys_tables_prefix); });
  for (const auto& [name, declaration] : options_.tables) {
    const auto wrong = [&name = name](Errc code, const std::string& why) {
      return failure(code, fmt::format("the tables \"{}\" can't be opened: {}", name, why));
    };
    if (name.starts_with('_')) return wrong(Errc::invalid_argument, "their name must not begin with _");
    std::string in_file = name;  // There, a hyphen ends the name.
    std::replace(in_file.begin(), in_file.end(), '-', '_');
    auto tables = Tables::open(replica_, in_file, declaration, tables_options_of(options_));
    if (!tables) return wrong(tables.error().code, tables.error().detail);
    declared_[name] = std::make_shared<std::optional<Tables>>(*std::move(tables));
  }
  return {};
}

TableCatalog::Handle TableCatalog::keys_of(const std::string& keyspace) {
  const std::lock_guard lock(mutex_);
  auto* slot = std::find_if(slots_.begin(), slots_.end(),
                            [&](const Slot& each) { return each.tables && each.keyspace == keyspace; });
  if (slot == slots_.end()) {
    close_idle(idle_keyspaces_max - 1);
    const auto is_free = [](const Slot& each) { return !each.tables; };
    if (std::none_of(slots_.begin(), slots_.end(), is_free)) close_idle(0);
    slot = std::find_if(slots_.begin(), slots_.end(), is_free);
    if (slot == slots_.end())
      throw Refusal(Errc::limit,
                    fmt::format("{} keyspaces are being queried without a declaration: try again "
                                "later, or declare tables",
                                keyspaces_max));
    TablesOptions options = tables_options_of(options_);
    options.cache_bytes = keys_cache_bytes;
    slot->tables = std::make_shared<std::optional<Tables>>(
        or_refuse(Tables::open(replica_, name_of(*slot), Declaration::of_keys(keyspace), options)));
    slot->keyspace = keyspace;
  }
  slot->used = replica_.now().monotonic;
  return slot->tables;
}

void TableCatalog::tick() {
  const std::lock_guard lock(mutex_);
  const std::chrono::milliseconds now = replica_.now().monotonic;
  for (Slot& slot : slots_) {
    if (!slot.is_idle()) slot.used = now;
    // A misspelt or dropped keyspace leaves no file behind.
    if (slot.is_idle() && (now - slot.used > idle_time_max || !replica_.find_keyspace(slot.keyspace)))
      close(slot);
  }
  close_idle(idle_keyspaces_max);
}

void TableCatalog::stop() {
  const std::lock_guard lock(mutex_);
  for (const auto& [name, tables] : declared_) tables->reset();
  for (Slot& slot : slots_) {
    if (!slot.tables) continue;
    slot.tables->reset();
    close(slot);
  }
}

// Keeps so many idle tables: those that were used last.
void TableCatalog::close_idle(std::size_t kept) {
  std::vector<Slot*> idle;
  for (Slot& slot : slots_)
    if (slot.is_idle()) idle.push_back(&slot);
  std::sort(idle.begin(), idle.end(), [](const Slot* a, const Slot* b) { return a->used > b->used; });
  for (std::size_t i = kept; i < idle.size(); ++i) close(*idle[i]);
}

void TableCatalog::close(Slot& slot) {
  slot.tables = nullptr;  // Unlike use_count(), this synchronises with the thread that had the last query.
  delete_files([name = name_of(slot)](std::string_view tables) { return tables == name; });
}

std::string TableCatalog::name_of(const Slot& slot) const {
  return fmt::format("{}{}", keys_tables_prefix, &slot - slots_.data());
}

// The files of tables are named like replica.db-tables-NAME, and replica.db-tables-NAME-wal.
void TableCatalog::delete_files(const std::function<bool(std::string_view)>& is_chosen) const {
  constexpr std::string_view mark = "-tables-";
  std::error_code ignored;  // A file that stays is only a copy, which the next tables of its name replace.
  for (const auto& entry : std::filesystem::directory_iterator(options_.folder, ignored)) {
    const std::string file = entry.path().filename();
    const std::size_t at = file.rfind(mark);
    if (at == std::string::npos) continue;
    const std::string_view rest = std::string_view(file).substr(at + mark.size());
    if (is_chosen(rest.substr(0, rest.find('-')))) std::filesystem::remove(entry.path(), ignored);
  }
}

}  // namespace syncline::service
