// Answers a peer that asks for a change that only this replica can make.
#pragma once

#include <string_view>
#include <utility>

#include "crdt/bounded_logic.h"

namespace syncline {

// Writes the answer to a request about an object. A bounded counter gives `asker` rule(lacking, held) rights.
// Returns whether anything was written. Ignores invalid requests, and types that have no requests.
template <LeafAccess A, class Rule>
bool answer_request(A& access, Place place, Type type, const ActorId& asker, std::string_view request,
                    Rule&& rule) {
  if (type != Type::bounded_counter) return false;
  return bounded_answer(access, place, asker, request, std::forward<Rule>(rule)) > 0;
}

}  // namespace syncline
