// Questions about a large object don't parse its content. Parsing allocates, so these tests count
// allocations.
#include <cstddef>
#include <cstdlib>
#include <new>
#include <string>

#include "tests/bindings/c_replica.h"

namespace {

thread_local std::size_t allocations = 0;

}  // namespace

void* operator new(std::size_t bytes) {
  void* const memory = std::malloc(bytes);
  if (memory == nullptr) std::abort();
  ++allocations;
  return memory;
}
void* operator new(std::size_t bytes, const std::nothrow_t&) noexcept { return operator new(bytes); }
// Not inline, because g++ would then only see free() and report a mismatch.
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }

namespace syncline::test {
namespace {

// Returns the allocations of listing the key of a text, which was typed at so many places.
std::size_t allocations_of_listing(std::size_t insertions) {
  const CReplica shop;
  shop.write([&](sl_update* tx) {
    for (std::size_t i = 0; i < insertions; ++i) sl_splice(tx, R"(["note"])"_t, 5 * i, 0, "ten chars "_t);
  });
  EXPECT_EQ(fetch(sl_keys, shop.keyspace, none, none, 10U), R"(["note"])");
  const std::size_t before = allocations;
  fetch(sl_keys, shop.keyspace, none, none, 10U);
  return allocations - before;
}

TEST(CAllocations, ListingKeysParsesNoCharactersOfAText) {
  EXPECT_GT(allocations_of_listing(1), 0U);
  EXPECT_LE(allocations_of_listing(2'000), 400U) << "a listing scans 16 pages, with thousands of characters";
}

}  // namespace
}  // namespace syncline::test
