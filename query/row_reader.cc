#include "query/row_reader.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <utility>

#include "crdt/document/layout.h"
#include "crdt/reading.h"
#include "query/cells.h"
#include "store/disk/listed_leaves.h"
#include "sync/names/names.h"

namespace syncline::querying {
namespace {

using document::Form;
using LiveDots = std::span<const LiveDotView>;

constexpr std::size_t slice_keys_max = 1'000;
constexpr std::size_t slice_bytes_max = std::size_t{4} << 20;
constexpr std::size_t walk_drafts_max = 125;  // They stay in the processor's cache.
// For a key with more leaves, looking up each column is faster than the walk.
constexpr std::size_t walked_leaves_max = 256;

// Returns the part of a leaf key that names the key.
std::string_view key_part(std::string_view leaf) {
  std::size_t end = leaf.find('\0');
  while (leaf[end + 1] != '\1') end = leaf.find('\0', end + 2);
  return leaf.substr(0, end + 2);
}

std::string key_at(std::string_view path) {
  const std::string_view escaped = path.substr(0, path.size() - 2);
  return escaped.find('\0') == std::string_view::npos ? std::string(escaped) : path_names(path).key;
}

std::string path_step(Type type, std::string_view name) {
  std::string step(1, static_cast<char>(type));
  append_escaped(step, name);
  return step;
}

constexpr bool has_columns(Type type) {
  return type == Type::document || type == Type::lww_map || is_map(type);
}

}  // namespace

// Which leaves of a key the walk looks at for one table.
class RowReader::Plan {
 public:
  // A leaf, or in a map all leaves of a child.
  struct Probe {
    std::string suffix;       // What follows the key's path.
    bool has_column = false;  // A column ends here, and doesn't only pass through.
    bool is_shared = false;   // Several columns end here.
  };
  // The probes of one column, as places in probes().
  struct Route {
    std::vector<std::size_t> in_document;                     // The root, and then one for each step.
    std::size_t in_lww_map = 0, in_or_map = 0, in_g_map = 0;  // Each is for the first step.
  };

  Plan(std::size_t number, const DeclaredTable& table) : number_(number), table_(&table) {
    append_escaped_prefix(prefix_, table.prefix);
    std::map<std::string, std::size_t> places{{path_step(Type::document, {}), 0}};
    const auto for_each_suffix = [&](const DeclaredColumn& column, Route& route, const auto& place_of) {
      std::string suffix = path_step(Type::document, {});
      route.in_document = {place_of(suffix)};
      if (column.path.empty()) return;
      for (const std::string& step : column.path)
        route.in_document.push_back(place_of(suffix += path_step(Type::document, step)));
      route.in_lww_map = place_of(path_step(Type::lww_map, column.path.front()));
      route.in_or_map = place_of(path_step(Type::or_map, column.path.front()));
      route.in_g_map = place_of(path_step(Type::g_map, column.path.front()));
    };
    routes_.resize(table.columns.size());
    const auto place_of = [&](const std::string& suffix) { return places[suffix]; };
    for (std::size_t i = 0; i < routes_.size(); ++i) for_each_suffix(table.columns[i], routes_[i], place_of);
    for (auto& [suffix, place] : places) {
      place = probes_.size();
      probes_.push_back({suffix});
    }
    root_ = places[path_step(Type::document, {})];
    for (std::size_t i = 0; i < routes_.size(); ++i) {
      Route& route = routes_[i];
      for_each_suffix(table.columns[i], route, place_of);
      if (table.columns[i].path.empty()) continue;
      for (const std::size_t end :
           {route.in_document.back(), route.in_lww_map, route.in_or_map, route.in_g_map})
        probes_[end].is_shared = std::exchange(probes_[end].has_column, true);
    }
  }

  std::size_t number() const { return number_; }
  const DeclaredTable& table() const { return *table_; }
  const std::string& prefix() const { return prefix_; }
  const std::vector<Probe>& probes() const { return probes_; }  // Sorted.
  const Route& route(std::size_t column) const { return routes_[column]; }
  std::size_t root() const { return root_; }  // The probe of a document's root.

 private:
  std::size_t number_;
  const DeclaredTable* table_;
  std::string prefix_;  // Of the leaves.
  std::vector<Probe> probes_;
  std::vector<Route> routes_;
  std::size_t root_ = 0;
};

// What the walk has found under one key for one table.
class RowReader::Draft {
 public:
  void begin(const Plan& plan, std::string_view path) {
    plan_ = &plan;
    path_ = path;
    found_.resize(plan.probes().size());
    for (Found& found : found_) found.form = Form::absent;
    next_probe_ = 0;
    type_.reset();
    has_value_ = false;
    is_whole_ = true;
  }
  const Plan& plan() const { return *plan_; }
  const std::string& path() const { return path_; }

  void see(std::string_view suffix, LiveDots live) {
    const Type type{static_cast<std::uint8_t>(suffix.front())};
    const std::optional<Type> wanted = plan_->table().type;
    if (is_hidden(type) || (wanted && wanted != type)) return;
    if (type_.value_or(type) != type) give_up();
    type_ = type;
    const std::vector<Plan::Probe>& probes = plan_->probes();
    for (; next_probe_ < probes.size(); ++next_probe_) {
      const Plan::Probe& probe = probes[next_probe_];
      const int order = suffix.substr(0, probe.suffix.size()).compare(probe.suffix);
      if (order < 0) return;
      if (order > 0) continue;
      if (is_map(type)) return see_child(found_[next_probe_], suffix.substr(probe.suffix.size()), live);
      if (suffix.size() > probe.suffix.size()) continue;
      return see_register(found_[next_probe_++], probe.has_column, live);
    }
  }
  // Notes that the walk doesn't tell everything about the key.
  void give_up() { is_whole_ = false; }

  // Returns the values of the columns, or nothing if the key isn't a row.
  std::optional<std::vector<Value>> finish(Reader& reader) {
    const DeclaredTable& table = plan_->table();
    if (!find_types(reader)) return std::nullopt;
    std::vector<Value> values(table.columns.size());
    for (std::size_t i = 0; i < values.size(); ++i)
      if (!take_cell(i, values[i]))
        values[i] = look_up_cell(reader, Place::at(path_), types_, table.columns[i]);
    return values;
  }

 private:
  // `Form::value` is a scalar that `cell` has. Each form but that, `absent` and `object` needs a lookup.
  struct Found {
    Form form = Form::absent;
    Value cell;
  };

  void see_register(Found& found, bool has_column, LiveDots live) {
    if (type_ == Type::lww_map) return see_value(found, live);
    if (live.size() > 1 && document::FormerEdits::of(live)) give_up();
    document::Held held;
    document::winner_of(live, held);
    found.form = held.form;
    if (held.form == Form::value && has_column) found.cell = cell_of_json(held.bytes);
  }
  void see_child(Found& found, std::string_view rest, LiveDots live) {
    const bool is_register = rest.size() == 3 && rest.front() == static_cast<char>(Type::lww_register);
    if (is_register && found.form == Form::absent) return see_value(found, live);
    found.form = Form::pieces;
  }
  void see_value(Found& found, LiveDots live) {
    std::optional<Value> value = lww_value(live);
    if (!value) return;
    found = {Form::value, cell_of(std::move(*value))};
    has_value_ = true;
  }

  // Sets `types_` to those that count. Returns whether the key is a row.
  bool find_types(Reader& reader) {
    const DeclaredTable& table = plan_->table();
    types_.clear();
    if (!is_whole_) {
      types_ = types_for_cells(reader, Place::at(path_));
    } else if (type_ == Type::document) {
      if (found_[plan_->root()].form != Form::absent) types_.push_back(Type::document);
    } else if (type_ && (has_value_ || object_exists(reader, Place::at(path_), *type_))) {
      types_.push_back(*type_);
    }
    std::erase_if(types_, [&](Type type) {
      return table.type ? type != table.type : !table.all_keys && !has_columns(type);
    });
    return !types_.empty();
  }

  // Returns false if the column needs a lookup.
  bool take_cell(std::size_t number, Value& cell) {
    const DeclaredColumn& column = plan_->table().columns[number];
    const Type type = types_.front();
    if (!is_whole_ || !has_columns(type) || column.as != DeclaredColumn::As::value || column.path.empty())
      return false;
    const Plan::Route& route = plan_->route(number);
    std::size_t probe = type == Type::lww_map  ? route.in_lww_map
                        : type == Type::or_map ? route.in_or_map
                                               : route.in_g_map;
    if (type == Type::document) {
      probe = route.in_document.back();
      for (const std::size_t outer : std::span(route.in_document).first(column.path.size()))
        if (found_[outer].form != Form::object) return found_[outer].form == Form::absent;
    }
    Found& found = found_[probe];
    if (found.form != Form::value) return found.form == Form::absent;
    if (type != Type::document && column.path.size() > 1) return true;
    if (is_map(type) && column.type.value_or(Type::lww_register) != Type::lww_register) return true;
    plan_->probes()[probe].is_shared ? cell = found.cell : cell = std::move(found.cell);
    return true;
  }

  const Plan* plan_ = nullptr;
  std::string path_;
  std::vector<Found> found_;  // For each probe.
  std::size_t next_probe_ = 0;
  std::optional<Type> type_;  // Of the leaves.
  bool has_value_ = false;    // A field or a register of a map shows a value.
  bool is_whole_ = true;      // The walk has seen all leaves, and they have one type.
  std::vector<Type> types_;
};

RowReader::RowReader(const Declaration& declaration) {
  std::vector<std::string> prefixes;
  for (const DeclaredTable& table : declaration.tables())
    prefixes.push_back(plans_.emplace_back(plans_.size(), table).prefix());
  std::sort(prefixes.begin(), prefixes.end());
  for (std::string& prefix : prefixes)
    if (prefixes_.empty() || !prefix.starts_with(prefixes_.back())) prefixes_.push_back(std::move(prefix));
}

RowReader::~RowReader() = default;

RowReader::Slice RowReader::take() {
  bytes_ = scanned_ = 0;
  if (drafts_.size() > plans_.size()) drafts_ = std::vector<Draft>();  // Only a scan needs so many.
  return std::exchange(slice_, {});
}

bool RowReader::is_full() const { return bytes_ >= slice_bytes_max || scanned_ >= slice_keys_max; }

void RowReader::begin(const std::string& keyspace, bool is_void) {
  KeyspaceUpdate& update = slice_.updates.emplace_back();
  update.keyspace = keyspace;
  update.is_void = is_void;
}

void RowReader::finish(std::optional<CopyCursor> cursor) {
  slice_.updates.back().is_finished = true;
  slice_.updates.back().cursor = std::move(cursor);
}

void RowReader::read_key(Reader& reader, std::string_view path) {
  ++slice_.stale_keys;
  if (is_reserved_for_edits(path) && reader.is_judged()) return;
  walk(reader, path, path);
  if (drafted_ == 0) begin_drafts(path);
  for (std::size_t i = 0; i < drafted_; ++i) add_row(reader, drafts_[i], RowUpdate::Kind::put);
}

std::optional<std::string> RowReader::read_from(Reader& reader, const std::string& from) {
  if (from.empty()) {
    ++slice_.scans;
    reader.scan_from("", "", [this](std::string_view, LiveDots) {
      slice_.has_keys = true;
      return false;
    });
  }
  for (const std::string& prefix : prefixes_) {
    if (from > prefix && !from.starts_with(prefix)) continue;
    if (is_reserved_for_edits(prefix) && reader.is_judged()) continue;
    for (std::optional<std::string> next = std::max(from, prefix); next && !reader.error();) {
      next = walk(reader, prefix, *next);
      for (std::size_t i = 0; i < drafted_; ++i) {
        if (i == 0 || drafts_[i].path() != drafts_[i - 1].path()) {
          if (is_full()) return drafts_[i].path();
          ++scanned_;
        }
        add_row(reader, drafts_[i], RowUpdate::Kind::insert);
      }
      if (next && is_full()) return next;
    }
  }
  return std::nullopt;
}

// Drafts the next keys whose leaves begin with `prefix`. Returns the leaf to go on with, unless none is left.
std::optional<std::string> RowReader::walk(Reader& reader, std::string_view prefix, std::string_view from) {
  drafted_ = 0;
  std::optional<std::string> next;
  std::size_t first = 0;  // The first draft of the present key.
  std::size_t leaves = 0, bytes = 0;
  scan_listed(reader, reader.is_judged(), prefix, from, [&](std::string_view leaf, LiveDots live) {
    if (drafted_ == 0 || !leaf.starts_with(drafts_[first].path())) {
      if (drafted_ >= walk_drafts_max || bytes >= slice_bytes_max) {
        next = key_part(leaf);
        return false;
      }
      first = drafted_;
      leaves = 0;
      begin_drafts(key_part(leaf));
    }
    const std::string& path = drafts_[first].path();
    if (++leaves > walked_leaves_max) {
      for (std::size_t i = first; i < drafted_; ++i) drafts_[i].give_up();
      next = prefix_end(path);
      return false;
    }
    if (!live.empty()) bytes += live.front().bytes.size() * (drafted_ - first);
    for (std::size_t i = first; i < drafted_; ++i) drafts_[i].see(leaf.substr(path.size()), live);
    return true;
  });
  return next;
}

void RowReader::begin_drafts(std::string_view path) {
  for (const Plan& plan : plans_) {
    if (!path.starts_with(plan.prefix())) continue;
    if (drafted_ == drafts_.size()) drafts_.emplace_back();
    drafts_[drafted_++].begin(plan, path);
  }
}

void RowReader::add_row(Reader& reader, Draft& draft, RowUpdate::Kind kind) {
  std::optional<std::vector<Value>> values = draft.finish(reader);
  if (!values && kind == RowUpdate::Kind::insert) return;
  RowUpdate& row = slice_.updates.back().rows.emplace_back();
  row.kind = values ? kind : RowUpdate::Kind::erase;
  row.table = draft.plan().number();
  row.key = key_at(draft.path());
  if (values) row.values = std::move(*values);
  bytes_ += row.key.size() + row.values.size() * sizeof(std::int64_t);
  for (const Value& value : row.values)
    bytes_ += value.text() != nullptr   ? value.text()->size()
              : value.blob() != nullptr ? value.blob()->bytes.size()
                                        : 0;
}

}  // namespace syncline::querying
