#include "tests/interleavings/lock_program.h"

#include <array>
#include <chrono>
#include <mutex>
#include <vector>

#include "store/system/fair_lock.h"
#include "tests/interleavings/search.h"
#include "tests/net/virtual/scheduler.h"
#include "tests/support/random.h"

namespace syncline::interleavings {
namespace {

using namespace std::chrono_literals;
using Claims = FairLock::Claims;

virt::Scheduler& scheduler() { return virt::Scheduler::get(); }

// Uses the lock as a replica does, and knows what each thread is doing.
class LockUsers {
 public:
  // In memory, no writer pauses, and shared readers run beside each read. In a file, they run only while the
  // lock is free.
  enum class Place { memory, file, file_without_shared_readers };

  explicit LockUsers(Place place) : place_(place) {}

  void write(Random& random) {
    const std::lock_guard held(lock_);
    for (std::size_t left = 1 + random.below(2); left > 0; --left) {
      expect(reads_ == 0 && !is_half_changed_, "a write begins in a pause");
      expect(shared_reads_ == 0, "a write begins beside a shared read");
      is_half_changed_ = true;
      change(random, random.chance(1, 2) ? FairLock::app_function : FairLock::no_claims);
      if (place_ != Place::memory && random.chance(1, 4)) lock_.pause_for([&] { pass_time(random); });
      work(random);
      is_half_changed_ = false;
      if (random.chance(1, 4)) lock_.leave_for([&] { pass_time(random); });
    }
  }

  void read(Random& random, Claims claims) {
    FairLock::Reading reading(lock_, claims);
    if (place_ == Place::memory) lock_.shared_readers().admit();
    if (place_ == Place::file) lock_.shared_readers().exclude();
    expect((claims & FairLock::newest_state) == 0 || !is_half_changed_, "a read sees a half changed state");
    expect((claims & FairLock::long_time) == 0 || reads_ == 0, "a long read begins inside another read");
    expect(reading.is_guest() == (reads_ > 0 || is_half_changed_),
           "a read doesn't know whether it is a guest");
    begin(claims), ++reads_;
    for (std::size_t left = 1 + random.below(3); left > 0; --left) {
      work(random);
      if (random.chance(1, 4) && reading.prolong()) expect(!reading.is_guest(), "a guest gets long");
      if (reading.should_pause()) reading.pause();
    }
    end(claims), --reads_;
    if (place_ == Place::file && !reading.is_guest()) lock_.shared_readers().admit();
  }

  void read_shared() {
    const SharedReaders::Entry entry(lock_.shared_readers());
    if (!entry.is_admitted()) return;
    ++shared_reads_;
    scheduler().step();
    expect(!is_half_changed_ && (place_ == Place::memory || reads_ == 0), "a shared read sees a change");
    --shared_reads_;
  }

  void check_end() {
    expect(lock_.waiting() == 0, "the queue isn't empty at the end");
    expect(!FairLock::Reading(lock_, FairLock::no_claims).has_waited(), "the lock isn't free at the end");
  }

 private:
  void change(Random& random, Claims claims) {
    begin(claims);
    work(random);
    if (place_ != Place::memory) {
      const FairLock::Pausing pausing(lock_, claims);
      for (std::size_t left = 64 * random.below(3); left > 0; --left) lock_.step();
    }
    end(claims);
  }

  void begin(Claims claims) {
    if ((claims & FairLock::app_function) != 0) expect(++functions_ == 1, "two functions of the app overlap");
  }
  void end(Claims claims) {
    if ((claims & FairLock::app_function) != 0) --functions_;
  }

  void work(Random& random) {
    expect(++working_ == 1, "two threads work under the lock");
    random.chance(1, 8) ? pass_time(random) : scheduler().step();
    --working_;
  }
  static void pass_time(Random& random) { scheduler().pass_time(virt::Micros(1 << random.below(16))); }

  const Place place_;
  FairLock lock_;
  int working_ = 0;
  int reads_ = 0;  // Paused ones count, too.
  int shared_reads_ = 0;
  int functions_ = 0;
  bool is_half_changed_ = false;
};

// The last three kinds are reads under the lock.
enum Kind : std::size_t { write, shared_read, brief_read, function, long_read, kinds };

void call(LockUsers& users, Random& random, std::size_t kind) {
  if (kind == write) return users.write(random);
  if (kind == shared_read) return users.read_shared();
  constexpr std::array claims = {FairLock::no_claims, FairLock::app_function, FairLock::long_time};
  users.read(random, claims[kind - brief_read] | (random.chance(1, 4) ? FairLock::newest_state : 0));
}

// Uses up counts of SharedReaders, so that the threads of each seed get the same ones.
void skip_counts(std::size_t count) {
  SharedReaders readers;
  for (; count > 0; --count)
    scheduler().join(scheduler().start([&readers] { const SharedReaders::Entry entry(readers); }));
}

}  // namespace

void play_lock_program(std::uint64_t seed, const std::string& /*folder*/) {
  Random random(~seed);
  const auto place = random.chance(1, 2) ? LockUsers::Place::file_without_shared_readers
                                         : static_cast<LockUsers::Place>(random.below(2));
  const bool has_shared_readers = place != LockUsers::Place::file_without_shared_readers;
  LockUsers users(place);
  constexpr std::array<virt::Micros, 3> work_max = {5us, 200us, 1'500us};
  scheduler().begin_preempting({.steps_between_switches = std::size_t{4} << random.below(5),
                                .work_max = work_max[random.below(work_max.size())],
                                .give_up = fail,
                                .steps_max = 100'000});
  std::vector<virt::Fiber*> threads(2 + random.below(5));
  for (virt::Fiber*& each : threads) {
    each = scheduler().start([&users, has_shared_readers, own = Random(random.next())]() mutable {
      if (has_shared_readers) users.read_shared();
      const std::size_t favourite = own.below(kinds);
      for (int left = 3; left > 0; --left) {
        const std::size_t kind = own.chance(1, 2) ? favourite : own.below(kinds);
        call(users, own, kind == shared_read && !has_shared_readers ? write : kind);
      }
    });
  }
  for (virt::Fiber* const each : threads) scheduler().join(each);
  users.check_end();
  if (has_shared_readers) skip_counts(SharedReaders::counts_max - threads.size());
}

}  // namespace syncline::interleavings
