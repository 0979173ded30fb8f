// A simulated network: links between machines, connections over these links, and their faults.
//
// A connection is a reliable stream in both directions, like TCP. Bytes arrive completely and in order, or
// the connection ends. Faults delay, damage and end connections. Only `corrupt` and `truncate` change the
// stream without ending it. The receiver's checksums must detect that.
#pragma once

#include <absl/functional/function_ref.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "clock.h"
#include "faults.h"
#include "obstacles.h"
#include "rng.h"
#include "schedule.h"

namespace syncline::sim {

// One machine's end of a connection.
class End {
 public:
  virtual ~End() = default;
  // Takes bytes from the stream: any number of frames, or parts of one. On error the connection ends.
  virtual Result<void> receive(std::string_view bytes) = 0;
  // Returns the next frame for the peer, or nothing. The network calls it while the link has room.
  virtual std::optional<std::string> send() = 0;
  // Does the work that is due.
  virtual void run() = 0;
  // Returns when run() is due next, in the machine's monotonic time. milliseconds::max() means never.
  virtual std::chrono::milliseconds deadline() const = 0;
};

// The machines that a network connects. They are identified by numbers.
class Hosts {
 public:
  virtual ~Hosts() = default;
  virtual bool is_up(std::uint32_t host) const = 0;
  // Returns the host's end of a new connection to `peer`. Both machines are up.
  virtual std::unique_ptr<End> connect(std::uint32_t host, std::uint32_t peer) = 0;
  virtual const Clock& clock(std::uint32_t host) const = 0;
  // Something happened at one of the host's connections. The host does its work and calls Network::pump().
  virtual void settle(std::uint32_t host) = 0;
  // The host's end refused data from the peer. `damaged` says whether the network had altered any of it.
  virtual void refused(std::uint32_t host, std::uint32_t peer, const Error& error, bool damaged) = 0;
  // Reports an error that the network found at an end.
  virtual void found(std::string finding) = 0;
};

// A slow link, as over a poor radio. It is no fault, so it stays as it is after heal(). Frames arrive packet
// by packet, behind all that the sender has written into the link's buffers.
// A rate or a packet size of 0 is reported to Hosts::found(), and the link never connects.
struct NarrowLink {
  std::uint64_t bytes_per_second = 2'000;  // In each direction.
  Micros delay = 0;                        // In each direction.
  Micros lifetime = 0;                     // Each connection breaks after this time; 0 for never.
  std::size_t buffer_bytes = 256 * 1024;
  std::size_t packet_bytes = 1'400;
};

struct LinkOptions {
  Micros latency_max = 2 * millisecond;  // The largest latency. Each frame draws one up to it.
  std::size_t window = 6;                // How many frames may be on their way in each direction.
  std::uint64_t bytes_per_second = 0;    // Bandwidth; 0 for no limit.
  Micros silence_max = 15 * second;      // A side that receives nothing for this long ends the connection.
  std::optional<NarrowLink> narrow{};    // Makes all links narrow, and replaces `window` and the bandwidth.
};

class Network {
 public:
  // All references must outlive the network.
  Network(Schedule& schedule, Dice& dice, Hosts& hosts, std::uint64_t seed, LinkOptions options);
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // Links two hosts. They get connected soon, and again whenever the connection ends.
  void add_link(std::uint32_t a, std::uint32_t b);
  // Like add_link(), and makes this link narrow.
  void add_narrow_link(std::uint32_t a, std::uint32_t b, const NarrowLink& narrow);
  // Sends what the host's ends have to send, as far as their links have room.
  void pump(std::uint32_t host);
  // Ends all connections of the host. Some peers may not notice.
  void drop(std::uint32_t host);
  // Stops the host for a while: nothing reaches it, and its timers wait.
  void hold(std::uint32_t host, Micros length);
  // Returns until when the host is stopped, or 0.
  Micros held_until(std::uint32_t host) const { return obstacles_.held_until(host); }
  // Lets all hosts and links sleep for a while.
  void jump(Micros length);

  // Decides which faults of the network happen now.
  void disturb();
  // Ends all faults. Also ends connections that are damaged or delayed.
  void heal();
  // Connects every link whose hosts are up.
  void dial_all();
  // Cuts off the host from all others until heal().
  void cut_off(std::uint32_t host);

  // Calls fn(host, peer, end) for each end of a connection that exists on both sides.
  void for_each_end(absl::FunctionRef<void(std::uint32_t, std::uint32_t, End&)> fn);
  // Returns whether the two hosts are linked but have no working connection.
  bool lacks_connection(std::uint32_t a, std::uint32_t b) const;
  // Ends all connections for good.
  void close();

  std::uint64_t frames() const { return frames_; }
  // Everything that was sent, including what got lost.
  std::uint64_t frames_sent() const { return frames_sent_; }
  std::uint64_t bytes_sent() const { return bytes_sent_; }
  // Connections that ended because one side received nothing.
  std::uint64_t silenced() const { return silenced_; }
  // Equal for equal runs, and different for others.
  std::uint64_t trace_hash() const { return trace_; }

 private:
  struct Flight {
    Micros at;
    std::string bytes;
  };
  struct Side {
    std::unique_ptr<End> end;    // Null on the dead side of a half-open connection.
    std::deque<Flight> flights;  // Frames on their way to the other side...
    std::size_t bytes = 0;       // ...and their size.
    bool damaged = false;        // Something that this side sent was altered on its way.
    Micros busy_until = 0;       // When the link will have sent all bytes so far.
    Micros timer = 0;
    Micros heard = 0;
    bool has_received = false;
  };
  struct Connection {
    std::uint32_t link = 0;
    std::array<std::uint32_t, 2> hosts{};
    std::array<Side, 2> sides;
    std::optional<NarrowLink> narrow;
    bool up = false;
    std::uint64_t epoch = 0;  // Grows when the connection ends. Tasks with an older epoch are void.

    bool is_whole() const { return up && sides[0].end && sides[1].end; }
  };
  // One side of one connection. Becomes invalid when the connection ends.
  struct Place {
    std::uint32_t connection;
    std::uint32_t side;
    std::uint64_t epoch;
  };
  enum class Damage { none, reset };
  // Faults happen until heal(). After close(), nobody connects any more.
  enum class Phase { faults, calm, closed };
  static constexpr std::uint32_t slots = 2;  // How many connections a link may have at the same time.

  Connection* find(const Place& place);
  void redial(std::uint32_t link);
  void dial(std::uint32_t link);
  void open(std::uint32_t connection);
  void cut(std::uint32_t connection);
  void leave(std::uint32_t connection, std::uint32_t side);
  void pump_side(std::uint32_t connection, std::uint32_t side);
  void arm(std::uint32_t connection, std::uint32_t side);
  void run(const Place& place, Micros due);
  void watch(const Place& place);
  void send(std::uint32_t connection, std::uint32_t side, std::string frame);
  void deliver(const Place& place);
  Damage damage(Side& sender, std::string& bytes);
  Micros wait(std::uint32_t from, std::uint32_t to) const;
  void block_all(Fault fault, absl::FunctionRef<bool(std::uint32_t, std::uint32_t)> apart);
  void flap();
  bool is_served(std::uint32_t link) const;
  bool is_sound(const Connection& connection) const;

  Schedule& schedule_;
  Dice& dice_;
  Hosts& hosts_;
  Rng rng_;
  LinkOptions options_;
  Phase phase_ = Phase::faults;
  Obstacles obstacles_;
  std::vector<Connection> connections_;  // `slots` for each link.
  std::vector<bool> redialling_;         // For each link.
  std::uint64_t frames_ = 0;
  std::uint64_t frames_sent_ = 0;
  std::uint64_t bytes_sent_ = 0;
  std::uint64_t silenced_ = 0;
  std::uint64_t trace_ = 0;
};

}  // namespace syncline::sim
