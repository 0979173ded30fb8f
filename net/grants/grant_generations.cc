#include "net/grants/grant_generations.h"

#include <utility>

#include "fmt/core.h"
#include "net/grants/paused_roles.h"
#include "store/agreed/voter_admin.h"
#include "store/core/keyspaces/keyspace_admin.h"

namespace syncline::granting {
namespace {

constexpr std::string_view copied_from_key = "copied-from";

std::string generation_name(const std::string& first, int number) {
  return fmt::format("{}~{}", first_generation_of(first), number);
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

Result<void> add_generation(Replica& replica, const std::string& first, bool is_restored,
                            std::chrono::milliseconds timeout) {
  const std::string source = newest_generation(replica, first);
  int number = 2;
  while (replica.find_keyspace(generation_name(first, number))) ++number;
  const std::string name = generation_name(first, number);
  if (auto copied = VoterAdmin(replica).recover(source, name); !copied) return copied;
  if (is_restored)
    if (auto paused = pause_roles(replica.keyspace(name), timeout); !paused) return paused;
  const auto marked =
      replica.keyspace(name).agree([&](Update& update) { update.reg(copied_from_key).set(source); }, timeout);
  return marked ? Result<void>() : tl::unexpected(marked.error());
}

}  // namespace syncline::granting
