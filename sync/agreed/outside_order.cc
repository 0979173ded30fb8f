// Agreed keyspaces without voters: a system such as etcd keeps their order. See store/order.h.
//
// Such a keyspace has one leaf more than what users wrote: the number of decisions that made it. So all
// replicas know which position comes next, whether they read the decisions from that system or got them from
// a peer.
#include <algorithm>

#include "crdt/bytes.h"
#include "fmt/core.h"
#include "sync/agreed/council.h"
#include "sync/names/names.h"
#include "sync/state/id_source.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {
namespace {

std::string decided_leaf() { return leaf_key(Place(), order_type, "decided"); }

std::string count_bytes(std::uint64_t number) {
  std::string bytes;
  put_varint(bytes, number);
  return bytes;
}

}  // namespace

std::optional<Council::Outside> Council::outside(std::string_view name) const {
  const KeyspaceState* const keyspace = engine_.find_keyspace(name);
  if (keyspace == nullptr || !is_agreed(name)) return std::nullopt;
  const auto found = engine_.find(*keyspace, decided_leaf());
  if (!found || !*found) return std::nullopt;
  std::optional<Outside> outside;
  engine_.for_each_live(*keyspace, **found, [&](const LiveDotView& live) {
    outside = {live.dot.actor, ByteReader(live.bytes).varint().value_or(0)};
  });
  return outside;
}

std::string Council::draw_founding(Time now) {
  ActorId common = ids_.draw();
  std::copy(common_actor_mark.begin(), common_actor_mark.end(), common.bytes.begin());
  return std::string(common.view()) + count_bytes(clock_.next_present(now.wall));
}

Result<void> Council::found_outside(std::string_view name, std::string_view founding, Time now) {
  ByteReader in(founding);
  const auto common = ActorId::from(in.take(ActorId::size_bytes).value_or(std::string_view()));
  const auto hlc = in.varint();
  if (!common || !is_common_actor(*common) || !hlc || *hlc >= Hlc::stamp_max || in.left() != 0)
    return failure(Errc::malformed, fmt::format("what should be the beginning of \"{}\" isn't one", name));
  auto keyspace = engine_.open_keyspace(name);
  if (!keyspace) return tl::unexpected(keyspace.error());
  if ((*keyspace)->version() != LocalVersion())
    return failure(Errc::invalid_argument, fmt::format("there is a keyspace \"{}\" already", name));
  clock_.observe(*hlc, now.wall);
  Transaction first = engine_.begin_as(**keyspace, *common, *hlc);
  first.put(first.open(decided_leaf()), 0, count_bytes(0));
  const auto applied = engine_.apply(first, Origin::below);
  return applied ? Result<void>() : tl::unexpected(applied.error());
}

Result<void> Council::apply_outside(std::string_view name, std::string_view bytes, bool is_own, Time now) {
  const auto before = outside(name);
  const auto decision = Decision::from_bytes(bytes);
  if (!before || !decision || decision->hlc >= Hlc::stamp_max)
    return failure(Errc::malformed, fmt::format("what should be decision {} of \"{}\" isn't one",
                                                before ? before->decided + 1 : 0, name));
  clock_.observe(decision->hlc, now.wall);
  Transaction open = engine_.begin_as(*engine_.find_keyspace(name), before->order, decision->hlc);
  open.lift_limits();
  write_rows(open, *decision);
  open.put(open.open(decided_leaf()), 0, count_bytes(before->decided + 1));
  if (open.failed()) return tl::unexpected(*open.scratch_->error);
  const auto applied = engine_.apply(open, is_own ? Origin::below : Origin::elsewhere);
  return applied ? Result<void>() : tl::unexpected(applied.error());
}

}  // namespace syncline
