// What a key has besides its value, in two members of its form; docs/apps/import.md describes them.
//
//   "formats": [{"begin":9,"end":15,"attribute":"link","value":"/manual","expand":"none"}]
//   "places":  [{"pointer":"/likes","type":"pn_counter"}], for the texts, counters and whole values in
//   documents
//
// An entry has a "path" (typed_path.h) if its object is nested, and a "pointer" if it is in a document.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "store/core/json/json.h"

namespace syncline::service {

// Returns false if this dot of a document can't belong to an array or object that is one value.
bool may_be_whole(const LiveDotView& dot);

// Adds both members to the form of a key, unless they would be empty.
void add_formats(Reader& reader, std::string_view key, Json& form);

// Returns the formats to write, so that a key with the formats `present` has the `wanted` ones.
Json format_edits(const Json& present, const Json& wanted);

enum class OtherFormats { keep, remove };
// Returns a step that writes both members of a form, after its value. If the form has no "formats", the key
// keeps its own. Throws a Refusal.
std::function<void(Update&)> formats_step(const std::string& key, const Json& form, OtherFormats others);

}  // namespace syncline::service
