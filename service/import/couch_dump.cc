#include "service/import/couch_dump.h"

#include <algorithm>
#include <string>
#include <utility>

#include "crdt/document/pointer.h"
#include "service/import/couch_revisions.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

// Returns the documents of a batch of PouchDB, or null for any other line.
const document::JsonNode* couch_batch_in(const document::JsonNode& line) {
  const document::JsonNode* const docs = line.children().size() == 1 ? line.member("docs") : nullptr;
  return docs != nullptr && docs->is_array() ? docs : nullptr;
}

}  // namespace

bool is_couch_header(const document::JsonNode& line) {
  const auto names_couchbackup = [&](std::string_view member) {
    const document::JsonNode* const found = line.member(member);
    return found != nullptr &&
           is_any_of(found->text(), {R"("@cloudant/couchbackup")", R"("@cloudant/couchbackup:resume")"});
  };
  if (line.member("_id") != nullptr) return false;
  return (names_couchbackup("name") && line.member("mode") != nullptr) || names_couchbackup("marker") ||
         (line.member("db_info") != nullptr && line.member("db_type") != nullptr);
}

bool CouchDump::begins(ImportText& text, const std::vector<RecordReader::Member>& outline) {
  // Any other object may be too large to parse.
  const auto may_be_header = [](const RecordReader::Member& member) {
    return is_any_of(member.steps.front(), {"attachments", "db_info", "db_type", "marker", "mode", "name",
                                            "start_time", "version"});
  };
  const bool may_be_batch = outline.size() == 1 && outline.front().steps.front() == "docs";
  if (!may_be_batch && !std::all_of(outline.begin(), outline.end(), may_be_header)) return false;
  text.rewind();
  RecordReader reader([&text] { return text.read(); }, RecordReader::Input::records, {});
  const std::optional<RecordReader::Record> first = reader.next();
  if (!first) return false;
  const document::JsonNode* const docs = couch_batch_in(first->json.root());
  if (docs == nullptr) return is_couch_header(first->json.root());
  return !docs->children().empty() && is_couch_revision(docs->children().front());
}

void CouchDump::rewind(bool is_last) {
  text_.rewind(is_last);
  reader_.emplace([this] { return text_.read(); }, RecordReader::Input::records, RecordReader::Limits());
  batch_.reset();
}

std::optional<SourceRecord> CouchDump::next() {
  for (;;) {
    if (batch_) {
      const auto docs = couch_batch_in(batch_->json.root())->children();
      if (taken_ < docs.size()) return record_of_text(docs[taken_++].text(), batch_->line);
      batch_.reset();
    }
    std::optional<RecordReader::Record> read = reader_->next();
    if (!read) return std::nullopt;
    const document::JsonNode& line = read->json.root();
    if (!line.is_object() || line.member("_id") != nullptr)
      return record_of(std::move(read->json), read->line);
    if (couch_batch_in(line) != nullptr) {
      batch_ = std::move(read);
      taken_ = 0;
    } else if (is_couch_header(line)) {
      const auto* const count = document::follow(line, std::vector<std::string>{"db_info", "doc_count"});
      if (count != nullptr) counted_ = std::max(counted_, count->integer().value_or(0));
    } else if (line.children().size() != 1 || line.member("seq") == nullptr) {
      throw wrong_line(read->line,
                       "this is neither a document nor another part of a backup of CouchDB or "
                       "PouchDB: remove it, or make the backup again");
    }
  }
}

void CouchDump::check_count(std::size_t live) const {
  if (std::cmp_less(live, counted_))
    throw invalid(
        fmt::format("this dump of PouchDB or CouchDB has {} live documents, but its header counts {}: join "
                    "all its parts, "
                    "or make it again. If you have filtered it, remove the header",
                    live, counted_));
}

}  // namespace syncline::service
