// The questions of a device to its hub on one link: do enough members have a change, or has the hub their
// data?
//
// Only keeps the questions and answers. The owner of the session counts the members.
//
//   on the device   due -> sent -> answered. withdraw() ends a question in any state.
//   on the hub      open -> answered. A question ends when its answer leaves, or when the device withdraws
//   it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "wire/message.h"

namespace syncline {

class SYNCLINE_EXPORT CountTalk {
 public:
  static constexpr std::size_t questions_max = 64;  // At a time, in each direction.

  // ---- on the device ----
  // Adds a question, and returns its number. Returns nothing while there are too many.
  std::optional<std::uint64_t> ask(AskCount question);
  // Returns how many members the hub counted, or nothing if it hasn't answered.
  std::optional<std::size_t> answer(std::uint64_t number) const;
  // Returns false once a question was withdrawn, or has ended with its keyspace.
  bool has(std::uint64_t number) const { return own_.contains(number); }
  // Ends a question. Call it for each one, also after its answer.
  void withdraw(std::uint64_t number);
  // Takes an answer. Ignores it if its question was withdrawn.
  void handle(const Counted& count);

  // ---- on the hub ----
  struct Open {
    std::string keyspace;
    AskCount question;
  };
  // Takes a question. Fails with `limit` if there are too many, and with `malformed` if its number isn't new.
  Result<void> handle(const std::string& keyspace, const AskCount& question);
  // Returns the questions without an answer, by number.
  const std::map<std::uint64_t, Open>& open() const { return open_; }
  void give_answer(const Counted& count);

  // Ends the unanswered questions about a keyspace that is no longer shared, without a message. `mine` is
  // its index in our list.
  void forget(std::uint32_t mine, const std::string& keyspace);

  bool may_have_message() const { return !answers_.empty() || !withdrawals_.empty() || sent_ < asked_; }
  // Returns the next message for the peer, or nothing.
  std::optional<Message> poll_message();

 private:
  struct Own {
    AskCount question;
    std::optional<std::size_t> answer;
  };

  std::map<std::uint64_t, Own> own_;  // By number.
  std::uint64_t asked_ = 0;           // The number of our last question.
  std::uint64_t sent_ = 0;            // The number of our last question that was sent.
  std::vector<AskCount> withdrawals_;
  std::map<std::uint64_t, Open> open_;
  std::uint64_t heard_ = 0;  // The number of the peer's last question.
  std::vector<Counted> answers_;
};

}  // namespace syncline
