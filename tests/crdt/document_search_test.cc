// Searches all short histories of a document. Writers only put whole records, so each copy must read a whole
// record or none.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <unordered_set>

#include "crdt/document.h"
#include "crdt/document/garbage.h"
#include "crdt/document/json_tree.h"
#include "tests/support/actor.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using document::JsonNode;

struct DocumentStory {
  std::vector<std::string> records;
  std::function<bool(const JsonNode&)> is_whole;
  bool has_forms = false;  // Writers also save forms that began with the first record.
};

class DocumentSearch {
 public:
  DocumentSearch(DocumentStory story, std::size_t copies)
      : story_(std::move(story)), frontier_{{std::vector<LeafMap>(copies), ""}} {}

  // Returns the first history that breaks a rule, or an empty text.
  std::string run(unsigned steps) {
    for (left_ = steps; left_ > 0 && broken_.empty(); --left_)
      for (const World& world : std::exchange(frontier_, {})) expand(world);
    return broken_;
  }
  std::size_t states() const { return seen_.size(); }

 private:
  struct World {
    std::vector<LeafMap> copies;
    std::string history;
  };

  static std::optional<std::string> read(const LeafMap& copy) {
    return Document::View<AloneHome>(AloneHome(copy, Place().path())).json();
  }

  void expand(const World& world) {
    for (std::size_t me = 0; me < world.copies.size() && broken_.empty(); ++me) {
      const LeafMap& mine = world.copies[me];
      for (const std::string& record : story_.records)
        write(world, me, "puts " + record, record, [&](LeafEdit& edit) { writer(edit).put(record); });
      if (story_.has_forms)
        for (const std::string& record : story_.records) save(world, me, record);
      write(world, me, "erases", std::nullopt, [](LeafEdit& edit) { writer(edit).erase(); });
      write(world, me, "collects", read(mine), [&mine](LeafEdit& edit) {
        document::SourceOf source(mine);
        document::GarbageFinder finder(source);
        for (const auto& [leaf, live] : mine.leaves())
          if (finder.is_garbage(leaf)) edit.remove(edit.open(leaf));
      });
      for (std::size_t other = 0; other < world.copies.size(); ++other) {
        LeafMap merged = mine;
        merged.merge(world.copies[other]);
        reach(world, me, "takes from " + std::to_string(other), std::move(merged));
      }
      if (mine == LeafMap()) break;  // The copies that haven't begun are alike.
    }
  }

  static Document::Writer<LeafEdit> writer(LeafEdit& edit) {
    return Document::Writer<LeafEdit>(WriteHome<LeafEdit>(edit, {}));
  }

  void save(const World& world, std::size_t me, const std::string& record) {
    const auto change = [&](LeafEdit& edit) { writer(edit).save(record, story_.records.front()); };
    LeafMap trial = world.copies[me];
    LeafEdit edit(trial, actor(static_cast<std::uint8_t>(me + 1)), 1);
    change(edit);
    write(world, me, "saves " + record, read(trial), change);
  }

  void write(const World& world, std::size_t me, const std::string& step,
             const std::optional<std::string>& expected, const std::function<void(LeafEdit&)>& change) {
    LeafMap copy = world.copies[me];
    std::uint64_t seen = 0;
    for (const auto& [leaf, live] : copy.leaves())
      for (const LiveDot& dot : live) seen = std::max(seen, dot.payload.stamp);
    LeafEdit edit(copy, actor(static_cast<std::uint8_t>(me + 1)), seen + 1);
    change(edit);
    if (edit.failed() || read(copy) != expected)
      broken_ = world.history + step + " but reads " + read(copy).value_or("nothing");
    reach(world, me, step, std::move(copy));
  }

  void reach(const World& world, std::size_t me, const std::string& step, LeafMap copy) {
    if (copy == world.copies[me]) return;
    const std::string history = world.history + std::to_string(me) + ' ' + step + "; ";
    if (const auto json = read(copy)) {
      const auto tree = document::JsonTree::parse(*json);
      if (!tree || !story_.is_whole(tree->root())) broken_ = history + "reads " + *json;
    }
    if (left_ == 1) return;
    World next{world.copies, history};
    next.copies[me] = std::move(copy);
    std::string bytes;
    for (const LeafMap& each : next.copies) each.append_bytes(bytes);
    if (seen_.insert(std::hash<std::string>()(bytes)).second) frontier_.push_back(std::move(next));
  }

  DocumentStory story_;
  std::vector<World> frontier_;
  std::unordered_set<std::size_t> seen_;
  unsigned left_ = 0;
  std::string broken_;
};

bool has_members(const JsonNode& object, const char* one, const char* other) {
  return object.children().size() == 2 && object.member(one) != nullptr && object.member(other) != nullptr;
}

DocumentStory objects_story() {
  return {{R"({"a":null,"n":1})", R"({"a":null,"n":2})", R"({"a":{"x":1,"y":1},"n":1})",
           R"({"a":{"x":2,"y":1},"n":1})"},
          [](const JsonNode& record) {
            return has_members(record, "a", "n") &&
                   (record.member("a")->text() == "null" || has_members(*record.member("a"), "x", "y"));
          }};
}

// Elements are edited, moved, erased, and replaced by other shapes. Each copy may insert an element again.
DocumentStory arrays_story() {
  return {{R"({"l":[{"id":1,"x":1},7]})", R"({"l":[7,{"id":1,"x":2}]})",
           R"({"l":[{"id":1,"x":1},{"id":2,"x":1}]})", R"({"l":[7]})", R"({"l":null})"},
          [](const JsonNode& record) {
            const JsonNode* const list = record.member("l");
            const auto is_whole = [](const JsonNode& each) {
              return each.text() == "7" || has_members(each, "id", "x");
            };
            return list != nullptr && std::all_of(list->children().begin(), list->children().end(), is_whole);
          }};
}

// No writer ever inserts into these arrays, so two creations must never add up. No value changes its place,
// because from [2,1] to [1,3] is an erasure and an insertion.
DocumentStory tuples_story() {
  return {{"[1,2]", "[6,7]", "[1,[3,4]]", "[1,[3,5]]", "0"}, [](const JsonNode& record) {
            const auto is_pair = [](const JsonNode& each) {
              return !each.is_array() || each.children().size() == 2;
            };
            return is_pair(record) &&
                   std::all_of(record.children().begin(), record.children().end(), is_pair);
          }};
}

void search_documents(const DocumentStory& story, std::size_t copies, unsigned steps) {
  DocumentSearch search(story, copies);
  EXPECT_EQ(search.run(steps), "");
  EXPECT_GT(search.states(), 100U);
  std::cout << copies << " copies, " << steps << " steps: " << search.states() << " states\n";
}

TEST(DocumentSearch, ObjectsStayWhole) {
  search_documents(objects_story(), 2, depth(5, 6, 8));
  search_documents(objects_story(), 3, depth(4, 5, 6));
}

TEST(DocumentSearch, ElementsStayWhole) {
  search_documents(arrays_story(), 2, depth(5, 5, 7));
  search_documents(arrays_story(), 3, depth(4, 5, 6));
}

TEST(DocumentSearch, ConcurrentCreationsOfArraysNeverAddUp) {
  search_documents(tuples_story(), 2, depth(5, 5, 7));
}

TEST(DocumentSearch, RecordsStayWholeIfFormsKeepTheirConflicts) {
  DocumentStory story = objects_story();
  story.records.back() = R"({"a":[7],"n":1})";
  story.is_whole = [](const JsonNode& record) {
    const JsonNode* const part = record.member("a");
    return part == nullptr || !part->is_object() || has_members(*part, "x", "y");
  };
  story.has_forms = true;
  search_documents(story, 2, depth(4, 4, 6));
}

// Ada and Bob save forms with one base. Bob is later. If he is online, he has Ada's change before he saves.
Document after_two_saves(const std::string& base, const std::string& hers, const std::string& his,
                         bool is_online) {
  Document ada, bob;
  bob.merge(ada.update(actor(1), 1, [&](auto& doc) { doc.put(base); }).value());
  const Document first = ada.update(actor(1), 10, [&](auto& doc) { doc.save(hers, base); }).value();
  if (is_online) bob.merge(first);
  ada.merge(bob.update(actor(2), 20, [&](auto& doc) { doc.save(his, base); }).value());
  bob.merge(first);
  EXPECT_EQ(ada.json(), bob.json());
  return ada;
}

// Returns whether a conflict has this value, at its place or inside the value of a place above it.
bool is_among(const DocumentConflict& sought, const std::vector<DocumentConflict>& conflicts) {
  return std::ranges::any_of(conflicts, [&](const DocumentConflict& each) {
    return sought.pointer.starts_with(each.pointer) && each.json.find(sought.json) != std::string::npos;
  });
}

TEST(DocumentSearch, AFormLosesNoMoreOnlineThanOffline) {
  std::vector<std::string> records{"{}"};
  for (const std::string& value :
       std::vector<std::string>{"null", "1", "2", R"("gas")", R"({"x":1})", R"({"x":2})", R"({"x":3})", "[7]",
                                '"' + std::string(20'000, 'x') + '"'})
    records.push_back(R"({"a":)" + value + "}");
  int clashes = 0;
  for (const std::string& base : records) {
    for (const std::string& hers : records) {
      for (const std::string& his : records) {
        SCOPED_TRACE(base.substr(0, 20) + hers.substr(0, 20) + his.substr(0, 20));
        const Document offline = after_two_saves(base, hers, his, false);
        const Document online = after_two_saves(base, hers, his, true);
        const std::vector<DocumentConflict> lost = online.view().conflicts();
        ASSERT_EQ(online.json(), offline.json());
        for (const DocumentConflict& each : offline.view().conflicts()) ASSERT_TRUE(is_among(each, lost));
        ASSERT_TRUE(lost.empty() || (hers != base && his != base && hers != his));
        clashes += lost.empty() ? 0 : 1;
      }
    }
  }
  EXPECT_GT(clashes, 300);
}

// The search finds it if the rule is too strict for what merging really does.
TEST(DocumentSearch, FindsAMixOfTwoRecords) {
  const std::set<std::string_view> records{R"({"a":1,"b":1})", R"({"a":2,"b":1})", R"({"a":1,"b":2})"};
  DocumentSearch search({{records.begin(), records.end()},
                         [&](const JsonNode& record) { return records.contains(record.text()); }},
                        2);
  EXPECT_NE(search.run(5).find(R"(reads {"a":2,"b":2})"), std::string::npos);
}

}  // namespace
}  // namespace syncline
