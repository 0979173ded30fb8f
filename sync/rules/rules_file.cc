#include "sync/rules/rules_file.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "crdt/document/pointer.h"
#include "fmt/core.h"
#include "sync/names/names.h"
#include "sync/rules/schema.h"

namespace syncline {
namespace {

tl::unexpected<Error> wrong_rule(const document::JsonNode& member, std::string_view why) {
  return failure(Errc::invalid_argument, fmt::format("\"{}\": {}", member.name(), why));
}

std::optional<std::chrono::seconds> parse_lifetime(std::string_view text) {
  std::uint32_t number = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string_view unit(read.ptr, text.data() + text.size());
  const std::int64_t factor = unit == "s"   ? 1
                              : unit == "m" ? 60
                              : unit == "h" ? 3'600
                              : unit == "d" ? 86'400
                                            : 0;
  if (read.ec != std::errc() || factor == 0) return std::nullopt;
  return std::chrono::seconds(number * factor);
}

Result<ExpiryRule> parse_expiry_rule(const NamePattern& keyspaces, const document::JsonNode& json) {
  const auto keys = NamePattern::parse(json.name());
  if (!keys) return wrong_rule(json, keys.error().detail);
  const document::JsonNode* const given = json.is_object() && json.children().size() == 1
                                              ? json.member(keys->has_time() ? "after" : "at")
                                              : nullptr;
  if (given == nullptr || given->kind() != document::JsonKind::string)
    return wrong_rule(json, R"(a pattern with {time} takes {"after": "2m"}, and any other {"at": "/until"})");
  const std::string text = given->string();
  if (keys->has_time()) {
    if (const auto after = parse_lifetime(text)) return ExpiryRule{keyspaces, *keys, {}, *after};
    return wrong_rule(json,
                      fmt::format(R"("after" takes a duration like 30s, 2m, 1h or 7d, not "{}")", text));
  }
  if (!text.empty() && document::parse_pointer(text)) return ExpiryRule{keyspaces, *keys, text};
  return wrong_rule(json, fmt::format(R"("at" takes a JSON Pointer like "/until", not "{}")", text));
}

tl::unexpected<Error> too_many_rules() {
  return failure(Errc::too_large,
                 fmt::format("there are more than {} rules: use patterns", RulesFile::rules_max));
}

Result<void> read_key_part(const document::JsonNode& part, KeyRule& rule) {
  if (part.name() == "schema") {
    auto schema = rules::Schema::parse(part);
    if (!schema) return wrong_rule(part, schema.error().detail);
    rule.schema = *std::move(schema);
    return {};
  }
  if (part.name() != "write" && part.name() != "remove")
    return wrong_rule(part, R"(use "write", "remove" or "schema")");
  std::vector<std::string>& roles = part.name() == "write" ? rule.writers : rule.removers;
  for (const document::JsonNode& role : part.children())
    if (role.kind() == document::JsonKind::string) roles.push_back(role.string());
  if (part.is_array() && roles.size() == part.children().size()) return {};
  return wrong_rule(part, R"(give a list of roles, or ["*"] for each writer)");
}

Result<void> read_key_rules(const document::JsonNode& json, RulesSection& section) {
  section.keys_json = json.text();
  for (const document::JsonNode& each : json.children()) {
    const auto keys = NamePattern::parse(each.name());
    if (!keys) return wrong_rule(each, keys.error().detail);
    if (keys->has_owner()) return wrong_rule(each, "{owner} belongs to keyspaces: in a key, write {user}");
    if (!each.is_object()) return wrong_rule(each, R"(a key takes an object like {"write": ["*"]})");
    section.keys.push_back({*keys});
    for (const document::JsonNode& part : each.children())
      if (const auto read = read_key_part(part, section.keys.back()); !read)
        return wrong_rule(each, read.error().detail);
  }
  return {};
}

Result<void> read_sealed(const document::JsonNode& json, RulesSection& section) {
  constexpr std::string_view form = R"(give a list of patterns that end with a star, like ["log/{user}/*"])";
  if (!json.is_array()) return wrong_rule(json, form);
  section.sealed_json = json.text();
  for (const document::JsonNode& each : json.children()) {
    if (each.kind() != document::JsonKind::string) return wrong_rule(json, form);
    const auto keys = NamePattern::parse(each.string());
    if (!keys) return wrong_rule(json, keys.error().detail);
    if (!keys->has_star()) return wrong_rule(json, form);
    section.sealed.push_back(*keys);
  }
  return {};
}

Result<void> read_role(const document::JsonNode& json, RulesSection& section) {
  const std::string name(json.name());
  const bool has_control =
      std::ranges::any_of(name, [](char c) { return static_cast<unsigned char>(c) < ' '; });
  if (name.empty() || name.size() > RulesFile::role_bytes_max || has_control || name == "*" || name == "none")
    return wrong_rule(json, R"(a role has a name of 1 to 64 bytes, other than "*" and "none")");
  if (json.text() == R"("read")") section.roles[name] = RoleRight::read;
  if (json.text() == R"("write")") section.roles[name] = RoleRight::write;
  if (json.text() == R"("manage")") section.roles[name] = RoleRight::manage;
  if (section.roles.contains(name)) return {};
  return wrong_rule(json, R"(a role may "read", "write" or "manage")");
}

// Reads the parts of a section that only hubs need.
Result<void> read_roles_and_expiry(const document::JsonNode& json, RulesSection& section) {
  constexpr std::string_view form =
      R"(a keyspace takes the objects "roles", "keys" and "expire", and "sealed")";
  if (is_agreed(json.name()))
    return failure(Errc::invalid_argument,
                   "an agreed keyspace takes no rules: let only the app's server write there, and use leases "
                   "for keys that end");
  if (!may_have_rules(json.name()))
    return failure(Errc::invalid_argument, "this name is reserved: choose another");
  if (!json.is_object()) return failure(Errc::invalid_argument, std::string(form));
  for (const document::JsonNode& part : json.children()) {
    if (part.name() == "sealed") continue;
    if (!part.is_object() || (part.name() != "roles" && part.name() != "keys" && part.name() != "expire"))
      return failure(Errc::invalid_argument, fmt::format("\"{}\" is wrong: {}", part.name(), form));
    for (const document::JsonNode& each : part.children()) {
      if (part.name() == "roles") {
        if (auto read = read_role(each, section); !read) return read;
      } else if (part.name() == "expire") {
        auto rule = parse_expiry_rule(section.keyspaces, each);
        if (!rule) return tl::unexpected(rule.error());
        section.expire.push_back(*std::move(rule));
      }
    }
  }
  return {};
}

// A misspelled role would hold up the work of its users.
Result<void> check_role_names(std::span<const RulesSection> sections) {
  std::set<std::string_view> known = {"*"};
  for (const RulesSection& section : sections) {
    if (section.keyspaces.has_owner()) known.insert(owner_role);
    for (const auto& role : section.roles) known.insert(role.first);
  }
  for (const RulesSection& section : sections)
    for (const KeyRule& rule : section.keys)
      for (const std::vector<std::string>* const roles : {&rule.writers, &rule.removers})
        for (const std::string& role : *roles)
          if (!known.contains(role))
            return failure(Errc::invalid_argument,
                           fmt::format(R"("{}": "{}": there is no role "{}": add it to "roles")",
                                       section.keyspaces.text(), rule.keys.text(), role));
  return {};
}

// Returns the first placeholder of a key's pattern that has no meaning, or an empty text.
std::string_view unknown_placeholder_in(std::string_view pattern) {
  constexpr std::string_view known[] = {"{user}", "{sub}", "{/sub}", "{time}", "{any}"};
  for (std::size_t open = pattern.find('{'); open != pattern.npos; open = pattern.find('{', open + 1)) {
    const std::string_view word = pattern.substr(open, pattern.find('}', open) - open + 1);
    if (std::ranges::count(known, word) == 0) return word;
  }
  return {};
}

// A word such as {user_id} seems to narrow a right, but would match any text.
Result<void> check_key_placeholders(std::span<const RulesSection> sections) {
  for (const RulesSection& section : sections) {
    std::vector<NamePattern> patterns = section.sealed;
    for (const KeyRule& rule : section.keys)
      if (!rule.writers.empty() || !rule.removers.empty()) patterns.push_back(rule.keys);
    for (const NamePattern& keys : patterns) {
      const std::string_view word = unknown_placeholder_in(keys.text());
      if (word.empty()) continue;
      return failure(Errc::invalid_argument,
                     fmt::format(R"("{}": "{}": {} would match the keys of all users: write {{user}} for )"
                                 "the writer's id, or {{any}} for any text",
                                 section.keyspaces.text(), keys.text(), word));
    }
  }
  return {};
}

// Returns whether `wide` matches all that `narrow` does, and for the same users. The text of a pattern stands
// for its names.
bool includes_pattern(const NamePattern& wide, const NamePattern& narrow) {
  const std::string_view text = wide.text();
  if (!wide.has_star() && narrow.has_star()) return false;
  if (wide.has_star() && narrow.text().starts_with(text.substr(0, text.size() - 1))) return true;
  const auto parts = wide.match(narrow.text());
  return parts && (!wide.has_user() || parts->user == "{user}");
}

bool gives_all_rights_of(const KeyRule& rule, const KeyRule& other) {
  const auto lists = [](const std::vector<std::string>& roles, const std::string& role) {
    return std::ranges::count(roles, role) + std::ranges::count(roles, std::string_view("*")) > 0;
  };
  const auto writes = [&](const std::string& role) { return lists(rule.writers, role); };
  const auto removes = [&](const std::string& role) { return writes(role) || lists(rule.removers, role); };
  return std::ranges::all_of(other.writers, writes) && std::ranges::all_of(other.removers, removes);
}

// Returns whether `narrow` seems to restrict keys for which `wide` gives more.
bool is_overruled(const KeyRule& narrow, const KeyRule& wide) {
  const bool names_roles = !narrow.writers.empty() || !narrow.removers.empty();
  if (narrow.schema && !names_roles) return false;
  if (!includes_pattern(wide.keys, narrow.keys) || !gives_all_rights_of(wide, narrow)) return false;
  return !gives_all_rights_of(narrow, wide) ||
         (names_roles && narrow.keys.has_user() && !wide.keys.has_user());
}

// Rights add up, so a narrow rule can't take away what a wide one gives.
Result<void> check_narrow_rules(std::span<const RulesSection> sections) {
  std::vector<std::pair<const NamePattern*, const KeyRule*>> all;
  for (const RulesSection& section : sections)
    for (const KeyRule& rule : section.keys) all.emplace_back(&section.keyspaces, &rule);
  for (const auto& [keyspaces, narrow] : all)
    for (const auto& [wide_keyspaces, wide] : all)
      if (includes_pattern(*wide_keyspaces, *keyspaces) && is_overruled(*narrow, *wide))
        return failure(
            Errc::invalid_argument,
            fmt::format(R"("{}": "{}": this restricts no writer, because "{}" in "{}" gives more, and )"
                        "rights add up: replace that pattern by narrower ones",
                        keyspaces->text(), narrow->keys.text(), wide->keys.text(), wide_keyspaces->text()));
  return {};
}

}  // namespace

bool may_have_rules(std::string_view keyspace) {
  return !is_agreed(keyspace) && !has_votes(keyspace) && !keyspace.starts_with("syncline.");
}

Result<std::shared_ptr<RulesFile>> RulesFile::read_sections(std::string_view json) {
  if (json.size() > bytes_max)
    return failure(Errc::too_large, "the rules have more than 1 MiB: use patterns");
  auto tree = document::JsonTree::parse(json, {.levels_max = levels_max});
  if (!tree) return tl::unexpected(tree.error());
  if (!tree->root().is_object())
    return failure(Errc::invalid_argument, "the rules must be an object with a member for each keyspace");
  auto file = std::make_shared<RulesFile>(RulesFile(*std::move(tree)));
  std::size_t count = 0;
  for (const document::JsonNode& each : file->tree_.root().children()) {
    const auto keyspaces = NamePattern::parse(each.name());
    if (!keyspaces) return wrong_rule(each, keyspaces.error().detail);
    file->sections_.push_back({*keyspaces});
    if (const document::JsonNode* const sealed = each.is_object() ? each.member("sealed") : nullptr) {
      count += sealed->children().size();
      if (count > rules_max) return too_many_rules();
      if (const auto read = read_sealed(*sealed, file->sections_.back()); !read)
        return wrong_rule(each, read.error().detail);
    }
    const document::JsonNode* const keys = each.is_object() ? each.member("keys") : nullptr;
    if (keys == nullptr || !keys->is_object()) continue;
    count += keys->children().size();
    if (count > rules_max) return too_many_rules();
    if (const auto read = read_key_rules(*keys, file->sections_.back()); !read)
      return wrong_rule(each, read.error().detail);
  }
  return file;
}

Result<std::shared_ptr<const RulesFile>> RulesFile::parse_keys(std::string_view json) {
  return read_sections(json);
}

Result<std::shared_ptr<const RulesFile>> RulesFile::parse(std::string_view json) {
  const auto file = read_sections(json);
  if (!file) return tl::unexpected(file.error());
  auto section = (*file)->sections_.begin();
  std::size_t count = 0;
  for (const document::JsonNode& each : (*file)->tree_.root().children()) {
    const document::JsonNode* const expire = each.is_object() ? each.member("expire") : nullptr;
    if (expire != nullptr) count += expire->children().size();
    if (count > rules_max) return too_many_rules();
    if (const auto read = read_roles_and_expiry(each, *section++); !read)
      return wrong_rule(each, read.error().detail);
  }
  for (const auto check : {check_role_names, check_key_placeholders, check_narrow_rules})
    if (const auto checked = check((*file)->sections_); !checked) return tl::unexpected(checked.error());
  return std::shared_ptr<const RulesFile>(*file);
}

bool RulesFile::has_roles(std::string_view keyspace) const {
  return std::ranges::any_of(
      sections_, [&](const RulesSection& each) { return !each.roles.empty() && each.covers(keyspace); });
}

bool RulesFile::has_keys(std::string_view keyspace) const {
  return std::ranges::any_of(
      sections_, [&](const RulesSection& each) { return each.binds_writers() && each.covers(keyspace); });
}

std::optional<RoleRight> RulesFile::right_of(std::string_view keyspace, std::string_view role) const {
  std::optional<RoleRight> greatest;
  for (const RulesSection& section : sections_)
    if (const auto found = section.roles.find(role); found != section.roles.end() && section.covers(keyspace))
      greatest = std::max(greatest.value_or(RoleRight::read), found->second);
  return greatest;
}

std::string_view RulesFile::owner_of(std::string_view keyspace) const {
  const NamePattern* best = nullptr;
  for (const RulesSection& section : sections_)
    if (section.keyspaces.has_owner() && section.covers(keyspace) &&
        (best == nullptr || section.keyspaces.precision() > best->precision()))
      best = &section.keyspaces;
  return best != nullptr ? best->match(keyspace)->owner : std::string_view();
}

}  // namespace syncline
