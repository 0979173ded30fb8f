// Searches all short histories of one place that edits turn into an array, a counter or a text.
//
// If no edit is concurrent with a put or an erasure, all later edits count. A replaced edit never returns,
// and the base counts once.
#include <gtest/gtest.h>

#include "crdt/document.h"
#include "crdt/document/garbage.h"
#include "tests/support/actor.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

enum class Container { array, counter, text };
// With defaults, there is no record at first. An edit creates it with an empty container, two levels deep.
enum class Beginning { base, defaults };
// Release 0.3 gives each container a fresh id, and 0.4 each default. A change without a time still does.
enum class OlderPeer { none, held_to_its_rule, held_to_ours };

class FirstEditSearch {
 public:
  FirstEditSearch(Container container, OlderPeer older, Beginning beginning = Beginning::base)
      : container_(container), older_(older), has_defaults_(beginning == Beginning::defaults) {}

  // Returns the first history that breaks a rule, or an empty text.
  std::string run(std::size_t copies, unsigned steps) {
    LeafMap first;
    LeafEdit edit(first, actor(9), 1);
    writer(edit).put("{}");
    if (container_ != Container::array) writer(edit).at("/k").put(base());
    if (has_defaults_) first = LeafMap();
    expand({std::vector<Copy>(copies, {first}), {}, ""}, steps);
    return broken_;
  }
  std::size_t states() const { return states_; }

 private:
  using Steps = unsigned;  // A bit for each write.
  enum class Kind { edit, reset, older_conversion };
  struct Write {
    Kind kind;
    Steps seen;
  };
  struct Copy {
    LeafMap leaves;
    Steps has = 0;
  };
  struct World {
    std::vector<Copy> copies;
    std::vector<Write> writes;
    std::string history;
  };

  static Document::Writer<LeafEdit> writer(LeafEdit& edit) {
    return Document::Writer<LeafEdit>(WriteHome<LeafEdit>(edit, {}));
  }
  const char* pointer() const { return has_defaults_ ? "/o/k" : "/k"; }
  std::string read(const LeafMap& leaves) const {
    return Document::View<AloneHome>(AloneHome(leaves, Place().path())).at(pointer()).json().value_or("");
  }
  std::string base() const {
    return container_ == Container::array ? R"(["X"])" : container_ == Container::text ? R"("XY")" : "1024";
  }

  void put_default(LeafEdit& edit) const {
    constexpr const char* empty[] = {"[]", "0", R"("")"};
    writer(edit).put(std::string(R"({"o":{"k":)") + empty[static_cast<int>(container_)] + "}}");
    if (container_ == Container::counter) writer(edit).at(pointer()).declare_counter();
    if (container_ == Container::text) writer(edit).at(pointer()).text();
  }
  void erase(LeafEdit& edit) const { writer(edit).at(has_defaults_ ? "" : "/k").erase(); }

  void edit_place(LeafEdit& edit, std::size_t number) const {
    auto place = writer(edit).at(pointer());
    if (has_defaults_ && !place.exists()) put_default(edit);
    const std::string letter(1, static_cast<char>('a' + number));
    if (container_ == Container::array) return place.push_back('"' + letter + '"');
    if (container_ == Container::counter) return void(place.counter().add(std::int64_t{1} << number));
    auto text = place.text();
    text.splice(number % (text.size() + 1), 0, letter);
  }

  static void collect(LeafEdit& edit, const LeafMap& leaves) {
    document::SourceOf source(leaves);
    document::GarbageFinder finder(source);
    for (const auto& [leaf, live] : leaves.leaves())
      if (finder.is_garbage(leaf)) edit.remove(edit.open(leaf));
  }

  void expand(const World& world, unsigned left) {
    for (std::size_t me = 0; me < world.copies.size() && left > 0 && broken_.empty(); ++me) {
      const Copy& mine = world.copies[me];
      const bool is_older = me == 1 && older_ != OlderPeer::none;
      const auto take = [&](const std::string& step, std::optional<Kind> kind,
                            const std::function<void(LeafEdit&, Copy&)>& change) {
        Copy copy = mine;
        LeafEdit edit(copy.leaves, actor(static_cast<std::uint8_t>(me + 1)),
                      is_older ? 0 : 2 + world.writes.size());
        change(edit, copy);
        if (copy.leaves == mine.leaves) return;
        World next{left > 1 ? world.copies : std::vector<Copy>(world.copies.size()), world.writes,
                   world.history + std::to_string(me) + ' ' + step + "; "};
        if (kind) copy.has |= 1U << next.writes.size(), next.writes.push_back({*kind, mine.has});
        if (const std::string why = fault(next.writes, copy); !why.empty()) broken_ = next.history + why;
        next.copies[me] = std::move(copy);
        expand(next, left - 1);
      };
      take("edits", is_older && older_ == OlderPeer::held_to_its_rule ? Kind::older_conversion : Kind::edit,
           [&](LeafEdit& edit, Copy&) { edit_place(edit, world.writes.size()); });
      take("erases", Kind::reset, [this](LeafEdit& edit, Copy&) { erase(edit); });
      take("puts", Kind::reset, [this](LeafEdit& edit, Copy&) {
        erase(edit);
        has_defaults_ ? put_default(edit) : writer(edit).at("/k").put(base());
      });
      take("collects", std::nullopt, [&mine](LeafEdit& edit, Copy&) { collect(edit, mine.leaves); });
      for (std::size_t other = 0; other < world.copies.size(); ++other)
        take("takes from " + std::to_string(other), std::nullopt, [&](LeafEdit&, Copy& copy) {
          copy.leaves.merge(world.copies[other].leaves);
          copy.has |= world.copies[other].has;
        });
    }
  }

  std::string fault(const std::vector<Write>& writes, const Copy& copy) {
    ++states_;
    const std::string json = read(copy.leaves);
    const auto total =
        static_cast<unsigned>(container_ == Container::counter && !json.empty() ? std::stoi(json) : 0);
    const auto bases = total / 1024 + static_cast<unsigned>(std::count(json.begin(), json.end(), 'X'));
    Steps shown = total % 1024, resets = 0, replaced = 0, edits = 0, current = 0, older = 0;
    for (const char letter : json)
      if (letter >= 'a') shown |= 1U << (letter - 'a');
    for (std::size_t at = 0; at < writes.size(); ++at) {
      const Steps bit = copy.has & (1U << at);
      (writes[at].kind == Kind::reset ? resets : writes[at].kind == Kind::edit ? edits : older) |= bit;
      if ((resets & bit) != 0) replaced |= writes[at].seen;
    }
    for (std::size_t at = 0; at < writes.size(); ++at)
      if ((writes[at].seen & resets) == resets) current |= edits & (1U << at);
    if (bases > 1 || (bases == 0 && resets == 0 && !has_defaults_ && container_ != Container::array))
      return "no single base: " + json;
    if ((shown & replaced) != 0) return "a replaced edit returned: " + json;
    const bool is_calm = ((edits & ~current) | older) == (((edits & ~current) | older) & replaced);
    return is_calm && (current & ~shown) != 0 ? "an edit was lost: " + json : "";
  }

  Container container_;
  OlderPeer older_;
  bool has_defaults_;
  std::string broken_;
  std::size_t states_ = 0;
};

class FirstEdits : public testing::TestWithParam<Container> {
 protected:
  static void expect_rules(OlderPeer older, std::size_t copies, unsigned steps,
                           Beginning beginning = Beginning::base) {
    FirstEditSearch search(GetParam(), older, beginning);
    EXPECT_EQ(search.run(copies, steps), "");
    EXPECT_GT(search.states(), 500U);
    std::cout << copies << " copies, " << steps << " steps: " << search.states() << " states\n";
  }
};

TEST_P(FirstEdits, AllCountAndTheBaseOnce) {
  expect_rules(OlderPeer::none, 2, depth(6, 7, 8));
  expect_rules(OlderPeer::none, 3, depth(4, 5, 7));
}

TEST_P(FirstEdits, AnOlderWriterDoublesNothing) {
  expect_rules(OlderPeer::held_to_its_rule, 2, depth(5, 6, 8));
}

TEST_P(FirstEdits, DefaultsMergeAlsoInRecreatedRecords) {
  expect_rules(OlderPeer::none, 2, depth(5, 7, 8), Beginning::defaults);
  expect_rules(OlderPeer::none, 3, depth(4, 5, 7), Beginning::defaults);
  expect_rules(OlderPeer::held_to_its_rule, 2, depth(5, 6, 8), Beginning::defaults);
  EXPECT_NE(FirstEditSearch(GetParam(), OlderPeer::held_to_ours, Beginning::defaults).run(2, 3), "");
}

TEST_P(FirstEdits, FreshIdsLoseAnEdit) {
  EXPECT_NE(FirstEditSearch(GetParam(), OlderPeer::held_to_ours).run(2, 3).find("an edit was lost"),
            std::string::npos);
}

// Returns what two replicas read after each has made the same call.
std::string after_both(std::string_view start, const std::function<void(LeafEdit&)>& call) {
  LeafMap first;
  LeafEdit begin(first, actor(9), 1);
  Document::Writer<LeafEdit> record(WriteHome<LeafEdit>(begin, {}));
  record.put(start);
  if (record.at("/votes").exists()) record.at("/votes").counter();
  LeafMap merged;
  for (const int number : {1, 2}) {
    LeafMap copy = first;
    LeafEdit edit(copy, actor(static_cast<std::uint8_t>(number)), 2);
    call(edit);
    merged.merge(copy);
  }
  return Document::View<AloneHome>(AloneHome(merged, Place().path())).json().value_or("");
}

TEST(DefaultsMerge, TwoResetsGiveZeroWithOrWithoutADeclaration) {
  for (const bool declares : {true, false}) {
    const auto to_zero = [declares](LeafEdit& edit) {
      Document::Writer<LeafEdit> record(WriteHome<LeafEdit>(edit, {}));
      record.put(R"({"votes":0})");
      if (declares) record.at("/votes").declare_counter();
    };
    EXPECT_EQ(after_both(R"({"votes":2})", to_zero), R"({"votes":0})");
  }
}

TEST(DefaultsMerge, EditsOfAStructFillTheSameAbsentArrays) {
  const auto append = [](LeafEdit& edit) {
    document::SinkOf sink(edit);
    document::Writing(sink, {}, "", "")
        .edit_struct(R"({"l":[{"id":1}]})", R"({"l":[{"id":1,"t":[]}],"o":{"t":[]},"t":[]})",
                     R"({"l":[{"id":1,"t":[7]}],"o":{"t":[7]},"t":[7],"xy":[1,2]})",
                     [](std::string_view json) -> Result<std::string> { return std::string(json); });
  };
  EXPECT_EQ(after_both(R"({"l":[{"id":1}]})", append),
            R"({"l":[{"id":1,"t":[7,7]}],"o":{"t":[7,7]},"t":[7,7],"xy":[1,2]})");
}

INSTANTIATE_TEST_SUITE_P(DocumentSearch, FirstEdits,
                         testing::Values(Container::array, Container::counter, Container::text));

}  // namespace
}  // namespace syncline
