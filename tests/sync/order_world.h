// A few voters that decide one change after the other. Every vote that ever was on a disk may arrive at any
// time, late or never. Voters crash, lose what wasn't on disk, or are restored from an old copy of their
// disk.
//
// Uses the real rules (sync/agreed/vote.h). Only the network, the disks and the changes are made up.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sync/agreed/vote.h"

namespace syncline {

class OrderWorld {
 public:
  // Mistakes that a search must find. The world plants them in what it gives to the rules or takes from them.
  enum class Defect {
    none,
    promise_not_kept,         // A crash takes a promise from the disk.
    takes_any_value,          // A new ballot ignores what was accepted before.
    half_is_enough,           // Two of four voters are a majority.
    owner_after_restart,      // Any run of the last maker uses the first ballot.
    answers_when_behind,      // Votes about later positions count.
    equal_ballots,            // Acceptances count together if their ballots have one round.
    answers_before_the_disk,  // Promises and acceptances leave before the disk has them.
    keeps_old_promise,        // A vote stays when the next position begins.
    asks_old_voters,          // Voters that were replaced go on as before.
  };

  // `count` replicas, of which the first `voters` vote. The first one made the last decision.
  explicit OrderWorld(std::size_t count, std::size_t voters = 3, Defect defect = Defect::none)
      : replicas_(count), first_voters_(static_cast<std::uint8_t>((1U << voters) - 1)), defect_(defect) {
    for (std::size_t i = 0; i < count; ++i) replicas_[i].number = static_cast<std::uint8_t>(i);
    replicas_[0].is_founder = true;
  }

  std::size_t size() const { return replicas_.size(); }
  // Returns whether two replicas decided different things at one position, or one thing at two positions.
  bool is_broken() const { return broken_; }
  std::size_t decisions() const { return order_.size(); }

  // The replica looks at the votes that it knows, and updates its own. With `wants`, it would like to have
  // something decided: another set of voters if `voters` isn't 0.
  void think(std::size_t at, bool wants, bool insists, std::uint8_t voters = 0) {
    Replica& replica = replicas_[at];
    while (decide(replica)) {
    }
    Poll poll = look(replica);
    if (replica.offer) poll.offer(*replica.offer);
    const bool owns = replica.memory.position == 0 ? replica.is_founder
                                                   : replica.first.position() == replica.memory.position;
    if (!owns && defect_ != Defect::owner_after_restart) poll.forbid_first_ballot();
    const auto wish = [&] {
      // Names its position, so that a decision can't be taken for one about another position. Differs from
      // all that left early.
      return wants ? std::string{static_cast<char>(replica.number), static_cast<char>(voters),
                                 static_cast<char>(replica.memory.position), static_cast<char>(early_.size())}
                   : std::string();
    };
    if (defect_ == Defect::keeps_old_promise) replica.memory.vote.position = replica.memory.position;
    auto vote = poll.next_vote(id(replica.number), replica.memory.vote, wish, insists);
    if (!vote) return;
    const bool proposes =
        vote->accepted.maker == id(replica.number) && vote->accepted != replica.memory.vote.accepted;
    if (defect_ == Defect::takes_any_value && proposes && wants) vote->decision = wish();
    if (defect_ == Defect::answers_before_the_disk && !proposes) sent_[replica.number].push_back(*vote);
    if (proposes && vote->promised.round == 0) early_.push_back(*vote);
    replica.first.note_vote(replica.memory.vote, *vote);
    replica.memory.vote = std::move(*vote);
    replica.on_disk = false;
  }
  // The replica's memory is on disk now. Others can receive its vote from now on.
  void write(std::size_t at) {
    Replica& replica = replicas_[at];
    if (replica.on_disk) return;
    replica.old_disks.push_back(replica.disk);
    replica.disk = replica.memory;
    replica.on_disk = true;
    std::vector<Vote>& sent = sent_[replica.number];
    if (sent.empty() || sent.back() != replica.disk.vote) sent.push_back(replica.disk.vote);
  }
  bool is_on_disk(std::size_t at) const { return replicas_[at].on_disk; }
  void crash(std::size_t at) {
    if (defect_ == Defect::promise_not_kept)
      replicas_[at].disk.vote.promised = replicas_[at].disk.vote.accepted;
    replicas_[at].memory = replicas_[at].disk;
    replicas_[at].first = {};
    replicas_[at].is_founder = false;
    replicas_[at].offer.reset();
    replicas_[at].on_disk = true;
  }
  // The replica continues with an old copy of its disk, under a fresh id.
  void restore(std::size_t at, std::size_t copy) {
    Replica& replica = replicas_[at];
    if (replica.old_disks.empty() || next_number_ == 0xff) return;
    replica.disk = replica.old_disks[copy % replica.old_disks.size()];
    replica.disk.vote = {};
    replica.number = next_number_++;
    crash(at);
  }
  // `to` receives a vote of `from`: the next one that it doesn't know, or the newest one.
  void hear(std::size_t to, std::size_t from, bool newest) {
    const std::uint8_t number = replicas_[from].number;
    const std::size_t there = sent_[number].size();
    std::size_t& known = replicas_[to].memory.heard[number];
    if (to != from && known < there) known = newest ? there : known + 1;
  }
  // `to` receives a proposal that left before the disk had it: the newest one, or the one `age` before it.
  void hear_early(std::size_t to, std::size_t age) {
    if (age < early_.size()) replicas_[to].offer = early_[early_.size() - 1 - age];
  }
  // `to` receives the decisions that `from` has on disk.
  void sync(std::size_t to, std::size_t from) {
    Replica& replica = replicas_[to];
    if (replicas_[from].disk.position <= replica.memory.position) return;
    replica.memory.position = replicas_[from].disk.position;
    replica.on_disk = false;
  }

  // Returns a text that is equal for equal states.
  std::string key() const {
    std::string key = broken_ ? "broken" : "";
    for (const Replica& each : replicas_) {
      for (const Memory* memory : {&each.memory, &each.disk}) {
        key += memory->vote.to_bytes() + '/' + std::to_string(memory->position) + '/';
        for (const auto& [number, heard] : memory->heard) key += std::to_string(number * 100 + heard) + ',';
      }
      key += static_cast<char>(each.number);
      for (const auto& position : {each.first.position(), each.first.accepted_at()})
        key += position ? std::to_string(*position) : "-";
      key += (each.is_founder ? "f" : "") + (each.offer ? each.offer->decision : "");
    }
    for (const auto& [number, votes] : sent_)
      for (const Vote& vote : votes) key += vote.to_bytes() + ';';
    for (const std::string& decision : order_) key += decision;
    for (const Vote& vote : early_) key += '!' + vote.decision;
    return key;
  }

 private:
  struct Memory {
    std::uint64_t position = 0;
    Vote vote;
    std::map<std::uint8_t, std::size_t> heard;  // How many votes of each id are known.
  };
  struct Replica {
    std::uint8_t number = 0;  // Its id.
    Memory memory;
    Memory disk;
    bool on_disk = true;
    std::vector<Memory> old_disks;
    FirstBallot first;
    bool is_founder = false;    // This run may use the first ballot at position 0.
    std::optional<Vote> offer;  // The last proposal that came early.
  };

  static ActorId id(std::uint8_t number) {
    ActorId id;
    id.bytes.fill(static_cast<std::uint8_t>(number + 1));
    return id;
  }

  Poll look(const Replica& replica, bool decides = false) const {
    std::uint8_t voters = first_voters_;
    for (std::size_t i = 0; i < replica.memory.position; ++i)
      if (order_[i][1] != 0 &&
          (defect_ != Defect::asks_old_voters || (order_[i][1] >> (replica.number % 8) & 1) != 0))
        voters = static_cast<std::uint8_t>(order_[i][1]);
    std::vector<ActorId> ids;
    for (std::uint8_t i = 0; i < 8; ++i)
      if ((voters >> i & 1) != 0) ids.push_back(id(i));
    const std::uint64_t position = replica.memory.position;
    const auto maker = position == 0 ? std::uint8_t{0} : static_cast<std::uint8_t>(order_[position - 1][0]);
    if (defect_ == Defect::half_is_enough && ids.size() == 4)
      ids.erase(ids.begin() + (replica.number + 1) % 4);
    Poll poll(position, std::move(ids), id(maker));
    const auto add = [&](std::uint8_t number, Vote vote) {
      if (defect_ == Defect::answers_when_behind) vote.position = std::min(vote.position, position);
      if (defect_ == Defect::equal_ballots && decides && !vote.accepted.is_none())
        vote.accepted.maker = id(0);
      poll.add(id(number), std::move(vote));
    };
    for (const auto& [number, heard] : replica.memory.heard)
      if (heard > 0 && number != replica.number) add(number, sent_.at(number)[heard - 1]);
    if (replica.on_disk) add(replica.number, replica.memory.vote);
    return poll;
  }
  bool decide(Replica& replica) {
    const Poll poll = look(replica, true);
    const std::string* const decision = poll.decision();
    if (decision == nullptr) return false;
    if (replica.memory.position == order_.size()) order_.push_back(*decision);
    broken_ = broken_ || order_[replica.memory.position] != *decision ||
              static_cast<std::uint8_t>((*decision)[2]) != replica.memory.position;
    ++replica.memory.position;
    replica.first.note_decision(poll, id(replica.number), replica.memory.position);
    replica.on_disk = false;
    return true;
  }

  std::vector<Replica> replicas_;
  std::map<std::uint8_t, std::vector<Vote>> sent_;  // By id: all votes that were on disk.
  std::vector<std::string> order_;                  // The maker of each decision, and the voters after it.
  std::vector<Vote> early_;                         // All proposals in first ballots.
  std::uint8_t first_voters_;                       // One bit for each.
  Defect defect_;
  std::uint8_t next_number_ = 5;
  bool broken_ = false;
};

}  // namespace syncline
