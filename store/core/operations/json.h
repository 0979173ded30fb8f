// The JSON that all front ends share: elements of lists, formats of texts, events and live writes.
//
// Only for this tree, because users of the installed library don't need nlohmann_json.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "crdt/document/parts.h"
#include "crdt/export.h"
#include "store/core/json/json.h"
#include "store/core/operations/path.h"
#include "store/core/operations/positions.h"

namespace syncline::operations {

// Which names the members of events and writes have. Programs rely on both.
enum class Dialect {
  library,  // "place" is the key and the names below it, and the time is "time_ms".
  http,     // "path" is only the names, and the time is "time".
};

inline constexpr const char* element_forms = R"(a position such as 0, or {"id":ID})";
// Returns the element that the JSON names, or nothing if it has none of the `element_forms`.
SYNCLINE_EXPORT std::optional<ElementName> element_from(const Json& json);

inline constexpr const char* expand_names = "none, before, after or both";
SYNCLINE_EXPORT std::optional<Expand> expand_named(std::string_view name);

// Returns an element with its "id", and its "value" or "type".
SYNCLINE_EXPORT Json item_to_json(const ListItem& item);
SYNCLINE_EXPORT Json items_to_json(const std::vector<ListItem>& items);
// Returns the elements of the list at the path.
SYNCLINE_EXPORT Json read_items(Reader& reader, const Path& path);
SYNCLINE_EXPORT Json spans_to_json(const std::vector<TextSpan>& spans);
// Returns the formats of the text at the path.
SYNCLINE_EXPORT Json read_spans(Reader& reader, const Path& path);

// Returns the values of a document that lost, each with "pointer", "value", "writer" and a time.
SYNCLINE_EXPORT Json conflicts_to_json(const std::vector<DocumentConflict>& conflicts, Dialect dialect);

// Returns an event. Over HTTP it has only its place and its edits or patch, because values come with the key.
SYNCLINE_EXPORT Json event_to_json(const Event& event, Dialect dialect,
                                   Positions positions = Positions::code_points);
// Returns a live write under `key`.
SYNCLINE_EXPORT Json write_to_json(std::string_view key, const LiveWrite& write, Dialect dialect);
// Keeps only each writer's newest write of a text or list, because each character is a write. Like that of a
// counter, the write's `element` is then its writer.
SYNCLINE_EXPORT std::vector<LiveWrite> condensed(std::vector<LiveWrite> writes);

// Returns whether objects of the type are sets.
constexpr bool is_set(Type type) { return traits_of(type).logic == TypeTraits::Logic::set; }

}  // namespace syncline::operations
