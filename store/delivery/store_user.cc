#include "store/delivery/store_user.h"

#include <string>

#include "fmt/core.h"
#include "store/commit/aside_heads.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/told_facts.h"

namespace syncline {
namespace {

constexpr std::string_view present_user_fact = "user";

// Only an item that has outlived a change of users has this fact.
std::string item_user_fact(std::uint64_t id) { return fmt::format("item-user/{}", id); }

Result<void> leave_items_with(Engine& engine, std::string_view user) {
  const auto heads = read_aside_heads(engine);
  if (!heads) return tl::unexpected(heads.error());
  for (const AsideHead& head : *heads)
    if (const std::string fact = item_user_fact(head.id); engine.told().find(fact).empty())
      engine.told().set(fact, user);
  return {};
}

}  // namespace

Result<void> note_user(Engine& engine, std::string_view name) {
  const std::string_view former = engine.told().find(present_user_fact);
  const bool is_user = name.starts_with("user:");
  if (!former.empty() && former != name) {
    if (is_user && engine.delivery_desk().has_waiting())
      return failure(
          Errc::denied,
          fmt::format("this store has changes of {} that no hub has, so it can't write as {}: give each "
                      "user a store, or first deliver or drop these changes",
                      former, name));
    if (auto left = leave_items_with(engine, former); !left) return left;
  }
  engine.told().set(present_user_fact, is_user ? name : std::string_view());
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
