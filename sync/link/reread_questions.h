// The questions of both ends of a link: does the other one's stored copy of a keyspace fit its digest?
//
// Each side has at most one open question about a keyspace, so an answer needs no number. A keyspace that is
// shared again has a new number on the link, so no answer about a dropped copy counts for it.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "sync/session.h"

namespace syncline {

class RereadQuestions {
 public:
  using Millis = std::chrono::milliseconds;

  // ---- questions to the peer; see Session::ask_reread() ----
  // Returns whether the caller must send a question now.
  bool ask(std::uint32_t keyspace, Millis since, Millis now) {
    constexpr std::chrono::seconds repair_pause{1};
    Asked& asked = asked_[keyspace];
    if (asked.is_open || (asked.result == Reread::sound && asked.answered_at >= since)) return false;
    if (asked.result == Reread::damaged && now < asked.answered_at + repair_pause) return false;
    if (asked.result == Reread::sound) asked.result = Reread::awaited;
    asked.is_open = true;
    return true;
  }
  Reread result(std::uint32_t keyspace) const {
    const auto found = asked_.find(keyspace);
    return found == asked_.end() ? Reread::awaited : found->second.result;
  }
  void forget_sound(std::uint32_t keyspace) {
    if (result(keyspace) == Reread::sound) asked_.erase(keyspace);
  }
  // Ignores an answer without a question.
  void handle_answer(std::uint32_t keyspace, Reread result, Millis now) {
    const auto found = asked_.find(keyspace);
    if (found != asked_.end() && found->second.is_open) found->second = {false, result, now};
  }

  // ---- questions of the peer ----
  void handle_question(std::uint32_t keyspace) {
    if (owed_.insert(keyspace).second) order_.push_back(keyspace);
  }
  bool owes_answer() const { return !order_.empty(); }
  // These three are about the oldest question, which must exist.
  std::uint32_t oldest() const { return order_.front(); }
  // Returns true once for each question.
  bool begin_oldest() { return !std::exchange(has_begun_, true); }
  void end_oldest() {
    owed_.erase(order_.front());
    order_.pop_front();
    has_begun_ = false;
  }

 private:
  struct Asked {
    bool is_open = false;
    Reread result = Reread::awaited;
    Millis answered_at{0};
  };

  std::map<std::uint32_t, Asked> asked_;
  std::set<std::uint32_t> owed_;
  std::deque<std::uint32_t> order_;  // Of `owed_`, the oldest first.
  bool has_begun_ = false;
};

}  // namespace syncline
