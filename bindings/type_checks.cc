#include "bindings/type_checks.h"

#include <functional>
#include <string>

#include "bindings/call.h"
#include "store/core/operations/path.h"

namespace syncline::bindings {

template <class R>
void TypeChecks::expect_in(R& reader, std::uint64_t state, Place place, Type type) {
  if (type == Type::document) return;
  const std::uint64_t check = std::hash<std::string>()(leaf_prefix(place, type)) ^ state;
  std::atomic<std::uint64_t>& slot = passed_[check % passed_.size()];
  if (slot.load(std::memory_order_relaxed) == check) return;
  document::SourceOf<R> source(reader);
  take(operations::expect_types(source, place, {&type, 1}));
  if (!reader.error()) slot.store(check, std::memory_order_relaxed);
}

void TypeChecks::expect(Reader& reader, Place place, Type type) {
  expect_in(reader, reader.version_hash(), place, type);
}

void TypeChecks::expect(Transaction& transaction, Place place, Type type) {
  expect_in(transaction, transaction.next_counter(), place, type);
}

}  // namespace syncline::bindings
