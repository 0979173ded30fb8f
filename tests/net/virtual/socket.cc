#include "tests/net/virtual/socket.h"

#include <algorithm>
#include <cerrno>

#include "tests/net/virtual/scheduler.h"

namespace syncline::virt {
namespace {

constexpr std::size_t window_bytes = 256 << 10;
constexpr std::size_t packet_bytes = 1'400;  // Only a narrow link needs packets.
// The pauses before a lost packet is sent again. They double, as those of Linux do.
constexpr std::chrono::seconds first_syn_pause{1};
constexpr std::chrono::milliseconds first_data_pause{200};
constexpr std::chrono::minutes data_pause_max{2};
constexpr std::chrono::minutes retries_end_at{15};

}  // namespace

void Socket::notify() const {
  if (notify_) notify_();
}

void Socket::fail(int error) {
  if (state_ == State::closed) return;
  state_ = State::failed;
  error_ = error;
  notify();
}

void Socket::schedule(Micros wait, std::function<void(Socket&)> step) {
  Scheduler::get().after(wait, [self = shared_from_this(), run = std::move(step)] { run(*self); });
}

// ---- connecting ----

void Socket::bind(Endpoint local) {
  local_ = std::move(local);
  if (local_.port == 0) local_.port = process_.machine().take_port();
}

bool Socket::listen() {
  if (!network_.add_listener(process_.machine(), local_.port, shared_from_this())) return false;
  state_ = State::listening;
  return true;
}

std::shared_ptr<Socket> Socket::accept() {
  auto first = std::move(backlog_.front());
  backlog_.pop_front();
  return first;
}

void Socket::connect(Endpoint remote) {
  Machine& machine = process_.machine();
  state_ = State::connecting;
  remote_ = std::move(remote);
  family_ = remote_.family();
  peer_machine_ = network_.machine_at(remote_.ip, machine);
  const bool is_local = peer_machine_ == &machine && !network_.is_balancer(remote_.ip);
  local_ = {is_local ? remote_.ip : machine.ip(family_), machine.take_port()};
  schedule(network_.draw_delay(), [](Socket& self) { self.send_syn(first_syn_pause); });
}

void Socket::send_syn(Micros pause) {
  if (state_ != State::connecting) return;
  const Machine& machine = process_.machine();
  if (peer_machine_ == nullptr || !network_.passes(machine, *peer_machine_, family_) ||
      !network_.passes(*peer_machine_, machine, family_))
    return schedule(pause, [pause](Socket& self) { self.send_syn(2 * pause); });
  const auto listener = network_.listener(*peer_machine_, remote_.port);
  if (!listener || !listener->takes(target()))
    return schedule(network_.draw_delay(), [](Socket& self) { self.fail(ECONNREFUSED); });
  peer_ = listener->admit(*this);
  schedule(network_.draw_delay(), [](Socket& self) {
    if (self.state_ != State::connecting) return;
    self.state_ = State::open;
    self.notify();
  });
}

Endpoint Socket::target() const {
  return network_.is_balancer(remote_.ip) ? Endpoint{peer_machine_->ip(family_), remote_.port} : remote_;
}

bool Socket::takes(const Endpoint& dialled) const {
  return local_.ip == "::" || local_.ip == dialled.ip ||
         (local_.ip == "0.0.0.0" && dialled.family() == Family::ipv4);
}

std::shared_ptr<Socket> Socket::admit(Socket& client) {
  const std::string mapping = client.family_ != local_.family() ? "::ffff:" : "";
  auto server = network_.open(process_);
  server->state_ = State::open;
  server->local_ = {mapping + client.target().ip, client.remote_.port};
  server->remote_ = {mapping + client.local_.ip, client.local_.port};
  server->family_ = client.family_;
  server->peer_ = client.weak_from_this();
  server->peer_machine_ = &client.process_.machine();
  network_.count_connection();
  backlog_.push_back(server);
  notify();
  return server;
}

// ---- bytes ----

std::size_t Socket::send(std::string_view bytes) {
  bytes = bytes.substr(0, window_bytes - unread_);
  unread_ += bytes.size();
  if (!bytes.empty()) process_.machine().count_write(bytes.size());
  const bool is_narrow =
      !bytes.empty() && (network_.rate(*peer_machine_) > 0 || network_.width(*peer_machine_) > 0);
  const std::size_t step = is_narrow ? packet_bytes : window_bytes;
  for (std::size_t at = 0; at < bytes.size(); at += step)
    transmit({Segment::Kind::data, std::string(bytes.substr(at, step))});
  return bytes.size();
}

std::size_t Socket::receive(std::span<char> into) {
  const std::size_t size = inbox_.copy(into.data(), into.size());
  inbox_.erase(0, size);
  if (const auto peer = peer_.lock()) {
    const bool was_full = peer->unread_ == window_bytes;
    peer->unread_ -= size;
    if (was_full) peer->notify();
  }
  return size;
}

void Socket::close() {
  if (state_ == State::open || (state_ == State::connecting && !peer_.expired()))
    transmit({inbox_.empty() ? Segment::Kind::end : Segment::Kind::reset});
  state_ = State::closed;
  notify_ = nullptr;
  for (const auto& waiting : std::exchange(backlog_, {})) waiting->close();
}

void Socket::reset() {
  if (state_ != State::open) return;
  transmit({Segment::Kind::reset});
  fail(ECONNRESET);
}

void Socket::transmit(Segment segment) {
  const Micros now = Scheduler::get().now();
  Micros delay = network_.draw_delay() + network_.distance(process_.machine());
  if (const std::size_t rate = network_.rate(*peer_machine_); rate > 0) {
    if (!wire_.empty()) delay = std::max(delay, wire_.back().arrival - now);
    delay += Micros(static_cast<Micros::rep>(segment.bytes.size() * 1'000'000 / rate));
    network_.note_slow_arrival(*peer_machine_, now + delay);
  }
  segment.arrival = now + delay;
  wire_.push_back(std::move(segment));
  if (wire_.size() == 1) schedule(delay, [](Socket& self) { self.deliver(first_data_pause); });
}

void Socket::deliver(Micros pause) {
  if (!network_.passes(process_.machine(), *peer_machine_, family_)) {
    if (pause > retries_end_at) return fail(ETIMEDOUT);
    return schedule(std::min<Micros>(pause, data_pause_max),
                    [pause](Socket& self) { self.deliver(2 * pause); });
  }
  Scheduler& scheduler = Scheduler::get();
  scheduler.note(remote_.ip);
  const auto peer = peer_.lock();
  for (; !wire_.empty() && wire_.front().arrival <= scheduler.now(); wire_.pop_front()) {
    // A closed peer answers with a reset, so the rest takes no room on its link.
    const bool is_wanted = peer && peer->state_ != State::closed;
    if (Segment& next = wire_.front(); is_wanted && network_.width(*peer_machine_) > 0 && !next.has_turn) {
      next.has_turn = true;
      next.arrival = network_.take_turn(*peer_machine_, next.bytes.size());
      break;
    }
    if (is_wanted) {
      peer->handle_segment(wire_.front());
    } else if (wire_.front().kind == Segment::Kind::data &&
               network_.passes(*peer_machine_, process_.machine(), family_)) {
      schedule(network_.draw_delay(), [](Socket& self) { self.fail(ECONNRESET); });
    }
  }
  if (!wire_.empty())
    schedule(wire_.front().arrival - scheduler.now(), [](Socket& self) { self.deliver(first_data_pause); });
}

// Linux still hands out the bytes that came before a reset.
void Socket::handle_segment(const Segment& segment) {
  if (state_ == State::failed) return;
  if (segment.kind == Segment::Kind::reset) return fail(ECONNRESET);
  inbox_ += segment.bytes;
  if (segment.kind == Segment::Kind::end) has_ended_ = true;
  notify();
}

}  // namespace syncline::virt
