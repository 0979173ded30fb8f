// Turns primary keys into the keys of documents, such as invoice/98, and back.
//
// Internal to bridges/postgres/.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace syncline::postgres {

// The types that a column of a primary key may have.
enum class KeyType { int2, int4, int8, uuid, text, bpchar, date, time, timestamp, timestamptz, numeric };

// Takes the name of a type in pg_catalog.
std::optional<KeyType> key_type_named(std::string_view name);
// Returns the name to which a query casts a part of a key.
const char* sql_name(KeyType type);
constexpr bool is_integer(KeyType type) { return type <= KeyType::int8; }

// The characters that a part of a key or keyspace has as %XX, like a user's id in a policy.
inline constexpr std::string_view escaped_characters = "%*#/ ";

std::string escaped_part(std::string_view text);
// Appends a slash and a part. `text` is the value as PostgreSQL prints it, with ISO dates in UTC.
void append_key_part(std::string& key, KeyType type, std::string_view text);
// Returns the values in the parts of a key, which follow the table's name and its slash. PostgreSQL takes
// each without an error, and append_key_part() gives the same part again. Returns nothing for other parts, so
// no row has two keys.
std::optional<std::vector<std::string>> parse_key_parts(std::string_view parts,
                                                        std::span<const KeyType> types);

}  // namespace syncline::postgres
