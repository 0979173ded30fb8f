// Parses the operations on documents; docs/openapi.yaml lists them.
#pragma once

#include <string>

#include "service/data/action.h"

namespace syncline::service {

// Returns the operation that does an action at a pointer of a key's document. It refuses a key of another
// type. Throws a Refusal for a bad pointer.
operations::Operation document_operation(operations::Path path, std::string pointer, Action action);
// Returns the operation for a put that names the type document. It replaces any other type at the key.
operations::Operation typed_document_put(std::string key, std::string json);

// Parses an operation with the member "document", as parse_writes() returns it. Throws a Refusal.
operations::Operation document_operation(const Json& json);

// Makes the operation store these parts of its JSON as one value each. `pointers` must be an array of
// strings.
void declare_whole(operations::Operation& operation, const Json& pointers);

}  // namespace syncline::service
