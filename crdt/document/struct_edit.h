// Applies the edit of a struct to the JSON from which the struct was read.
//
// A put with the struct as its base isn't enough. It would take each unknown member for the work of a peer,
// and each default for a member that a peer has erased.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/json_tree.h"
#include "crdt/document/leaves.h"

namespace syncline::document {

// Returns `stored` with the differences between `before` and `after`, which are the JSON of the struct.
// A new object gets only its changed members, if the result then `reads_as_after`.
//
// The result has the texts to put, in order. If the edit fills arrays that the struct had empty by default, a
// first text has them empty. So they are the same arrays on all replicas.
std::vector<std::string> with_struct_edit(const Sink& sink, const JsonNode& stored, const JsonNode& before,
                                          const JsonNode& after,
                                          const std::function<bool(std::string_view)>& reads_as_after);

}  // namespace syncline::document
