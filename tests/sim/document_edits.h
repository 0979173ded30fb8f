// Random edits of documents. Each one is compared with the same edit of plain JSON.
//
// The documents under the usual keys have any shape. The one under "record" only gets whole records, edits
// inside them, and erasures. So each machine must always read it whole, or not at all.
#pragma once

#include <string>

#include "sim/rng.h"
#include "sync/engine.h"
#include "tests/sim/noting_transaction.h"
#include "tests/sim/oracle.h"

namespace syncline::sim {

// The edits of one transaction.
class DocumentEdits {
 public:
  // If `loose`, dots may be used twice. Then a document must only read as valid JSON.
  DocumentEdits(NotingTransaction& tx, Rng& rng, bool loose) : tx_(tx), rng_(rng), loose_(loose) {}

  // Edits the document at this key or the record a few times, or removes the garbage of one of them.
  void write(const std::string& key);

  // Returns whether the transaction failed during an edit that had valid arguments.
  bool has_failed() const { return has_failed_; }
  // Returns what went wrong in an edit.
  const Finding& finding() const { return finding_; }

 private:
  void edit(const std::string& key);
  void edit_record();
  void collect(const std::string& key);
  void expect(bool holds, const std::string& otherwise);

  NotingTransaction& tx_;
  Rng& rng_;
  bool loose_;
  bool has_failed_ = false;
  Finding finding_;
};

// Writes the record, and a document with a text and a counter at this key, for a seed.
void write_default_documents(Transaction& tx, const std::string& key, Rng& rng);

// Checks that the record is valid JSON, and whole unless `loose`.
Finding check_record(const Engine& engine, const KeyspaceState& keyspace, bool loose);

}  // namespace syncline::sim
