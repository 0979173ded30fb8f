#include "calls/call.h"

#include <absl/strings/escaping.h>
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "store/core/async/shared_replica.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/grants/replica_grants.h"

namespace syncline::calls {
namespace {

constexpr std::size_t quoted_bytes_max = 200;

bool is_count_up_to(const Json& json, std::uint64_t most) {
  return json.is_number_integer() && (json.is_number_unsigned() || json.get<std::int64_t>() >= 0) &&
         json.get<std::uint64_t>() <= most;
}

// Bytes that aren't UTF-8 come in the form of value_to_json().
bool make_text(Json& json) {
  if (!json.is_object()) return json.is_string();
  const Value value = value_from(json).value_or(Value());
  if (const auto bytes = value.text()) json = std::string(*bytes);
  return json.is_string();
}

// Returns what the argument should be instead, or null if it fits.
const char* expectation(const Parameter& parameter, Json& json) {
  switch (parameter.takes) {
    case Takes::keyspace:
    case Takes::text:
      return make_text(json) ? nullptr : "a string";
    case Takes::version:
      if (json.is_string() && json.get_ref<const std::string&>().empty() && !parameter.fallback.empty())
        return nullptr;
      return json.is_string() && version_from_text(json.get<std::string>())
                 ? nullptr
                 : "a version from a write, a digest or a watcher";
    case Takes::flag:
      return json.is_boolean() ? nullptr : "true or false";
    case Takes::timeout:
      return is_count_up_to(json, UINT32_MAX) ? nullptr : "an integer from 0 to 2^32 - 1";
    case Takes::count:
      return is_count_up_to(json, UINT64_MAX) ? nullptr : "an integer from 0 on";
    case Takes::integer:
      return json.is_number_integer() && (!json.is_number_unsigned() || is_count_up_to(json, INT64_MAX))
                 ? nullptr
                 : "an integer of 64 bits";
    case Takes::node:
    case Takes::tables:
      return "the id of a part of this replica";
    case Takes::json:
      break;
  }
  return nullptr;
}

bool is_in(const Target& target, Takes takes) {
  return (takes == Takes::keyspace && target.keyspace) || (takes == Takes::node && target.node != nullptr) ||
         (takes == Takes::tables && target.tables != nullptr);
}

Result<Keyspace> find_open(Replica& replica, const std::string& name) {
  const SharedReplica shared(replica);
  if (auto found = shared.known_keyspace(name)) return *std::move(found);
  if (auto why = shared.ended()) return tl::unexpected(*std::move(why));
  return failure(Errc::closed, fmt::format("there is no keyspace \"{}\" here: open it first",
                                           name.substr(0, quoted_bytes_max)));
}

Error unknown_argument(std::string_view call, std::span<const Parameter> parameters,
                       const std::string& name) {
  std::string known;
  for (const Parameter& each : parameters) known.append(known.empty() ? "" : ", ").append(each.name);
  return {Errc::invalid_argument,
          fmt::format("{} has no argument `{}`: it takes {}", call, name.substr(0, quoted_bytes_max),
                      known.empty() ? "none" : known)};
}

}  // namespace

Result<Call> Call::check(std::string_view name, std::span<const Parameter> parameters, Json arguments,
                         Target target) {
  if (!arguments.is_object())
    return failure(Errc::invalid_argument, fmt::format("the arguments of {} must be a JSON object", name));
  for (auto given = arguments.begin(); given != arguments.end(); ++given) {
    if (std::ranges::find(parameters, given.key(), &Parameter::name) == parameters.end())
      return tl::unexpected(unknown_argument(name, parameters, given.key()));
  }
  const std::string* keyspace = nullptr;
  for (const Parameter& each : parameters) {
    if (is_in(target, each.takes)) continue;
    const std::string key(each.name);
    if (!arguments.contains(key) && each.fallback.empty())
      return failure(Errc::invalid_argument, fmt::format("{} needs the argument `{}`", name, key));
    if (!arguments.contains(key)) arguments[key] = Json::parse(each.fallback);
    Json& given = arguments[key];
    if (const char* const expected = expectation(each, given)) {
      const std::string shown = given.is_structured() ? given.type_name() : dump_json(given);
      return failure(Errc::invalid_argument,
                     fmt::format("can't use {} for `{}` of {}: pass {}", shown.substr(0, quoted_bytes_max),
                                 key, name, expected));
    }
    if (each.takes == Takes::keyspace) keyspace = given.get_ptr<const std::string*>();
  }
  if (keyspace != nullptr) {
    Result<Keyspace> found = find_open(*target.replica, *keyspace);
    if (!found) return tl::unexpected(found.error());
    target.keyspace = *std::move(found);
  }
  return Call(std::move(arguments), std::move(target));
}

Result<Keyspace> Call::living_keyspace() const {
  return KeyspaceAdmin::check_open(*target_.keyspace).map([this] { return keyspace(); });
}

Result<GrantAnswer> Call::ask_grants(const GrantRequest& request) const {
  if (target_.ask_grants) return target_.ask_grants(request);
  return ReplicaGrants(Grants(replica(), timeout())).ask(request);
}

Call Call::on(Replica& replica, std::chrono::milliseconds timeout) const {
  Call later = *this;
  later.target_.replica = &replica;
  later.arguments_["timeout_ms"] = timeout.count();
  return later;
}

Version Call::version(const char* name) const { return version_from_text(text(name)).value_or(Version()); }

std::chrono::milliseconds Call::duration(const char* name) const {
  return std::chrono::milliseconds(
      static_cast<std::int64_t>(std::min<std::uint64_t>(count(name), INT64_MAX)));
}

std::string version_to_text(const Version& version) { return absl::WebSafeBase64Escape(version.to_bytes()); }

std::optional<Version> version_from_text(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(std::string(text), &bytes)) return std::nullopt;
  auto version = Version::from_bytes(bytes);
  return version ? std::optional(*std::move(version)) : std::nullopt;
}

}  // namespace syncline::calls
