// The requests of this replica about one agreed keyspace, and what other replicas must know about them.
//
//   held -> due -> published -> ended
//
// While this replica proposes the next decision itself, it holds its requests: they reach the others as part
// of its vote. So a change takes one write less. If another voter must propose, requests are published.
//
// Internal to sync/agreed/.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sync/agreed/request.h"

namespace syncline {

class OwnRequests {
 public:
  // Adds a request, and notes in it which earlier ones this replica still waits for.
  void add(Request& request);
  // Replaces a request by a newer form, which must be published.
  void urge(const Request& request);
  // Forgets a request.
  void end(std::uint64_t number);

  bool has(std::uint64_t number) const { return all_.contains(number); }
  bool is_empty() const { return all_.empty(); }

  // Makes all held requests due.
  void release();
  // Something to write down: a request, or only its number if it ended.
  struct News {
    RequestId id;
    const Request* request = nullptr;
  };
  // Returns what the others must hear. The pointers are valid until the next call.
  std::vector<News> take_news();

  // Calls fn(const Request&) for each held request, in the order of their numbers.
  template <class Fn>
  void for_each_held(Fn&& fn) const {
    for (const auto& [number, own] : all_)
      if (own.state == State::held) fn(own.request);
  }

 private:
  enum class State : std::uint8_t { held, due, published };
  struct Own {
    Request request;
    State state = State::held;
  };

  std::map<std::uint64_t, Own> all_;  // By number.
  std::vector<RequestId> ended_;      // What the others may know of them can be removed.
};

}  // namespace syncline
