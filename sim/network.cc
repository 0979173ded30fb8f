#include "sim/network.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace syncline::sim {
namespace {

constexpr Micros for_ever = std::numeric_limits<Micros>::max() / 4;
constexpr Micros resend_first = 200 * millisecond;
constexpr Micros resend_last = 10 * second;
constexpr Micros tail_max = 60 * second;
// Without faults, a link has room for many frames and many bytes, like a socket. Otherwise, a pass with many
// small frames would measure the link instead of the sender.
constexpr std::size_t frames_in_calm = 256;
constexpr std::size_t bytes_in_calm = 256 * 1024;

}  // namespace

Network::Network(Schedule& schedule, Dice& dice, Hosts& hosts, std::uint64_t seed, LinkOptions options)
    : schedule_(schedule), dice_(dice), hosts_(hosts), rng_(seed), options_(options) {}

void Network::add_link(std::uint32_t a, std::uint32_t b) {
  obstacles_.resize(std::max(a, b) + 1);
  const auto link = static_cast<std::uint32_t>(redialling_.size());
  for (std::uint32_t slot = 0; slot < slots; ++slot) {
    Connection& connection = connections_.emplace_back();
    connection.link = link;
    connection.hosts = {a, b};
    connection.narrow = options_.narrow;
  }
  redialling_.push_back(false);
  redial(link);
}

void Network::add_narrow_link(std::uint32_t a, std::uint32_t b, const NarrowLink& narrow) {
  add_link(a, b);
  for (std::uint32_t slot = 1; slot <= slots; ++slot)
    connections_[connections_.size() - slot].narrow = narrow;
}

Network::Connection* Network::find(const Place& place) {
  Connection& connection = connections_[place.connection];
  return connection.up && connection.epoch == place.epoch ? &connection : nullptr;
}

// ---- connections ----

bool Network::is_served(std::uint32_t link) const {
  for (std::uint32_t slot = 0; slot < slots; ++slot)
    if (connections_[link * slots + slot].is_whole()) return true;
  return false;
}

void Network::redial(std::uint32_t link) {
  if (phase_ == Phase::closed || redialling_[link]) return;
  redialling_[link] = true;
  const Micros pause = phase_ == Phase::calm ? 50
                       : rng_.one_in(10)     ? rng_.between(500, 5'000)
                                             : rng_.between(1, 300);
  schedule_.after(pause * millisecond, [this, link] {
    redialling_[link] = false;
    dial(link);
  });
}

void Network::dial(std::uint32_t link) {
  if (phase_ == Phase::closed || is_served(link)) return;
  if (const auto& narrow = connections_[link * slots].narrow;
      narrow && (narrow->bytes_per_second == 0 || narrow->packet_bytes == 0))
    return hosts_.found("NarrowLink::bytes_per_second and packet_bytes must be above 0");
  const auto [a, b] = connections_[link * slots].hosts;
  const bool reachable = hosts_.is_up(a) && hosts_.is_up(b) && wait(a, b) == 0 && wait(b, a) == 0;
  bool opened = false;
  for (std::uint32_t slot = 0; reachable && slot < slots; ++slot) {
    const std::uint32_t c = link * slots + slot;
    if (connections_[c].up) continue;
    if (opened && !dice_.strikes(Fault::twin)) break;
    open(c);
    opened = true;
  }
  if (!opened) return redial(link);
  hosts_.settle(a);
  hosts_.settle(b);
}

void Network::open(std::uint32_t c) {
  Connection& connection = connections_[c];
  connection.up = true;
  for (std::uint32_t s = 0; s < 2; ++s) {
    Side& side = connection.sides[s];
    side = Side();
    side.end = hosts_.connect(connection.hosts[s], connection.hosts[1 - s]);
    side.heard = schedule_.now();
    watch({c, s, connection.epoch});
  }
  if (!connection.narrow || connection.narrow->lifetime == 0) return;
  schedule_.after(connection.narrow->lifetime, [this, place = Place{c, 0, connection.epoch}] {
    if (find(place) != nullptr) cut(place.connection);
  });
}

void Network::cut(std::uint32_t c) {
  Connection& connection = connections_[c];
  if (!connection.up) return;
  connection.up = false;
  ++connection.epoch;
  for (Side& side : connection.sides) {
    side.end.reset();
    side.flights.clear();
    side.bytes = 0;
  }
  redial(connection.link);
}

// Ends the connection on this side only. What it sent still arrives, and the other side notices nothing.
void Network::leave(std::uint32_t c, std::uint32_t s) {
  Connection& connection = connections_[c];
  connection.sides[s].end.reset();
  if (!connection.sides[1 - s].end) return cut(c);
  redial(connection.link);
}

void Network::drop(std::uint32_t host) {
  for (std::uint32_t c = 0; c < connections_.size(); ++c) {
    Connection& connection = connections_[c];
    for (std::uint32_t s = 0; s < 2; ++s) {
      if (!connection.up || connection.hosts[s] != host) continue;
      if (dice_.strikes(Fault::half_open)) {
        leave(c, s);
      } else {
        cut(c);
      }
    }
  }
}

void Network::close() {
  phase_ = Phase::closed;
  for (std::uint32_t c = 0; c < connections_.size(); ++c) cut(c);
}

// Ends the connection if this side receives nothing for too long.
void Network::watch(const Place& place) {
  Connection* const connection = find(place);
  if (connection == nullptr) return;
  const Side& side = connection->sides[place.side];
  if (!side.end) return;
  const std::uint32_t host = connection->hosts[place.side];
  Micros& heard = connection->sides[place.side].heard;
  heard = std::max(heard, std::min(held_until(host), schedule_.now()));
  const Micros due = heard + options_.silence_max;
  if (schedule_.now() < due) return schedule_.after(due - schedule_.now(), [this, place] { watch(place); });
  const auto hosts = connection->hosts;
  ++silenced_;
  cut(place.connection);
  for (const std::uint32_t each : hosts) hosts_.settle(each);
}

// ---- frames ----

void Network::pump(std::uint32_t host) {
  for (std::uint32_t c = 0; c < connections_.size(); ++c)
    for (std::uint32_t s = 0; s < 2; ++s)
      if (connections_[c].up && connections_[c].hosts[s] == host) pump_side(c, s);
}

void Network::pump_side(std::uint32_t c, std::uint32_t s) {
  Side& side = connections_[c].sides[s];
  if (!side.end || wait(connections_[c].hosts[s], connections_[c].hosts[s]) > 0) return;
  const std::optional<NarrowLink>& narrow = connections_[c].narrow;
  const auto has_room = [&] {
    if (narrow) return side.bytes <= narrow->buffer_bytes;
    const std::size_t frames = side.flights.size();
    return frames < options_.window ||
           (phase_ == Phase::calm && (frames < frames_in_calm || side.bytes < bytes_in_calm));
  };
  while (has_room()) {
    auto frame = side.end->send();
    if (!frame) break;
    ++frames_sent_;
    if (narrow) {
      for (std::size_t at = 0; at < frame->size(); at += narrow->packet_bytes)
        send(c, s, frame->substr(at, narrow->packet_bytes));
    } else {
      send(c, s, std::move(*frame));
    }
  }
  arm(c, s);
}

void Network::arm(std::uint32_t c, std::uint32_t s) {
  Connection& connection = connections_[c];
  Side& side = connection.sides[s];
  const auto deadline = side.end->deadline();
  if (deadline == std::chrono::milliseconds::max()) return;
  const Micros now = schedule_.now();
  const Micros due = std::max(hosts_.clock(connection.hosts[s]).due(deadline, now), now + 1);
  if (side.timer > now && side.timer <= due) return;
  side.timer = due;
  const Place place{c, s, connection.epoch};
  schedule_.after(due - now, [this, place, due] { run(place, due); });
}

void Network::run(const Place& place, Micros due) {
  Connection* const connection = find(place);
  if (connection == nullptr) return;
  Side& side = connection->sides[place.side];
  if (!side.end || side.timer != due) return;  // A newer timer is set.
  const std::uint32_t host = connection->hosts[place.side];
  if (const Micros still = wait(host, host); still > 0)
    return schedule_.after(still, [this, place, due] { run(place, due); });
  side.end->run();
  if (side.end->deadline() <= hosts_.clock(host).read(schedule_.now()).monotonic)
    hosts_.found("run() left a deadline in the past, so the caller's loop would spin");
  hosts_.settle(host);
  if (find(place) != nullptr && side.end) arm(place.connection, place.side);
}

void Network::send(std::uint32_t c, std::uint32_t s, std::string frame) {
  Connection& connection = connections_[c];
  Side& side = connection.sides[s];
  bytes_sent_ += frame.size();
  Micros delay = rng_.below(options_.latency_max) + 1;
  for (Micros resend = resend_first; resend <= resend_last && dice_.strikes(Fault::loss); resend *= 2)
    delay += resend;
  if (dice_.strikes(Fault::tail))
    delay += std::min(draw_exponential(dice_.rng(Fault::tail), second), tail_max);
  const Micros now = schedule_.now();
  side.busy_until = std::max(side.busy_until, now);
  if (connection.narrow) {
    side.busy_until += frame.size() * second / connection.narrow->bytes_per_second;
    delay += connection.narrow->delay;
  } else if (options_.bytes_per_second != 0 && phase_ != Phase::calm) {
    side.busy_until += frame.size() * second / options_.bytes_per_second;
  }
  const Micros earliest = side.flights.empty() ? now : side.flights.back().at;
  const Micros at = std::max(earliest, side.busy_until + delay);
  side.bytes += frame.size();
  side.flights.push_back(Flight{at, std::move(frame)});
  const Place place{c, s, connection.epoch};
  schedule_.after(at - now, [this, place] { deliver(place); });
}

// Damages the bytes of a frame. Returns whether the connection must be reset after it.
Network::Damage Network::damage(Side& sender, std::string& bytes) {
  if (dice_.strikes(Fault::corrupt)) {
    Rng& rng = dice_.rng(Fault::corrupt);
    bytes[static_cast<std::size_t>(rng.below(bytes.size()))] ^= static_cast<char>(1 << rng.below(8));
    sender.damaged = true;
  }
  if (bytes.size() > 1 && dice_.strikes(Fault::truncate)) {
    bytes.resize(static_cast<std::size_t>(dice_.rng(Fault::truncate).between(1, bytes.size() - 1)));
    sender.damaged = true;
  }
  if (!dice_.strikes(Fault::tear)) return Damage::none;
  bytes.resize(static_cast<std::size_t>(dice_.rng(Fault::tear).below(bytes.size() + 1)));
  return Damage::reset;
}

void Network::deliver(const Place& place) {
  Connection* const connection = find(place);
  if (connection == nullptr) return;
  const std::uint32_t from = connection->hosts[place.side];
  const std::uint32_t to = connection->hosts[1 - place.side];
  if (const Micros later = wait(from, to); later > 0)
    return schedule_.after(later, [this, place] { deliver(place); });
  Side& sender = connection->sides[place.side];
  Side& receiver = connection->sides[1 - place.side];
  std::string bytes = std::move(sender.flights.front().bytes);
  sender.flights.pop_front();
  sender.bytes -= bytes.size();
  if (!receiver.end) return pump_side(place.connection, place.side);  // Nobody receives it.
  if (dice_.strikes(Fault::cut)) {
    cut(place.connection);
    hosts_.settle(from);
    return hosts_.settle(to);
  }
  const Damage damaged = bytes.empty() ? Damage::none : damage(sender, bytes);
  ++frames_;
  receiver.heard = schedule_.now();
  // A replica's first frame names its release. Only its size counts, so that two releases can run alike.
  const bool is_first = !std::exchange(receiver.has_received, true);
  trace_ = mix(trace_, (is_first ? bytes.size() : hash_bytes(bytes)) + schedule_.now());
  const auto taken = receiver.end->receive(bytes);
  if (!taken) hosts_.refused(to, from, taken.error(), sender.damaged);
  if (!taken || damaged == Damage::reset) cut(place.connection);
  hosts_.settle(to);
  if (find(place) == nullptr) return hosts_.settle(from);
  if (sender.end) pump_side(place.connection, place.side);
}

// ---- obstacles ----

Micros Network::wait(std::uint32_t from, std::uint32_t to) const {
  const Micros now = schedule_.now();
  const Micros until = obstacles_.blocked_until(from, to);
  return until > now ? until - now : 0;
}

void Network::hold(std::uint32_t host, Micros length) { obstacles_.hold(host, schedule_.now() + length); }

void Network::jump(Micros length) {
  schedule_.jump(length);
  for (Connection& connection : connections_)
    for (Side& side : connection.sides) side.heard += length;
}

// Blocks the machines that `apart` separates, for a while. In half of the cases, it also resets their
// connections.
void Network::block_all(Fault fault, absl::FunctionRef<bool(std::uint32_t, std::uint32_t)> apart) {
  Rng& rng = dice_.rng(fault);
  const Micros until = schedule_.now() + rng.between(100, 20'000) * millisecond;
  for (std::uint32_t from = 0; from < obstacles_.hosts(); ++from)
    for (std::uint32_t to = 0; to < obstacles_.hosts(); ++to)
      if (from != to && apart(from, to)) obstacles_.block(from, to, until);
  if (rng.one_in(2)) return;
  for (std::uint32_t c = 0; c < connections_.size(); ++c) {
    const auto [a, b] = connections_[c].hosts;
    if (apart(a, b) || apart(b, a)) cut(c);
  }
}

void Network::flap() {
  Rng& rng = dice_.rng(Fault::flap);
  const auto link = static_cast<std::uint32_t>(rng.below(redialling_.size()));
  Micros after = 0;
  for (std::uint64_t n = rng.between(3, 10); n != 0; --n) {
    after += rng.between(20, 600) * millisecond;
    schedule_.after(after, [this, link] {
      if (phase_ != Phase::faults) return;
      for (std::uint32_t slot = 0; slot < slots; ++slot) cut(link * slots + slot);
    });
  }
}

void Network::disturb() {
  if (connections_.empty()) return;
  if (dice_.strikes(Fault::partition)) {
    const std::uint64_t half = dice_.rng(Fault::partition).next();
    block_all(Fault::partition, [half](std::uint32_t a, std::uint32_t b) {
      return ((half >> a % 64 ^ half >> b % 64) & 1) != 0;
    });
  }
  if (dice_.strikes(Fault::isolate)) {
    const auto alone = static_cast<std::uint32_t>(dice_.rng(Fault::isolate).below(obstacles_.hosts()));
    block_all(Fault::isolate, [alone](std::uint32_t a, std::uint32_t b) { return a == alone || b == alone; });
  }
  if (dice_.strikes(Fault::one_way)) {
    Rng& rng = dice_.rng(Fault::one_way);
    const auto link = static_cast<std::uint32_t>(rng.below(redialling_.size()));
    auto [from, to] = connections_[link * slots].hosts;
    if (rng.one_in(2)) std::swap(from, to);
    obstacles_.block(from, to, schedule_.now() + rng.between(100, 20'000) * millisecond);
  }
  if (dice_.strikes(Fault::flap)) flap();
}

// Returns whether everything on its way will arrive soon.
bool Network::is_sound(const Connection& connection) const {
  if (!connection.is_whole()) return false;
  const Micros now = schedule_.now();
  for (const Side& side : connection.sides) {
    // After damage, the receiver may wait for the rest of a frame that will never come.
    if (side.damaged) return false;
    if (side.flights.empty()) continue;
    if (side.flights.front().at < now || side.flights.back().at > now + options_.latency_max) return false;
  }
  return true;
}

void Network::heal() {
  phase_ = Phase::calm;
  obstacles_.clear();
  for (std::uint32_t c = 0; c < connections_.size(); ++c)
    if (!is_sound(connections_[c])) cut(c);
}

void Network::dial_all() {
  for (std::uint32_t link = 0; link < redialling_.size(); ++link) dial(link);
}

void Network::cut_off(std::uint32_t host) {
  for (std::uint32_t other = 0; other < obstacles_.hosts(); ++other) {
    if (other == host) continue;
    obstacles_.block(host, other, for_ever);
    obstacles_.block(other, host, for_ever);
  }
  for (std::uint32_t c = 0; c < connections_.size(); ++c) {
    const auto& ends = connections_[c].hosts;
    if (ends[0] == host || ends[1] == host) cut(c);
  }
}

// ---- queries ----

void Network::for_each_end(absl::FunctionRef<void(std::uint32_t, std::uint32_t, End&)> fn) {
  for (Connection& connection : connections_) {
    if (!connection.is_whole()) continue;
    for (std::uint32_t s = 0; s < 2; ++s)
      fn(connection.hosts[s], connection.hosts[1 - s], *connection.sides[s].end);
  }
}

bool Network::lacks_connection(std::uint32_t a, std::uint32_t b) const {
  bool linked = false;
  for (const Connection& connection : connections_) {
    const auto& [x, y] = connection.hosts;
    if (!((x == a && y == b) || (x == b && y == a))) continue;
    linked = true;
    if (connection.is_whole()) return false;
  }
  return linked;
}

}  // namespace syncline::sim
