// The steps that the handlers of writes share. Each function throws a Refusal if the request doesn't fit.
#pragma once

#include <string>

#include "service/api/call.h"
#include "service/data/operations.h"

namespace syncline::service {

// Counts a write towards the caller's quota. Call it first, so that requests that fail count, too.
void admit(const Call& call);
// Returns a change that has only the conditions of If-Match and If-None-Match for this key.
Operations conditions_of(const Call& call, const std::string& key);
// Makes the change as the parameters `once`, `confirm` and `timeout` say, and returns the answer.
Response commit(const Call& call, const Operations& operations);

}  // namespace syncline::service
