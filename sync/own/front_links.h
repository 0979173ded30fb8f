// Says which inner link counts for each slot, so that two fronts never write under one actor (I5).
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <map>

namespace syncline {

class FrontLinks {
 public:
  using Ticket = std::uint64_t;

  // Gives the slot to a new link. Its former link no longer counts.
  Ticket enter(std::uint32_t slot) { return tickets_[slot] = ++entered_; }
  bool counts(std::uint32_t slot, Ticket ticket) const {
    const auto found = tickets_.find(slot);
    return found != tickets_.end() && found->second == ticket;
  }
  bool empty() const { return tickets_.empty(); }
  void end_all() { tickets_.clear(); }

 private:
  std::map<std::uint32_t, Ticket> tickets_;
  Ticket entered_ = 0;
};

}  // namespace syncline
