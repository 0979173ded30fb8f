// Work that the rules alone have set aside. It returns by itself when they are corrected, unless the app has
// dealt with it. sync/refused/README.md has the reasons for each condition.
//
// Internal to sync/ and store/.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "crdt/export.h"
#include "sync/refused/aside_work.h"

namespace syncline {

// What an item needs to return by itself.
struct ReturnTicket {
  std::string role{};       // The role under which the rules forbade the work. Empty if the item stays.
  std::uint64_t after = 0;  // Own changes with a greater timestamp came after the move.

  // Returns the ticket for the changes that a move sets aside. `waiting` also has the kept ones.
  static ReturnTicket of(const OpenKeyspace& keyspace, const rules::WriteCheck& check, const Changes& waiting,
                         const Changes& aside);
};

// Follows a device's later changes, to see whether they replace the work of an item.
class SYNCLINE_EXPORT LaterEdits {
 public:
  LaterEdits(std::string_view work, const KeyspaceState& keyspace, std::uint64_t after);

  // Returns whether an own change has overwritten a value of the work, or removed anything from one of its
  // keys. Reads only the changes that are new since the last call.
  bool have_replaced(const KeyspaceState& keyspace);

 private:
  bool replaces(const LoggedRow& row) const;

  std::map<std::string, bool, std::less<>> leaves_;  // Those of the work, and whether each is a plain value.
  std::uint64_t after_;
  std::uint64_t read_end_ = 0;  // In the log.
  bool has_replaced_ = false;
};

}  // namespace syncline
