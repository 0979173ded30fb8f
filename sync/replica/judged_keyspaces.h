// What an engine knows about judged keyspaces: which they are, and under which name it records its edits.
//
// Internal to sync/ and store/.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/grants/told_facts.h"
#include "sync/names/keyspace_prefixes.h"
#include "sync/rules/rules_file.h"

namespace syncline {

// Returns whether a replica with these judged prefixes records the edits of a keyspace.
inline bool is_judged_under(const KeyspacePrefixes& prefixes, std::string_view keyspace) {
  return !prefixes.empty() && prefixes.covers(keyspace) && may_have_rules(keyspace);
}

// Fails with `invalid_argument` if a prefix names keyspaces that can't be judged, or if they are too many.
SYNCLINE_EXPORT Result<void> check_judged_prefixes(const std::vector<std::string>& prefixes);

class SYNCLINE_EXPORT JudgedKeyspaces {
 public:
  explicit JudgedKeyspaces(ToldFacts& told) : told_(told) {}

  // Call it before the first change and the first session.
  void set_prefixes(KeyspacePrefixes prefixes) { prefixes_ = std::move(prefixes); }
  const KeyspacePrefixes& prefixes() const { return prefixes_; }
  bool covers(std::string_view keyspace) const { return is_judged_under(prefixes_, keyspace); }

  // Sets the "by" of later records. It is stored, because an app may write before it starts its node.
  void name_writer(std::string_view name);
  std::string_view writer() const;

  // Notes whether a hub lets this replica only read, because it judges the keyspace and this replica doesn't.
  void note_missing_option(std::string_view keyspace, bool is_missing);
  // Returns the error of an update after such a note, or nothing.
  std::optional<Error> missing_option(std::string_view keyspace) const;

 private:
  ToldFacts& told_;
  KeyspacePrefixes prefixes_;
};

}  // namespace syncline
