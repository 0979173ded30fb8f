// Checks that calls return a copy instead of a reference into a temporary. The exceptions are deprecated.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <concepts>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "crdt/crdt.h"
#include "crdt/key_logic.h"
#include "tests/crdt/writers.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::Pair;

Version version() { return Version::of({{a, 7}}); }
Result<std::vector<std::string>> names() { return std::vector<std::string>{std::string(100, 'x'), "y"}; }

LwwMap<std::int64_t> sessions(int count) {
  LwwMap<std::int64_t> map;
  for (int i = 0; i < count; ++i) map.set(a, 1, "session/" + std::to_string(1'000 + i), i);
  return map;
}

TEST(Lifetime, ALoopOverAMapMayRenameItsField) {
  for (const int count : {4, 1'000}) {
    LwwMap<std::int64_t> map = sessions(count);
    std::int64_t visits = 0;
    map.for_each("", [&](std::string_view field, std::int64_t value) {
      map.erase(a, field);
      map.set(a, 2, "expired/" + std::string(field), value);
      return value == visits++;
    });
    EXPECT_EQ(visits, count);
    EXPECT_EQ(map.find("expired/session/1003"), 3);
  }
}

TEST(Lifetime, ALoopOverAMapGoesOnWithWhatLiesAheadAfterAnyChange) {
  using Map = LwwMap<std::int64_t>;
  const auto seen_with = [](const auto& change) {
    Map map = sessions(4);
    std::vector<std::int64_t> seen;
    map.for_each("", [&](std::string_view, std::int64_t value) {
      seen.push_back(value);
      if (value == 1) change(map);
      return seen.size() < 10;
    });
    return seen;
  };
  EXPECT_THAT(seen_with([](Map& map) { map.erase(a, "session/1002"); }), ElementsAre(0, 1, 3));
  EXPECT_THAT(seen_with([](Map& map) { map.set(a, 2, "session/1001a", 7); }), ElementsAre(0, 1, 7, 2, 3));
  EXPECT_THAT(seen_with([](Map& map) { map.clear(a); }), ElementsAre(0, 1));
  EXPECT_THAT(seen_with([](Map& map) { map.merge(Map(map).clear(b)); }), ElementsAre(0, 1));
  EXPECT_THAT(seen_with([](Map& map) { map = sessions(3); }), ElementsAre(0, 1, 2));
  EXPECT_THAT(seen_with([](Map& map) { const Map taken = std::move(map); }), ElementsAre(0, 1));
}

TEST(Lifetime, ALoopOverAPartOfATemporaryIsSafe) {
  std::vector<Version::Entry> entries;
  for (const auto& entry : version().entries()) entries.push_back(entry);
  EXPECT_THAT(entries, ElementsAre(Pair(a, 7U)));

  std::size_t bytes = 0;
  for (const std::string& name : *names()) bytes += name.size();
  for (const std::string& name : names().value()) bytes += name.size();
  EXPECT_EQ(bytes, 202U);

  OrSet<std::string> cart;
  std::size_t leaves = 0;
  for (const auto& [leaf, live] : cart.insert(a, std::string(100, 'x')).state().leaves())
    leaves += live.size();
  EXPECT_EQ(leaves, 1U);
}

// A Value with a name returns a pointer to its content. A temporary returns the content itself.
static_assert(std::same_as<decltype(std::declval<const Value&>().text()), const std::string*>);
static_assert(std::derived_from<decltype(Value().text()), std::optional<std::string>>);

static_assert(std::same_as<decltype(ActorId().view()), std::string>);

static_assert(std::is_constructible_v<Place, const std::string&> &&
              std::is_constructible_v<Place, const char*>);

TEST(Lifetime, AWriterKeepsItsPlace) {
  LeafMap state;
  LeafEdit edit(state, a);
  for (const std::size_t size : {3U, 300U}) {
    std::string key(size, 'k');
    PnCounter::Writer<LeafEdit> visits(WriteHome<LeafEdit>(edit, key));
    key.assign(size, 'x');
    visits.add(1);
    key.assign(size, 'k');
    EXPECT_EQ(counter_total(edit, Type::pn_counter, key).total, 1) << size;
  }
}

}  // namespace
}  // namespace syncline
