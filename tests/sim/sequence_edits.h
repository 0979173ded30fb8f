// Random edits of texts and lists. Each is compared with the same edit of a string or a vector.
#pragma once

#include <set>
#include <string>

#include "crdt/sequence/parts.h"
#include "sim/rng.h"
#include "tests/sim/noting_transaction.h"
#include "tests/sim/oracle.h"

namespace syncline::sim {

// The edits of one transaction.
class SequenceEdits {
 public:
  // If `loose`, other content may hang on dots before the transaction makes them. An insertion can then move
  // that content, so only sizes are compared.
  SequenceEdits(NotingTransaction& tx, Rng& rng, bool loose) : tx_(tx), rng_(rng), loose_(loose) {}

  // Edits the text or the list at this key a few times, or erases it.
  void write(const std::string& key);
  // Removes the garbage of the text or list at this key, without waiting for peers. No edit may follow or
  // precede it.
  void collect(const std::string& key);

  // Returns whether the transaction failed during an edit. No edit has invalid arguments.
  bool has_failed() const { return has_failed_; }
  // Returns what went wrong in an edit, or is wrong with an index now. Call it after the transaction ended.
  Finding check(const Engine& engine, const KeyspaceState& keyspace) const;

 private:
  void edit(Place place, Type type);
  void edit_text(Place place, const std::string& object);
  void mark_text(Place place, const std::string& object, TextRange range);
  void edit_list(Place place);
  std::string some_text();
  void expect(bool holds, std::string_view otherwise);

  NotingTransaction& tx_;
  Rng& rng_;
  bool loose_;
  bool has_failed_ = false;
  std::set<std::string> objects_;
  Finding finding_;
};

}  // namespace syncline::sim
