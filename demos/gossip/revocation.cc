#include "demos/gossip/revocation.h"

#include <fmt/core.h>

namespace gossip {
namespace {

constexpr std::uint64_t orders_at_once = 5;
constexpr std::uint64_t refusals_awaited = 3;

MainLoop::Status make_orders(Peer& device, MainLoop& loop) {
  for (std::uint64_t i = 0; i < orders_at_once; ++i)
    device.channel.send(MessageWriter(MessageKind::order).take());
  return loop.fresh_statuses();
}

MainLoop::Status reload_hubs(MainLoop& loop) {
  for (Peer* const peer : loop.fleet().running())
    if (!peer->is_device) peer->channel.send(MessageWriter(MessageKind::reload).take());
  return loop.fresh_statuses();
}

std::uint64_t refusals_of_hubs(Fleet& fleet) {
  std::uint64_t sum = 0;
  for (const Peer* const peer : fleet.running()) sum += peer->is_device ? 0 : peer->status.refused;
  return sum;
}

// Waits until the hubs have turned the device away, or one of its late orders has arrived.
MainLoop::Status await_attempts(const Peer& device, std::uint64_t allowed, MainLoop& loop) {
  Fleet& fleet = loop.fleet();
  const std::uint64_t before = refusals_of_hubs(fleet);
  const auto ok = loop.wait_until("the revoked device to dial again", [&] {
    return refusals_of_hubs(fleet) >= before + refusals_awaited ||
           !fleet.all_of([&](const Peer& peer) { return &peer == &device || peer.status.orders == allowed; });
  });
  return ok ? loop.fresh_statuses() : ok;
}

void compare_orders(const Peer& device, std::uint64_t allowed, const std::vector<Peer*>& peers,
                    Report& report) {
  const std::size_t differences_before = report.differences.size();
  for (const Peer* const peer : peers) {
    const std::uint64_t expected = peer == &device ? allowed + orders_at_once : allowed;
    if (peer->status.orders == expected) continue;
    report.differences.push_back(fmt::format("peer {} has {} orders of the revoked peer {}, expected {}",
                                             peer->name(), peer->status.orders, device.name(), expected));
  }
  if (report.differences.size() != differences_before) return;
  report.checks.push_back(
      fmt::format("orders of revoked peer {}: {} from before at all {} others, {} from after at none",
                  device.name(), allowed, peers.size() - 1, orders_at_once));
}

}  // namespace

syncline::Result<void> revoke_device(Peer& device, const Credentials& credentials, MainLoop& loop,
                                     Report& report) {
  auto ok = make_orders(device, loop);
  if (!ok) return ok;
  const std::uint64_t allowed = device.status.orders;  // Its store may have more, from an earlier run.
  ok = loop.wait_until("the orders of a device to arrive", [&] {
    return loop.fleet().all_of([&](const Peer& peer) { return peer.status.orders == allowed; });
  });
  if (ok) ok = credentials.revoke(device.number);
  if (ok) ok = reload_hubs(loop);
  if (!ok) return ok;
  device.is_revoked = true;
  loop.event(fmt::format("REVOKE: after {} orders, {} loses all access. It makes {} more", allowed,
                         credentials.name_of(device.number), orders_at_once));
  ok = make_orders(device, loop);
  if (ok) ok = await_attempts(device, allowed, loop);
  if (ok) compare_orders(device, allowed, loop.fleet().running(), report);
  return ok;
}

}  // namespace gossip
