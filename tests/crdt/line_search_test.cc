// Searches all pairs of saves of a short text, in which each user changes one or two lines. The oracle knows
// what the users did, and nothing about characters or notes. Of three lines, only a deep run tries all pairs.
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <numeric>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "crdt/document.h"
#include "tests/support/actor.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using TextLines = std::vector<std::string>;

// What a user has made of a text, whose line i is slot 2i + 1. The other slots take new lines. A slot without
// a line is empty.
using LineSlots = std::vector<std::string>;

struct LineAuthor {
  std::string prefix, suffix, rewritten, inserted;
};

struct LineShape {
  std::string name;
  TextLines lines;
  LineAuthor ada, bob;
  std::string feed = "\\n";  // As JSON has it.

  friend std::ostream& operator<<(std::ostream& out, const LineShape& shape) { return out << shape.name; }
};

std::vector<LineSlots> with_one_intent(const LineSlots& slots, std::size_t at, const LineAuthor& user) {
  const std::string number = std::to_string(at), &old = slots[at];
  // A rewritten line doesn't tell which line it was.
  const bool has_rewritten = std::ranges::count(slots, user.rewritten + '1') > 0;
  std::vector<LineSlots> all;
  for (const std::string& line : at % 2 == 0 ? TextLines{user.inserted + number + '0'}
                                             : TextLines{user.prefix + old, old + user.suffix,
                                                         user.rewritten + (has_rewritten ? '2' : '1'), ""}) {
    all.push_back(slots);
    all.back()[at] = line;
  }
  return all;
}

class SavedLines : public testing::TestWithParam<LineShape> {
 protected:
  // Different intents can give the same text. No save can tell them apart, so each of them counts.
  using Saves = std::map<std::string, std::vector<LineSlots>>;

  std::string json_of(const LineSlots& slots) const {
    std::string text;
    for (const std::string& line : slots)
      if (!line.empty()) text += line + GetParam().feed;
    if (!has_last_feed_ && !text.empty()) text.resize(text.size() - GetParam().feed.size());
    return '"' + text + '"';
  }

  // Leaves out empty lines. One remains if a user erases the last line, and the other user the line above.
  static TextLines lines_in(const std::string& json) {
    const std::string& feed = GetParam().feed;
    const std::string text = json.substr(1, json.size() - 2) + feed;
    TextLines lines;
    for (std::size_t at = 0, end = 0; at < text.size(); at = end + feed.size()) {
      end = text.find(feed, at);
      if (end > at) lines.push_back(text.substr(at, end - at));
    }
    return lines;
  }

  Saves saves_of(const LineAuthor& user) const {
    Saves saves;
    for (std::size_t first = 0; first < base_.size(); ++first) {
      for (const LineSlots& once : with_one_intent(base_, first, user)) {
        saves[json_of(once)].push_back(once);
        for (std::size_t second = first + 1; second < base_.size(); ++second)
          for (const LineSlots& twice : with_one_intent(once, second, user))
            saves[json_of(twice)].push_back(twice);
      }
    }
    return saves;
  }

  // A line that both have changed is never right, but a line may outlive its erasure as a user has saved it.
  // New lines between two kept ones may stand in any order.
  bool is_right(const LineSlots& hers, const LineSlots& his, const TextLines& merged) const {
    auto next = merged.begin();
    std::multiset<std::string> due, allowed;
    const auto take_new_lines = [&] {
      while (next != merged.end() && (due.extract(*next) || allowed.extract(*next))) ++next;
      allowed.clear();
      return due.empty();
    };
    for (std::size_t at = 0; at < base_.size(); ++at) {
      const std::string &old = base_[at], &changed = hers[at] == old ? his[at] : hers[at];
      if (old.empty()) {
        due.insert({hers[at], his[at]});
        due.erase("");
      } else if (hers[at] != old && his[at] != old) {
        if (!hers[at].empty() && !his[at].empty() && hers[at] != his[at]) return false;
        if (!hers[at].empty() || !his[at].empty()) due.insert(std::max(hers[at], his[at]));
      } else if (changed != old && !changed.empty()) {
        due.insert(changed);
      } else if (changed == old && (!take_new_lines() || next == merged.end() || *next++ != old)) {
        return false;
      }
    }
    return take_new_lines() && next == merged.end();
  }

  void judge(const Document& merged, const Saves::value_type& hers, const Saves::value_type& his,
             const char* how) {
    const std::string json = merged.json().value();
    const auto conflicts = merged.view().conflicts();
    std::string fault = conflicts.empty() ? "is silently wrong" : "";
    const TextLines lines = lines_in(json);
    for (const LineSlots& her_slots : hers.second)
      for (const LineSlots& his_slots : his.second)
        if (!fault.empty() && is_right(her_slots, his_slots, lines)) fault.clear();
    for (const DocumentConflict& conflict : conflicts)
      for (const std::string& line : lines_in(conflict.json))
        if (std::ranges::count(lines_in(hers.first), line) + std::ranges::count(lines_in(his.first), line) ==
            0)
          fault = "lists a line that no user wrote: " + line;
    ++runs_, flagged_ += conflicts.empty() ? 0U : 1U;
    if (!fault.empty() && ++faults_ <= 10)
      ADD_FAILURE() << how << ": " << json_of(base_) << " saved as " << hers.first << " and " << his.first
                    << " gives " << json << ", which " << fault;
  }

  Document saved(Document document, std::uint8_t writer, const std::string& json) const {
    EXPECT_TRUE(document.update(actor(writer), 10, [&](auto& doc) { doc.save(json, json_of(base_)); }));
    return document;
  }

  // Tries one pair in `stride`.
  void search(std::size_t stride) {
    Document start;
    ASSERT_TRUE(start.update(actor(2), 1, [&](auto& doc) { doc.put(json_of(base_)), doc.text(); }));
    const auto saved_alone = [&](std::uint8_t writer, const std::string& json) {
      Document document = saved(start, writer, json);
      EXPECT_EQ(document.json(), json);
      EXPECT_TRUE(document.view().conflicts().empty()) << json_of(base_) << " saved as " << json;
      return document;
    };
    const Saves bobs = saves_of(GetParam().bob);
    std::map<std::string, std::vector<Document>> offline;  // With an id below Ada's, and one above.
    for (const auto& his : bobs) offline[his.first] = {saved_alone(1, his.first), saved_alone(4, his.first)};
    for (const auto& hers : saves_of(GetParam().ada)) {
      const Document ada = saved_alone(3, hers.first);
      for (const auto& his : bobs) {
        if (++pairs_ % stride != 0) continue;
        for (Document bob : offline[his.first]) {
          bob.merge(ada);
          judge(bob, hers, his, "offline");
        }
        judge(saved(ada, 4, his.first), hers, his, "online");
      }
    }
  }

  LineSlots base_;
  bool has_last_feed_ = false;
  std::size_t pairs_ = 0, runs_ = 0, flagged_ = 0, faults_ = 0;
};

TEST_P(SavedLines, AreRightOrShowAConflict) {
  base_ = {""};
  for (const std::string& line : GetParam().lines) {
    base_.insert(base_.end(), {line, ""});
    for (const bool has_last_feed : {false, true}) {
      has_last_feed_ = has_last_feed;
      search(base_.size() < 7 ? depth(7, 1, 1) : depth(101, 11, 1));
    }
  }
  std::cout << runs_ << " runs, " << flagged_ << " with a conflict\n";
  EXPECT_EQ(faults_, 0U);
  EXPECT_LT(flagged_, runs_ * 2 / 3) << "a conflict for each pair of saves would be no merge";
}

INSTANTIATE_TEST_SUITE_P(
    Saving, SavedLines,
    testing::Values(
        LineShape{"Distinct", {"tea", "milk", "figs"}, {"no ", "!", "Z", "X"}, {"12 ", "?", "Q", "Y"}},
        LineShape{"Alike",
                  {"pay Al 10", "pay Bo 20", "pay Cy 50"},
                  {"pay or ", "0", "pay Di ", "pay Ed "},
                  {"put ", " 0", "pay Flo ", "pay Gus "}},
        LineShape{"CarriageReturns", {"a b", "c"}, {"d ", "e", "f", "g"}, {"h", " i", "j", "k"}, "\\r\\n"}),
    [](const auto& each) { return each.param.name; });

// These edits also split, join and move lines, and leave empty ones.
TEST(SavingLines, SavesInTurnAreExactAndShowNoConflict) {
  const TextLines pieces{"\\n", "\\n", "\\n", " ", "tea", "milk ", "é", "10", "\\r\\n"};
  for (std::uint64_t seed = 0; seed < depth(10, 300, 300); ++seed) {
    std::mt19937_64 chance(seed);
    const auto edited = [&](TextLines text) {
      for (auto edits = 1 + chance() % 4; edits > 0; --edits) {
        const auto at = text.begin() + static_cast<std::ptrdiff_t>(chance() % (text.size() + 1));
        if (at != text.end() && chance() % 5 < 2) {
          chance() % 4 == 0 ? void(std::rotate(text.begin(), at, text.end())) : void(text.erase(at));
        } else {
          text.insert(at, pieces[chance() % (pieces.size() - seed % 2)]);
        }
      }
      return text;
    };
    const auto json_of = [](const TextLines& text) {
      return std::accumulate(text.begin(), text.end(), std::string("\"")) + '"';
    };
    Document document;
    ASSERT_TRUE(document.update(actor(1), 1, [](auto& doc) { doc.put(R"("")"), doc.text(); }));
    TextLines text;
    std::string story = "saved:";
    for (std::uint64_t now = 2; now < 20; ++now) {
      const TextLines base = std::exchange(text, edited(text));
      story += ' ' + json_of(text);
      SCOPED_TRACE(story);
      ASSERT_TRUE(
          document.update(actor(chance() % 2 == 0 ? 1 : 2), now, [&](auto& doc) { doc.put(json_of(text)); }));
      ASSERT_EQ(document.json(), json_of(text));
      ASSERT_TRUE(document.view().conflicts().empty());
      ASSERT_TRUE(Document(document).update(
          actor(3), now, [&](auto& doc) { doc.save(json_of(edited(base)), json_of(base)); }));
    }
  }
}

}  // namespace
}  // namespace syncline
