#include "service/http/room.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "service/http/server.h"

namespace syncline::service {
namespace {

constexpr std::size_t spare_connections_max = 256;
constexpr std::size_t headers_bytes_max = std::size_t{64} << 20U;
constexpr std::size_t responses_bytes_max = std::size_t{256} << 20U;
constexpr std::size_t medium_body_bytes = std::size_t{1} << 20U;
// Medium bodies get this much more room than large ones, and small ones as much again. So no number of
// larger uploads shuts them out.
constexpr std::size_t body_reserve_bytes = std::size_t{64} << 20U;

std::size_t index_of(Room::Use use) { return static_cast<std::size_t>(use); }

}  // namespace

Room::Seat::Seat(Room& room, std::function<void(Use)> give_way)
    : room_(room), entry_(room.seats_.insert(room.seats_.end(), this)), give_way_(std::move(give_way)) {}

Room::Seat::~Seat() {
  for (const Use use : {Use::connection, Use::spare_connection, Use::header, Use::body, Use::response})
    hold(use, 0);
  room_.seats_.erase(entry_);
}

bool Room::Seat::take(Use use, std::size_t amount, Time now) {
  const std::size_t before = held_.at(index_of(use));
  const std::size_t total = room_.held_.at(index_of(use)) - before + amount;
  const std::size_t limit = room_.limit_for(use, amount);
  const bool is_large = (use == Use::body || use == Use::response) && amount > small_bytes;
  // A small response is never refused, because it may report a write.
  const bool fits = amount <= before || total <= limit || (use == Use::response && !is_large);
  if (!fits && !room_.free(use, total - limit, is_large ? now - stalled_after : now, this)) return false;
  hold(use, amount);
  return true;
}

void Room::Seat::hold(Use use, std::size_t amount) {
  room_.held_.at(index_of(use)) += amount - std::exchange(held_.at(index_of(use)), amount);
}

void Room::Seat::handle_bytes(std::size_t bytes, Time now) {
  if (behind_since_ == Time::max()) return;
  const auto credit = std::chrono::microseconds(std::chrono::seconds(1)) * static_cast<std::int64_t>(bytes) /
                      ServerOptions::bytes_per_second_min;
  behind_since_ = std::min<Time>(now, behind_since_ + credit);
}

std::size_t Room::limit_for(Use use, std::size_t amount) const {
  if (use == Use::connection) return connections_max_;
  if (use == Use::spare_connection) return std::min(connections_max_, spare_connections_max);
  if (use == Use::header) return headers_bytes_max;
  // One response may go beyond the limit, so that none is too large for ever.
  if (use == Use::response) return responses_bytes_max - 1 + amount;
  if (amount > medium_body_bytes) return ServerOptions::bodies_bytes_max;
  return ServerOptions::bodies_bytes_max + (amount > small_bytes ? 1 : 2) * body_reserve_bytes;
}

bool Room::free(Use use, std::size_t amount, Time latest, const Seat* asker) {
  const std::size_t index = index_of(use);
  std::vector<Seat*> behind;
  std::size_t available = 0;
  for (Seat* const seat : seats_) {
    if (seat == asker || seat->behind_since_ > latest || seat->held_.at(index) == 0) continue;
    behind.push_back(seat);
    available += seat->held_.at(index);
  }
  if (available < amount) return false;
  const auto is_ahead = [](const Seat* a, const Seat* b) { return a->behind_since_ > b->behind_since_; };
  std::make_heap(behind.begin(), behind.end(), is_ahead);
  for (std::size_t freed = 0; freed < amount; behind.pop_back()) {
    std::pop_heap(behind.begin(), behind.end(), is_ahead);
    Seat& seat = *behind.back();
    freed += seat.held_.at(index);
    seat.hold(use, 0);
    seat.give_way_(use);
  }
  return true;
}

}  // namespace syncline::service
