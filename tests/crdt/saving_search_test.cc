// Searches all pairs of small edits that two users save with one base, online and offline. The oracle is a
// three-way merge of sets of letters, which knows what each user did, and nothing about documents.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iostream>
#include <string>
#include <vector>

#include "crdt/document.h"
#include "tests/support/actor.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

// A list of distinct values is a word, with a letter for each.
struct WordEdit {
  std::string word;
  std::string moved;  // The letters that the user may have meant to move.
};

bool has_letter(const std::string& word, char letter) { return word.find(letter) != std::string::npos; }

std::vector<WordEdit> small_edits(const std::string& base, char fresh) {
  std::vector<WordEdit> edits{{base, ""}};
  for (std::size_t at = 0; at <= base.size(); ++at)
    edits.push_back({std::string(base).insert(at, 1, fresh), ""});
  for (std::size_t at = 0; at < base.size(); ++at) {
    const std::string rest = std::string(base).erase(at, 1);
    edits.push_back({rest, ""});
    for (std::size_t to = 0; to < base.size(); ++to) {
      edits.push_back({std::string(rest).insert(to, 1, fresh), ""});
      if (to > at + 1 || at > to + 1)
        edits.push_back({std::string(rest).insert(to, 1, base[at]), {base[at]}});
      if (to <= at) continue;
      edits.push_back({base, {base[at], base[to]}});
      std::swap(edits.back().word[at], edits.back().word[to]);
    }
  }
  return edits;
}

// Returns the position at which the word has a new letter instead of the old one, or npos.
std::size_t replaced_position(const std::string& base, const std::string& word) {
  for (std::size_t at = 0; at < base.size() && word.size() == base.size(); ++at)
    if (!has_letter(base, word[at]) && !has_letter(word, base[at])) return at;
  return std::string::npos;
}

// Returns whether the letters of `word` that `order` has, too, stand in that order.
bool follows_order(const std::string& word, const std::string& order) {
  std::vector<std::size_t> positions;
  for (const char letter : word)
    if (has_letter(order, letter) && std::ranges::count(word, letter) == 1)
      positions.push_back(order.find(letter));
  return std::ranges::is_sorted(positions);
}

// Returns the law that a merge breaks, or an empty text. `lost` has the letters in its conflicts.
std::string broken_law(const std::string& base, const WordEdit& hers, const WordEdit& his,
                       const std::string& merged, const std::string& lost, bool has_ids) {
  const std::string moved = hers.moved + his.moved;
  std::string unmoved;
  for (const char letter : base) {
    const auto count = std::ranges::count(merged, letter);
    const bool is_kept = has_letter(hers.word, letter) && has_letter(his.word, letter);
    if (is_kept && count != 1) return "an element that both kept isn't there once";
    if (!is_kept && count > (has_letter(moved, letter) ? 1 : 0)) return "an erased element is there";
    if (!has_letter(moved, letter)) unmoved += letter;
  }
  if (!follows_order(merged, unmoved)) return "an untouched element has moved";
  const std::size_t replaced = replaced_position(base, hers.word);
  const bool replace_one =
      !has_ids && replaced != std::string::npos && replaced == replaced_position(base, his.word);
  if (const std::size_t other = replaced_position(base, his.word);
      !has_ids && !replace_one && std::max(replaced, other) != std::string::npos &&
      merged != std::string(hers.word).replace(other, 1, 1, his.word[other]))
    return "two replacements haven't kept their positions";
  if (!replace_one && !lost.empty()) return "there is a needless conflict";
  for (const char letter : {'x', 'y'}) {
    const auto added = std::ranges::count(hers.word + his.word, letter);
    const auto expected = replace_one ? std::min<std::ptrdiff_t>(added, 1) : added;
    if (std::ranges::count(merged + lost, letter) != expected) return "an addition doesn't count once";
  }
  const bool share_letters = has_letter(his.word, 'x');
  if (moved.empty() && !share_letters &&
      !(follows_order(merged, hers.word) && follows_order(merged, his.word)))
    return "an addition isn't where its user put it";
  return "";
}

using SavingStep = std::function<void(Document::Writer<LeafEdit>&)>;

// Bob saves later than Ada. If he is online, he has her change before he saves.
Document after_saving(const Document& start, const SavingStep& hers, const SavingStep& his, bool is_online) {
  Document ada = start;
  Document bob = start;
  const Document first = ada.update(actor(1), 10, hers).value();
  if (is_online) bob.merge(first);
  ada.merge(bob.update(actor(2), 20, his).value());
  bob.merge(first);
  EXPECT_EQ(ada.json(), bob.json());
  return ada;
}

struct ElementShape {
  std::string name;
  std::string pattern;  // The JSON of an element. # stands for its letter, and % for a digit.
  bool has_id = false;
  bool is_number = false;  // An array of numbers that keeps its size is a row of cells, and no list.

  friend std::ostream& operator<<(std::ostream& out, const ElementShape& shape) { return out << shape.name; }

  [[nodiscard]] std::string element(char letter) const {
    std::string json = pattern;
    std::ranges::replace(json, '#', letter);
    std::ranges::replace(json, '%', static_cast<char>('0' + std::string_view("abcdexy").find(letter)));
    return json;
  }
  [[nodiscard]] std::string list(const std::string& word) const {
    std::string json;
    for (const char letter : word) json += (json.empty() ? "" : ",") + element(letter);
    return '[' + json + ']';
  }
  // Returns the letters that stand in the JSON of a list, an element or a member.
  [[nodiscard]] std::string word(const std::string& json) const {
    const bool has_digits = has_letter(pattern, '%');
    std::string letters;
    for (const char each : json) {
      if (has_digits && each >= '0' && each <= '6')
        letters += std::string_view("abcdexy")[static_cast<std::size_t>(each - '0')];
      if (!has_digits && has_letter("abcdexy", each)) letters += each;
    }
    return letters;
  }
};

class SavedLists : public testing::TestWithParam<ElementShape> {
 protected:
  void search(const std::string& base, char his_letter) {
    const ElementShape& shape = GetParam();
    Document start;
    ASSERT_TRUE(start.update(actor(3), 1, [&](auto& doc) { doc.put(shape.list(base)); }));
    const auto edits_with = [&](char fresh) {
      std::vector<WordEdit> edits = small_edits(base, fresh);
      std::erase_if(edits, [&](const WordEdit& edit) {
        return shape.is_number && edit.word.size() == base.size() && edit.word != base;
      });
      return edits;
    };
    for (const WordEdit& hers : edits_with('x'))
      for (const WordEdit& his : edits_with(his_letter))
        for (const bool is_online : {false, true}) check(start, base, hers, his, is_online);
  }

  std::size_t runs = 0;
  std::vector<std::string> faults;

 private:
  void check(const Document& start, const std::string& base, const WordEdit& hers, const WordEdit& his,
             bool is_online) {
    const ElementShape& shape = GetParam();
    bool is_saved = true;
    const auto saves = [&](const WordEdit& edit) -> SavingStep {
      return [&](auto& doc) { is_saved = doc.save(shape.list(edit.word), shape.list(base)) && is_saved; };
    };
    const Document result = after_saving(start, saves(hers), saves(his), is_online);
    const std::string merged = shape.word(result.json().value_or(""));
    std::string lost;
    for (const DocumentConflict& conflict : result.view().conflicts()) lost += shape.word(conflict.json);
    const std::string law =
        is_saved ? broken_law(base, hers, his, merged, lost, shape.has_id) : "an edit was dropped";
    ++runs;
    if (!law.empty())
      faults.push_back(base + ": " + hers.word + " and " + his.word + (is_online ? " online" : " offline") +
                       " give " + merged + ": " + law);
  }
};

TEST_P(SavedLists, KeepTheLawsForAllPairsOfSmallEdits) {
  for (std::size_t size = 0; size <= depth(3, 4, 5); ++size) {
    const std::string base = std::string("abcde").substr(0, size);
    search(base, 'y');
    if (!GetParam().has_id) search(base, 'x');
  }
  EXPECT_GT(runs, 300U);
  std::cout << faults.size() << " faults in " << runs << " runs\n";
  faults.resize(std::min<std::size_t>(faults.size(), 8));
  EXPECT_EQ(faults, std::vector<std::string>());
}

INSTANTIATE_TEST_SUITE_P(
    DocumentSearch, SavedLists,
    testing::Values(ElementShape{.name = "Strings", .pattern = R"("#")"},
                    ElementShape{.name = "Integers", .pattern = "%", .is_number = true},
                    ElementShape{.name = "Fractions", .pattern = "%.9", .is_number = true},
                    ElementShape{.name = "ObjectsWithIds", .pattern = R"({"id":%,"n":true})", .has_id = true},
                    ElementShape{.name = "Objects", .pattern = R"({"t":"#"})"},
                    ElementShape{.name = "SimilarObjects", .pattern = R"({"q":1,"t":"#"})"}),
    testing::PrintToStringParamName());

// Each user sets at most two cells. The oracle merges cell by cell.
TEST(DocumentSearch, RowsOfCellsMergeByPosition) {
  const ElementShape cells{.name = "Cells", .pattern = "%"};
  std::size_t runs = 0;
  for (const std::string base : {"aabaa", "aaaaa", "abaac"}) {
    std::vector<std::string> rows;
    for (std::size_t at = 0; at < base.size(); ++at) {
      for (const std::string values : {"ab", "ba", "bc", "cd"})
        rows.push_back(std::string(base).replace(at, 2, values).substr(0, base.size()));
    }
    Document start;
    ASSERT_TRUE(start.update(actor(3), 1, [&](auto& doc) { doc.put(cells.list(base)); }));
    const auto saves = [&](const std::string& row) -> SavingStep {
      return [&](auto& doc) { doc.save(cells.list(row), cells.list(base)); };
    };
    for (const std::string& hers : rows) {
      for (const std::string& his : rows) {
        std::string expected = hers;
        for (std::size_t at = 0; at < base.size(); ++at)
          if (his[at] != base[at]) expected[at] = his[at];
        for (const bool is_online : {false, true})
          ASSERT_EQ(after_saving(start, saves(hers), saves(his), is_online).json(), cells.list(expected))
              << base << ": " << hers << " and " << his;
        ++runs;
      }
    }
  }
  EXPECT_GT(runs, 500U);
}

// Each user inserts a word into a text or not, and assigns the next number to a counter or not.
TEST(DocumentSearch, AllInsertionsIntoATextCountAndEqualAssignmentsOnce) {
  const auto record = [](const std::string& text, int count) {
    return R"({"count":)" + std::to_string(count) + R"(,"text":")" + text + R"("})";
  };
  const std::string base = record("a b ", 10);
  Document start;
  ASSERT_TRUE(start.update(actor(3), 1, [&](auto& doc) {
    doc.put(base);
    doc.at("/text").text();
    doc.at("/count").counter();
  }));
  const std::vector<std::string> texts{"a b ", "x a b ", "a x b ", "a b x ", "a y b ", "a b y "};
  for (const std::string& hers : texts) {
    for (const std::string& his : texts) {
      for (const int step : {0, 1, 2, 3}) {
        for (const bool is_online : {false, true}) {
          const Document merged = after_saving(
              start, [&](auto& doc) { doc.save(record(hers, 10 + step / 2), base); },
              [&](auto& doc) { doc.save(record(his, 10 + step % 2), base); }, is_online);
          const std::string text = merged.view().at("/text").text().str();
          EXPECT_TRUE(std::ranges::is_permutation(text + "a b ", hers + his))
              << hers << "and " << his << "give " << text << is_online;
          EXPECT_EQ(merged.view().at("/count").json(), step == 0 ? "10" : "11");
        }
      }
    }
  }
}

}  // namespace
}  // namespace syncline
