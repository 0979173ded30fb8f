#include "store/delivery/store_user.h"

#include <algorithm>
#include <string>

#include "fmt/core.h"
#include "store/core/commit/aside_heads.h"
#include "sync/grants/told_facts.h"

namespace syncline {
namespace {

constexpr std::string_view present_user_fact = "user";

// Only an item that has outlived a change of users under 0.8 or earlier has this fact.
std::string item_user_fact(std::uint64_t id) { return fmt::format("item-user/{}", id); }

bool has_data_of_app(Engine& engine) {
  return std::ranges::any_of(engine.keyspace_names(), [&](const std::string& name) {
    return name != members_keyspace && name != hubs_keyspace && !is_local_keyspace(name) &&
           !engine.version(*engine.find_keyspace(name)).empty();
  });
}

}  // namespace

Result<void> note_user(Engine& engine, std::string_view name) {
  if (!name.starts_with("user:")) return {};
  if (const std::string_view former = engine.told().find(present_user_fact);
      !former.empty() && former != name) {
    const auto items = read_aside_heads(engine);
    if (!items) return tl::unexpected(items.error());
    if (!items->empty() || has_data_of_app(engine))
      return failure(
          Errc::denied,
          fmt::format("this store has data or changes of {}, so it can't serve {}: give each user a store",
                      former, name));
  }
  engine.told().set(present_user_fact, name);
  return {};
}

Result<void> check_item_user(Engine& engine, std::uint64_t id) {
  const std::string_view owner = engine.told().find(item_user_fact(id));
  const std::string_view user = engine.told().find(present_user_fact);
  if (owner.empty() || user.empty() || owner == user) return {};
  return failure(Errc::denied,
                 fmt::format("item {} has changes of {}, so {} can't reapply it: open the store as that user",
                             id, owner, user));
}

}  // namespace syncline
