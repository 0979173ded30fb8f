#include "store/disk/file/former_holders.h"

#include <algorithm>
#include <string>

#include "crdt/leaf_key.h"

namespace syncline {
namespace {

bool may_bring_rights(const KeyspaceRecord& part) {
  static constexpr char type_mark[] = {'\1', static_cast<char>(Type::bounded_counter)};
  return part.self && std::ranges::any_of(part.leaves, [](const auto& each) {
           const std::string& leaf = each.first;
           if (leaf.find(type_mark, 0, sizeof type_mark) == std::string::npos) return false;
           const auto object = object_leaf(leaf);
           return object && object->type == Type::bounded_counter;
         });
}

}  // namespace

Result<void> FormerHolders::load() {
  auto row = database_.connection().prepare("SELECT 1 FROM meta WHERE name = 'rights'");
  if (!row) return tl::unexpected(row.error());
  return row->step().map([this](bool is_there) { has_rights_ = is_there; });
}

bool FormerHolders::brings_first_rights(const Record& record) const {
  return !has_rights_ && std::ranges::any_of(record.keyspaces, may_bring_rights);
}

Result<void> FormerHolders::write_rights() {
  return database_.connection().execute("INSERT OR REPLACE INTO meta VALUES ('rights', 1)");
}

Result<void> FormerHolders::keep_writer_of(std::int64_t keyspace) {
  if (!has_rights_) return {};
  auto keep = database_.connection().prepare(
      "INSERT OR IGNORE INTO meta SELECT 'holder ' || hex(actors.id), actors.id FROM keyspaces, actors "
      "WHERE keyspaces.id = ? AND keyspace = keyspaces.id AND number = writer");
  return keep ? keep->bind(keyspace).run() : tl::unexpected(keep.error());
}

void FormerHolders::note_continued(std::int64_t keyspace) {
  if (!has_rights_) return;
  auto row = database_.connection().prepare(
      "SELECT actors.id FROM keyspaces, actors "
      "WHERE keyspaces.id = ? AND keyspace = keyspaces.id AND number = writer");
  if (!row || !row->bind(keyspace).step().value_or(false)) return;
  if (const auto id = ActorId::from(row->bytes(0))) continued_.insert(*id);
}

std::vector<ActorId> FormerHolders::all() const {
  if (!has_rights_) return {};
  std::set<ActorId> former = continued_;
  if (auto rows = database_.connection().prepare("SELECT value FROM meta WHERE name GLOB 'holder *'")) {
    static_cast<void>(rows->each([&]() -> Result<void> {
      if (const auto id = ActorId::from(rows->bytes(0))) former.insert(*id);
      return {};
    }));
  }
  return {former.begin(), former.end()};
}

Result<void> FormerHolders::forget() {
  return database_.connection().execute("DELETE FROM meta WHERE name GLOB 'holder *'");
}

}  // namespace syncline
