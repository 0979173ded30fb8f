// A TCP socket, as a kernel keeps it. No call waits. Errors are values of errno.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "tests/net/virtual/network.h"

namespace syncline::virt {

class Socket : public std::enable_shared_from_this<Socket> {
 public:
  // fresh -> listening, or fresh -> connecting -> open. The last two may become failed, and all closed.
  enum class State { fresh, listening, connecting, open, failed, closed };

  // Use Network::open().
  Socket(Network& network, Process& process) : network_(network), process_(process) {}

  // Calls `notify` whenever another result of a call below may have come about.
  void watch(std::function<void()> notify) { notify_ = std::move(notify); }
  State state() const { return state_; }
  int error() const { return error_; }
  const Endpoint& local() const { return local_; }
  const Endpoint& remote() const { return remote_; }

  void bind(Endpoint local);
  // Returns false if the port is in use. A socket on "::" takes connections of both families.
  bool listen();
  bool can_accept() const { return !backlog_.empty(); }
  std::shared_ptr<Socket> accept();
  void connect(Endpoint remote);

  // Returns how many bytes it took. It takes none while the peer leaves too many unread.
  std::size_t send(std::string_view bytes);
  // Returns whether receive() has bytes, or can report the end of the stream or an error.
  bool is_readable() const { return !inbox_.empty() || has_ended_ || state_ == State::failed; }
  // Returns how many bytes it has copied.
  std::size_t receive(std::span<char> into);
  void shut_down() { transmit({Segment::Kind::end}); }
  void close();
  // Lets both ends of an open connection fail.
  void reset();

 private:
  struct Segment {
    enum class Kind { data, end, reset };
    Kind kind;
    std::string bytes{};
    Micros arrival{0};
    bool has_turn = false;  // On a link with a width.
  };

  void notify() const;
  void fail(int error);
  // Runs a step of this socket after `wait`.
  void schedule(Micros wait, std::function<void(Socket&)> step);
  void send_syn(Micros pause);
  // Returns where the connection arrives, which a balancer decides.
  Endpoint target() const;
  bool takes(const Endpoint& dialled) const;
  std::shared_ptr<Socket> admit(Socket& client);
  void transmit(Segment segment);
  void deliver(Micros pause);
  void handle_segment(const Segment& segment);

  Network& network_;
  Process& process_;
  std::function<void()> notify_;
  State state_ = State::fresh;
  int error_ = 0;
  Endpoint local_;
  Endpoint remote_;
  Family family_ = Family::ipv4;  // Of its packets.
  std::deque<std::shared_ptr<Socket>> backlog_;

  std::weak_ptr<Socket> peer_;
  Machine* peer_machine_ = nullptr;
  std::deque<Segment> wire_;  // On their way to the peer.
  std::size_t unread_ = 0;    // Bytes that were sent, and that the peer hasn't read.
  std::string inbox_;
  bool has_ended_ = false;  // The peer sends nothing after the inbox.
};

}  // namespace syncline::virt
