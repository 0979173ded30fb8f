// Reads typed values from a table of the configuration file. docs/operate/configuration.md describes the
// file.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "service/config/config_value.h"
#include "service/data/refusal.h"

namespace syncline::service {

// An immutable view of one table. Copies share the file's content, and any thread may read them.
//
// Each function throws a Refusal that names the file and the line. A value of the wrong type is never quoted,
// because it may be a credential.
class ConfigTable {
 public:
  using Words = std::vector<std::string_view>;

  // Makes an empty table.
  ConfigTable();
  // Returns the outermost table of a file.
  static ConfigTable read(const std::string& file);
  // Like read(), for the bytes of that file.
  static ConfigTable parse(std::string_view bytes, const std::string& file);

  // Refuses the first key that isn't one of these, and suggests a similar one. Call it before require().
  void allow_only(const Words& keys) const;
  // Refuses the table if it lacks one of these keys.
  void require(const Words& keys) const;
  bool has(std::string_view key) const { return find(key) != nullptr; }
  // Returns the keys in the order of the file.
  std::vector<std::string> keys() const;

  // These return nothing if the key is missing.
  std::optional<std::string> text(std::string_view key) const;
  std::optional<std::string> choice(std::string_view key, const Words& words) const;
  // A relative path starts at the folder of the file.
  std::optional<std::string> path(std::string_view key) const;
  std::optional<std::string> path_or_url(std::string_view key) const;
  std::optional<bool> flag(std::string_view key) const;
  std::optional<std::int64_t> number(std::string_view key, std::int64_t min, std::int64_t max) const;
  std::optional<std::chrono::milliseconds> duration(std::string_view key) const;
  // Takes a list of texts, or one text with commas between its items.
  std::optional<std::vector<std::string>> texts(std::string_view key) const;
  std::optional<std::vector<std::string>> paths(std::string_view key) const;
  std::optional<ConfigTable> table(std::string_view key) const;
  // Takes a list of texts, or one text whose commas are a part of it.
  std::vector<std::string> whole_texts(std::string_view key) const;
  // Returns the tables that are written as [[key]].
  std::vector<ConfigTable> tables(std::string_view key) const;

  const std::string& file() const;
  // Returns whether the file has other bytes now, or can't be read any more.
  bool file_has_changed() const;
  // Returns a text like "hub.toml, line 12". For a missing key, it has the line of the table.
  std::string place(std::string_view key = {}) const;
  // Returns a refusal like "hub.toml, line 12: topic must not be empty".
  Refusal wrong(std::string_view key, std::string_view why) const;

 private:
  struct Source;

  ConfigTable(std::shared_ptr<const Source> source, const ConfigValue* table, std::string title);
  const ConfigValue* find(std::string_view key) const;
  const ConfigValue* find(std::string_view key, ConfigValue::Kind kind, std::string_view wanted) const;
  std::string checked_text(std::string_view key, const std::string& text) const;
  std::string beside_file(std::string_view key, const std::string& path) const;
  std::string name_of_child(std::string_view key) const;

  std::shared_ptr<const Source> source_;
  const ConfigValue* table_;  // A part of `source_`.
  std::string title_;         // Such as "[[bridge]]". Empty for the outermost table.
};

// Returns how many letters must be inserted, removed or replaced to turn one word into the other.
std::size_t typing_distance(std::string_view from, std::string_view to);

}  // namespace syncline::service
