// The users behind the ids of writers. An id has only a hash of its user's name, so hubs note each name at
// the first login. They share these notes in `syncline.hubs`, which no device gets.
//
// Internal to net/. Any thread may call these functions, but not inside an update or a read.
#pragma once

#include <string_view>
#include <vector>

#include "store/grants.h"
#include "store/replica.h"

namespace syncline::granting {

// Notes the user, unless that was done. Doesn't wait for the disk. If that fails, the next login tries again.
void note_writer(Replica& replica, const ActorPrefix& writes_as, std::string_view user);
// Adds the users who have written to the keyspace, unless `users` has them. Sorts the list by user.
void add_writers(Replica& replica, std::string_view keyspace, std::vector<Grantee>& users);

}  // namespace syncline::granting
