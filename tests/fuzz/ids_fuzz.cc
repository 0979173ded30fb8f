// Fuzzes the reader of the messages by which replicas ask for spare writers' ids, and give them.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "sync/link/id_message.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

bool read_id_message(std::string_view input) {
  const std::optional<IdMessage> message = IdMessage::parse(input).value_or(std::nullopt);
  if (!message) return false;
  EXPECT_LE(message->keyspaces.size() + message->ids.size(), IdMessage::entries_max);
  for (const SpareId& id : message->ids) EXPECT_TRUE(id.last.counter > 0 && !id.keyspace.empty());
  EXPECT_TRUE(IdMessage::parse(message->body()).value_or(std::nullopt) == message);
  return true;
}

std::string some_id_message(sim::Rng& rng) {
  if (rng.one_in(2)) {
    IdMessage want{.kind = IdMessage::Kind::want};
    if (rng.one_in(2)) want.name = ActorPrefix{{1, 2, 3}};
    want.keyspaces.assign(rng.below(5), "shop");
    return want.body();
  }
  IdMessage gift{.kind = IdMessage::Kind::give, .is_answer = rng.one_in(2)};
  for (std::uint64_t left = rng.below(5); left > 0; --left)
    gift.ids.push_back(
        {"shop", {ActorId::random([&] { return rng.next(); }), 1 + rng.below(300)}, rng.one_in(2)});
  return gift.body();
}

const AddTargets ids_added({{.name = "spare_ids", .run = read_id_message, .seed = some_id_message}});

}  // namespace
}  // namespace syncline::fuzz
