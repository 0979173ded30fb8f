// The questions of both ends of a link: which version of a keyspace does the other one have on disk?
//
// Each side numbers its own questions in ascending order over all keyspaces. A link ends with its process, so
// an answer never belongs to a question of an earlier run. An answer also covers all earlier questions about
// the keyspace. So each side keeps only the latest ones, however many are asked.
//
// due -> sent -> answered, and back to due with the next question. A peer in doubt (sync/doubts.h) answers
// twice: at once with a mark, and without one when it has caught up.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace syncline {

class VersionQuestions {
 public:
  // ---- questions to the peer ----
  // Adds a question about a keyspace, and returns its number.
  std::uint64_t ask(std::uint32_t keyspace) { return all_[keyspace].due = ++last_; }
  // Returns the number of the question to send now, or 0. The caller sends it.
  std::uint64_t take_question(std::uint32_t keyspace) {
    Talk* const talk = find(keyspace);
    if (talk == nullptr || talk->due == 0) return 0;
    talk->sent = std::exchange(talk->due, 0);
    return talk->sent;
  }
  // Takes an answer. Returns false if there was no such question.
  bool handle_answer(std::uint32_t keyspace, std::uint64_t number) {
    Talk* const talk = find(keyspace);
    if (talk == nullptr || number > talk->sent) return false;
    talk->answered = std::max(talk->answered, number);
    return true;
  }
  // Like handle_answer(), for an answer in doubt.
  bool handle_answer_in_doubt(std::uint32_t keyspace, std::uint64_t number) {
    Talk* const talk = find(keyspace);
    if (talk == nullptr || number > talk->sent) return false;
    talk->answered_in_doubt = std::max(talk->answered_in_doubt, number);
    return true;
  }
  // Returns whether an answer of either kind has come.
  bool is_answered_at_all(std::uint32_t keyspace, std::uint64_t number) const {
    const auto talk = all_.find(keyspace);
    return talk != all_.end() && std::max(talk->second.answered, talk->second.answered_in_doubt) >= number;
  }
  bool is_answered(std::uint32_t keyspace, std::uint64_t number) const {
    const auto talk = all_.find(keyspace);
    return talk != all_.end() && talk->second.answered >= number;
  }

  // ---- questions of the peer ----
  void handle_question(std::uint32_t keyspace, std::uint64_t number) { owe(all_[keyspace], number); }
  // Returns the number of the question to answer now, or 0. The caller answers it.
  std::uint64_t take_answer(std::uint32_t keyspace) {
    Talk* const talk = find(keyspace);
    return talk == nullptr ? 0 : owe(*talk, 0);
  }

  // Like take_answer(), and keeps the question for owe_again().
  std::uint64_t take_answer_in_doubt(std::uint32_t keyspace) {
    const std::uint64_t number = take_answer(keyspace);
    if (number != 0) all_[keyspace].owed_again = number;
    return number;
  }
  // Makes the answer due once more if it was given in doubt. Returns whether it was.
  bool owe_again(std::uint32_t keyspace) {
    Talk* const talk = find(keyspace);
    if (talk == nullptr || talk->owed_again == 0) return false;
    owe(*talk, std::max(talk->owed, std::exchange(talk->owed_again, 0)));
    return true;
  }

  // Returns whether the peer waits for an answer about any keyspace. O(1), because each round of a link asks.
  bool must_answer() const { return owed_count_ > 0; }

  // Forgets a keyspace that is no longer shared. Returns whether we had asked about it.
  bool forget(std::uint32_t keyspace) {
    const Talk* const talk = find(keyspace);
    const bool has_asked = talk != nullptr && (talk->due != 0 || talk->sent != 0);
    take_answer(keyspace);
    all_.erase(keyspace);
    return has_asked;
  }

  // Returns whether forget() has removed a keyspace that we had asked about.
  bool has_forgotten(std::uint32_t keyspace) const { return !all_.contains(keyspace); }

  // Returns whether nothing is left to send about the keyspace.
  bool is_idle(std::uint32_t keyspace) const {
    const auto talk = all_.find(keyspace);
    return talk == all_.end() || (talk->second.due == 0 && talk->second.owed == 0);
  }

 private:
  struct Talk {
    std::uint64_t due = 0;                // Our question that must be sent. 0 for none, like the others.
    std::uint64_t sent = 0;               // Our last question that was sent.
    std::uint64_t answered = 0;           // Our last question that the peer answered.
    std::uint64_t owed = 0;               // The peer's question that must be answered.
    std::uint64_t answered_in_doubt = 0;  // Our last question that the peer answered in doubt.
    std::uint64_t owed_again = 0;         // The peer's last question that we answered in doubt.
  };

  Talk* find(std::uint32_t keyspace) {
    if (all_.empty()) return nullptr;
    const auto talk = all_.find(keyspace);
    return talk == all_.end() ? nullptr : &talk->second;
  }

  // Replaces the question that must be answered, and returns the former one.
  std::uint64_t owe(Talk& talk, std::uint64_t number) {
    if (talk.owed != 0) --owed_count_;
    if (number != 0) ++owed_count_;
    return std::exchange(talk.owed, number);
  }

  absl::flat_hash_map<std::uint32_t, Talk> all_;  // Only keyspaces with a question, ours or the peer's.
  std::uint64_t last_ = 0;                        // The number of our last question.
  std::uint32_t owed_count_ = 0;                  // How many keyspaces have a question that must be answered.
};

}  // namespace syncline
