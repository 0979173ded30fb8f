// Random and exhaustive histories of texts and lists, compared with the plain model.
#include <gtest/gtest.h>

#include <iostream>

#include "crdt/sequence/garbage.h"
#include "tests/crdt/plain_sequences.h"
#include "tests/support/actor.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using sequence::Garbage;

// A replica with a text and a list under the empty key.
struct Author {
  ActorId id;
  LeafMap state{};
  TextHistory history{};

  template <class T, class Fn>
  void write(std::uint64_t now, const Fn& fn) {
    LeafEdit edit(state, id, now);
    fn(typename T::template Writer<LeafEdit>(WriteHome<LeafEdit>(edit, {})));
    ASSERT_FALSE(edit.error()) << to_string(*edit.error());
  }
  Text::View<AloneHome> text() const { return Text::View<AloneHome>(AloneHome(state, Place().path())); }
  bool has_all_of(const CausalContext& other) const {
    CausalContext both = state.context();
    both.merge(other);
    return both == state.context();
  }
};

void expect_plain_list(const LeafMap& state, Place place) {
  const std::vector<ListItem> items = sequence::list_items(state, place);
  ASSERT_EQ(items, plain_items(state, place));
  for (const ListItem& item : items)
    if (const std::string path = child_path(place, Type::list, item.id); item.type)
      expect_plain_list(state, Place::at(path));
}

void expect_plain(const Author& author) {
  const PlainOrder plain = plain_order(author.state, {}, Type::text);
  ASSERT_EQ(author.text().str(), plain.text());
  ASSERT_EQ(formats_of(author.text().spans()), plain_formats(author.state, {}, plain));
  expect_plain_list(author.state, {});
}

void splice_at_random(Random& random, Text::Writer<LeafEdit> text, TextHistory& history) {
  constexpr const char* pieces[] = {"", "", "a", "b", "ä", "€", "😀", "xyz", "ß字"};
  const std::size_t at = random.below(text.size() + 1);
  const std::string inserted = pieces[random.below(std::size(pieces))];
  const std::size_t erased =
      std::min(inserted.empty() ? 1 + random.below(3) : random.below(4) / 3, text.size() - at);
  std::string wanted = text.str();
  wanted.replace(units_size(wanted, at), units_size(wanted, at + erased) - units_size(wanted, at), inserted);
  history.splice(text, at, erased, inserted);
  if (random.chance(2, 3)) history.end_step();
  ASSERT_EQ(text.str(), wanted);
}

void mark_at_random(Random& random, Text::Writer<LeafEdit> text) {
  const std::size_t begin = random.below(text.size() + 1);
  const TextSpan span{{begin, begin + random.below(text.size() - begin + 1)},
                      random.chance(1, 4) ? "link" : "bold",
                      random.chance(1, 4) ? Value() : Value(random.below(2))};
  Formats wanted = formats_of(text.spans());
  paint(wanted, span);
  text.mark(span.range, span.attribute, span.value, static_cast<Expand>(random.below(4)));
  ASSERT_EQ(formats_of(text.spans()), wanted);
}

void edit_at_random(Random& random, List::Writer<LeafEdit> list) {
  std::vector<ListItem> wanted = list.items();
  const auto place = [&](std::size_t at) { return wanted.begin() + static_cast<std::ptrdiff_t>(at); };
  const Value value = random.below(100);
  const std::size_t kind = random.below(wanted.empty() ? 2 : 7);
  const std::size_t at = random.below(wanted.size() + (kind < 2 ? 1 : 0));
  if (kind == 0) {
    wanted.insert(place(at), {list.insert(at, value), value, {}});
  } else if (kind == 1) {
    edit_at_random(random, list.insert<List>(at));
    wanted.insert(place(at), {list.items(at, 1).at(0).id, {}, Type::list});
  } else if (kind < 5) {
    const ListItem item = wanted[at];
    const std::size_t to = random.below(wanted.size());
    wanted.erase(place(at));
    kind == 2 ? list.erase(at) : list.move(at, to);
    if (kind != 2) wanted.insert(place(to), item);
  } else {
    wanted[at].type ? edit_at_random(random, list.edit<List>(at)) : list.set(at, wanted[at].value = value);
  }
  ASSERT_EQ(list.items(), wanted);
}

void step_at_random(Random& random, Author& author) {
  const std::size_t kind = random.below(32);
  const std::uint64_t now = random.below(3);  // Clocks disagree.
  if (kind == 0) {
    LeafEdit edit(author.state, author.id);
    erase_place(edit, {});
  } else if (kind < 13) {
    author.write<List>(now, [&](auto list) { edit_at_random(random, list); });
  } else {
    author.write<Text>(now, [&](auto text) {
      if (kind < 24) return splice_at_random(random, text, author.history);
      if (kind < 28) return mark_at_random(random, text);
      kind < 31 ? author.history.undo(text) : author.history.redo(text);
    });
  }
}

TEST(SequenceTraces, ConvergeAndEqualThePlainModel) {
  for (std::size_t seed = 0; seed < scaled(100'000); ++seed) {
    Random random(seed);
    std::vector<Author> all{{actor(1)}, {actor(2)}};
    if (seed % 2 == 1) all.push_back({actor(3)});
    for (std::size_t steps = seed % 101 == 0 ? 150 : 14; steps > 0; --steps) {
      Author& author = all[random.below(all.size())];
      if (random.chance(1, 2)) author.state.merge(all[random.below(all.size())].state);
      step_at_random(random, author);
    }
    expect_plain(all.back());
    for (const Author& other : all) all.front().state.merge(other.state);
    all.back().state.merge(all.front().state);
    expect_plain(all.front());
    EXPECT_EQ(all.back().text().str(), all.front().text().str());
    EXPECT_EQ(all.back().text().spans(), all.front().text().spans());
    EXPECT_EQ(sequence::list_items(all.back().state, {}), sequence::list_items(all.front().state, {}));
    ASSERT_FALSE(HasFailure()) << "seed " << seed;
  }
}

TEST(SequenceTraces, UndoAndRedoAloneGiveEachEarlierText) {
  for (std::size_t seed = 0; seed < scaled(3'000); ++seed) {
    Random random(seed);
    Author ada{actor(1)};
    std::vector<std::string> texts{""};
    std::size_t at = 0;
    ada.write<Text>(0, [&](auto text) {
      for (int step = 0; step < 50; ++step) {
        const std::uint64_t dots = ada.state.context().next_counter(ada.id);
        if (const std::size_t kind = random.below(5); kind < 2) {
          splice_at_random(random, text, ada.history);
          ada.history.end_step();
          if (dots != ada.state.context().next_counter(ada.id))
            texts.resize(++at), texts.push_back(text.str());
        } else if (kind < 4) {
          ASSERT_EQ(ada.history.undo(text).has_value(), at > 0);
          at -= at > 0 ? 1 : 0;
        } else if (ada.history.redo(text)) {
          ++at;
        }
        ASSERT_EQ(text.str(), texts.at(at)) << "seed " << seed;
      }
    });
    ASSERT_FALSE(HasFailure());
  }
}

// Ada collects while Bob writes. `kept` has all headers that ever existed. Returns how many dots Ada
// collected, or nothing if that changed the order.
std::optional<std::size_t> collect_at_random(std::uint64_t seed, Type type, bool waits_for_bobs_writes) {
  Random random(seed);
  Author ada{actor(1)}, bob{actor(2)};
  const std::string object = leaf_prefix({}, type);
  Garbage noted;
  CausalContext noted_at;
  std::optional<CausalContext> bob_had;  // When he first had all of `noted_at`.
  std::map<Dot, sequence::Header> kept;
  std::size_t collected = 0;
  for (int step = 0; step < 60; ++step) {
    Author& author = random.chance(1, 2) ? ada : bob;
    if (random.chance(1, 3))
      author.state.merge(&author == &ada ? bob.state : ada.state);
    else if (type == Type::list)
      author.write<List>(0, [&](auto list) { edit_at_random(random, list); });
    else
      author.write<Text>(0, [&](auto text) {
        random.chance(1, 4) ? static_cast<void>(author.history.undo(text))
                            : splice_at_random(random, text, author.history);
      });
    PlainOrder plain = plain_order(author.state, {}, type);
    std::erase_if(plain.characters,
                  [&](const auto& each) { return type == Type::list && each.second[0] == 'p'; });
    const std::vector<Dot> order = plain.dots();
    kept.merge(plain.headers);
    if (plain.headers = kept; plain.dots() != order) return std::nullopt;

    if (!bob_had && bob.has_all_of(noted_at)) bob_had = bob.state.context();
    if (!bob_had || (waits_for_bobs_writes && !ada.has_all_of(*bob_had))) continue;
    Garbage due = Garbage::find(object, sequence::scan_of(ada.state));
    due.keep_common(std::exchange(noted, due));
    LeafMap copy = ada.state;
    LeafEdit edit(copy, ada.id);
    collected += sequence::remove_garbage(edit, object, due);
    EXPECT_EQ(sequence::list_items(copy, {}), sequence::list_items(ada.state, {}));
    ada.state.merge(copy);
    noted_at = ada.state.context(), bob_had.reset();
  }
  return collected;
}

TEST(SequenceTraces, CollectingNeverChangesTheOrder) {
  for (const Type type : {Type::text, Type::list}) {
    std::size_t collected = 0;
    for (std::size_t seed = 0; seed < scaled(1'000); ++seed) {
      const auto dots = collect_at_random(seed, type, true);
      ASSERT_TRUE(dots) << "seed " << seed;
      collected += *dots;
    }
    EXPECT_GT(collected, scaled(1'000));
  }
}

TEST(SequenceTraces, CollectingBeforeAllEarlierWritesAreHereChangesTheOrder) {
  std::size_t seed = 0;
  while (seed < 1'000 && collect_at_random(seed, Type::text, false)) ++seed;
  EXPECT_LT(seed, 1'000U);
}

// Tries every move, deletion and merge. An element that nobody erased must be there once, any other at most
// once.
std::size_t search_moves(const std::vector<Author>& all, const std::set<std::string>& unerased,
                         unsigned steps) {
  std::size_t histories = 1;
  for (std::size_t who = 0; steps > 0 && who < all.size() && !testing::Test::HasFailure(); ++who) {
    const std::vector<ListItem> items = sequence::list_items(all[who].state, {});
    const auto then = [&](const std::string& erased, const auto& step) {
      std::vector<Author> next = all;
      std::set<std::string> left = unerased, shown;
      left.erase(erased);
      step(next[who]);
      for (const ListItem& item : sequence::list_items(next[who].state, {}))
        EXPECT_TRUE(shown.insert(item.id).second);
      EXPECT_TRUE(std::includes(shown.begin(), shown.end(), left.begin(), left.end()));
      histories += search_moves(next, left, steps - 1);
    };
    for (std::size_t at = 0; at < items.size(); ++at) {
      then(items[at].id, [&](Author& author) { author.write<List>(0, [&](auto list) { list.erase(at); }); });
      if (items.size() == 2)
        then("", [&](Author& author) { author.write<List>(0, [&](auto list) { list.move(at, 1 - at); }); });
    }
    for (const Author& other : all)
      if (!all[who].has_all_of(other.state.context()))
        then("", [&](Author& author) { author.state.merge(other.state); });
  }
  return histories;
}

TEST(SequenceTraces, NoShortHistoryLosesAnElementOrShowsItTwice) {
  Author first{actor(1)};
  first.write<List>(0, [](auto list) { list.push_back("value"), list.template insert<OrMap>(1); });
  const std::vector<ListItem> items = sequence::list_items(first.state, {});
  const std::vector<Author> all{first, {actor(2), first.state}, {actor(3), first.state}};
  std::cout << search_moves(all, {items.at(0).id, items.at(1).id}, depth(3, 5, 6)) << " histories\n";
}

}  // namespace
}  // namespace syncline
