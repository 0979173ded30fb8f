#include "net/grants/grant_generations.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/keyspaces/keyspace_admin.h"

namespace syncline::granting {
namespace {

constexpr std::string_view copied_from_key = "copied-from";

// A register, or a field of a map.
struct CopiedValue {
  std::string key;
  std::optional<std::string> field;
  Value value;
};

std::string generation_name(const std::string& first, int number) {
  return fmt::format("{}~{}", first_generation_of(first), number);
}

Result<std::vector<CopiedValue>> values_to_copy(const Keyspace& grants) {
  std::vector<std::pair<std::string, Type>> keys;
  const Version before = grants.version();
  Result<void> read = grants.for_each_key({}, [&](std::string_view key, Type type) {
    if (key != copied_from_key) keys.emplace_back(key, type);
    return true;
  });
  std::vector<CopiedValue> values;
  for (auto each = keys.begin(); read && each != keys.end(); ++each) {
    const std::string& key = each->first;
    read = grants.read([&](Reader& reader) {
      if (each->second == Type::lww_register)
        if (auto value = reader.reg(key).value()) values.push_back({key, std::nullopt, std::move(*value)});
      if (each->second != Type::lww_map) return;
      reader.map(key).for_each({}, [&](std::string_view field, const Value& value) {
        values.push_back({key, std::string(field), value});
        return true;
      });
    });
  }
  if (!read) return tl::unexpected(read.error());
  if (grants.version() != before) return failure(Errc::aborted, "the grants have just changed: try again");
  return values;
}

void write_copies(std::span<const CopiedValue> values, Update& update) {
  for (const CopiedValue& each : values) {
    if (each.field) update.map(each.key).set(*each.field, each.value);
    if (!each.field) update.reg(each.key).set(each.value);
  }
}

}  // namespace

std::string newest_generation(Replica& replica, const std::string& first) {
  std::string newest = first;
  for (int number = 2;; ++number) {
    std::string name = generation_name(first, number);
    if (!replica.find_keyspace(name) && !KeyspaceAdmin(replica).is_on_hub(name)) return newest;
    // If the key can't be read, an older generation would let removed users in again.
    const auto source = replica.keyspace(name).reg(copied_from_key).value();
    if (!source || *source) newest = std::move(name);
  }
}

Result<void> add_generation(Replica& replica, const std::string& first, std::chrono::milliseconds timeout) {
  constexpr std::size_t change_values_max =
      400;  // Even with the longest names, voters can decide these at once.
  const std::string source = newest_generation(replica, first);
  auto values = values_to_copy(replica.keyspace(source));
  if (!values) return tl::unexpected(values.error());
  values->push_back({std::string(copied_from_key), std::nullopt, source});
  int number = 2;
  while (replica.find_keyspace(generation_name(first, number))) ++number;
  const std::string name = generation_name(first, number);
  if (auto founded = replica.found(name); !founded) return founded;
  Keyspace copy = replica.keyspace(name);
  for (std::span<const CopiedValue> rest = *values; !rest.empty();) {
    const auto part = rest.first(std::min(rest.size(), change_values_max));
    const auto written = copy.agree([&](Update& update) { write_copies(part, update); }, timeout);
    if (!written) return tl::unexpected(written.error());
    rest = rest.subspan(part.size());
  }
  return {};
}

}  // namespace syncline::granting
