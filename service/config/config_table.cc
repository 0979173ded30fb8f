#include "service/config/config_table.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <system_error>
#include <utility>

#include "net/text/printable.h"
#include "service/data/duration.h"

namespace syncline::service {
namespace {

using ConfigKind = ConfigValue::Kind;

// Reads one byte more than the limit allows, so that the caller notices a larger file.
Result<std::string> config_bytes_of(const std::string& file) {
  std::string bytes(config_bytes_max + 1, '\0');
  std::ifstream stream(file, std::ios::binary);
  if (stream) stream.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (!stream.is_open() || stream.bad()) {
    const std::string cause = std::generic_category().message(errno);
    return failure(Errc::invalid_argument,
                   fmt::format("the configuration can't be read: {} ({})", file, cause));
  }
  return bytes.substr(0, static_cast<std::size_t>(stream.gcount()));
}

const char* config_kind_text(ConfigKind kind) {
  switch (kind) {
    case ConfigKind::table:
      return "a table";
    case ConfigKind::list:
      return "a list";
    case ConfigKind::text:
      return "a text";
    case ConfigKind::integer:
      return "a number";
    case ConfigKind::flag:
      return "true or false";
    case ConfigKind::fraction:
      return "a fraction";
    case ConfigKind::time:
      break;
  }
  return "a date or a time";
}

// Returns the known word that was probably meant. Also recognizes the spelling of a flag or a variable.
std::optional<std::string_view> meant_word(std::string_view typed, const ConfigTable::Words& known) {
  std::string word = absl::AsciiStrToLower(std::string(typed.substr(0, 100)));
  std::replace(word.begin(), word.end(), '_', '-');
  for (const std::string_view prefix : {"--", "syncline-"})
    if (word.starts_with(prefix)) word.erase(0, prefix.size());
  std::optional<std::string_view> best;
  std::size_t least = word.size() < 4 ? 2 : 3;
  for (const std::string_view each : known) {
    const std::size_t distance = typing_distance(word, each);
    if (distance >= least) continue;
    least = distance;
    best = each;
  }
  // Such as "memory" for "memory-mib", or "data-dir" for "data".
  for (const std::string_view each : known)
    if (!best && (each.starts_with(word + "-") || word.starts_with(std::string(each) + "-"))) best = each;
  return best;
}

std::string joined_words(const ConfigTable::Words& words) {
  std::string text;
  for (std::size_t i = 0; i < words.size(); ++i)
    text += fmt::format("{}{}", i == 0 ? "" : i + 1 == words.size() ? " or " : ", ", words[i]);
  return text;
}

}  // namespace

std::size_t typing_distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char letter : from) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i) {
      const std::size_t replaced = diagonal + (letter == to[i - 1] ? 0U : 1U);
      diagonal = std::exchange(row[i], std::min({replaced, row[i] + 1, row[i - 1] + 1}));
    }
  }
  return row.back();
}

struct ConfigTable::Source {
  std::string file;
  std::string bytes;
  bool is_pipe = false;  // Then it has no folder, and can be read only once.
  ConfigValue root;
};

ConfigTable::ConfigTable() : source_(std::make_shared<const Source>()), table_(&source_->root) {}

ConfigTable::ConfigTable(std::shared_ptr<const Source> source, const ConfigValue* table, std::string title)
    : source_(std::move(source)), table_(table), title_(std::move(title)) {}

ConfigTable ConfigTable::read(const std::string& file) {
  return parse(or_refuse(config_bytes_of(file)), file);
}

ConfigTable ConfigTable::parse(std::string_view bytes, const std::string& file) {
  if (bytes.size() > config_bytes_max)
    throw invalid(
        fmt::format("{} is no configuration: it has more than {} MiB", file, config_bytes_max >> 20));
  auto root = parse_toml(bytes);
  if (!root) throw invalid(file + ", " + root.error().detail);
  std::error_code ignored;
  const bool is_pipe = file == "/dev/stdin" || std::filesystem::is_other(file, ignored);
  const auto source =
      std::make_shared<const Source>(Source{file, std::string(bytes), is_pipe, *std::move(root)});
  return {source, &source->root, {}};
}

void ConfigTable::allow_only(const Words& keys) const {
  for (const ConfigValue& child : table_->children) {
    if (std::find(keys.begin(), keys.end(), child.key) != keys.end()) continue;
    const auto meant = meant_word(child.key, keys);
    const std::string advice = meant            ? fmt::format("did you mean \"{}\"?", *meant)
                               : title_.empty() ? "see syncline help serve"
                                                : "it takes " + joined_words(keys);
    throw invalid(fmt::format("{}: there is no option \"{}\"{}: {}", place(child.key),
                              printable(child.key.substr(0, 100)), title_.empty() ? "" : " in " + title_,
                              advice));
  }
}

void ConfigTable::require(const Words& keys) const {
  for (const std::string_view key : keys)
    if (!has(key)) throw wrong(key, title_.empty() ? "is missing" : "is missing in " + title_);
}

std::vector<std::string> ConfigTable::keys() const {
  std::vector<std::string> all;
  all.reserve(table_->children.size());
  for (const ConfigValue& child : table_->children) all.push_back(child.key);
  return all;
}

std::optional<std::string> ConfigTable::text(std::string_view key) const {
  const ConfigValue* const value = find(key, ConfigKind::text, "a text in quotes");
  if (value == nullptr) return std::nullopt;
  return checked_text(key, value->text);
}

std::optional<std::string> ConfigTable::choice(std::string_view key, const Words& words) const {
  auto word = text(key);
  if (!word || std::find(words.begin(), words.end(), *word) != words.end()) return word;
  throw wrong(key, fmt::format("takes {}, not \"{}\"", joined_words(words), word->substr(0, 100)));
}

std::optional<std::string> ConfigTable::path(std::string_view key) const {
  const auto written = text(key);
  if (!written) return std::nullopt;
  return beside_file(key, *written);
}

std::optional<bool> ConfigTable::flag(std::string_view key) const {
  const ConfigValue* const value = find(key, ConfigKind::flag, "true or false without quotes");
  if (value == nullptr) return std::nullopt;
  return value->integer != 0;
}

std::optional<std::int64_t> ConfigTable::number(std::string_view key, std::int64_t min,
                                                std::int64_t max) const {
  const ConfigValue* const value = find(key, ConfigKind::integer, "a whole number without quotes");
  if (value == nullptr) return std::nullopt;
  if (value->integer >= min && value->integer <= max) return value->integer;
  throw wrong(key, fmt::format("takes a number from {} to {}, not {}", min, max, value->integer));
}

std::optional<std::chrono::milliseconds> ConfigTable::duration(std::string_view key) const {
  const ConfigValue* const value = find(key, ConfigKind::text, R"(a duration like "500ms", "5s" or "2m")");
  if (value == nullptr) return std::nullopt;
  return parse_duration(fmt::format("{}: {}", place(key), key), checked_text(key, value->text));
}

std::optional<std::vector<std::string>> ConfigTable::texts(std::string_view key) const {
  constexpr std::string_view wanted = R"(a list of texts, like ["a", "b"])";
  std::vector<std::string> items;
  if (const ConfigValue* const one = find(key); one != nullptr && one->kind == ConfigKind::text) {
    items = absl::StrSplit(checked_text(key, one->text), ',', absl::SkipWhitespace());
    for (std::string& item : items) absl::StripAsciiWhitespace(&item);
    return items;
  }
  const ConfigValue* const list = find(key, ConfigKind::list, wanted);
  if (list == nullptr) return std::nullopt;
  for (const ConfigValue& item : list->children) {
    if (item.kind != ConfigKind::text)
      throw invalid(fmt::format("{}, line {}: {} takes {}, but this item is {}", file(), item.line, key,
                                wanted, config_kind_text(item.kind)));
    items.push_back(checked_text(key, item.text));
  }
  return items;
}

std::vector<std::string> ConfigTable::whole_texts(std::string_view key) const {
  const ConfigValue* const value = find(key);
  if (value == nullptr) return {};
  return value->kind == ConfigKind::text ? std::vector{*text(key)} : *texts(key);
}

std::optional<std::string> ConfigTable::path_or_url(std::string_view key) const {
  return text(key).value_or("").find("://") == std::string::npos ? path(key) : text(key);
}

std::optional<std::vector<std::string>> ConfigTable::paths(std::string_view key) const {
  auto items = texts(key);
  if (!items) return std::nullopt;
  for (std::string& item : *items) item = beside_file(key, item);
  return items;
}

std::optional<ConfigTable> ConfigTable::table(std::string_view key) const {
  std::string title = fmt::format("[{}]", name_of_child(key));
  const ConfigValue* const value = find(key, ConfigKind::table, "a table, written as " + title);
  if (value == nullptr) return std::nullopt;
  return ConfigTable(source_, value, std::move(title));
}

std::vector<ConfigTable> ConfigTable::tables(std::string_view key) const {
  const std::string title = fmt::format("[[{}]]", name_of_child(key));
  const std::string wanted = "tables that each begin with " + title;
  std::vector<ConfigTable> all;
  const ConfigValue* const list = find(key, ConfigKind::list, wanted);
  if (list == nullptr) return all;
  for (const ConfigValue& item : list->children) {
    if (item.kind != ConfigKind::table) throw wrong(key, "takes " + wanted);
    all.push_back(ConfigTable(source_, &item, title));
  }
  return all;
}

const std::string& ConfigTable::file() const { return source_->file; }

bool ConfigTable::file_has_changed() const {
  if (file().empty() || source_->is_pipe) return false;
  const Result<std::string> bytes = config_bytes_of(file());
  return !bytes || *bytes != source_->bytes;
}

std::string ConfigTable::place(std::string_view key) const {
  const ConfigValue* const value = find(key);
  if (value == nullptr && title_.empty()) return file();
  return fmt::format("{}, line {}", file(), (value == nullptr ? table_ : value)->line);
}

Refusal ConfigTable::wrong(std::string_view key, std::string_view why) const {
  return invalid(fmt::format("{}: {} {}", place(key), printable(key), printable(why)));
}

const ConfigValue* ConfigTable::find(std::string_view key) const {
  for (const ConfigValue& child : table_->children)
    if (child.key == key) return &child;
  return nullptr;
}

const ConfigValue* ConfigTable::find(std::string_view key, ConfigKind kind, std::string_view wanted) const {
  const ConfigValue* const value = find(key);
  if (value == nullptr || value->kind == kind) return value;
  throw wrong(key, fmt::format("takes {}, not {}", wanted, config_kind_text(value->kind)));
}

// The system would cut a path or a name at a zero, and so use another one.
std::string ConfigTable::checked_text(std::string_view key, const std::string& text) const {
  if (text.find('\0') != std::string::npos) throw wrong(key, "must not contain the character U+0000");
  return text;
}

std::string ConfigTable::beside_file(std::string_view key, const std::string& path) const {
  if (path.empty()) throw wrong(key, "is empty: write a path, or remove the line");
  if (path == "~" || path.starts_with("~/"))
    throw wrong(key, "begins with ~, which only a shell knows: write the whole path");
  return source_->is_pipe ? path : (std::filesystem::path(file()).parent_path() / path).string();
}

std::string ConfigTable::name_of_child(std::string_view key) const {
  const std::size_t brackets = std::min(title_.find_first_not_of('['), title_.size());
  return title_.substr(brackets, title_.size() - 2 * brackets) + (title_.empty() ? "" : ".") + printable(key);
}

}  // namespace syncline::service
