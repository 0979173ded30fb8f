#include "store/disk/file/damage/rescued_heads.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "crdt/bounded_logic.h"
#include "crdt/counter_logic.h"
#include "crdt/sequence/pages.h"
#include "fmt/core.h"
#include "store/disk/file/leaves/leaf_rows.h"
#include "store/disk/file/record_sums.h"
#include "sync/state/leaf_digests.h"
#include "sync/state/version_digest.h"

namespace syncline {
namespace {

using LastDots = std::map<std::int64_t, Dot>;  // By the numbers of their actors.

Result<LastDots> last_dots_of(SqliteDatabase& copy, std::int64_t keyspace) {
  auto rows = copy.connection().prepare("SELECT number, id, counter FROM actors WHERE keyspace = ?");
  if (!rows) return tl::unexpected(rows.error());
  LastDots dots;
  const auto read = rows->bind(keyspace).each([&]() -> Result<void> {
    dots[rows->integer(0)] = {ActorId::from(rows->bytes(1)).value_or(ActorId()),
                              unsigned_of(rows->integer(2))};
    return {};
  });
  return read.map([&] { return std::move(dots); });
}

std::string context_of(const LastDots& dots) {
  std::vector<Dot> version;
  for (const auto& each : dots) version.push_back(each.second);
  return to_blob(digest_of_version(version));
}

Result<void> for_each_readable_leaf(SqliteDatabase& copy, std::int64_t keyspace,
                                    absl::FunctionRef<void(const LeafBytes&)> visit) {
  auto rows =
      copy.connection().prepare("SELECT leaf, value, checksum, bundle FROM leaves WHERE keyspace = ?");
  if (!rows) return tl::unexpected(rows.error());
  const auto visit_if_valid = [&](const LeafBytes& leaf) {
    constexpr std::uint32_t actors_max = 1U << 24;
    if (is_leaf_value(leaf.value, actors_max)) visit(leaf);
  };
  Bundle bundle;
  return rows->bind(keyspace).each([&]() -> Result<void> {
    const LeafRow row = LeafRow::in(*rows, keyspace);
    if (row.is_whole() && !row.is_stub()) visit_if_valid({row.leaf, row.value});
    if (!row.is_whole() || !row.is_stub()) return {};
    return read_bundle(copy, row, bundle).map([&](bool is_whole) {
      if (is_whole) std::ranges::for_each(bundle.leaves(), visit_if_valid);
    });
  });
}

// Returns the id of the only actor that may write this leaf, if its key has one.
std::optional<ActorId> owner_in_key(std::string_view leaf) {
  constexpr std::size_t size = ActorId::size_bytes;
  const auto path = parse_leaf_key(leaf);
  if (!path || path->elements.empty() || path->elements.back().second.size() <= size) return std::nullopt;
  const Type type = path->elements.back().first;
  const std::string_view element = path->elements.back().second;
  if (type == Type::histogram) return ActorId::from(element.substr(0, size));
  if (type == Type::bounded_counter)
    return ActorId::from(element.substr(element[0] == bounded::gift_mark ? 1 + size : 1, size));
  const bool is_share =
      traits_of(type).logic == TypeTraits::Logic::counter && element[0] == counter::share_mark;
  return is_share ? ActorId::from(element.substr(1)) : std::nullopt;
}

// Adds the missing actors of these leaves. Readers ignore a counter or a text whose key names another writer.
// So each id is the one in such a key, or else ends like the tag of the writer's pages.
Result<void> add_lost_actors(SqliteDatabase& copy, std::int64_t keyspace, LastDots& dots) {
  constexpr std::size_t tag_bytes = 4, untagged_bytes = ActorId::size_bytes - tag_bytes;
  std::map<std::int64_t, ActorId> found;
  std::map<std::string, std::int64_t> tagged;
  std::int64_t last = dots.empty() ? -1 : dots.rbegin()->first;
  Result<void> done = for_each_readable_leaf(copy, keyspace, [&](const LeafBytes& leaf) {
    const std::optional<ActorId> owner = owner_in_key(leaf.leaf);
    const std::size_t object = sequence::object_of_any_page(leaf.leaf).size();
    for_each_run_in(leaf.value, [&](const IndexedLive& run) {
      last = std::max<std::int64_t>(last, run.dot.actor);
      if (owner) found.emplace(run.dot.actor, *owner);
      if (object > 0) tagged.emplace(leaf.leaf.substr(object + 1, tag_bytes), run.dot.actor);
    });
  });
  // A page has the whole id of each other writer whose characters it names.
  const auto find_named = [&](const LeafBytes& leaf) {
    if (sequence::object_of_any_page(leaf.leaf).empty()) return;
    for (std::size_t at = 0; at + ActorId::size_bytes <= leaf.value.size(); ++at) {
      std::string tag(leaf.value.substr(at + untagged_bytes, tag_bytes));
      std::replace(tag.begin(), tag.end(), '\0', '\1');
      if (const auto named = tagged.find(tag); named != tagged.end())
        found.emplace(named->second,
                      ActorId::from(leaf.value.substr(at, ActorId::size_bytes)).value_or(ActorId()));
    }
  };
  if (done && !tagged.empty()) done = for_each_readable_leaf(copy, keyspace, find_named);
  const auto invent = [&](std::int64_t number, std::string_view tag) {
    found.emplace(number, ActorId::from(fmt::format("{:012}{}", number, tag)).value_or(ActorId()));
  };
  for (const auto& [tag, number] : tagged) invent(number, tag);
  for (std::int64_t number = 0; number <= last; ++number) {
    invent(number, "lost");
    dots.emplace(number, Dot{found[number], 0});
  }
  return done;
}

Result<void> put_fitted_head(SqliteDatabase& copy, std::int64_t id, std::int64_t leaves,
                             std::string_view context, std::string_view state) {
  auto row = copy.connection().prepare("SELECT name FROM keyspaces WHERE id = ?");
  const auto found = row ? row->bind(id).step() : tl::unexpected(row.error());
  if (!found) return tl::unexpected(found.error());
  const std::int64_t checksum =
      shortened(head_hash(id, 0, no_writer, leaves, row->bytes(0), context, state, {}, {}));
  row->reset();
  const std::optional<std::int64_t> none;
  return copy[Sql::update_keyspace]
      .bind(std::int64_t{0}, none, leaves, context, state, none, none, checksum, id)
      .run();
}

}  // namespace

bool is_whole_head(const WalkedRow& row) {
  const auto& columns = row.columns;
  const auto is_null = [&](std::size_t at) { return columns[at].kind == WalkedRow::Column::Kind::null; };
  const auto bytes = [&](std::size_t at) {
    return is_null(at) ? std::nullopt : std::optional(columns[at].bytes);
  };
  return !is_null(7) &&
         columns[7].integer ==
             shortened(head_hash(columns[0].integer, columns[2].integer,
                                 is_null(3) ? no_writer : columns[3].integer, columns[4].integer,
                                 columns[1].bytes, columns[5].bytes, columns[6].bytes, bytes(8), bytes(9)));
}

bool is_whole_actor(const WalkedRow& row) {
  const auto& columns = row.columns;
  return columns[2].bytes.size() == ActorId::size_bytes &&
         columns[4].integer ==
             record_checksum(columns[2].bytes, columns[0].integer, columns[1].integer, columns[3].integer);
}

Result<std::set<std::int64_t>> find_unproven_heads(SqliteDatabase& copy) {
  auto heads = copy.connection().prepare("SELECT id, context, ifnull(writer, -1) FROM keyspaces");
  if (!heads) return tl::unexpected(heads.error());
  std::set<std::int64_t> ids;
  const auto read = heads->each([&] {
    return last_dots_of(copy, heads->integer(0)).map([&](const LastDots& dots) {
      const bool has_gap = !dots.empty() && dots.rbegin()->first + 1 != std::ssize(dots);
      if (has_gap || heads->integer(2) >= std::ssize(dots) || heads->bytes(1) != context_of(dots))
        ids.insert(heads->integer(0));
    });
  });
  return read.map([&] { return std::move(ids); });
}

Result<void> add_missing_head(SqliteDatabase& copy, std::int64_t keyspace, std::string_view name) {
  return copy.connection()
      .prepare("INSERT OR IGNORE INTO keyspaces VALUES (?, ?, 0, NULL, 1, x'', x'', 0, NULL, NULL)")
      .and_then([&](Statement add) { return add.bind(keyspace, SqlText{name}).run(); });
}

Result<void> fit_head_to_leaves(SqliteDatabase& copy, std::int64_t keyspace) {
  auto dots = last_dots_of(copy, keyspace);
  if (!dots) return tl::unexpected(dots.error());
  std::int64_t leaves = 0;
  Digest state;
  const auto add = [&](const LeafBytes& leaf) {
    ++leaves;
    for_each_run_in(leaf.value, [&](const IndexedLive& run) {
      Dot& last = (*dots)[run.dot.actor];
      last.counter = std::max(last.counter, run.dot.counter + run.count - 1);
      state += LeafDigests::hash_of(leaf.leaf, last.actor, run);
    });
  };
  Result<void> done = add_lost_actors(copy, keyspace, *dots);
  if (done) done = for_each_readable_leaf(copy, keyspace, add);
  for (const auto& [number, last] : *dots) {
    const std::int64_t counter = signed_of(last.counter);
    const std::string_view id = last.actor.view();
    const std::int64_t checksum = record_checksum(id, keyspace, number, counter);
    if (done) done = copy[Sql::put_actor].bind(keyspace, number, id, counter, checksum).run();
  }
  return done ? put_fitted_head(copy, keyspace, leaves, context_of(*dots), to_blob(state)) : done;
}

Result<void> erase_quarantined_rows(SqliteDatabase& copy) {
  Connection& connection = copy.connection();
  auto ids = connection.prepare("SELECT DISTINCT keyspace FROM quarantine");
  if (!ids) return tl::unexpected(ids.error());
  Result<void> done = connection.execute(
      "DELETE FROM leaves WHERE (keyspace, leaf) IN (SELECT keyspace, leaf FROM quarantine)");
  if (done) done = ids->each([&] { return fit_head_to_leaves(copy, ids->integer(0)); });
  return done ? connection.execute("DELETE FROM quarantine") : done;
}

}  // namespace syncline
