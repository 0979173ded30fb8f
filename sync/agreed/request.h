// A request to change an agreed keyspace, and a decision, which is one request or several.
//
// A request names everything that its transaction read or wrote. If a later decision wrote to any of it, the
// request is refused for ever. So a decided request takes effect as if nothing else had run meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/dot.h"
#include "crdt/export.h"

namespace syncline {

// The leaves that a transaction read or wrote.
class ReadSet {
 public:
  void add(std::string_view leaf);
  // Adds all leaves from `begin` on that are below `end`. An empty `end` is above all.
  void add_range(std::string_view begin, std::string_view end);
  bool contains(std::string_view leaf) const;

  // Notes from which order the leaves were read. Votes can reach a replica that follows another order, if
  // their keyspace was founded twice.
  void name_order(const ActorId& order);
  // Returns false if the leaves were read from another order.
  bool fits_order(const ActorId& order) const;

  void append_to(std::string& out) const;

 private:
  friend struct Request;

  std::vector<std::uint64_t> hashes_;  // Of leaf keys. Two equal ones only refuse a request without need.
  std::vector<std::pair<std::string, std::string>> ranges_;
};

// Names a request for ever, and what its replica says about its other ones.
struct RequestId {
  ActorId replica;           // The actor under which the replica asks.
  std::uint64_t number = 0;  // A timestamp of its clock, so later requests have greater numbers.
  std::uint64_t floor = 0;   // The replica doesn't wait for requests with smaller numbers any more.
  // Cancels the request with this number, which had the same replica. If that took effect first, refuses
  // this.
  bool cancels = false;
};

// What was decided about the requests of one replica. An agreed keyspace has this for each replica that
// asked, so a request takes effect only once, however often it is proposed.
class Settled {
 public:
  enum class Outcome { none, applied, cancelled };

  Settled() = default;
  // Reads to_bytes(). Bytes that aren't from there count as an empty list.
  explicit Settled(std::string_view bytes);

  // Returns the outcome of the request with this number. For numbers below the last floor, it is forgotten.
  Outcome of(std::uint64_t number) const;
  bool forgot(std::uint64_t number) const { return number < floor_; }
  void add(const RequestId& id);
  std::string to_bytes() const;

 private:
  std::uint64_t floor_ = 0;
  std::vector<std::pair<std::uint64_t, Outcome>> outcomes_;  // From the floor on.
};

// One leaf that a request writes.
struct WantedRow {
  std::string leaf;
  bool has_payload = false;  // Otherwise, the leaf is removed.
  std::uint64_t stamp = 0;
  std::string payload;
};

struct Request {
  RequestId id;
  std::uint64_t base = 0;      // The position of the state on which the transaction ran.
  std::uint64_t attempts = 0;  // Grows while nothing happens, so that other voters take it up.
  ReadSet touched;
  std::vector<WantedRow> rows;  // Sorted by leaf. No leaf comes twice, and `touched` has them all.

  // Returns whether one of them read or wrote what the other one writes.
  bool conflicts_with(const Request& other) const;

  std::string to_bytes() const;
  // Reads to_bytes(). Returns nothing if the bytes are no request.
  static std::optional<Request> from_bytes(std::string_view bytes);
};

// What the voters decide at one position.
struct SYNCLINE_EXPORT Decision {
  ActorId maker;          // The voter that put it together.
  std::uint64_t hlc = 0;  // The timestamp of the change.
  std::vector<RequestId> requests;
  std::vector<WantedRow> rows;  // Of all requests, sorted by leaf. No leaf comes twice.

  // The most bytes that its requests may take.
  static constexpr std::size_t bytes_max = std::size_t{1} << 20;

  // Puts requests together that don't conflict, up to `bytes_max`. The first one is always among them.
  static Decision of(const std::vector<const Request*>& requests, std::size_t bytes_max);
  void add(const Request& request);
  std::string to_bytes() const;
  // Reads to_bytes(). Returns nothing if the bytes are no decision.
  static std::optional<Decision> from_bytes(std::string_view bytes);
};

}  // namespace syncline
