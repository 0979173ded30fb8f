// One call whose arguments are checked. Handlers read them here, and so need no checks of their own.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "calls/signature.h"
#include "store/core/json/json.h"
#include "store/core/operations/positions.h"
#include "store/grants/grant_request.h"
#include "store/replica.h"

namespace syncline {
class Node;
class Tables;
}  // namespace syncline

namespace syncline::calls {

// What an interface lets a call work on. A part that is set here needs no argument.
struct Target {
  Replica* replica = nullptr;  // May be null if the call names a part that is set.
  std::optional<Keyspace> keyspace{};
  Node* node = nullptr;
  Tables* tables = nullptr;
  std::shared_ptr<void> owner{};  // Keeps the node or the tables.
  // Answers requests about grants with the rights of a caller. Without it, the replica asks as itself.
  std::function<Result<GrantAnswer>(const GrantRequest&)> ask_grants{};
  operations::Positions positions{};  // What the caller counts in texts.
};

class Call {
 public:
  // Adds the defaults, and finds the keyspace. Fails with `invalid_argument` if an argument is missing,
  // unknown or of another kind, and with `closed` if the keyspace isn't open.
  static Result<Call> check(std::string_view name, std::span<const Parameter> parameters, Json arguments,
                            Target target);

  Replica& replica() const { return *target_.replica; }
  Keyspace keyspace() const { return *target_.keyspace; }
  // Like keyspace(), but fails if it is closed or dropped. Use it for calls that can't report that.
  Result<Keyspace> living_keyspace() const;
  Node& node() const { return *target_.node; }
  Tables& tables() const { return *target_.tables; }
  const std::shared_ptr<void>& owner() const { return target_.owner; }
  operations::Positions positions() const { return target_.positions; }
  Result<GrantAnswer> ask_grants(const GrantRequest& request) const;

  std::chrono::milliseconds timeout() const { return duration("timeout_ms"); }
  // Returns this call for later: with another object for its replica, and with the time that is left.
  Call on(Replica& replica, std::chrono::milliseconds timeout) const;

  const Json& json(const char* name) const { return arguments_.at(name); }
  const std::string& text(const char* name) const { return json(name).get_ref<const std::string&>(); }
  Version version(const char* name) const;
  bool flag(const char* name) const { return json(name).get<bool>(); }
  std::uint64_t count(const char* name) const { return json(name).get<std::uint64_t>(); }
  std::int64_t integer(const char* name) const { return json(name).get<std::int64_t>(); }
  std::chrono::milliseconds duration(const char* name) const;

 private:
  Call(Json arguments, Target target) : arguments_(std::move(arguments)), target_(std::move(target)) {}

  Json arguments_;
  Target target_;
};

// Convert between a version and the text that C, Python, Kotlin and HTTP show.
std::string version_to_text(const Version& version);
std::optional<Version> version_from_text(std::string_view text);

}  // namespace syncline::calls
