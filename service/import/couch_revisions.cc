#include "service/import/couch_revisions.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string_view>
#include <utility>

#include "crdt/document/json_scalars.h"

namespace syncline::service {
namespace {

std::optional<std::string> string_member(const document::JsonNode& object, std::string_view name) {
  const document::JsonNode* const member = object.is_object() ? object.member(name) : nullptr;
  if (member == nullptr || member->kind() != document::JsonKind::string) return std::nullopt;
  return member->string();
}

// Splits a "_rev" like "2-b7". Returns nothing for any other.
std::optional<std::pair<std::int64_t, std::string>> generation_and_hash(const document::JsonNode& record) {
  const std::string rev = string_member(record, "_rev").value_or("");
  std::int64_t generation = 0;
  const auto [end, error] = std::from_chars(rev.data(), rev.data() + rev.size(), generation);
  const auto dash = static_cast<std::size_t>(end - rev.data());
  if (error != std::errc() || generation < 0 || rev[dash] != '-') return std::nullopt;
  return std::pair(generation, rev.substr(dash + 1));
}

bool is_couch_tombstone(const document::JsonNode& record) {
  const document::JsonNode* const mark = record.member("_deleted");
  return mark != nullptr && mark->text() == "true";
}

// Returns the hashes of a revision and of its ancestors, the newest first, or null.
const document::JsonNode* history_of_revision(const document::JsonNode& record) {
  const document::JsonNode* const history = record.member("_revisions");
  const document::JsonNode* const hashes =
      history != nullptr && history->is_object() ? history->member("ids") : nullptr;
  return hashes != nullptr && hashes->is_array() ? hashes : nullptr;
}

// Only a backup has the history. The database doesn't show it as a part of the document.
SourceRecord without_history(const SourceRecord& record) {
  std::string json = "{";
  for (const document::JsonNode& member : record.json->children()) {
    if (member.name() == "_revisions") continue;
    document::append_string(json, member.name());
    json.append(":").append(member.text()).append(",");
  }
  json.back() = '}';
  SourceRecord bare = record_of_text(json, record.line);
  bare.name = record.name;
  return bare;
}

}  // namespace

bool is_couch_revision(const document::JsonNode& value) {
  return string_member(value, "_id") && (generation_and_hash(value) || is_couch_tombstone(value));
}

CouchRevisions::CouchRevisions(std::unique_ptr<RecordSource> all, ImportNotes& notes)
    : all_(std::move(all)), notes_(notes) {
  Revisions revisions = list_revisions();
  const auto have_one_id = [](const auto& a, const auto& b) { return a.first.id == b.first.id; };
  if (std::adjacent_find(revisions.begin(), revisions.end(), have_one_id) != revisions.end())
    mark_replaced(revisions);
  for (auto begin = revisions.cbegin(), end = begin; begin != revisions.cend(); begin = end) {
    end = std::find_if(begin, revisions.cend(), [&](const auto& each) { return !have_one_id(*begin, each); });
    choose_winner(begin, end);
  }
  all_->check_count(static_cast<std::size_t>(std::count(is_live_.begin(), is_live_.end(), true)));
}

CouchRevisions::Name CouchRevisions::name_of(const document::JsonNode& revision) {
  // A deletion without a "_rev" may be newer than any revision.
  auto [generation, hash] = generation_and_hash(revision).value_or(std::pair(INT64_MAX, std::string()));
  return {revision.member("_id")->string(), generation, std::move(hash)};
}

CouchRevisions::Revisions CouchRevisions::list_revisions() {
  Revisions revisions;
  try {
    for (all_->rewind(false); const std::optional<SourceRecord> record = all_->next();) {
      const document::JsonNode& json = *record->json;
      is_live_.push_back(!is_couch_revision(json));
      if (is_live_.back()) continue;
      Name name = name_of(json);
      if (name.id.starts_with("_local/")) {
        notes_.add_once(record->line,
                        "local documents, such as the checkpoints of replication, are left out");
        continue;
      }
      // In a feed of changes, each later one has what the database shows by then.
      if (record->beside != nullptr && record->beside->member("seq") != nullptr)
        for (auto old = revisions.lower_bound({name.id, 0, {}});
             old != revisions.end() && old->first.id == name.id;)
          old = revisions.erase(old);
      // A backup that was resumed repeats revisions.
      revisions.try_emplace(std::move(name),
                            Revision{is_live_.size() - 1, record->line, is_couch_tombstone(json),
                                     history_of_revision(json) != nullptr});
    }
  } catch (const Refusal& refusal) {
    if (std::string_view(refusal.error) != name(Errc::malformed)) throw;
    throw Refusal(
        Errc::malformed,
        fmt::format("{}; so this backup of CouchDB or PouchDB is incomplete or damaged: make it again. "
                    "If couchbackup has resumed after a broken line, remove that line",
                    refusal.what()));
  }
  return revisions;
}

// Reads the file once more, because all histories together may be larger than the documents.
void CouchRevisions::mark_replaced(Revisions& revisions) {
  for (all_->rewind(false); const std::optional<SourceRecord> record = all_->next();) {
    const document::JsonNode* const history = history_of_revision(*record->json);
    if (history == nullptr || history->children().empty() || !is_couch_revision(*record->json)) continue;
    Name ancestor = name_of(*record->json);
    for (const document::JsonNode& hash : history->children().subspan(1)) {
      --ancestor.generation;
      ancestor.hash = hash.kind() == document::JsonKind::string ? hash.string() : "";
      if (const auto found = revisions.find(ancestor); found != revisions.end())
        found->second.is_replaced = true;
    }
  }
}

// The revisions belong to one document.
void CouchRevisions::choose_winner(Revisions::const_iterator begin, Revisions::const_iterator end) {
  const auto is_live_leaf = [](const auto& each) {
    return !each.second.is_deleted && !each.second.is_replaced;
  };
  const auto last = std::make_reverse_iterator(begin);
  const auto winner = std::find_if(std::make_reverse_iterator(end), last, is_live_leaf);
  if (winner == last) return notes_.add_once(begin->second.line, "deleted documents are left out");
  for (auto later = winner.base(); later != end; ++later)
    if (!later->second.has_history && !later->second.is_replaced &&
        later->first.generation > winner->first.generation)
      throw wrong_line(
          later->second.line,
          fmt::format(
              R"(the document {} is deleted here, but live in line {}, and no "_revisions" tell which )"
              "one CouchDB shows: remove one of the two, or make a full backup",
              cited(winner->first.id), winner->second.line));
  is_live_[winner->second.number] = true;
  if (std::any_of(std::next(winner), last, is_live_leaf))
    notes_.add_once(winner->second.line,
                    "a document has several live revisions: only the one that CouchDB shows is imported");
}

void CouchRevisions::rewind(bool is_last) {
  all_->rewind(is_last);
  number_ = 0;
}

std::optional<SourceRecord> CouchRevisions::next() {
  while (std::optional<SourceRecord> record = all_->next()) {
    if (number_ == is_live_.size())
      throw wrong_line(record->line,
                       "the file has grown during the import: wait until the backup is complete");
    if (!is_live_[number_++]) continue;
    note_contents(*record);
    if (is_couch_revision(*record->json) && history_of_revision(*record->json) != nullptr)
      return without_history(*record);
    return record;
  }
  return std::nullopt;
}

void CouchRevisions::note_contents(const SourceRecord& record) {
  if (string_member(*record.json, "_id").value_or("").starts_with("_design/"))
    notes_.add_once(record.line,
                    "design documents become records, too: erase the keys that begin with _design/ "
                    "if you don't need them");
  const document::JsonNode* const files = record.json->member("_attachments");
  if (files == nullptr) return;
  for (const document::JsonNode& file : files->children())
    notes_.add_once(record.line,
                    string_member(file, "data")
                        ? R"(attachments stay in "_attachments" as Base64, and don't become attached files)"
                        : "the file has only the names of attachments: for their bytes, make the backup with "
                          "attachments");
}

}  // namespace syncline::service
