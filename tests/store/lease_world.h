// A few machines that want one key. Their clocks are fast or slow. They sleep, crash, are cut off and answer
// late.
//
// Uses the real rules (store/agreed/leases/lease_terms.h). Only the clocks, the network and the voters are
// made up: a request takes effect if nothing was decided since the copy on which it ran.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "store/agreed/leases/lease_terms.h"
#include "tests/support/random.h"

namespace syncline {

class LeaseWorld {
 public:
  using milliseconds = std::chrono::milliseconds;
  static constexpr milliseconds ttl{1'000};

  // Mistakes that the rules forbid.
  enum class Defect {
    none,
    compares_holders,     // A renewal doesn't look new.
    counts_from_answer,   // The holder trusts its lease from the voters' answer on.
    clocks_sleep,         // Clocks stand still while their machine sleeps.
    clocks_differ_by_20,  // Percent, in place of 5.
  };
  struct Counts {
    std::uint64_t two_holders = 0;  // How often two machines trusted their leases at the same time.
    std::uint64_t taken = 0;
    std::uint64_t renewed = 0;
    milliseconds held{0};
  };

  LeaseWorld(std::uint64_t seed, Defect defect)
      : random_(seed), defect_(defect), pace_(random_.chance(1, 2) ? 40 : 4) {
    const std::size_t skew = defect == Defect::clocks_differ_by_20 ? 200 : 50;
    for (std::size_t at = 0; at < machines_.size(); ++at) {
      machines_[at].rate = 1'000 - skew + skew * random_.below(3);  // Slow, right or fast.
      later(milliseconds(at), [this, at] { step(at); });
    }
  }

  // Lets the time pass. With `calm`, nothing goes wrong.
  Counts run(milliseconds time, bool calm = false) {
    calm_ = calm;
    const milliseconds end = now_ + time;
    for (std::size_t held_by = 0; !events_.empty() && events_.begin()->first <= end;) {
      const auto event = events_.extract(events_.begin());
      if (held_by > 0) counts_.held += event.key() - now_;
      now_ = event.key();
      event.mapped()();
      held_by = holders();
      if (held_by > 1) ++counts_.two_holders;
    }
    now_ = end;
    return counts_;
  }

  std::size_t holders() const {
    return static_cast<std::size_t>(
        std::count_if(machines_.begin(), machines_.end(), [&](const Machine& each) {
          return now_ >= each.asleep_until && each.held && !each.held->is_over(clock(each));
        }));
  }
  // The machine that holds the key crashes and doesn't come back.
  void kill_holder() {
    for (Machine& each : machines_)
      if (each.held) each = {.rate = each.rate, .asleep_until = milliseconds::max()};
  }

 private:
  // What the voters decided about the key.
  struct Decided {
    std::optional<Renewal> newest;
    std::uint64_t holder = 0;  // Another one for each time that the key was taken.
  };
  struct Machine {
    std::size_t rate = 1'000;  // Of its clock, in thousandths.
    milliseconds asleep_until{0};
    milliseconds slept{0};
    milliseconds cut_until{0};
    std::size_t applied = 0;  // Its copy has this entry of `order_`, and all before it.
    std::size_t life = 0;     // Answers to an earlier life are lost.
    bool asks = false;
    std::uint64_t holder = 0;
    std::optional<HeldTerm> held;
    SeenTerm seen;
  };

  milliseconds clock(const Machine& machine) const {
    const milliseconds passed = now_ - (defect_ == Defect::clocks_sleep ? machine.slept : milliseconds(0));
    return passed * machine.rate / 1'000;
  }
  milliseconds up_to(std::size_t most) { return milliseconds(1 + random_.below(most)); }
  void later(milliseconds delay, std::function<void()> event) {
    events_.emplace(now_ + delay, std::move(event));
  }

  void step(std::size_t at) {
    Machine& machine = machines_[at];
    if (machine.asleep_until == milliseconds::max()) return;
    later(up_to(pace_), [this, at] { step(at); });
    if (now_ < machine.asleep_until) return;
    if (!calm_ && fail(machine)) return;
    if (now_ >= machine.cut_until) machine.applied += random_.below(order_.size() - machine.applied);
    look(machine);
    if (!machine.asks) act(at);
  }

  // Returns whether the machine can't go on now.
  bool fail(Machine& machine) {
    if (random_.chance(pace_, 16'000)) {
      const milliseconds sleep = up_to(5'000);
      machine.asleep_until = now_ + sleep;
      machine.slept += sleep;
      return true;
    }
    if (random_.chance(pace_, 16'000)) machine.cut_until = now_ + up_to(3'000);
    if (random_.chance(pace_, 80'000)) {
      machine = {
          .rate = machine.rate, .slept = machine.slept, .applied = machine.applied, .life = machine.life + 1};
      return true;
    }
    return false;
  }

  // Like the function that hold() and the renewals pass to agree().
  void look(Machine& machine) {
    const Decided& copy = order_[machine.applied];
    std::optional<Renewal> newest = copy.newest;
    if (newest && defect_ == Defect::compares_holders) newest->dot = copy.holder;
    machine.seen.see(newest, clock(machine));
    if (machine.held && (machine.held->is_over(clock(machine)) || copy.holder != machine.holder))
      machine.held.reset();
  }
  void act(std::size_t at) {
    Machine& machine = machines_[at];
    if (machine.held) {
      if (clock(machine) >= machine.held->next_renewal()) ask(at, machine.holder);
    } else if (machine.seen.is_over(clock(machine))) {
      ask(at, order_.size());
    }
  }

  // Asks the voters to make `holder` renew the key, or take it if it is a new one.
  void ask(std::size_t at, std::uint64_t holder) {
    Machine& machine = machines_[at];
    machine.asks = true;
    const milliseconds sent = clock(machine);
    later(up_to(pace_),
          [=, this, base = machine.applied, life = machine.life, lost = now_ < machine.cut_until] {
            const bool applied = !lost && base + 1 == order_.size();
            if (applied) order_.push_back({Renewal{order_.size(), ttl}, holder});
            const std::size_t late = !calm_ && random_.chance(1, 10) ? 1'500 : pace_;
            later(up_to(late),
                  [=, this, decided = order_.size() - 1] { hear(at, life, sent, holder, applied, decided); });
          });
  }
  void hear(std::size_t at, std::size_t life, milliseconds sent, std::uint64_t holder, bool applied,
            std::size_t decided) {
    Machine& machine = machines_[at];
    if (machine.life != life || machine.asleep_until == milliseconds::max()) return;
    if (now_ < machine.asleep_until) {
      later(machine.asleep_until - now_, [=, this] { hear(at, life, sent, holder, applied, decided); });
      return;
    }
    machine.asks = false;
    if (!applied) return;
    machine.applied = std::max(machine.applied, decided);
    if (defect_ == Defect::counts_from_answer) sent = clock(machine);
    if (!machine.held) {
      machine.held = HeldTerm(ttl, sent);
      machine.holder = holder;
      ++counts_.taken;
    } else if (!machine.held->is_over(clock(machine))) {
      machine.held->renew(sent);
      ++counts_.renewed;
    }
    look(machine);
  }

  Random random_;
  Defect defect_;
  std::size_t pace_;  // The longest usual delay of messages and threads, in milliseconds.
  bool calm_ = false;
  milliseconds now_{0};
  std::multimap<milliseconds, std::function<void()>> events_;
  std::array<Machine, 4> machines_;
  std::vector<Decided> order_ = std::vector<Decided>(1);  // The key is free at first.
  Counts counts_;
};

}  // namespace syncline
