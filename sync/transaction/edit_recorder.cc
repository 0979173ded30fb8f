#include "sync/transaction/edit_recorder.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "crdt/document/calls.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"
#include "crdt/document/layout.h"
#include "crdt/sequence/utf8.h"
#include "fmt/core.h"
#include "sync/edits/edit_record.h"
#include "sync/names/expiry_marks.h"
#include "sync/rules/leaf_place.h"
#include "sync/rules/write_check.h"
#include "sync/transaction/leaves_before.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {
namespace {

// Returns the least number from `floor` on that is above the digits of all records, or the greatest number.
// The floor is a timestamp, so one look usually suffices. It never takes more than 66.
std::uint64_t digits_above_records(LeavesBeforeEdit& leaves, std::uint64_t floor) {
  const auto is_above_all = [&](std::uint64_t digits) {
    bool has_later = false;
    leaves.scan_from(edit_prefix, fmt::format("{}{:016x}", edit_prefix, digits),
                     [&](std::string_view, std::span<const LiveDotView>) { return !(has_later = true); });
    return !has_later;
  };
  if (is_above_all(floor)) return floor;
  std::uint64_t above = std::numeric_limits<std::uint64_t>::max();
  for (std::uint64_t taken = floor; above - taken > 1;) {
    const std::uint64_t middle = taken + (above - taken) / 2;
    (is_above_all(middle) ? above : taken) = middle;
  }
  return above;
}

// After a forged key, all records have the greatest digits. Then their timestamps order them.
std::string key_of_record(LeavesBeforeEdit& leaves, std::uint64_t hlc, const ActorId& random) {
  const std::uint64_t digits = digits_above_records(leaves, hlc);
  std::string key = fmt::format("{}{:016x}", edit_prefix, digits);
  const bool is_tied = digits == std::numeric_limits<std::uint64_t>::max();
  if (is_tied) key += fmt::format("{:016x}", hlc);
  for (const std::uint8_t byte : std::span(random.bytes).first(is_tied ? 8 : 16))
    key += fmt::format("{:02x}", byte);
  return key;
}

void add_edited_member(std::string& object, std::string_view name, const document::JsonNode* value) {
  object.push_back(object.empty() ? '{' : ',');
  document::append_string(object, name);
  object.append(":").append(value != nullptr ? value->text() : "null");
}

// Leaves only the members that differ in both sides of the row. Returns false if there are none.
Result<bool> keep_edited_members(EditRow& row) {
  const auto before = document::JsonTree::parse(*row.before);
  const auto after = document::JsonTree::parse(*row.after);
  if (!before || !after) return tl::unexpected(before ? after.error() : before.error());
  row.before->clear();
  row.after->clear();
  auto olds = before->root().children();
  auto news = after->root().children();
  while (!olds.empty() || !news.empty()) {
    const int order = olds.empty() ? 1 : news.empty() ? -1 : olds.front().name().compare(news.front().name());
    const document::JsonNode* const was = order <= 0 ? &olds.front() : nullptr;
    const document::JsonNode* const is = order >= 0 ? &news.front() : nullptr;
    const std::string_view name = order <= 0 ? olds.front().name() : news.front().name();
    if (order != 0 || olds.front().text() != news.front().text()) {
      add_edited_member(*row.before, name, was);
      add_edited_member(*row.after, name, is);
    }
    if (was != nullptr) olds = olds.subspan(1);
    if (is != nullptr) news = news.subspan(1);
  }
  if (row.before->empty()) return false;
  row.before->push_back('}');
  row.after->push_back('}');
  return true;
}

// Returns whether the operation leaves a judged keyspace with nothing but values, objects and arrays.
bool is_plain_write(const TransactionScratch::Op& op) {
  if (op.write == TransactionScratch::Write::remove) return true;
  const auto object = object_leaf(op.leaf);
  if (!object || !rules::is_in_document(op.leaf, rules::key_path_size(op.leaf))) return false;
  if (object->type != Type::document) return object->type == Type::list;
  return !op.payload.starts_with(static_cast<char>(document::Form::text)) &&
         !op.payload.starts_with(static_cast<char>(document::Form::counter));
}

class EditRecorder {
 public:
  EditRecorder(Transaction& open, const KeyspaceState& keyspace) : open_(open), stored_(keyspace, open) {}

  // Returns the sorted paths of the keys that the operations write.
  std::vector<std::string_view> written_keys(std::span<const TransactionScratch::Op> ops) {
    std::vector<std::string_view> paths;
    for (const TransactionScratch::Op& op : ops) {
      if (op.write == TransactionScratch::Write::none || op.leaf.starts_with(expiry_marks_prefix)) continue;
      const std::string_view path = op.leaf.substr(0, rules::key_path_size(op.leaf));
      if (path.starts_with(edit_prefix)) {
        refuse(Errc::invalid_argument, path, "is reserved for edit records: use another key");
      } else if (path.starts_with(rejection_prefix) && op.write != TransactionScratch::Write::remove) {
        refuse_rejection(path);
      } else if (!is_plain_write(op)) {
        refuse(Errc::wrong_type, path, "must be a plain document: use no text, counter or other type");
      }
      if (open_.failed()) return {};
      if (paths.empty() || paths.back() != path) paths.push_back(path);
    }
    std::sort(paths.begin(), paths.end());
    paths.erase(std::unique(paths.begin(), paths.end()), paths.end());
    return paths;
  }

  // Returns nothing if readers see the same document as before, or if the transaction fails.
  std::optional<EditRow> row_of(std::string_view path) {
    EditRow row{path_names(path).key, document::Reading(before_, Place::at(path)).json(),
                document::Reading(after_, Place::at(path)).json()};
    if (row.before == row.after) return std::nullopt;
    const bool is_rejection = row.key.starts_with(rejection_prefix);
    if (is_rejection && row.after) return refuse_rejection(path);
    if (is_rejection) row.before = "{}";  // It has a whole edit, which the judge doesn't need again.
    if (row.after && !row.after->starts_with('{'))
      return refuse(Errc::wrong_type, path, "must be a JSON object: put the value into a member");
    if (row.before && !row.before->starts_with('{')) row.before.reset();  // No row looks like this.
    if (!row.before && !row.after) return std::nullopt;
    if (sequence::measure(row.key).utf8 != row.key.size())
      return refuse(Errc::invalid_argument, path, "isn't UTF-8: use another key");
    if (!row.before || !row.after) return row;
    const Result<bool> differs = keep_edited_members(row);
    if (!differs) return refuse(differs.error().code, path, "can't be recorded: " + differs.error().detail);
    return *differs ? std::optional(std::move(row)) : std::nullopt;
  }

  void write(const EditRecord& record, const ActorId& random) {
    std::string text = edit_record_text(record);
    // A shorter text can exceed no limit. The judge would reject a record that it can't read.
    if (text.size() > 2 * EditRecord::levels_max)
      if (const auto read = parse_edit_record(text); !read) return refuse_size(read.error().detail);
    const std::string key = key_of_record(stored_, open_.hlc(), random);
    if (open_.failed()) return;
    document::SinkOf sink(open_);
    document::Writing(sink, key).set(Value(std::move(text)));
  }

  void refuse_size(std::string_view why) {
    open_.fail({Errc::too_large, fmt::format("the edit of judged keyspace \"{}\" is too large ({}): split "
                                             "the update",
                                             open_.keyspace_name(), why)});
  }

 private:
  std::nullopt_t refuse(Errc code, std::string_view path, std::string_view demand) {
    open_.fail({code, fmt::format("in judged keyspace \"{}\", {} {}", open_.keyspace_name(),
                                  rules::shown_text(path_names(path).key), demand)});
    return std::nullopt;
  }
  std::nullopt_t refuse_rejection(std::string_view path) {
    return refuse(Errc::invalid_argument, path, "is reserved for rejections: only erase it as a whole");
  }

  Transaction& open_;
  LeavesBeforeEdit stored_;
  document::SourceOf<LeavesBeforeEdit> before_{stored_};
  document::SourceOf<Transaction> after_{open_};
};

}  // namespace

void record_edit(Transaction& open, const KeyspaceState& keyspace, TransactionScratch& scratch,
                 std::string_view by, const ActorId& random) {
  EditRecorder recorder(open, keyspace);
  EditRecord record{std::string(by), {}};
  std::uint64_t bytes = 0;
  for (const std::string_view path : recorder.written_keys(scratch.ops)) {
    std::optional<EditRow> row = recorder.row_of(path);
    if (open.failed()) return;
    if (!row) continue;
    bytes +=
        row->key.size() + (row->before ? row->before->size() : 0) + (row->after ? row->after->size() : 0);
    if (bytes > EditRecord::bytes_max)
      return recorder.refuse_size(fmt::format("more than {} bytes", EditRecord::bytes_max));
    record.rows.push_back(*std::move(row));
  }
  if (record.rows.empty()) return;
  scratch.record_begin = static_cast<std::uint32_t>(scratch.ops.size());
  recorder.write(record, random);
}

bool needs_no_verdict(Transaction& open, const TransactionScratch& scratch) {
  for (const TransactionScratch::Op& op : scratch.ops)
    if (op.write != TransactionScratch::Write::none) return false;
  bool waits = false;
  document::SourceOf(open).scan_from(edit_prefix, edit_prefix,
                                     [&](std::string_view, std::span<const LiveDotView> live) {
                                       waits = !live.empty() && live.front().dot.actor == open.self();
                                       return !waits;
                                     });
  return !waits;
}

}  // namespace syncline
