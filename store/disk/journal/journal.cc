#include "store/disk/journal/journal.h"

#include <utility>

#include "store/disk/journal/journal_store.h"

namespace syncline {

struct Journal::Impl {
  JournalStore store;
};

Result<std::shared_ptr<Journal>> Journal::open(std::string_view saved, const JournalOptions& options) {
  auto impl = std::make_unique<Impl>();
  if (const auto opened = impl->store.open(saved, nullptr, options); !opened)
    return tl::unexpected(opened.error());
  return std::shared_ptr<Journal>(new Journal(std::move(impl)));
}

Journal::Journal(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Journal::~Journal() = default;

std::optional<Journal::Entry> Journal::take_entry(bool compacts) { return impl_->store.take_entry(compacts); }
std::size_t Journal::bytes_dropped() const { return impl_->store.bytes_dropped(); }
Result<Head> Journal::load() { return impl_->store.load(); }
Result<void> Journal::commit(const Record& record) { return impl_->store.commit(record); }

Result<std::optional<std::string_view>> Journal::find(std::string_view keyspace, std::string_view leaf) {
  return impl_->store.find(keyspace, leaf);
}

Result<void> Journal::scan(std::string_view keyspace, std::string_view from,
                           absl::FunctionRef<bool(std::string_view, std::string_view)> visit) {
  return impl_->store.scan(keyspace, from, visit);
}

std::string Journal::step_back(std::string_view keyspace, std::string_view end, std::size_t count) {
  return impl_->store.step_back(keyspace, end, count);
}

}  // namespace syncline
