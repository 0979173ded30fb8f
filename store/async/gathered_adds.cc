#include "store/async/gathered_adds.h"

#include <algorithm>
#include <utility>

namespace syncline {

Result<void> GatheredAdds::add(const std::shared_ptr<GatheredSum>& sum) {
  std::unique_lock lock(mutex_);
  if (is_closed_) return tl::unexpected(closed_error());
  has_sums_ = true;
  if (!sum->note_listed()) return {};
  listed_.push_back(sum);
  if (timer_window_ <= sum->window()) return {};
  timer_window_ = new_window_ = sum->window();
  lock.unlock();
  keeper_.reconsider();
  return {};
}

std::chrono::milliseconds GatheredAdds::due() {
  const std::lock_guard lock(mutex_);
  if (new_window_ != Timekeeper::never)
    due_ = std::min(due_, keeper_.chore_time() + std::exchange(new_window_, Timekeeper::never));
  return due_;
}

bool GatheredAdds::take_due() {
  if (const auto end = due(); end == Timekeeper::never || end > keeper_.chore_time()) return false;
  const std::lock_guard lock(mutex_);
  timer_window_ = new_window_ = due_ = Timekeeper::never;
  return true;
}

bool GatheredAdds::lists(const KeyspaceSlot& slot) {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(listed_, [&](const auto& sum) { return &sum->slot() == &slot; });
}

Result<void> GatheredAdds::take_loss() {
  const std::lock_guard lock(mutex_);
  return std::exchange(loss_, {});
}

GatheredAdds::Sums GatheredAdds::take_all() {
  const std::lock_guard lock(mutex_);
  has_sums_ = false;
  return std::exchange(listed_, {});
}

// Sums leave the list only under the replica's lock. So a caller that finds the list empty, and then takes
// that lock, finds them on disk or reported as lost.
void GatheredAdds::write(const std::shared_ptr<Turns>& turns) {
  if (turns->gate().is_barred()) return;
  if (const std::lock_guard lock(mutex_); listed_.empty()) return;
  Turn turn(turns);
  if (!turn.is_open()) return turn.finish();
  std::vector<std::pair<std::shared_ptr<GatheredSum>, std::int64_t>> written;
  for (const auto& sum : take_all()) {
    const std::int64_t amount = sum->take();
    if (amount == 0) continue;
    const auto add = [&](Update& tx) { tx.counter(sum->key()).add(amount); };
    if (const auto done = updater_.write_in_batch(turn.lock(), {&sum->slot(), {}, add, {}})) {
      written.emplace_back(sum, amount);
    } else {
      note_lost(*sum, amount, done.error());
    }
  }
  if (const Result<void> stored = committer_.commit(turn.open_access(), Need::exclusive).stored; !stored)
    for (const auto& [sum, amount] : written) note_lost(*sum, amount, stored.error());
  turn.finish();
}

void GatheredAdds::close(const std::shared_ptr<Turns>& turns) {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  write(turns);
}

void GatheredAdds::note_lost(GatheredSum& sum, std::int64_t amount, const Error& why) {
  sum.note_write(false);
  sum.note_loss(why);
  sum.slot().note_undone(why);
  log_.add(LogLevel::error, "gathered adds to a counter were lost",
           {{"keyspace", sum.slot().name},
            {"key", sum.key()},
            {"amount", std::to_string(amount)},
            {"detail", why.detail}});
  const std::lock_guard lock(mutex_);
  loss_ = failure(why.code, "gathered adds in \"" + sum.slot().name + "\" were lost: " + why.detail);
}

}  // namespace syncline
