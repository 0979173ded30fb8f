// Remembers incoming connections that didn't complete the handshake. It is bounded, because anybody can
// connect.
#pragma once

#include <cstddef>
#include <deque>

#include "net/node.h"

namespace syncline {

class Refusals {
 public:
  static constexpr std::size_t latest_max = 16;
  // How many lines may be logged between two calls of take_unlogged().
  static constexpr std::size_t lines_max = 16;

  // Counts one more refusal. Returns false if enough were logged.
  bool may_log() { return ++since_logged_ <= lines_max; }
  // Returns how many refusals weren't logged, and starts to count again.
  std::size_t take_unlogged();

  // Keeps a refusal for Node::peers().
  void note(PeerState state);
  const std::deque<PeerState>& latest() const { return latest_; }

 private:
  std::size_t since_logged_ = 0;
  std::deque<PeerState> latest_;
};

}  // namespace syncline
