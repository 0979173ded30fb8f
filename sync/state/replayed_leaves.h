// Values of some leaves, to which changes from the recent log are applied again.
//
// If the stored record of a leaf is lost, the log may still know what changes did to it. Internal to sync/.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "sync/state/log_entry.h"
#include "sync/state/lost_leaves.h"

namespace syncline {

// Stored values by leaf. A leaf without live dots has an empty value.
using LeafValues = std::map<std::string, std::string, std::less<>>;

// Adds the lost leaves that the entry names and `values` lacks, without a value.
void add_lost_leaves(const LogEntry& entry, const LostLeaves& lost, LeafValues& values);
// Applies the rows that a whole entry has for the leaves in `values`, and ignores its other rows. The values
// must not contain the entry's dots yet.
void replay(const LogEntry& entry, LeafValues& values);

}  // namespace syncline
