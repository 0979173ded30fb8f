#include "bridges/postgres/binding/foreign_documents.h"

#include <fmt/core.h>

#include <limits>
#include <set>

#include "bridges/postgres/database/failure.h"
#include "bridges/postgres/database/setup.h"
#include "bridges/postgres/edits/verdict.h"
#include "crdt/document/json_tree.h"
#include "store/edits/judge_access.h"

namespace syncline::postgres {
namespace {

constexpr const char* schema_comment_sql = "SELECT obj_description('syncline'::regnamespace, 'pg_namespace')";

std::set<std::string, std::less<>> keys_of_waiting_edits(Reader& reader) {
  std::set<std::string, std::less<>> keys;
  for (const StoredEdit& edit : JudgeAccess::edits(reader, std::numeric_limits<std::size_t>::max()))
    for (const EditRow& row : parse_edit_record(edit.text).value_or(EditRecord()).rows) keys.insert(row.key);
  return keys;
}

bool shows_row(const Keyspace& keyspace, const std::string& key, const Row& row) {
  std::string json;
  or_give_up(keyspace.read([&](Reader& reader) {
    reader.show_expired();
    json = reader.doc(key).json().value_or("");
  }));
  const auto shown = document::JsonTree::parse(json);
  const auto stored = document::JsonTree::parse(row.json);
  return shown && stored && document::are_equivalent(shown->root(), stored->root());
}

}  // namespace

ForeignDocuments::ForeignDocuments(Replica& replica, Connection& connection, const Catalog& catalog,
                                   const Layout& layout, Marks& marks)
    : replica_(replica),
      connection_(connection),
      catalog_(catalog),
      layout_(layout),
      marks_(marks),
      may_be_upgrade_(connection.ask({schema_comment_sql}).text(0, 0) != setup_mark) {}

std::optional<std::string> ForeignDocuments::find(absl::FunctionRef<bool(const std::string&)> is_new) {
  compared_ = suspects_ = 0;
  for (const std::string& name : replica_.keyspaces())
    if (is_new(name) && layout_.is_bridged(name) && !search(replica_.keyspace(name))) return last_suspect_;
  if (2 * suspects_ > compared_) return last_suspect_;
  return std::nullopt;
}

bool ForeignDocuments::search(Keyspace keyspace) {
  std::string after;
  for (bool has_more = true; has_more;) {
    MarkedKeys keys;
    or_give_up(keyspace.read([&](Reader& reader) {
      reader.show_expired();
      const auto edited = keys_of_waiting_edits(reader);
      JudgeAccess::for_each_key(reader, {}, std::string(after), [&](std::string_view key, Type type) {
        after = key;
        if (type == Type::document && !is_reserved_for_edits(key) && !edited.contains(key))
          keys[after] = Cause::other;
        return keys.size() < page_keys;
      });
    }));
    if (!compare(keyspace, keys)) return false;
    has_more = keys.size() == page_keys;
  }
  return true;
}

bool ForeignDocuments::compare(Keyspace& keyspace, const MarkedKeys& keys) {
  for (const auto& [key, cause] : keys) {
    if (catalog_.parse_key(key)) continue;
    suspect(keyspace, key);
    return false;
  }
  if (may_be_upgrade_ && compared_ >= sample_keys) return true;
  RowSource source(connection_, catalog_, layout_, marks_);
  source.read_marked(keys, [](const std::string&, const Row&) { return false; });
  for (const auto& [key, cause] : keys) {
    const Row& row = source.rows().at(key);
    if (row.state == Row::State::unread) continue;
    ++compared_;
    if (row.keyspace != keyspace.name() || (!may_be_upgrade_ && !shows_row(keyspace, key, row)))
      suspect(keyspace, key);
  }
  return may_be_upgrade_ || suspects_ == 0;
}

void ForeignDocuments::suspect(const Keyspace& keyspace, const std::string& key) {
  ++suspects_;
  last_suspect_ = fmt::format("{} in {}", shortened(key), shortened(keyspace.name()));
}

}  // namespace syncline::postgres
