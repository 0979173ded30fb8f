// Searches all short histories of a text. The real Order makes each edit and each merge.
#include <gtest/gtest.h>

#include <array>
#include <iostream>
#include <set>

#include "absl/container/flat_hash_map.h"
#include "crdt/bytes.h"
#include "crdt/sequence/order.h"
#include "tests/crdt/plain_order.h"
#include "tests/support/actor.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline::sequence {
namespace {

Order order_from(const PlainOrder& plain) {
  Order::Builder builder;
  for (const auto& [dot, header] : plain.headers) builder.add(header);
  for (const auto& [dot, character] : plain.characters) builder.add(DotRun{dot, {0, character}});
  return std::move(builder).finish();
}

std::string text_of(const Order& order) { return order.tree().text(0, order.size()); }

enum class InsertRule { ours, always_right };

// One replica. Each call returns whether the text then reads as it should.
struct Copy {
  PlainOrder live;
  std::array<std::uint64_t, 3> version{};
  std::string text;

  bool knows(const Dot& dot) const { return dot.counter <= version[dot.actor.bytes[0]]; }

  bool insert(std::uint8_t who, std::size_t at, char letter, InsertRule rule) {
    Order order = order_from(live);
    const Dot next{actor(who), version[who] + 1};
    auto header = order.insert(at, next, {&letter, 1});
    if (header && rule == InsertRule::always_right) header = {next, at == 0 ? Dot() : order.dot_at(at - 1)};
    if (header) live.headers[{next.actor, ++version[who]}] = *header;
    live.characters[{next.actor, ++version[who]}] = std::string(1, letter);
    text.insert(at, 1, letter);
    return text_of(order) == text && live.text() == text;
  }
  bool erase(std::uint8_t who, std::size_t at) {
    live.characters.erase(order_from(live).erase(at, 1).dot);
    ++version[who];
    return live.text() == text.erase(at, 1);
  }
  bool merge(const Copy& other) {
    Order order = order_from(live);
    std::vector<Header> headers;
    for (const auto& [dot, header] : other.live.headers)
      if (!knows(dot)) headers.push_back(live.headers[dot] = header);
    bool follows = order.add(headers);
    std::erase_if(live.characters, [&](const auto& each) {
      const bool is_gone = other.knows(each.first) && !other.live.characters.contains(each.first);
      if (is_gone) follows = follows && order.remove({each.first, {}}, {});
      return is_gone;
    });
    for (const auto& [dot, character] : other.live.characters)
      if (!knows(dot)) follows = follows && order.add({dot, {0, live.characters[dot] = character}}, {});
    for (std::size_t i = 0; i < version.size(); ++i) version[i] = std::max(version[i], other.version[i]);
    text = live.text();
    return follows && text_of(order) == text;
  }
};

// Checks that each edit does what was asked, and that all texts of a history fit into one order.
class HistorySearch {
 public:
  HistorySearch(std::size_t replicas, InsertRule rule) : copies_(replicas), rule_(rule) {}

  std::size_t states() const { return seen_.size(); }

  bool holds(unsigned steps) {
    const auto [known, is_new] = seen_.try_emplace(key(), static_cast<std::uint8_t>(steps));
    if (steps == 0 || (!is_new && known->second >= steps)) return true;
    known->second = static_cast<std::uint8_t>(steps);
    for (std::uint8_t who = 0; who < copies_.size(); ++who) {
      Copy& copy = copies_[who];
      const auto then = [&, before = copy, later = later_](bool is_right) {
        const bool held = is_right && note_order(copy.text) && holds(steps - 1);
        copy = before, later_ = later;
        return held;
      };
      const auto letter = static_cast<char>(who * 20U + copy.version[who]);
      for (std::size_t at = 0; at <= copy.text.size(); ++at) {
        if (!then(copy.insert(who, at, letter, rule_))) return false;
        if (at < copy.text.size() && !then(copy.erase(who, at))) return false;
      }
      for (const Copy& other : copies_)
        if (other.version != copy.version && !then(copy.merge(other))) return false;
    }
    return true;
  }

 private:
  // Returns false if the text contradicts an earlier one, even by way of deleted characters.
  bool note_order(const std::string& text) {
    for (std::size_t i = 1; i < text.size(); ++i) {
      const auto a = static_cast<std::size_t>(text[i - 1]), b = static_cast<std::size_t>(text[i]);
      if ((later_[b] >> a & 1) != 0) return false;
      if ((later_[a] >> b & 1) != 0) continue;
      for (std::size_t c = 0; c < later_.size(); ++c)
        if (c == a || (later_[c] >> a & 1) != 0) later_[c] |= later_[b] | std::uint64_t{1} << b;
    }
    return true;
  }
  std::size_t key() const {
    std::string bytes(reinterpret_cast<const char*>(later_.data()), sizeof later_);
    for (const Copy& copy : copies_) {
      for (const std::uint64_t counter : copy.version) put_varint(bytes, counter);
      for (const auto& [dot, header] : copy.live.headers)
        put_varint(bytes += to_payload(header), dot.counter * 4 + dot.actor.bytes[0]);
      bytes += copy.text + '|';
    }
    return std::hash<std::string>()(bytes);
  }

  std::vector<Copy> copies_;
  InsertRule rule_;
  std::array<std::uint64_t, 60> later_{};  // For each character, a bit for each one that stood behind it.
  absl::flat_hash_map<std::size_t, std::uint8_t> seen_;  // With how many steps were left.
};

TEST(TextPage, ReadersSeeOnlyTheDotsThatBelongOnIt) {
  std::string buffer;
  const std::string_view page =
      page_key(buffer, leaf_prefix("note", Type::text), LeafKind::content, {actor(1), 256});
  const auto text_of = [&](const std::vector<DotRun>& runs) {
    std::string text;
    std::vector<DotRun> kept;
    for (const DotRun& run : own_dots(page, LeafKind::content, runs, kept)) text += run.payload.bytes;
    return text;
  };
  ActorId stranger = actor(1);
  stranger.bytes.back() = 99;
  EXPECT_EQ(text_of({{{actor(1), 256}, {0, "ab"}, 2}, {{actor(1), 510}, {0, "cd"}, 2}}), "abcd");
  EXPECT_EQ(text_of({{{actor(1), 255}, {0, "-a"}, 2}}), "a");
  EXPECT_EQ(text_of({{{actor(1), 511}, {0, "a-"}, 2}}), "a");
  EXPECT_EQ(text_of({{{actor(1), 300}, {0, "ab"}, 2}, {{actor(1), 301}, {0, "-c"}, 2}}), "abc");
  EXPECT_EQ(text_of({{{actor(1), 300}, {0, "a"}}, {{stranger, 301}, {0, "-"}}}), "a");
  EXPECT_EQ(text_of({{{stranger, 300}, {0, "-"}}}), "");
}

TEST(TextOrder, HoldsInAllShortHistories) {
  for (const auto& [replicas, steps] : {std::pair(2U, depth(4, 6, 8)), std::pair(3U, depth(3, 5, 6))}) {
    HistorySearch search(replicas, InsertRule::ours);
    EXPECT_TRUE(search.holds(steps));
    std::cout << replicas << " replicas, " << steps << " steps: " << search.states() << " states\n";
  }
}

TEST(TextOrder, BreaksIfEachBunchHangsOnTheRight) {
  EXPECT_FALSE(HistorySearch(2, InsertRule::always_right).holds(3));
}

// If the new bunch hung on the left of the next character, "f" would stand before "b".
TEST(TextOrder, ABunchHangsOnTheRightIfTheNextCharactersBunchBeganEarlier) {
  Copy ada, bob;
  ASSERT_TRUE(bob.insert(1, 0, 'a', InsertRule::ours) && bob.insert(1, 0, 'b', InsertRule::ours) &&
              ada.merge(bob));
  ASSERT_TRUE(ada.insert(0, 1, 'c', InsertRule::ours) && ada.insert(0, 0, 'd', InsertRule::ours) &&
              ada.erase(0, 2));
  EXPECT_TRUE(ada.insert(0, 2, 'f', InsertRule::ours));
  EXPECT_EQ(ada.live.text(), "dbfa");
}

// Adds all that a user can reach by typing forwards or backwards at one place, and by deleting beside it.
void type_on(std::vector<Copy>& all, const Copy& copy, std::uint8_t who, TextRange own, unsigned steps) {
  if (own.begin < own.end) all.push_back(copy);
  if (steps-- == 0) return;
  for (const std::size_t at : std::set{own.begin, own.end}) {
    Copy typed = copy;
    ASSERT_TRUE(typed.insert(who, at, static_cast<char>('a' + who), InsertRule::ours));
    type_on(all, typed, who, {own.begin, own.end + 1}, steps);
  }
  if (own.begin < own.end) return;  // Deleting a neighbour later would begin a second place.
  if (Copy cut = copy; own.begin > 0 && cut.erase(who, own.begin - 1))
    type_on(all, cut, who, {own.begin - 1, own.end - 1}, steps);
  if (Copy cut = copy; own.end < cut.text.size() && cut.erase(who, own.end))
    type_on(all, cut, who, own, steps);
}

std::size_t merge_all(const Copy& merged, std::span<const std::vector<Copy>> users) {
  std::string text = merged.text;
  text.erase(std::unique(text.begin(), text.end()), text.end());
  for (const char user : {'a', 'b', 'c'})
    EXPECT_LE(std::count(text.begin(), text.end(), user), 1) << merged.text;
  if (users.empty() || testing::Test::HasFailure()) return 1;
  std::size_t merges = 0;
  for (Copy next : users.front()) {
    EXPECT_TRUE(next.merge(merged));
    merges += merge_all(next, users.subspan(1));
  }
  return merges;
}

TEST(TextOrder, WhatPeopleTypeAtOnePlaceDoesNotInterleave) {
  for (const auto& [count, steps] : {std::pair(2U, depth(2, 4, 5)), std::pair(3U, depth(2, 2, 3))}) {
    std::size_t merges = 0;
    for (unsigned shape = 0; shape < count * count * 2; ++shape) {
      Copy base;  // Two characters, by any users, typed forwards or backwards.
      base.insert(static_cast<std::uint8_t>(shape % count), 0, '.', InsertRule::ours);
      base.insert(static_cast<std::uint8_t>(shape / count % count), shape / count / count, '.',
                  InsertRule::ours);
      for (std::size_t at = 0; at <= 2; ++at) {
        std::vector<std::vector<Copy>> users(count);
        for (std::uint8_t who = 0; who < count; ++who) type_on(users[who], base, who, {at, at}, steps);
        merges += merge_all(base, users);
      }
    }
    EXPECT_GT(merges, 0U);
    std::cout << count << " users, " << steps << " steps: " << merges << " merges\n";
  }
}

// A hostile peer can send parents that are missing, headers, or in a circle.
TEST(TextOrder, AnySetOfDotsHasOneOrderAndCanBeEdited) {
  Random random(1);
  const auto any_dot = [&] {
    return Dot{actor(static_cast<std::uint8_t>(random.below(3))), 1 + random.below(7)};
  };
  for (std::size_t run = 0; run < scaled(200'000); ++run) {
    Copy copy{.live = {}, .version = {7, 7, 7}, .text = {}};
    for (std::size_t i = random.below(7); i > 0; --i) {
      const Header header{any_dot(), any_dot(), random.chance(1, 2) ? Side::left : Side::right};
      copy.live.headers[header.dot] = random.chance(1, 5) ? Header{header.dot, {}} : header;
    }
    for (char letter = 'a'; letter < 'i'; ++letter)
      if (const Dot dot = any_dot(); !copy.live.headers.contains(dot))
        copy.live.characters[dot] = std::string(1, letter);
    copy.text = copy.live.text();
    ASSERT_EQ(text_of(order_from(copy.live)), copy.text) << run;
    ASSERT_TRUE(copy.insert(1, random.below(copy.text.size() + 1), 'X', InsertRule::ours)) << run;
  }
}

}  // namespace
}  // namespace syncline::sequence
