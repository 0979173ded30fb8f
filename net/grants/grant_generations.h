// Recovers grants whose voters are lost, by copying them to a new agreed keyspace: their next generation.
//
// The copy is that of Replica::recover(). But it gets a new name, which hubs of 0.5 follow, too: after
// "agreed/grants" comes "agreed/grants~2", and so on. A generation counts once it has the key "copied-from",
// and each hub uses the newest that counts.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "store/replica.h"

namespace syncline::granting {

// Returns the name without the number of its generation.
inline std::string_view first_generation_of(std::string_view name) {
  const std::size_t mark = name.find_last_not_of("0123456789");
  return mark != name.npos && mark + 1 < name.size() && name[mark] == '~' ? name.substr(0, mark) : name;
}

// Returns the newest complete generation. Opens those that linked hubs have, so that they arrive.
std::string newest_generation(Replica& replica, const std::string& first);
// Copies the newest generation to a new one, with this replica as its only voter. Fails like
// Replica::recover(), and the former one then stays in use. With `is_restored`, the new one pauses all roles.
Result<void> add_generation(Replica& replica, const std::string& first, bool is_restored,
                            std::chrono::milliseconds timeout);

}  // namespace syncline::granting
