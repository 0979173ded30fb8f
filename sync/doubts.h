// The keyspaces in which a store may lack changes that it once acknowledged.
//
// A fresh read relies on this: of two majorities, the common member still has what it confirmed. A store that
// was put back from a copy breaks that, and so does one that dropped a keyspace. Such a store marks its
// answers until it has caught up (store/members/recovery.h).
//
// everything -> named -> none. A store begins with `everything`, because it doesn't know which keyspaces it
// had. Any state can go back to an earlier one.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "crdt/export.h"

namespace syncline {

class SYNCLINE_EXPORT Doubts {
 public:
  enum class Extent { none, named, everything };
  using Names = std::set<std::string, std::less<>>;

  Doubts() = default;
  explicit Doubts(Names names);
  static Doubts about_everything();

  Extent extent() const;
  const Names& names() const { return names_; }
  // Returns whether answers about this keyspace are in doubt. An answer about the list of members also tells
  // which keyspaces this store has. So it is in doubt while any keyspace is.
  bool cover(std::string_view keyspace) const;

  void add(std::string_view keyspace);
  void remove(std::string_view keyspace);

  // Returns the bytes for Record::doubts. They are empty if there are no doubts.
  std::string to_bytes() const;
  // Takes bytes that can't be read for doubts about everything.
  static Doubts from_bytes(std::string_view bytes);

 private:
  bool is_everything_ = false;
  Names names_;  // Empty if `is_everything_`.
};

}  // namespace syncline
