#include "store/core/async/gathered_adds.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "sync/state/leaf_listener.h"

namespace syncline {

// The sums of one keyspace.
struct GatheredAdds::Table {
  const Sum* find(std::string_view key) const {
    const auto found = sums.find(absl::string_view(key.data(), key.size()));
    return found != sums.end() ? &found->second : nullptr;
  }
  void forget_idle() {
    for (auto each = sums.begin(); each != sums.end();)
      each->second.use_count() == 1 ? sums.erase(each++) : void(++each);
    sums_max = std::max(idle_sums_max, 2 * sums.size());
  }

  absl::flat_hash_map<absl::string_view, Sum> sums;  // Each sum owns its key.
  std::size_t sums_max = idle_sums_max;
  std::vector<Sum> listed;
};

// Makes a sum forget its total when a peer or an update writes its key.
class GatheredAdds::Listener final : public LeafListener {
 public:
  explicit Listener(GatheredAdds& adds) : adds_(adds) {}

  void note_leaf(const std::string& keyspace, std::string_view leaf, View view) override {
    if (view != View::newest || adds_.is_writing_) return;
    const std::lock_guard lock(adds_.mutex_);
    const Table* const table = adds_.find_table(keyspace);
    std::string_view key;
    if (table == nullptr || !flat_element(escaped_key_of(leaf), 0, buffer_, key)) return;
    if (const Sum* const sum = table->find(key)) (*sum)->forget_total();
  }
  void note_all(const std::string& keyspace, View /*view*/) override { note_drop(keyspace); }
  void note_drop(const std::string& keyspace) override {
    const std::lock_guard lock(adds_.mutex_);
    if (const Table* const table = adds_.find_table(keyspace))
      for (const auto& each : table->sums) each.second->forget_total();
  }

 private:
  GatheredAdds& adds_;
  std::string buffer_;
};

// ---- adding ----

GatheredAdds::Table* GatheredAdds::find_table(std::string_view keyspace) const {
  const auto found = tables_.find(keyspace);
  return found != tables_.end() ? found->second.get() : nullptr;
}

GatheredAdds::Sum GatheredAdds::sum_of(KeyspaceSlot& slot, std::string_view key) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<Table>& table = tables_[slot.name];
  if (!table) table = std::make_shared<Table>();
  if (const Sum* const known = table->find(key)) return *known;
  if (table->sums.size() >= table->sums_max) table->forget_idle();
  Sum made = std::make_shared<GatheredSum>(slot, key);
  table->sums.emplace(made->key(), made);
  return made;
}

std::optional<std::int64_t> GatheredAdds::try_add(const KeyspaceSlot& slot, std::string_view key,
                                                  std::int64_t amount, Millis window) {
  std::unique_lock lock(mutex_);
  Table* const table = is_closed_ ? nullptr : find_table(slot.name);
  const Sum* const found = table != nullptr ? table->find(key) : nullptr;
  if (found == nullptr) return std::nullopt;
  GatheredSum& sum = **found;
  if (!sum.has_total() || (amount != 0 && sum.state() != GatheredSum::State::writable)) return std::nullopt;
  const std::int64_t total = sum.add(amount);
  if (amount != 0 && !sum.is_listed_for(window)) list(lock, *table, *found, window);
  return total;
}

Result<void> GatheredAdds::list(const Sum& sum, Millis window) {
  std::unique_lock lock(mutex_);
  if (is_closed_) return tl::unexpected(closed_error());
  if (!sum->is_listed_for(window)) list(lock, *find_table(sum->slot().name), sum, window);
  return {};
}

// May release the lock.
void GatheredAdds::list(std::unique_lock<std::mutex>& lock, Table& table, const Sum& sum, Millis window) {
  has_sums_ = true;
  if (!sum->list_for(window)) {
    if (table.listed.empty()) listed_.push_back(&table);
    table.listed.push_back(sum);
  }
  if (timer_window_ <= window) return;
  timer_window_ = new_window_ = window;
  lock.unlock();
  keeper_.reconsider();
}

Result<std::int64_t> GatheredAdds::read(ReplicaLock& lock, GatheredSum& sum, std::int64_t amount) {
  KeyspaceSlot& slot = sum.slot();
  const AppGate& app = committer_.app_gate();
  if (auto refused = amount != 0 ? app.write_refusal(slot.name) : app.read_refusal(slot.name))
    return tl::unexpected(*std::move(refused));
  const auto access = slot.enter(lock);
  if (!access) return tl::unexpected(access.error());
  if (amount != 0) {
    std::optional<Error> refused = why_no_update(slot, nullptr);
    if (!refused) refused = committer_.update_refusal(*access, slot.keyspace(*access));
    if (!refused) refused = committer_.known_refusal();
    if (refused) return tl::unexpected(*std::move(refused));
  }
  if (!listener_) companions_.also_tell(*access, *(listener_ = std::make_shared<Listener>(*this)));
  std::int64_t total = 0;
  const Result<void> done = updater_.rehearse(*access, slot, [&](Update& tx) {
    const CounterTotal counted = counter_total(tx.leaves(), Type::pn_counter, Place(sum.key()));
    total = counted.total;
    // An erasure may have made room for another type.
    if (amount != 0 && (!counted.exists || sum.state() != GatheredSum::State::writable))
      tx.counter(sum.key()).add(amount);
  });
  if (!done) return tl::unexpected(done.error());
  if (amount != 0) sum.enter(GatheredSum::State::writable);
  // Near the ends of 64 bits, the sum's numbers would wrap around. So each add then reads again.
  constexpr std::int64_t known_max = std::int64_t{1} << 62;
  if (total > -known_max && total < known_max) sum.learn_total(total);
  return counter::clamped_total(detail::Wide{total} + detail::Wide{sum.waiting()} + detail::Wide{amount});
}

// ---- writing ----

GatheredAdds::Millis GatheredAdds::due() {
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
  const Table* const table = find_table(slot.name);
  return table != nullptr && !table->listed.empty();
}

Result<void> GatheredAdds::take_loss() {
  const std::lock_guard lock(mutex_);
  return std::exchange(loss_, {});
}

// Returns the sums of each keyspace that has some.
std::vector<std::vector<GatheredAdds::Taken>> GatheredAdds::take_all() {
  const std::lock_guard lock(mutex_);
  has_sums_ = false;
  std::vector<std::vector<Taken>> all;
  for (Table* const table : std::exchange(listed_, {})) {
    std::vector<Taken> taken;
    taken.reserve(table->listed.size());
    for (Sum& sum : std::exchange(table->listed, {})) {
      sum->unlist();
      if (const std::int64_t amount = sum->take()) taken.push_back({std::move(sum), amount});
    }
    if (!taken.empty()) all.push_back(std::move(taken));
  }
  return all;
}

// Sums leave the list only under the replica's lock. So a caller that finds the list empty, and then takes
// that lock, finds them on disk or reported as lost.
void GatheredAdds::write(const std::shared_ptr<Turns>& turns) {
  if (turns->gate().is_barred()) return;
  if (const std::lock_guard lock(mutex_); listed_.empty()) return;
  Turn turn(turns);
  if (!turn.is_open()) return turn.finish();
  std::vector<std::vector<Taken>> all = take_all();
  for (std::vector<Taken>& sums : all) write_change(turn.lock(), sums);
  if (const Result<void> stored = committer_.commit(turn.open_access(), Need::exclusive).stored; !stored)
    for (std::vector<Taken>& sums : all)
      for (Taken& each : sums) note_lost(each, stored.error());
  turn.finish();
}

// Halves a change that fails. So it loses only the sums that fail by themselves, and is never too large.
void GatheredAdds::write_change(ReplicaLock& lock, std::span<Taken> sums) {
  KeyspaceSlot& slot = sums.front().sum->slot();
  const auto add_all = [&](Update& tx) {
    for (Taken& each : sums) {
      // The adds came in time, and have expired with their key.
      if (slot.screens() != nullptr && tx.leaves().hides(Place(each.sum->key()).path())) {
        each.amount = 0;
        each.sum->forget_total();
      }
      tx.counter(each.sum->key()).add(each.amount);
    }
  };
  is_writing_ = true;
  const Result<Version> done = updater_.write_in_batch(lock, {&slot, {}, add_all, {}});
  is_writing_ = false;
  if (done) return;
  if (sums.size() == 1) return note_lost(sums.front(), done.error());
  write_change(lock, sums.first(sums.size() / 2));
  write_change(lock, sums.subspan(sums.size() / 2));
}

void GatheredAdds::close(const std::shared_ptr<Turns>& turns) {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  write(turns);
}

void GatheredAdds::note_lost(Taken& taken, const Error& why) {
  const std::int64_t amount = std::exchange(taken.amount, 0);
  if (amount == 0) return;
  GatheredSum& sum = *taken.sum;
  sum.enter(GatheredSum::State::failing);
  sum.forget_total();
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
