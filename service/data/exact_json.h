// Parses JSON that may contain documents, whose numbers must keep their digits.
//
// The results can have raw nodes, which json_text() prints as they came; see raw_json().
#pragma once

#include <string>
#include <string_view>

#include "crdt/document/json_tree.h"
#include "store/core/json/json.h"

namespace syncline::service {

// Parses the JSON of a request for a document. Throws a Refusal.
document::JsonTree parse_document(std::string_view text);

// Parses an answer of the daemon, which may have any size. Throws a Refusal.
document::JsonTree parse_answer(std::string_view text);

// Parses an answer of the daemon, or input for it. Each number that would print differently is a raw node.
// Throws a Refusal.
Json parse_exact(std::string_view text);

// Parses the form of a key, or an array of operations. What may become a document is one raw node. All other
// parts are checked like those of parse_json(). Throws a Refusal.
Json parse_writes(std::string_view text);

}  // namespace syncline::service
