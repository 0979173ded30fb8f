// The links between fronts, keepers and hubs. src/core/link.ts calls them, and moves their frames.
#include <algorithm>
#include <chrono>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "bindings/js/module/boundary.h"
#include "store/open/peer_link.h"
#include "store/replica.h"
#include "wire/frame.h"
#include "wire/message.h"

namespace syncline::web {
namespace {

// Between a front and its keeper, bytes cost less than the time to compress them.
SessionSetup near_options() {
  SessionSetup options;
  options.compress = false;
  return options;
}

// JavaScript asks all links for frames after each event, so none needs to wake it.
Replica::Link* open_link(Replica& replica, SessionSetup options) {
  return PeerLink::open(replica, std::move(options), [] {}).release();
}

// As `Arrival` in src/core/link.ts.
enum class Arrival { other, pushes, ticks };

// Ticks and the summaries of the peer's data may stand among pushes.
Arrival arrival_of(std::string_view bytes) {
  Arrival arrival = Arrival::ticks;
  while (bytes.size() >= FrameHeader::size_bytes) {
    const FrameHeader header = read_frame_header(bytes);
    if (header.frame_bytes < FrameHeader::size_bytes || header.frame_bytes > bytes.size()) break;
    if (header.type == static_cast<std::uint8_t>(MessageType::push)) {
      arrival = Arrival::pushes;
    } else if (header.type != static_cast<std::uint8_t>(MessageType::tick) &&
               header.type != FeatureMessage::pace) {
      break;
    }
    bytes.remove_prefix(header.frame_bytes);
  }
  return bytes.empty() ? arrival : Arrival::other;
}

}  // namespace

// Input: the cluster.
SYNCLINE_CALL(link_to_hub) Replica::Link* link_to_hub(Replica* keeper, std::uint32_t idle_ms) {
  SessionSetup options;
  options.cluster = Input().bytes();
  options.idle_interval = std::chrono::milliseconds(idle_ms);
  options.wants_offers = false;
  options.attached = true;
  return open_link(*keeper, std::move(options));
}

// Input: the name that the front's presence gets.
SYNCLINE_CALL(link_to_front)
Replica::Link* link_to_front(Replica* keeper, std::uint32_t slot, bool only_reads) {
  SessionSetup options = near_options();
  options.front = slot;
  options.front_only_reads = only_reads;
  options.ack_delay = {};  // The front waits to hear that its change is saved.
  Replica::Link* const link = open_link(*keeper, std::move(options));
  link->name_peer(std::string(Input().bytes()));
  return link;
}

SYNCLINE_CALL(link_to_keeper) Replica::Link* link_to_keeper(Replica* front) {
  SessionSetup options = near_options();
  options.attached = true;
  return open_link(*front, std::move(options));
}

SYNCLINE_CALL(link_close) void link_close(Replica::Link* link) { delete link; }

// Input: a keyspace. Answer: the loan, and its actor.
SYNCLINE_CALL(link_lend) int link_lend(Replica::Link* link) {
  const auto loan = PeerLink::of(*link).lend(Input().bytes());
  if (loan) answer().bytes(loan->to_bytes()).text(to_string(loan->actor));
  return status(loan);
}

// Input: the peer's bytes. If they are wrong, link_error() tells why. Returns their Arrival.
SYNCLINE_CALL(link_receive) int link_receive(Replica::Link* link) {
  const std::string_view bytes = Input().bytes();
  const bool is_taken = link->receive(bytes).has_value();
  while (with_session(*link, &Session::poll_event)) continue;  // They are for nodes, and would pile up.
  return static_cast<int>(is_taken ? arrival_of(bytes) : Arrival::other);
}

// Does what is due. Returns how many frames there are. Answer: the frames.
SYNCLINE_CALL(link_send) int link_send(const Replica* replica, Replica::Link* link, double bytes_max) {
  if (link->deadline() <= replica->now().monotonic) link->run();
  Output& out = answer();
  int count = 0;
  do {
    const auto frame = link->send();
    if (!frame) break;
    out.bytes(*frame);
    ++count;
  } while (static_cast<double>(out.written().size()) < bytes_max);
  return count;
}

// Returns in how many milliseconds link_send() is due.
SYNCLINE_CALL(link_due_in) double link_due_in(const Replica* replica, const Replica::Link* link) {
  const std::chrono::milliseconds deadline = link->deadline();
  if (deadline == std::chrono::milliseconds::max()) return std::numeric_limits<double>::infinity();
  const std::chrono::milliseconds now = replica->now().monotonic;
  return static_cast<double>((std::max(deadline, now) - now).count());
}

// Fails with the reason if the link has ended.
SYNCLINE_CALL(link_error) int link_error(const Replica::Link* link) {
  const auto error = link->error();
  return error ? fail(*error) : 0;
}

SYNCLINE_CALL(link_is_established) int link_is_established(const Replica::Link* link) {
  return with_session(*link, &Session::established) ? 1 : 0;
}
SYNCLINE_CALL(link_is_in_sync) int link_is_in_sync(const Replica::Link* link) {
  return link->in_sync() ? 1 : 0;
}
SYNCLINE_CALL(link_pace) int link_pace(const Replica::Link* link) {
  return static_cast<int>(with_session(*link, &Session::pace));
}
SYNCLINE_CALL(link_begin_probe) double link_begin_probe(Replica::Link* link) {
  return static_cast<double>(PeerLink::of(*link).begin_probe());
}
SYNCLINE_CALL(link_probe) int link_probe(Replica::Link* link, std::uint32_t number) {
  return PeerLink::of(*link).probe(number) >= number ? 1 : 0;
}
SYNCLINE_CALL(link_tick) void link_tick(Replica::Link* link) { PeerLink::of(*link).tick_now(); }

// Input: a keyspace and a version.
SYNCLINE_CALL(link_peer_has) int link_peer_has(const Replica::Link* link) {
  Input in;
  const std::string_view keyspace = in.bytes();
  const auto version = Version::from_bytes(in.bytes());
  if (!version) return fail(version.error());
  return with_session(*link, &Session::peer_has, keyspace, *version) ? 1 : 0;
}

}  // namespace syncline::web
