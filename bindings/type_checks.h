// Refuses a read or a removal that has found nothing only because its place has another type.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "store/reader.h"
#include "sync/transaction.h"

namespace syncline::bindings {

// Remembers recent checks until the next write, because a check searches, whereas a file answers a repeated
// lookup from its cache. Use it with one keyspace or one update, from any thread.
class TypeChecks {
 public:
  // These throw what operations::expect_types() returns.
  void expect(Reader& reader, Place place, Type type);
  void expect(Transaction& transaction, Place place, Type type);

 private:
  template <class R>
  void expect_in(R& reader, std::uint64_t state, Place place, Type type);

  std::array<std::atomic<std::uint64_t>, 16> passed_{};  // Hashes of a state, a place and a type.
};

}  // namespace syncline::bindings
