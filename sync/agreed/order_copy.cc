// Begins a new order with the data of one whose voters are lost. sync/agreed/README.md has the rules.
#include <algorithm>
#include <chrono>
#include <utility>

#include "fmt/core.h"
#include "sync/agreed/council.h"
#include "sync/agreed/order_state.h"
#include "sync/names/names.h"
#include "sync/state/id_source.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {
namespace {

// Counters and some other types keep a leaf for each actor, and believe only that actor's dots there.
std::string with_owner(std::string leaf, const ActorId& former, const ActorId& order) {
  std::string from, to;
  append_escaped_prefix(from, former.view());
  append_escaped_prefix(to, order.view());
  for (std::size_t at = 0; (at = leaf.find(from, at)) != std::string::npos; at += to.size())
    leaf.replace(at, from.size(), to);
  return leaf;
}

}  // namespace

bool Council::is_replaced_by(std::string_view name, const Dot& last) const {
  const auto order = order_of(name);
  return order && !order->voters.empty() &&
         replaces_order(last, {order->keyspace->actors()[order->common], order->position});
}

bool Council::was_recovered_with(std::string_view name, const Dot& decision) const {
  const auto order = order_of(name);
  if (!order) return false;
  const auto found = engine_.find(*order->keyspace, origin_leaf());
  if (!found || !*found) return false;
  bool had_it = false;
  engine_.for_each_live(*order->keyspace, **found, [&](const LiveDotView& live) {
    ByteReader origin(live.bytes);
    had_it = origin.take(ActorId::size_bytes) == decision.actor.view() && origin.varint() >= decision.counter;
  });
  return had_it;
}

Result<Decision> Council::copy_order(std::string_view name) const {
  const auto order = order_of(name);
  if (!order) return failure(Errc::no_peer, fmt::format("keyspace \"{}\" isn't here: fetch it first", name));
  Decision copy;
  copy.maker = order->keyspace->actors()[order->common];
  const std::string voters = voters_leaf(), maker = maker_leaf(), origin = origin_leaf();
  const auto read = engine_.scan(*order->keyspace, {}, [&](std::string_view leaf, std::string_view value) {
    // Each decision replaces whole leaves, so a leaf has one live dot.
    if (leaf != voters && leaf != maker && leaf != origin)
      engine_.for_each_live(*order->keyspace, value, [&](const LiveDotView& live) {
        copy.rows.push_back({std::string(leaf), true, live.stamp, std::string(live.bytes)});
      });
    return true;
  });
  if (!read) return tl::unexpected(read.error());
  std::string last(copy.maker.view());
  put_varint(last, order->position);
  copy.rows.insert(std::ranges::upper_bound(copy.rows, origin, {}, &WantedRow::leaf),
                   {origin, true, 0, std::move(last)});
  return copy;
}

std::uint64_t Council::first_position_after(std::uint64_t known, Time now) {
  constexpr std::uint64_t positions_per_millisecond = 1'024;  // JavaScript can count so until the year 2248.
  constexpr std::uint64_t margin = std::uint64_t{1} << 30;    // For a clock that is behind.
  const auto time = static_cast<std::uint64_t>(std::max(now.wall, std::chrono::milliseconds(0)).count());
  return std::max({time * positions_per_millisecond, known + margin, recovered_position_min});
}

Result<void> Council::found_copy(std::string_view name, const Decision& copy, std::uint64_t first, Time now) {
  constexpr std::size_t change_rows_max = 256;
  constexpr std::size_t change_bytes_max = std::size_t{256} << 10;
  const auto keyspace = engine_.open_keyspace(name);
  if (!keyspace) return tl::unexpected(keyspace.error());
  if ((*keyspace)->version() != LocalVersion())
    return failure(Errc::invalid_argument, fmt::format("there is a keyspace \"{}\" already", name));
  const auto self = voter(name, now);
  if (!self) return tl::unexpected(self.error());
  ActorId order = copy.maker;
  while (order == copy.maker) {
    order = ids_.draw();
    std::copy_n(copy.maker.bytes.begin(), lineage_bytes, order.bytes.begin());
  }
  // The dots before `first` count as removed. No log has them, so each peer gets the whole copy in one pass.
  LocalVersion skipped;
  skipped.raise((*keyspace)->actors().intern(order), first - 1);
  (*keyspace)->end_merge(skipped, {}, false);
  for (auto row = copy.rows.begin();;) {
    Transaction open = engine_.begin_as(**keyspace, order, clock_.next_present(now.wall));
    open.lift_limits();
    for (std::size_t rows = 0, bytes = 0;
         row != copy.rows.end() && rows < change_rows_max && bytes < change_bytes_max; ++row, ++rows) {
      open.put(open.open(with_owner(row->leaf, copy.maker, order)), row->stamp, row->payload);
      bytes += row->leaf.size() + row->payload.size();
    }
    const bool is_last = row == copy.rows.end();
    if (is_last) {  // Without these, the order has no position(), which shows that it is incomplete.
      open.put(open.open(voters_leaf()), 0, self->view());
      open.put(open.open(maker_leaf()), 0, self->view());
    }
    if (open.failed()) return tl::unexpected(*open.scratch_->error);
    if (const auto applied = engine_.apply(open, Origin::below); !applied)
      return tl::unexpected(applied.error());
    if (is_last) return {};
  }
}

}  // namespace syncline
