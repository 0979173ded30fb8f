// Text and List, used alone.
#include <gtest/gtest.h>

#include <algorithm>
#include <span>

#include "crdt/crdt.h"
#include "tests/support/actor.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

template <class T>
class TwoCopies : public testing::Test {
 protected:
  using Write = std::function<void(typename T::template Writer<LeafEdit>&)>;

  // Ada and Bob write at the same time, Bob by a later clock. Then they merge each other's deltas.
  void at_once(
      const Write& hers, const Write& his = [](auto&) {}) {
    const auto her_delta = ada.update(actor(1), ++now_, hers);
    const auto his_delta = bob.update(actor(2), ++now_, his);
    ASSERT_TRUE(her_delta && his_delta);
    ada.merge(*T::from_bytes(his_delta->to_bytes())), bob.merge(*her_delta);
    EXPECT_EQ(ada, bob);
  }
  std::string refusal(const Write& write) {
    const T before = ada;
    const auto delta = ada.update(actor(1), 0, write);
    EXPECT_EQ(ada, before);
    return delta ? "" : to_string(delta.error());
  }
  std::size_t dots() const {
    std::size_t count = 0;
    for (const auto& [leaf, live] : ada.state().leaves()) count += live.size();
    return count;
  }

  T ada, bob;

 private:
  std::uint64_t now_ = 0;
};
using TextAlone = TwoCopies<Text>;
using ListAlone = TwoCopies<List>;
using Spans = std::vector<TextSpan>;
using Listed = std::vector<Value>;

// A text that was read has an index, and merges keystrokes by a shorter way than a copy that has none.
TEST(TextAloneTyping, MergesInAnyOrderLikeAnUnreadCopyAndUndoesAFailedEdit) {
  for (std::uint64_t seed = 1; seed <= 5 + scaled(200) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    Text writers[2], reader, unread;
    std::vector<Text> deltas;
    for (std::uint64_t step = 1; step <= 150; ++step) {
      const std::size_t who = random.below(2);
      Text& text = writers[who];
      const auto edit = [&](Text::Writer<LeafEdit>& writer) {
        const std::size_t at = random.chance(1, 2) ? writer.size() : random.below(writer.size() + 1);
        const std::size_t erased = std::min<std::size_t>(random.below(3), writer.size() - at);
        writer.splice(
            at, erased,
            std::string(random.chance(1, 30) ? 300 : random.below(3), static_cast<char>('a' + step % 26)));
        if (random.chance(1, 20)) writer.mark({0, writer.size()}, "bold", true);
      };
      if (random.chance(1, 10)) {
        const std::string before = text.to_bytes();
        EXPECT_FALSE(text.update(who == 0 ? actor(1) : actor(2), step, [&](auto& writer) {
          edit(writer), edit(writer), writer.erase(writer.size() + 1);
        }));
        ASSERT_EQ(text.to_bytes(), before);
      }
      deltas.push_back(*text.update(who == 0 ? actor(1) : actor(2), step, edit));
      if (random.chance(1, 8)) text.merge(writers[1 - who]);
      const Text& delta = random.chance(2, 3) ? deltas.back() : deltas[random.below(deltas.size())];
      reader.merge(delta), unread.merge(delta);
      ASSERT_EQ(reader, unread);
      ASSERT_EQ(reader.str(), Text(unread).str());
    }
  }
}

TEST_F(TextAlone, ConcurrentEditsAllTakeEffect) {
  at_once([](auto& text) { text.insert(0, "Hello world"); });
  at_once([](auto& text) { text.splice(0, 5, "Grüß"); }, [](auto& text) { text.insert(11, " 🌍"); });
  EXPECT_EQ(bob.str(), "Grüß world 🌍");
  EXPECT_EQ(ada.view().slice(2, 2) + ada.view().slice(11, 9) + ada.view().slice(99, 1), "üß🌍");
}

TEST_F(TextAlone, DeletedCharactersLeaveOnlyTheirHeader) {
  for (std::size_t at = 0; at < 300; ++at) ASSERT_TRUE(ada.splice(actor(1), at, 0, "x"));
  ASSERT_TRUE(ada.splice(actor(1), 0, 300, ""));
  EXPECT_EQ(dots(), 1U);
}

TEST_F(TextAlone, WrongCallsChangeNothingAndSayWhy) {
  EXPECT_EQ(refusal([](auto& text) { text.insert(0, "ab"), text.erase(1, 2); }),
            "invalid_argument: edit text: position 1 with a length of 2 is beyond its size, 2");
  for (const char* bad : {"a\x80", "a\xc3", "a\xc0\xaf", "a\xed\xa0\x80", "a\xf4\x90\x80\x80", "a\xe2\x82z"})
    EXPECT_EQ(refusal([&](auto& text) { text.assign(bad); }),
              "invalid_argument: edit text: byte 1 of the new text isn't UTF-8");
  EXPECT_EQ(ada.str(), "");
}

TEST_F(TextAlone, PositionsConvertToUtf8AndUtf16) {
  std::string all;
  for (int i = 0; i < 4'000; ++i) all += "aä€😀";
  ASSERT_TRUE(ada.splice(actor(1), 0, 0, all));
  const auto text = ada.view();
  for (std::size_t i = 0; i < 4'000; i += 7) {
    ASSERT_EQ(text.utf8(4 * i + 3), 10 * i + 6);
    ASSERT_EQ(text.utf16(4 * i + 4), 5 * i + 5);
    ASSERT_EQ(text.from_utf8(10 * i + 5), 4 * i + 2);
    ASSERT_EQ(text.from_utf16(5 * i + 4), 4 * i + 3);
  }
  EXPECT_EQ(text.from_utf16(99'999), 16'000U);
}

TEST_F(TextAlone, AssignWritesOnlyWhatDiffers) {
  at_once([](auto& text) { text.assign("The cat sat on the mat"); });
  at_once([](auto& text) { text.assign("A cat sat on the hat"); },
          [](auto& text) { text.assign("The cat slept on the mat"); });
  EXPECT_EQ(ada.str(), "A cat slept on the hat");
}

TEST(TextDifference, ItsEditsTurnOneTextIntoTheOther) {
  Random random(1);
  constexpr const char* pieces[] = {"a", "b", " ", " ", "ä", "ö", "Ĥ", "😀"};
  for (std::size_t run = 0; run < scaled(5'000); ++run) {
    std::string from, to;
    for (std::string* text : {&from, &to})
      for (std::size_t i = run == 0 ? 4'000 : random.below(12); i > 0; --i) *text += pieces[random.below(8)];
    for (const auto& [at, erased, inserted] : sequence::edits_between(from, to))
      from.replace(units_size(from, at), units_size(from, at + erased) - units_size(from, at), inserted);
    ASSERT_EQ(from, to);
  }
}

TEST_F(TextAlone, AnchorsFollowEditsAndOutliveTheirCharacter) {
  at_once([](auto& text) { text.insert(0, "abcd"); });
  const Anchor left = *Anchor::from_bytes(ada.view().anchor(2, Side::left).to_bytes());
  const Anchor right = ada.view().anchor(2, Side::right);
  at_once([](auto& text) { text.insert(2, "XY"); }, [](auto& text) { text.insert(0, "..."); });
  EXPECT_EQ(bob.view().find(left), 5U);
  EXPECT_EQ(bob.view().find(right), 7U);
  at_once([](auto& text) { text.erase(4, 4); });
  EXPECT_EQ(bob.view().find(left), 4U);
  EXPECT_EQ(bob.view().find(right), 4U);
  EXPECT_FALSE(Anchor::from_bytes(left.to_bytes() + "x") || Anchor::from_bytes(""));
}

TEST_F(TextAlone, BoldExpandsAndALinkDoesNot) {
  at_once([](auto& text) { text.insert(0, "a fox."); });
  at_once(
      [](auto& text) {
        text.mark({2, 5}, "bold", true), text.mark({2, 5}, "link", "url", Expand::none);
      },
      [](auto& text) { text.insert(5, "es"), text.insert(3, "o"), text.insert(2, "red "); });
  EXPECT_EQ(ada.str(), "a red fooxes.");
  EXPECT_EQ(bob.view().spans(), (Spans{{{6, 12}, "bold", true}, {{6, 10}, "link", "url"}}));
}

TEST_F(TextAlone, TheLaterFormatWinsAndRepeatedMarksDoNotPileUp) {
  at_once([](auto& text) { text.insert(0, "abcdef"); });
  at_once(
      [](auto& text) {
        text.mark({0, 4}, "colour", "red");
      },
      [](auto& text) {
        text.mark({2, 6}, "colour", "blue");
      });
  EXPECT_EQ(ada.view().spans(), (Spans{{{0, 2}, "colour", "red"}, {{2, 6}, "colour", "blue"}}));
  for (int i = 0; i < 5; ++i)
    at_once([](auto& text) { text.mark({0, 6}, "colour", "red"), text.unmark({0, 6}, "colour"); });
  EXPECT_EQ(ada.view().spans(), Spans());
  EXPECT_EQ(dots(), 1 + 6 + 1U);
}

TEST_F(TextAlone, UndoLeavesWhatOthersWroteAndRestoresAroundIt) {
  TextHistory history;
  at_once([&](auto& text) { history.splice(text, 0, 0, "abcd"), history.end_step(); });
  at_once([&](auto& text) { history.splice(text, 1, 2, ""); }, [](auto& text) { text.insert(2, "X"); });
  for (const char* wanted : {"abXcd", "X"}) {
    at_once([&](auto& text) { history.undo(text); });
    EXPECT_EQ(bob.str(), wanted);
  }
  at_once([&](auto& text) { history.redo(text); });
  EXPECT_EQ(bob.str(), "abXcd");
}

TEST_F(TextAlone, AHistoryForgetsTheStepsOfAFailedUpdate) {
  TextHistory history;
  at_once([](auto& text) { text.insert(0, "abcd"); });
  EXPECT_FALSE(ada.update(actor(1), 0, [&](auto& text) { history.splice(text, 1, 2, ""), text.erase(9); }));
  at_once([&](auto& text) { history.undo(text); });
  EXPECT_EQ(bob.str(), "abcd");
}

TEST_F(TextAlone, DeltasMayArriveInAnyOrder) {
  std::vector<Text> deltas;
  for (const TextEdit& edit : {TextEdit{0, 0, "ab"}, {1, 0, "c"}, {2, 0, "d"}, {0, 1, "e"}})
    deltas.push_back(*ada.splice(actor(1), edit.at, edit.erased, edit.inserted));
  std::vector<std::size_t> order{0, 1, 2, 3};
  do {
    Text copy;
    for (const std::size_t each : order) {
      copy.merge(deltas[each]);
      EXPECT_EQ(copy.str(), Text(copy).str()) << "a new index reads another text";
    }
    EXPECT_EQ(copy.str(), "ecdb");
  } while (std::next_permutation(order.begin(), order.end()));
}

TEST_F(ListAlone, AMoveByTwoPeopleLeavesOneElement) {
  at_once([](auto& list) { list.push_back("tea"), list.push_back("milk"), list.push_back("bread"); });
  at_once([](auto& list) { list.move(2, 0); }, [](auto& list) { list.move(2, 1); });
  EXPECT_EQ(ada.values(), (Listed{"tea", "bread", "milk"}));
  at_once([](auto& list) { list.erase(1); });
  EXPECT_EQ(bob.values(), (Listed{"tea", "milk"}));
}

TEST_F(ListAlone, AMoveKeepsAConcurrentValueAndBeatsADeletion) {
  at_once([](auto& list) { list.push_back("tea"), list.push_back("milk"); });
  const std::string id = ada.view().items().at(1).id;
  at_once([](auto& list) { list.set(1, "oat milk"); }, [](auto& list) { list.move(1, 0); });
  EXPECT_EQ(bob.values(), (Listed{"oat milk", "tea"}));
  at_once([](auto& list) { list.move(0, 1); }, [](auto& list) { list.erase(0); });
  EXPECT_EQ(bob.values(), (Listed{"tea", "oat milk"}));
  EXPECT_EQ(bob.view().find(id), 1U);
  at_once([](auto& list) { list.erase(1); }, [](auto& list) { list.set(1, "cream"); });
  EXPECT_EQ(bob.values(), Listed{"tea"});
  EXPECT_EQ(bob.view().find(id), std::nullopt);
}

TEST_F(ListAlone, AnObjectKeepsConcurrentEditsWhenItMovesButNotWhenItIsErased) {
  using Writer = List::Writer<LeafEdit>;
  at_once([](Writer& list) { list.push_back(1), list.insert<OrMap>(1).at<Text>("title").assign("call"); });
  at_once([](Writer& list) { list.move(1, 0); },
          [](Writer& list) { list.edit<OrMap>(1).at<Text>("title").insert(4, " Bob"); });
  EXPECT_EQ(ada.view().at<OrMap>(ada.view().items().at(0).id).at<Text>("title").str(), "call Bob");
  EXPECT_EQ(refusal([](Writer& list) { list.set(0, 2); }),
            "wrong_type: edit list: element 0 is of type or_map, not value");
  at_once([](Writer& list) { list.erase(0); }, [](Writer& list) { list.move(0, 1); });
  EXPECT_EQ(bob.values(), Listed{1});
}

TEST_F(ListAlone, EachRangeHasTheItemsOfSingleReads) {
  Random random(1);
  const auto edit = [&random](List::Writer<LeafEdit>& list) {
    for (int step = 0; step < 40; ++step) {
      list.insert(random.below(list.size() + 1), step);
      const std::size_t at = random.below(list.size());
      if (step % 3 == 0 && !list.items(at, 1).front().type) list.set(at, -step);
      if (step % 5 == 0) list.move(at, random.below(list.size()));
      if (step % 7 == 0) list.erase(at);
      if (step % 11 == 0) list.insert<EwFlag>(at).enable();
    }
  };
  for (int round = 0; round < 3; ++round) at_once(edit, edit);
  std::vector<ListItem> expected;
  const sequence::Index& index = ada.state().index(leaf_prefix({}, Type::list));
  for (std::size_t at = 0; at < index.size(); ++at)
    expected.push_back(sequence::with_set_value(ada.state(), {}, index.element_at(at).to_item()));
  ASSERT_GT(expected.size(), 200U);
  const List fresh = bob;  // Builds its index at once.
  EXPECT_EQ(fresh.view().items(), expected);
  EXPECT_TRUE(std::ranges::equal(ada.values(), expected, {}, {}, &ListItem::value));
  for (const std::size_t first : {0U, 1U, 90U, 200U, 1'000U}) {
    for (const std::size_t count : {0U, 1U, 40U, 150U, 1'000U}) {
      const auto rest = std::span(expected).subspan(std::min(first, expected.size()));
      EXPECT_TRUE(
          std::ranges::equal(ada.view().items(first, count), rest.first(std::min(count, rest.size()))))
          << count << " from " << first;
    }
  }
}

// Counts the leaves that a read looks up or scans, without those for the index.
struct LeafCountingReader {
  template <class See>
  void for_each_live(std::string_view leaf, const See& see) {
    ++leaves;
    state.for_each_live(leaf, see);
  }
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, const Visit& visit) {
    state.scan_from(prefix, from,
                    [&](std::string_view leaf, auto live) { return ++leaves, visit(leaf, live); });
  }
  template <class Visit>
  void scan(std::string_view prefix, const Visit& visit) {
    scan_from(prefix, prefix, visit);
  }
  const sequence::Index& index(std::string_view object) const { return state.index(object); }

  const LeafMap& state;
  std::size_t leaves = 0;
};

TEST_F(ListAlone, AReadLooksAtFewLeaves) {
  const auto leaves_for = [this](std::size_t count) {
    LeafCountingReader reader{ada.state()};
    EXPECT_EQ(sequence::list_items(reader, {}, 0, count).size(), count);
    return reader.leaves;
  };
  at_once([](auto& list) {
    for (int at = 0; at < 200; ++at) list.push_back(at);
  });
  EXPECT_EQ(leaves_for(200), 0U);
  // Bob's values outlive the elements that Ada erases.
  const auto set_all = [](auto& list) {
    for (std::size_t at = 0; at < 200; ++at) list.set(at, "new");
  };
  at_once(set_all);
  EXPECT_EQ(leaves_for(20), 20U);
  at_once([](auto& list) { list.erase(20, 180); }, set_all);
  EXPECT_EQ(leaves_for(20), 2 * 20U + 20U);
  EXPECT_EQ(ada.values(), std::vector<Value>(20, "new"));
}

TEST(ListElements, KeepTheirDotsAndAddressesLikeAMap) {
  Random random(1);
  sequence::Elements elements;
  std::map<Dot, const sequence::ElementDot*> expected;
  for (std::uint64_t step = 1; step < 5'000; ++step) {
    const Dot any{random.chance(1, 2) ? actor(1) : actor(2), random.below(400)};
    const Dot dot = step < 150 ? Dot{actor(1), 2 * step} : any;
    if (step < 150 || random.chance(1, 2)) {
      elements.add({dot, sequence::ElementDot::Kind::value, step, 0, "content"});
      expected[dot] = &elements.at(dot);
    } else {
      elements.remove(dot);
      expected.erase(dot);
    }
    ASSERT_EQ(elements.dots().find(any), expected.contains(any) ? expected.at(any) : nullptr);
  }
  const std::vector<const sequence::ElementDot*> sorted = elements.dots().sorted();
  EXPECT_TRUE(std::equal(sorted.begin(), sorted.end(), expected.begin(), expected.end(),
                         [](const auto* dot, const auto& each) { return dot == each.second; }));
}

}  // namespace
}  // namespace syncline
