#include "sync/seed.h"

#include <limits>
#include <utility>

#include "crdt/bounded_logic.h"
#include "crdt/operation.h"
#include "fmt/core.h"
#include "sync/engine.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/names/names.h"
#include "sync/names/seed_id.h"

namespace syncline {
namespace {

// Writes the first draft of every seed.
constexpr std::string_view first_seed_writer = "first draft seed";

Result<void> check_seed_keyspace(std::string_view keyspace) {
  if (takes_seeds(keyspace)) return {};
  const char* const advice = is_agreed(keyspace)
                                 ? "its changes are agreed, so let an agreed change write what is missing"
                                 : "only the library writes to it";
  return failure(Errc::invalid_argument, fmt::format("keyspace \"{}\" takes no seed: {}", keyspace, advice));
}

Result<void> check_seed_row(const RowView& row) {
  const auto refuse = [&](std::string_view why) {
    return tl::unexpected(refused_write(Errc::invalid_argument, row.leaf, true, {}, why));
  };
  if (row.stamp >= seed_stamp_end)
    return refuse("a seed must lose against every write, so leave out the timestamp");
  if (row.has_payload && !is_run({row.stamp, row.payload}, row.count))
    return refuse("a run of a seed can't contain the id of its writer");
  if (const auto object = object_leaf(row.leaf); object && object->type == Type::bounded_counter) {
    const auto own = bounded::own_from(row.payload);
    if (!own || own->added != 0)
      return refuse("no replica could spend the rights of a seed, so add them in an update");
  }
  return {};
}

void replace_actor(std::string& bytes, const ActorId& from, const ActorId& to) {
  for (std::size_t at = 0; (at = bytes.find(from.view(), at)) != std::string::npos; at += ActorId::size_bytes)
    bytes.replace(at, ActorId::size_bytes, to.view());
}

}  // namespace

// Types derive ids from their writer, such as those of a list's elements. Different seeds need different
// ones, but an id that follows from the final hash can't be part of what is hashed. So the hash of a first
// draft writes the second draft.
Result<Seed> Seed::make(std::string_view keyspace, const EngineOptions& options,
                        absl::FunctionRef<void(Transaction&)> write) {
  if (const auto checked = check_seed_keyspace(keyspace); !checked) return tl::unexpected(checked.error());
  Seed seed(keyspace, *ActorId::from(first_seed_writer));
  for (int draft = 0; draft < 2; ++draft) {
    if (const auto written = seed.write_rows(options, write); !written)
      return tl::unexpected(written.error());
    seed.rename(seed_id(keyspace, seed.actor_, seed.rows()));
  }
  for (const RowView& row : seed.rows())
    if (const auto checked = check_seed_row(row); !checked) return tl::unexpected(checked.error());
  return seed;
}

// Replaces the rows by those that `write` makes under `actor_`.
Result<void> Seed::write_rows(EngineOptions options, absl::FunctionRef<void(Transaction&)> write) {
  options.log_bytes_max = std::numeric_limits<std::size_t>::max();
  Engine engine(options);
  const auto opened = engine.add_keyspace(keyspace_);
  if (!opened) return tl::unexpected(opened.error());
  OpenKeyspace& empty = **opened;
  empty.writers.write_as(empty.actors().intern(actor_));
  empty.deliveries.set_access(
      Access::write);  // Every device must be able to push the seed, so its limits apply.
  Transaction transaction = engine.begin_as(empty, actor_, 0);
  write(transaction);
  if (const auto made = engine.commit(std::move(transaction)); !made) return tl::unexpected(made.error());
  rows_.clear();
  if (empty.log().begin() == empty.log().end()) return {};
  ChangeReader reader;
  for (const RowView& row : reader.read(empty.log()[empty.log().begin()]).rows)
    rows_.push_back({std::string(row.leaf), row.has_payload, row.stamp, std::string(row.payload), row.count});
  return {};
}

void Seed::rename(const ActorId& actor) {
  for (OwnedRow& row : rows_) {
    replace_actor(row.leaf, actor_, actor);
    replace_actor(row.payload, actor_, actor);
  }
  actor_ = actor;
}

Version Seed::version() const {
  std::uint64_t dots = 0;
  for (const OwnedRow& row : rows_) dots += row.count;
  return dots == 0 ? Version() : Version::up_to({actor_, dots});
}

std::vector<RowView> Seed::rows() const {
  std::vector<RowView> views;
  views.reserve(rows_.size());
  for (const OwnedRow& row : rows_)
    views.push_back({row.leaf, {}, row.has_payload, row.stamp, row.payload, row.count});
  return views;
}

}  // namespace syncline
