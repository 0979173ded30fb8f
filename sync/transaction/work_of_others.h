// Decides which dots of one name must outlive its erasure (erasing.h), because the work of others needs them.
//
// These are the headers of texts and lists, the markers and elements around anything that others wrote, and
// the positions to which the name moved elements of others. No answer changes when the name's dots at earlier
// leaves are removed. So a dry run counts what the erasure removes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "crdt/sequence/elements.h"
#include "sync/access_rules.h"
#include "sync/transaction.h"

namespace syncline {

class SYNCLINE_EXPORT WorkOfOthers {
 public:
  // The name's dots at one leaf.
  struct Verdict {
    std::vector<Dot> needless;
    bool keeps_some = false;
  };

  // Takes all actors without this prefix for others.
  explicit WorkOfOthers(const ActorPrefix& writers) : writers_(writers) {}

  // Call it for leaves in their order. Reads the leaves below, but uses no index.
  Verdict write_check(Transaction& transaction, const std::string& leaf);

 private:
  struct OwnedDot {
    Dot dot;
    std::uint64_t stamp = 0;
    std::string bytes;

    DotRun run() const { return {dot, {stamp, bytes}}; }
  };
  // What others have on the pages of one list.
  struct InList {
    bool has_dots = false;
    std::set<sequence::ElementId> objects;  // Those that they inserted.
  };

  static std::vector<OwnedDot> dots_at(const Transaction& transaction, std::string_view leaf);
  bool needs(Transaction& transaction, const std::string& leaf, const OwnedDot& own);
  bool exists_under(Transaction& transaction, const std::string& prefix);
  bool exists_at(Transaction& transaction, const std::string& leaf);
  bool was_only_moved(Transaction& transaction, std::string_view list, const sequence::ElementDot& position);
  const InList& in_list(Transaction& transaction, std::string_view list);
  const std::set<sequence::ElementId>& inserted_by_name(const Transaction& transaction);

  ActorPrefix writers_;
  std::map<std::string, InList, std::less<>> lists_;
  std::optional<std::set<sequence::ElementId>> inserted_;  // As far as the recent log reaches.
};

}  // namespace syncline
