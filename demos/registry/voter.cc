#include "demos/registry/voter.h"

#include <fmt/core.h>
#include <syncline/net.h>

#include <chrono>
#include <fstream>
#include <random>
#include <thread>
#include <vector>

namespace registry {
namespace {

using namespace std::chrono_literals;
using namespace syncline;

// Makes this process a voter. The first one creates the keyspace, and names all voters once they are known.
bool join_voters(Replica& replica, std::size_t number) {
  Keyspace shared = replica.keyspace(setup);
  if (number == 0 && replica.voters(names).empty() && !replica.found(names)) return false;
  const auto id = replica.voter_id(names);
  if (!id || !shared.update([&](Update& tx) { tx.set("voters").insert(Blob{std::string(id->view())}); }))
    return false;
  if (number != 0 || replica.voters(names).size() == voters) return true;
  const auto all_known = [](Reader& reader) { return reader.set("voters").size() == voters; };
  if (!shared.wait_until(all_known, 30s)) return false;
  std::vector<ActorId> ids;
  const auto known = shared.set("voters").elements();
  for (const Value& each : *known) ids.push_back(*ActorId::from(each.blob()->bytes));
  const auto done = replica.set_voters(names, ids, 30s);
  if (!done) fmt::print(stderr, "the voters can't be named: {}\n", to_string(done.error()));
  return done.has_value();
}

// Gives a free name to this voter, and the next order number to the name. Returns the number, or 0 if the
// name was taken.
Result<std::int64_t> take(Keyspace& registry, const std::string& name, const std::string& owner) {
  std::int64_t number = 0;
  const auto agreed = registry.agree(
      [&](Update& tx) {
        number = 0;
        if (tx.reg("name/" + name).value()) return;
        const auto last = tx.reg("last order").value();
        number = last ? *last->integer() + 1 : 1;
        tx.reg("name/" + name).set(owner);
        tx.reg(fmt::format("order/{}", number)).set(name);
        tx.reg("last order").set(number);
      },
      2s);
  if (!agreed) return tl::unexpected(agreed.error());
  return number;
}

}  // namespace

int run_voter(std::size_t number, const std::string& folder, const std::string& address) {
  auto replica = Replica::open({.path = fmt::format("{}/voter{}.db", folder, number)});
  if (!replica) return fmt::print(stderr, "{}\n", to_string(replica.error())), 1;
  Keyspace registry = replica->keyspace(names);
  Keyspace shared = replica->keyspace(setup);
  auto node = Node::start(*replica, {.cluster = cluster, .listen = "127.0.0.1:0", .join = {address}});
  if (!node) return fmt::print(stderr, "{}\n", to_string(node.error())), 1;
  if (!join_voters(*replica, number)) return 1;
  static_cast<void>(
      shared.wait_until([](Reader& reader) { return reader.reg("started").value().has_value(); }, 60s));

  // What this voter was promised goes to a file of its own, which the observer compares at the end.
  std::ofstream receipts(fmt::format("{}/receipts{}", folder, number), std::ios::app);
  const std::string owner = fmt::format("voter {}", number);
  std::mt19937 random(std::random_device{}());
  while (!shared.reg("stopped").value().value_or(std::nullopt)) {
    const std::string name = fmt::format("user{}", random() % 1'000'000);
    const auto order = take(registry, name, owner);
    if (order && *order > 0) receipts << *order << ' ' << name << std::endl;
  }
  // The last calls of the others still need this voter.
  for (;; std::this_thread::sleep_for(100ms)) {
    const Value digest = digest_of(registry);
    if (!shared.update([&](Update& tx) { tx.reg(fmt::format("digest/{}", number)).set(digest); })) return 1;
  }
}

std::string digest_of(const Keyspace& keyspace) {
  const Digest digest = keyspace.digests().state;
  return fmt::format("{:016x}{:016x}", digest.high, digest.low);
}

}  // namespace registry
