// The connections and the memory that the callers of one listener share, and who gives way if they run out.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>

namespace syncline::service {

// Reads no clock. Only one thread may use a room and its seats.
class Room {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // What a caller can hold. All but the connections count in bytes. A spare connection lies beyond the limit
  // of the others.
  enum class Use : std::uint8_t { connection, spare_connection, header, body, response };
  static constexpr std::size_t uses = 5;

  // A caller that is this far behind the minimum rate gives way to a large body or response.
  static constexpr std::chrono::seconds stalled_after{1};
  // Bodies and responses up to this size are small.
  static constexpr std::size_t small_bytes = std::size_t{64} << 10U;

  // What one connection holds, and how long the server has been waiting for its caller.
  class Seat {
   public:
    // The room calls `give_way` when it has taken away what the seat held, because another seat needs it for
    // this use. The function must not destroy any seat. `room` must outlive the seat.
    Seat(Room& room, std::function<void(Use)> give_way);
    ~Seat();
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

    // Sets how much the seat holds. If the room is full, the callers that are furthest behind give way. If
    // that can't free enough, returns false and changes nothing.
    [[nodiscard]] bool take(Use use, std::size_t amount, Time now);
    // Sets how much the seat holds, without a check.
    void hold(Use use, std::size_t amount);
    bool holds(Use use) const { return held_.at(static_cast<std::size_t>(use)) > 0; }

    // Notes that the server waits for the caller from now on.
    void begin_waiting(Time now) { behind_since_ = now; }
    void end_waiting() { behind_since_ = Time::max(); }
    // Credits the time that these bytes may take at the minimum rate. A caller can't get ahead.
    void handle_bytes(std::size_t bytes, Time now);
    // Returns the time up to which the caller has kept the rate, or Time::max() if the server doesn't wait.
    Time behind_since() const { return behind_since_; }

   private:
    friend class Room;

    Room& room_;
    std::list<Seat*>::iterator entry_;
    std::function<void(Use)> give_way_;
    std::array<std::size_t, uses> held_{};
    Time behind_since_ = Time::max();
  };

  explicit Room(std::size_t connections_max) : connections_max_(connections_max) {}

  // Makes the caller that is furthest behind give up its connection. Returns false if no caller was behind at
  // `latest`.
  bool free_a_connection(Time latest) { return free(Use::connection, 1, latest, nullptr); }

 private:
  // Returns how much all seats together may hold when one of them asks for this amount.
  std::size_t limit_for(Use use, std::size_t amount) const;
  // Frees this amount from the seats other than `asker` that were behind at `latest`, or else nothing.
  bool free(Use use, std::size_t amount, Time latest, const Seat* asker);

  std::size_t connections_max_;
  std::list<Seat*> seats_;
  std::array<std::size_t, uses> held_{};
};

}  // namespace syncline::service
