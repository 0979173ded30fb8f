// Tests dots, versions, leaf keys, the merge of a leaf, and clocks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "crdt/bytes.h"
#include "crdt/dot.h"
#include "crdt/error.h"
#include "crdt/hlc.h"
#include "crdt/leaf.h"
#include "crdt/leaf_access.h"
#include "crdt/leaf_key.h"
#include "crdt/run.h"
#include "crdt/version.h"
#include "crdt/wide.h"
#include "tests/support/actor.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using namespace std::chrono_literals;

TEST(ShortBytes, AreCopiedComparedAndSearchedAtEachSize) {
  const std::string letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMN";
  for (std::size_t size = 0; size <= letters.size(); ++size) {
    const std::string bytes = letters.substr(0, size);
    std::string copy(size, '?');
    copy_bytes(copy.data(), bytes);
    EXPECT_EQ(copy, bytes);
    EXPECT_TRUE(equal_bytes(copy, bytes) && !equal_bytes(copy + "x", bytes));
    EXPECT_EQ(find_zero(bytes), size);
    for (std::size_t at = 0; at < size; copy = bytes, ++at) {
      copy[at] = '\0';
      EXPECT_FALSE(equal_bytes(copy, bytes)) << size << " " << at;
      EXPECT_EQ(find_zero(copy), at);
    }
  }
}

// These functions read several bytes at once, so each size and each place is a case of its own.
TEST(ShortBytes, SearchesFindTheFirstSuchByteAtEachPlace) {
  for (std::size_t size = 0; size <= 26; ++size) {
    for (std::size_t place = 0; place <= size; ++place) {
      SCOPED_TRACE(testing::Message() << place << " of " << size);
      const auto with = [&](char usual, char wanted) {
        std::vector<char> bytes(size, usual);  // Without spare bytes, so that a sanitizer sees a wrong read.
        for (std::size_t at = place; at < size; at += 2) bytes[at] = wanted;
        return bytes;
      };
      for (const char usual : {'\x01', '\x80', '\xff'})
        EXPECT_EQ(find_zero({with(usual, 0).data(), size}), place);
      for (const char usual : {'\0', '\x7f'})
        EXPECT_EQ(ascii_prefix({with(usual, '\x80').data(), size}), place);
    }
  }
}

TEST(Varint, ReadsWhatWasWritten) {
  for (const std::uint64_t number : {std::uint64_t{0}, std::uint64_t{127}, std::uint64_t{128},
                                     std::uint64_t{1} << 62, ~std::uint64_t{0}}) {
    std::string bytes;
    put_varint(bytes, number);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      EXPECT_EQ(ByteReader(std::string_view(bytes).substr(0, size)).varint(), std::nullopt);
    ByteReader in(bytes);
    EXPECT_EQ(in.varint(), number);
    EXPECT_EQ(in.left(), 0U);
  }
}

TEST(Varint, RefusesOverlongAndTooLargeNumbers) {
  EXPECT_EQ(ByteReader(std::string_view("\x80\x00", 2)).varint(), std::nullopt);
  EXPECT_EQ(ByteReader("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02").varint(), std::nullopt);
  EXPECT_EQ(ByteReader("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x81\x01").varint(), std::nullopt);
}

TEST(ByteWriter, CopiesBytesOfEachLengthAndTouchesNoOthers) {
  for (std::string bytes; bytes.size() < 70; bytes.push_back(static_cast<char>('0' + bytes.size()))) {
    std::string buffer(bytes.size() + 2, '.');
    ByteWriter out(buffer, 1 + bytes.size());
    out.byte('<');
    out.raw(bytes);
    EXPECT_EQ(out.view(), '<' + bytes);
    EXPECT_EQ(buffer.back(), '.');
  }
}

TEST(ByteWriter, BuildsTheSameKeysAsStringsDo) {
  const std::string texts[] = {
      "", "a", {"a\0b", 3}, std::string(40, '\0'), std::string(54, 'k'), std::string(55, 'k')};
  for (const std::string& key : texts) {
    for (const std::string& element : texts) {
      const OwnedPlace owned{Place(key)};
      const OwnedPlace copy(owned.get());
      for (const Place place : {Place(key), owned.get(), copy.get()}) {
        std::string buffer;
        const std::string_view built = write_leaf_key(buffer, place, Type::or_set, element);
        EXPECT_EQ(built, leaf_key(key, Type::or_set, element));
        EXPECT_LE(built.size(), buffer.size());
      }
    }
  }
}

TEST(ClampedSize, NeverWrapsAround) {
  EXPECT_EQ(clamped_size(17), 17U);
  EXPECT_GE(clamped_size(std::uint64_t{1} << 32), UINT32_MAX);
  EXPECT_EQ(clamped_size(UINT64_MAX), SIZE_MAX);
}

TEST(TwoWords, CarryAndBorrowBetweenTheirWords) {
  using detail::TwoWords;
  const TwoWords beyond = TwoWords{UINT64_MAX} + 1;
  EXPECT_TRUE(beyond > UINT64_MAX && -beyond < INT64_MIN);
  EXPECT_TRUE(beyond - 1 == UINT64_MAX);
  EXPECT_TRUE(-beyond + UINT64_MAX == -1);
  EXPECT_TRUE(TwoWords{INT64_MIN} + INT64_MIN == -beyond);
  EXPECT_EQ(static_cast<std::int64_t>(TwoWords{3U} - beyond + UINT64_MAX - 7), -5);
}

// Where the compiler has integers of 128 bits, this compares with them.
TEST(TwoWords, SumAndCompareLikeWideIntegers) {
  constexpr std::array<std::uint64_t, 5> amounts = {0, 1, INT64_MAX, UINT64_MAX - 1, UINT64_MAX};
  std::vector<std::pair<detail::TwoWords, detail::Wide>> sums;
  for (const std::uint64_t a : amounts) {
    for (const std::uint64_t b : amounts) {
      sums.emplace_back(detail::TwoWords{a} + b, detail::Wide{a} + b);
      sums.emplace_back(-detail::TwoWords{a} - b, -detail::Wide{a} - b);
      sums.emplace_back(detail::TwoWords{a} - b, detail::Wide{a} - b);
    }
  }
  for (const auto& [two, wide] : sums) {
    EXPECT_EQ(static_cast<std::int64_t>(two), static_cast<std::int64_t>(wide));
    for (const auto& [other_two, other_wide] : sums)
      EXPECT_TRUE((two <=> other_two) == (wide <=> other_wide));
  }
}

TEST(Zigzag, EveryDifferenceHasOneNumber) {
  EXPECT_EQ(zigzag(0), 0U);
  EXPECT_EQ(zigzag(std::uint64_t{0} - 1), 1U);
  EXPECT_EQ(zigzag(1), 2U);
  for (const std::uint64_t difference : {std::uint64_t{5}, std::uint64_t{1} << 63, ~std::uint64_t{0} >> 1})
    EXPECT_EQ(unzigzag(zigzag(difference)), difference);
}

TEST(Dot, PrintsShortNames) {
  EXPECT_EQ(to_string(actor(0x3f)), "3f" + std::string(30, '0'));
  EXPECT_EQ(to_string(Dot{actor(0x3f), 17}), "3f000000:17");
  EXPECT_EQ(ActorId::from(actor(7).view()), actor(7));
  EXPECT_EQ(ActorId::from("short"), std::nullopt);
}

TEST(Error, PrintsItsCodeAndDetail) {
  EXPECT_EQ(to_string(Error{Errc::malformed, "no tag"}), "malformed: no tag");
  EXPECT_EQ(to_string(Error{Errc::closed, ""}), "closed");
}

Result<int> half(int number) {
  if (number % 2 != 0) return failure(Errc::invalid_argument, "odd");
  return number / 2;
}

TEST(Result, ChainsLikeAnExpected) {
  EXPECT_EQ(half(8).and_then(half).value(), 2);
  EXPECT_EQ(half(6).and_then(half).error().detail, "odd");
  EXPECT_EQ(half(3).or_else([](const Error&) { return half(2); }).value(), 1);
  EXPECT_FALSE(half(3).and_then([](int) { return Result<void>(); }));
}

TEST(Result, IsMadeInPlaceOrFromAResultOfAnotherType) {
  EXPECT_EQ(Result<std::string>(tl::in_place, 3U, 'x').value(), "xxx");
  const Result<long> wide = half(4);
  const Result<long> failed = half(5);
  EXPECT_EQ(*wide, 2);
  EXPECT_EQ(failed.error().detail, "odd");
}

// --- Versions ------------------------------------------------------------------

Version version(std::initializer_list<Version::Entry> entries) {
  Version made;
  for (const auto& [id, counter] : entries) made.raise(id, counter);
  return made;
}

TEST(Version, CoversUpToItsCounters) {
  const Version one = version({{actor(2), 5}, {actor(1), 3}, {actor(2), 4}, {actor(3), 0}});
  EXPECT_THAT(Version(one).entries(), ElementsAre(Version::Entry{actor(1), 3}, Version::Entry{actor(2), 5}));
  EXPECT_EQ(one.size(), 8U);
  EXPECT_TRUE(one.contains(Dot{actor(2), 5}));
  EXPECT_FALSE(one.contains(Dot{actor(2), 6}));
  EXPECT_FALSE(one.contains(Dot{actor(3), 1}));
}

TEST(Version, UpToADotActsLikeAnyOtherWithOneEntry) {
  const Version one = Version::up_to({actor(2), 5});
  EXPECT_EQ(one, version({{actor(2), 5}}));
  EXPECT_EQ(Version::from_bytes(one.to_bytes()).value(), one);
  EXPECT_TRUE(one.contains({actor(2), 5}) && one.size() == 5);
  EXPECT_TRUE(Version::up_to({actor(2), 0}).empty());
  Version raised = one, merged = one;
  raised.raise(actor(1), 3);
  merged.merge(Version::up_to({actor(1), 3}));
  EXPECT_EQ(raised, version({{actor(1), 3}, {actor(2), 5}}));
  EXPECT_EQ(merged, raised);
}

TEST(Version, OfEntriesInAnyOrderEqualsRaisingEach) {
  const std::vector<Version::Entry> entries{{actor(2), 4}, {actor(3), 0}, {actor(1), 3}, {actor(2), 5}};
  Version raised;
  for (const auto& [id, counter] : entries) raised.raise(id, counter);
  EXPECT_EQ(Version::of(entries), raised);
  EXPECT_EQ(Version::of({}), Version());
}

TEST(Version, MergeIsTheSmallestThatIncludesBoth) {
  const Version one = version({{actor(1), 3}, {actor(2), 5}});
  const Version two = version({{actor(2), 2}, {actor(3), 1}});
  Version both = one, other_way = two;
  both.merge(two), other_way.merge(one);
  EXPECT_EQ(both, other_way);
  EXPECT_EQ(both, version({{actor(1), 3}, {actor(2), 5}, {actor(3), 1}}));
  EXPECT_TRUE(both.includes(one) && both.includes(two));
  EXPECT_FALSE(one.includes(two));
}

TEST(Version, RoundTripsAndRefusesInvalidBytes_R_CRDT_8) {
  const std::string bytes = version({{actor(1), 300}, {actor(2), 5}}).to_bytes();
  EXPECT_EQ(*Version::from_bytes(bytes), version({{actor(1), 300}, {actor(2), 5}}));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Version::from_bytes(std::string_view(bytes).substr(0, size)).has_value());
  EXPECT_FALSE(Version::from_bytes(bytes + '\0').has_value());
  std::string huge;
  put_varint(huge, ~std::uint64_t{0});
  EXPECT_FALSE(Version::from_bytes(huge + std::string(100, '\1')).has_value());
  const std::string twice = '\2' + std::string(actor(1).view()) + '\1' + std::string(actor(1).view()) + '\1';
  EXPECT_FALSE(Version::from_bytes(twice).has_value());
  const std::string unsorted =
      '\2' + std::string(actor(2).view()) + '\1' + std::string(actor(1).view()) + '\1';
  EXPECT_FALSE(Version::from_bytes(unsorted).has_value());
  EXPECT_FALSE(Version::from_bytes('\1' + std::string(actor(1).view()) + '\0').has_value());
}

// --- Leaf keys -----------------------------------------------------------------

std::string random_text(Random& random) {
  std::string text(random.below(4), '\0');
  for (char& byte : text) byte = "\x00\x01\x02\xfe\xff"[random.below(5)];
  return text;
}

// Stores of earlier releases have bundles of exactly these types.
TEST(TypeTraits, BundledTypesNeverChange) {
  std::vector<std::string> bundled;
  for (unsigned number = 0; number <= static_cast<unsigned>(Type::document); ++number)
    if (const TypeTraits& traits = traits_of(static_cast<Type>(number)); traits.is_bundled)
      bundled.emplace_back(traits.name);
  EXPECT_THAT(bundled,
              testing::ElementsAre("or_set", "lww_map", "or_map", "g_set", "g_map", "rw_set", "document"));
}

TEST(TypeTraits, UnknownNumbersHaveNone) {
  for (const Type type : {Type{0}, Type{127}, Type{128}, Type{255}}) {
    const TypeTraits& traits = traits_of(type);
    EXPECT_EQ(traits.shape, TypeTraits::Shape::unknown);
    EXPECT_EQ(traits.logic, TypeTraits::Logic::unknown);
    EXPECT_FALSE(traits.has_totals || traits.is_bundled || traits.can_nest);
  }
}

TEST(LeafKey, SortsLikeItsParts) {
  Random random(5);
  for (int i = 0; i < 20'000; ++i) {
    const auto path = [&random] {
      LeafPath made{random_text(random), {}};
      for (std::size_t depth = 1 + random.below(2); depth > 0; --depth)
        made.elements.emplace_back(Type{static_cast<std::uint8_t>(1 + random.below(3))}, random_text(random));
      return made;
    };
    const LeafPath one = path(), two = path();
    ASSERT_EQ(leaf_key(one) < leaf_key(two),
              std::pair(one.key, one.elements) < std::pair(two.key, two.elements));
    ASSERT_EQ(*parse_leaf_key(leaf_key(one)), one);
    if (one.elements.size() == 1) {
      const auto& [type, element] = one.elements[0];
      std::string buffer;
      ASSERT_EQ(leaf_key(one.key, type, element), leaf_key(one));
      ASSERT_EQ(write_leaf_key(buffer, one.key, type, element), leaf_key(one));
      std::string_view found;
      const std::string whole = leaf_key(one);
      ASSERT_TRUE(flat_element(whole, leaf_prefix(one.key, type).size(), buffer, found));
      ASSERT_EQ(found, element);
    }
  }
}

// is_leaf_key() must agree with parse_leaf_key(), also on damaged keys.
TEST(LeafKey, IsLeafKeyAgreesWithParsing) {
  const std::string deepest = leaf_key(LeafPath{"k", {leaf_depth_max, {Type::or_set, "x"}}});
  EXPECT_TRUE(is_leaf_key(deepest));
  EXPECT_FALSE(is_leaf_key(deepest + leaf_key("", Type::or_set, "").substr(2)));
  Random random(7);
  std::size_t taken = 0;
  for (std::size_t i = 0; i < 20'000; ++i) {
    std::string bytes =
        leaf_key(LeafPath{std::string("a\0b", 3), {{Type::lww_map, "f"}, {Type::or_set, ""}}});
    bytes.resize(bytes.size() - random.below(3));
    bytes[random.below(bytes.size())] = "\0\1\xff"[random.below(3)];
    ASSERT_EQ(is_leaf_key(bytes), parse_leaf_key(bytes).has_value());
    if (is_leaf_key(bytes)) ++taken;
  }
  EXPECT_GT(taken, 1'000U);
}

TEST(LeafKey, PrefixesMatchOnlyTheirKeys) {
  std::string prefix;
  append_escaped_prefix(prefix, std::string_view("a\0", 2));
  EXPECT_TRUE(leaf_key(std::string_view("a\0b", 3), Type::or_set, "x").starts_with(prefix));
  EXPECT_FALSE(leaf_key("a", Type::or_set, "x").starts_with(prefix));
  EXPECT_TRUE(leaf_key("a", Type::or_set, "x").starts_with(leaf_prefix("a", Type::or_set)));
  EXPECT_FALSE(leaf_key("ab", Type::or_set, "x").starts_with(leaf_prefix("a", Type::or_set)));
  EXPECT_EQ(prefix_end("ab"), "ac");
  EXPECT_EQ(prefix_end("a\xff\xff"), "b");
  EXPECT_EQ(prefix_end("\xff"), "");
}

TEST(LeafKey, RefusesInvalidBytes) {
  const std::string whole = leaf_key(LeafPath{"k", {{Type::or_set, std::string("\0", 1)}, {Type{99}, "e"}}});
  EXPECT_TRUE(parse_leaf_key(whole).has_value());
  std::size_t parsed = 0;
  for (std::size_t size = 0; size < whole.size(); ++size)
    parsed += parse_leaf_key(std::string_view(whole).substr(0, size)).has_value() ? 1U : 0U;
  EXPECT_EQ(parsed, 1U);  // The part before the second element is another leaf's key.
  EXPECT_FALSE(parse_leaf_key(std::string_view("k\0\2", 3)).has_value());
  EXPECT_FALSE(parse_leaf_key(std::string_view("k\0\1\0e\0\1", 7)).has_value());  // Type zero.
  LeafPath deep{"k", {}};
  deep.elements.assign(leaf_depth_max, {Type::or_set, "e"});
  EXPECT_TRUE(parse_leaf_key(leaf_key(deep)).has_value());
  deep.elements.emplace_back(Type::or_set, "e");
  EXPECT_FALSE(parse_leaf_key(leaf_key(deep)).has_value());
}

// --- The merge of a leaf -------------------------------------------------------

TEST(LeafMerge, KeepsWhatTheOtherDoesNotKnowAndDropsWhatItRemoved) {
  const auto live = [](std::uint8_t who, std::uint64_t counter) {
    return LiveDot{Dot{actor(who), counter}, {}};
  };
  const Version mine = version({{actor(1), 2}, {actor(2), 1}});
  const Version theirs = version({{actor(1), 1}, {actor(2), 1}, {actor(3), 1}});
  const LiveDots merged = merge(
      LiveDots{live(1, 1), live(1, 2), live(2, 1)}, [&](const Dot& dot) { return mine.contains(dot); },
      LiveDots{live(2, 1), live(3, 1)}, [&](const Dot& dot) { return theirs.contains(dot); });
  EXPECT_THAT(merged, ElementsAre(live(1, 2), live(2, 1), live(3, 1)));
}

TEST(LeafMerge, OfTwoPayloadsUnderOneDotTheGreaterStays_R_CRDT_7) {
  const auto leaf = [](std::uint64_t stamp, const char* bytes) {
    return LiveDots{{Dot{actor(1), 1}, Payload{stamp, bytes}}};
  };
  const auto covered = [](const Dot&) { return true; };
  EXPECT_EQ(merge(leaf(1, "b"), covered, leaf(1, "c"), covered), leaf(1, "c"));
  EXPECT_EQ(merge(leaf(2, "a"), covered, leaf(1, "c"), covered), leaf(2, "a"));
}

// --- Clocks --------------------------------------------------------------------

TEST(Hlc, StaysAboveAllItMadeAndSawIfTheWallClockGoesBack) {
  Hlc clock;
  const std::uint64_t first = clock.next(1'000ms);
  EXPECT_EQ(Hlc::to_wall(first), 1'000ms);
  EXPECT_GT(clock.next(1'000ms), first);
  EXPECT_GT(clock.next(10ms), first);
  const std::uint64_t foreign = Hlc::from_wall(5'000ms);
  EXPECT_TRUE(clock.observe(foreign, 1'000ms));
  EXPECT_EQ(clock.next(1'001ms), foreign + 1);
  EXPECT_EQ(clock.last(), foreign + 1);
}

TEST(Hlc, DoesNotFollowAClockThatIsTooFarAhead) {
  Hlc clock(1'000ms, 7);
  EXPECT_TRUE(clock.observe(Hlc::from_wall(2'000ms), 1'000ms));
  EXPECT_FALSE(clock.observe(Hlc::from_wall(2'001ms), 1'000ms));
  EXPECT_EQ(clock.last(), Hlc::from_wall(2'000ms));
  EXPECT_EQ(Hlc(1'000ms, 7).next(Hlc::Millis(-5)), 8U);
}

}  // namespace
}  // namespace syncline
