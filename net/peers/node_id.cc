#include "net/peers/node_id.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <system_error>

#include "crdt/error.h"
#include "net/system/system.h"

namespace syncline {
namespace {

constexpr std::size_t store_bytes = NodeId{}.size() / 2;

}  // namespace

NodeId draw_node_id(std::string_view store) {
  const auto known = any_run_on(store);
  SYNCLINE_ASSERT(known);
  NodeId id = *known;
  // Without random numbers from the system, nodes couldn't tell each other apart.
  const int status = os::fill_random(id.data() + store_bytes, id.size() - store_bytes);
  SYNCLINE_ASSERT(status == 0);
  return id;
}

std::string store_of(const NodeId& node) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < store_bytes; ++i) number = number << 8 | node[i];
  return fmt::format("{:016x}", number);
}

std::optional<NodeId> any_run_on(std::string_view store) {
  if (store.size() != 2 * store_bytes) return std::nullopt;
  NodeId id{};
  for (std::size_t i = 0; i < store_bytes; ++i) {
    const char* const digits = store.data() + 2 * i;
    const auto [end, error] = std::from_chars(digits, digits + 2, id[i], 16);
    if (error != std::errc{} || end != digits + 2) return std::nullopt;
  }
  return id;
}

bool on_same_store(const NodeId& a, const NodeId& b) {
  return std::equal(a.begin(), a.begin() + store_bytes, b.begin());
}

}  // namespace syncline
