// The cluster that a store belongs to, and the addresses at which its nodes can be dialled.
//
// Internal to store/.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "sync/record.h"

namespace syncline {

struct KnownCluster {
  std::optional<std::string> name;     // Empty before Replica::bind_cluster().
  std::vector<NodeAddress> addresses;  // The oldest first.

  // Returns the error for a peer or an application that names another cluster. `name` must be set.
  Error refusal() const;
  // Takes the name and the addresses of a record that is on disk, if it has them.
  void note(const Record& record);
};

// Returns one line for each address: the address, the store, and `reached` or `told`. People can read this in
// the file.
std::string to_text(std::span<const NodeAddress> addresses);
// Skips malformed lines, because a replica can do without an address but not without its file.
std::vector<NodeAddress> addresses_from(std::string_view text);

// Returns whether a text can be stored as an address or as its store.
bool is_address_word(std::string_view text);

}  // namespace syncline
