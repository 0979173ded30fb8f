#include "tests/stress/crew.h"

#include <algorithm>
#include <condition_variable>
#include <limits>
#include <mutex>
#include <thread>
#include <utility>

namespace syncline::stress {

class Crew::Member {
 public:
  Member(Activity& activity, std::chrono::microseconds rest, Step step, std::uint64_t seed)
      : activity_(activity), thread_([this, rest, step = std::move(step), seed] {
          Random random(seed);
          const std::size_t rests = 2 * static_cast<std::size_t>(rest.count()) + 1;
          do {
            activity_.run([&] { step(random); });
          } while (!is_stopped_within(std::chrono::microseconds(random.below(rests))));
        }) {}
  ~Member() { thread_.join(); }
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  std::int64_t steps() const { return activity_.calls_done(); }
  void ask_to_stop() {
    const std::lock_guard guard(mutex_);
    must_stop_ = true;
    stopping_.notify_one();
  }

 private:
  bool is_stopped_within(std::chrono::microseconds time) {
    std::unique_lock lock(mutex_);
    return stopping_.wait_for(lock, time, [this] { return must_stop_; });
  }

  Activity& activity_;
  std::mutex mutex_;
  bool must_stop_ = false;
  std::condition_variable stopping_;
  std::thread thread_;
};

Crew::Crew(Watchdog& watchdog, std::uint64_t seed) : watchdog_(watchdog), seeds_(seed) {}

Crew::~Crew() { stop(); }

void Crew::add(std::string name, std::chrono::microseconds rest, Step step) {
  Activity& activity = watchdog_.add_activity(std::move(name));
  members_.push_back(std::make_unique<Member>(activity, rest, std::move(step), seeds_.next()));
}

std::int64_t Crew::fewest_steps() const {
  std::int64_t fewest = std::numeric_limits<std::int64_t>::max();
  for (const auto& member : members_) fewest = std::min(fewest, member->steps());
  return fewest;
}

void Crew::stop() {
  for (const auto& member : members_) member->ask_to_stop();
  members_.clear();
}

}  // namespace syncline::stress
