#include "store/core/access/guarded_parts.h"

#include <exception>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "store/core/access/guarded.h"
#include "store/file_storage.h"
#include "store/order.h"
#include "store/record_store.h"
#include "sync/pass_staging.h"

namespace syncline {
namespace {

using StoredLeafVisit = absl::FunctionRef<bool(std::string_view, std::string_view)>;

template <class Call>
std::invoke_result_t<Call> call_part(const char* name, Call call) {
  std::invoke_result_t<Call> result;
  if (const auto thrown = guarded([&] { result = call(); }))
    return failure(Errc::storage, std::string(name) + " threw an exception: " + *thrown);
  return result;
}

// An exception of `visit` is no failure of the store. It goes around the store, to the caller that expects
// it.
Result<void> scan_part(const char* name, StoredLeafVisit visit,
                       absl::FunctionRef<Result<void>(StoredLeafVisit)> scan) {
  std::exception_ptr of_visit;
  const auto visit_quietly = [&](std::string_view leaf, std::string_view value) {
    try {
      return visit(leaf, value);
    } catch (...) {
      of_visit = std::current_exception();
      return false;
    }
  };
  Result<void> scanned = call_part(name, [&] { return scan(visit_quietly); });
  if (of_visit) std::rethrow_exception(of_visit);
  return scanned;
}

class GuardedStaging final : public PassStaging {
 public:
  explicit GuardedStaging(PassStaging* staging)
      : staging_(staging), takes_packed_leaves_(staging->takes_packed_leaves()) {}

  Result<std::vector<std::uint64_t>> staged_rows(std::string_view keyspace) override {
    return call_part("PassStaging::staged_rows()", [&] { return staging_->staged_rows(keyspace); });
  }
  Result<std::string> staged_row(std::string_view keyspace, std::uint64_t number) override {
    return call_part("PassStaging::staged_row()", [&] { return staging_->staged_row(keyspace, number); });
  }
  Result<bool> has_dropped_rows(std::string_view keyspace) override {
    return call_part("PassStaging::has_dropped_rows()", [&] { return staging_->has_dropped_rows(keyspace); });
  }
  Result<void> scan_merged(std::string_view keyspace, std::string_view from, StoredLeafVisit visit) override {
    return scan_part("PassStaging::scan_merged()", visit,
                     [&](StoredLeafVisit each) { return staging_->scan_merged(keyspace, from, each); });
  }
  bool takes_packed_leaves() const override { return takes_packed_leaves_; }

 private:
  PassStaging* staging_;
  bool takes_packed_leaves_;
};

class GuardedStore final : public RecordStore {
 public:
  explicit GuardedStore(std::shared_ptr<RecordStore> store) : store_(std::move(store)) {}

  Result<Head> load() override {
    return call_part("RecordStore::load()", [&] {
      Result<Head> head = store_->load();
      if (PassStaging* const own = head ? store_->staging() : nullptr) staging_.emplace(own);
      return head;
    });
  }
  Result<std::vector<KeyspaceLog>> load_logs() override {
    return call_part("RecordStore::load_logs()", [&] { return store_->load_logs(); });
  }
  Result<void> commit(const Record& record) override {
    if (!usable_) return usable_;
    Result<void> done;
    const auto thrown = guarded([&] { done = store_->commit(record); });
    if (!thrown) return done;
    usable_ =
        failure(Errc::storage,
                "the store has stopped, open it again: RecordStore::commit() threw an exception: " + *thrown);
    return usable_;
  }
  bool ready() override {
    bool is_ready = false;
    return usable_ && !guarded([&] { is_ready = store_->ready(); }) && is_ready;
  }
  Result<void> close() override {
    return call_part("RecordStore::close()", [&] { return store_->close(); });
  }
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    return call_part("RecordStore::find()", [&] { return store_->find(keyspace, leaf); });
  }
  Result<void> scan(std::string_view keyspace, std::string_view from, StoredLeafVisit visit) override {
    return scan_part("RecordStore::scan()", visit,
                     [&](StoredLeafVisit each) { return store_->scan(keyspace, from, each); });
  }
  PassStaging* staging() override { return staging_ ? &*staging_ : nullptr; }

 private:
  std::shared_ptr<RecordStore> store_;
  std::optional<GuardedStaging> staging_;
  Result<void> usable_;
};

class GuardedStorage final : public FileStorage {
 public:
  explicit GuardedStorage(std::shared_ptr<FileStorage> storage) : storage_(std::move(storage)) {}

  Result<void> put(const std::string& name, const std::string& path, std::uint64_t size) override {
    return call_part("FileStorage::put()", [&] { return storage_->put(name, path, size); });
  }
  Result<std::optional<std::string>> read(const std::string& name, std::uint64_t offset,
                                          std::size_t size) override {
    return call_part("FileStorage::read()", [&] { return storage_->read(name, offset, size); });
  }
  Result<void> remove(const std::string& name) override {
    return call_part("FileStorage::remove()", [&] { return storage_->remove(name); });
  }
  Result<void> list(const Visit& visit) override {
    return call_part("FileStorage::list()", [&] { return storage_->list(visit); });
  }
  Result<void> probe() override {
    return call_part("FileStorage::probe()", [&] { return storage_->probe(); });
  }
  // After an exception, the replica waits until the running calls end by themselves.
  void interrupt() override {
    static_cast<void>(guarded([&] { storage_->interrupt(); }));
  }

 private:
  std::shared_ptr<FileStorage> storage_;
};

class GuardedOrder final : public Order {
 public:
  explicit GuardedOrder(std::shared_ptr<Order> order) : order_(std::move(order)) {}

  Result<std::optional<std::string>> read(const std::string& key,
                                          std::chrono::milliseconds timeout) override {
    return call_part("Order::read()", [&] { return order_->read(key, timeout); });
  }
  Result<std::optional<std::string>> create(const std::string& key, const std::string& after,
                                            const std::string& value,
                                            std::chrono::milliseconds timeout) override {
    return call_part("Order::create()", [&] { return order_->create(key, after, value, timeout); });
  }
  Result<void> remove(const std::string& key, std::chrono::milliseconds timeout) override {
    return call_part("Order::remove()", [&] { return order_->remove(key, timeout); });
  }

 private:
  std::shared_ptr<Order> order_;
};

}  // namespace

std::shared_ptr<RecordStore> guard_store(std::shared_ptr<RecordStore> store) {
  return store ? std::make_shared<GuardedStore>(std::move(store)) : nullptr;
}

std::shared_ptr<FileStorage> guard_storage(std::shared_ptr<FileStorage> storage) {
  return storage ? std::make_shared<GuardedStorage>(std::move(storage)) : nullptr;
}

std::shared_ptr<Order> guard_order(std::shared_ptr<Order> order) {
  return order ? std::make_shared<GuardedOrder>(std::move(order)) : nullptr;
}

}  // namespace syncline
