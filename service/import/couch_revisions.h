// Turns the revisions in a file of CouchDB or PouchDB into the documents that the database would show.
//
// A file may have several revisions of a document, in any order. Those that no other one replaces are its
// *leaves*. Of the leaves that aren't deleted, the highest generation wins, and then the greatest hash.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "service/import/messages.h"
#include "service/import/record_source.h"

namespace syncline::service {

// Returns whether the value has an "_id", and either a "_rev" like "2-b7" or the mark of a deleted document.
bool is_couch_revision(const document::JsonNode& value);

// Records that are no revisions pass unchanged.
class CouchRevisions final : public RecordSource {
 public:
  // Reads all records, and keeps each id and revision in memory meanwhile. Throws a Refusal. `notes` must
  // outlive the revisions.
  CouchRevisions(std::unique_ptr<RecordSource> all, ImportNotes& notes);

  void rewind(bool is_last) override;
  std::optional<SourceRecord> next() override;

 private:
  struct Name {
    std::string id;
    std::int64_t generation = 0;
    std::string hash;

    friend auto operator<=>(const Name&, const Name&) = default;
  };
  struct Revision {
    std::size_t number = 0;  // Its place among all records.
    std::size_t line = 0;
    bool is_deleted = false;
    bool has_history = false;
    bool is_replaced = false;
  };
  using Revisions = std::map<Name, Revision>;

  static Name name_of(const document::JsonNode& revision);
  Revisions list_revisions();
  void mark_replaced(Revisions& revisions);
  void choose_winner(Revisions::const_iterator begin, Revisions::const_iterator end);
  void note_contents(const SourceRecord& record);

  std::unique_ptr<RecordSource> all_;
  ImportNotes& notes_;
  std::vector<bool> is_live_;  // For each record of `all_`.
  std::size_t number_ = 0;     // Of its next record.
};

}  // namespace syncline::service
