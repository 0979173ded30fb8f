// Wherever eight bytes of a database are wrong, the remedy that the store names leads to a working store.
#include <filesystem>
#include <map>

#include "tests/store/damage/damage_fixture.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

// A closed store. Every fourth value is so large that its row ends with a link to a further page.
class WrongWord : public DamagedFiles {
 protected:
  static constexpr std::size_t word_bytes = 8, link_bytes = 4, header_bytes = 100;

  WrongWord() {
    for (int number = 0; number < 24; ++number)
      values["key/" + std::to_string(number)] = std::string(number % 4 == 0 ? 1'800 : 40, 'a');
    {
      Replica replica = open_records();
      for (auto& [key, text] : values) {
        for (char& letter : text) letter = static_cast<char>('a' + random.below(26));
        put(replica, key, text);
      }
    }
    database = read(path);
  }

  // Returns where the links are. Each follows the first part of its value, and leads to the rest.
  std::vector<std::size_t> links() const {
    std::vector<std::size_t> places;
    for (const auto& [key, text] : values) {
      for (std::size_t at = 0; (at = database.find(text.substr(0, 20), at)) != std::string::npos; ++at) {
        std::size_t local = 0;
        while (local < text.size() && database[at + local] == text[local]) ++local;
        if (local < text.size() && database[at - at % file_page_bytes] == leaf_page)
          places.push_back(at + local);
      }
    }
    return places;
  }

  void damage(std::size_t at, std::string_view bytes) {
    std::filesystem::remove(path + "-wal");
    std::ofstream(path, std::ios::binary) << std::string(database).replace(at, bytes.size(), bytes);
  }
  std::string spoiled(std::size_t at, std::size_t size) {
    std::string bytes = database.substr(at, size);
    for (char& byte : bytes) byte = static_cast<char>(byte ^ static_cast<char>(1 + random.below(255)));
    return bytes;
  }

  // Does what the manual asks of an operator without peers. Returns how many values that costs.
  std::size_t give_up(Replica& replica) {
    must(replica.give_up_damage("shop"));
    put(replica, "new", std::string(9'000, 'x'));
    const FileHealth left = must(replica.scrub());
    EXPECT_EQ(left.quarantined.size() + left.unsound.size() + left.damaged_pages, 0U);
    std::size_t lost = 0;
    for (const auto& [key, text] : values) {
      const std::optional<Value> found = must(replica.keyspace("shop").reg(key).value());
      EXPECT_TRUE(!found || *found == Value(text)) << key;
      lost += found ? 0U : 1U;
    }
    return lost;
  }
  void expect_one_value_lost() {
    {
      Replica replica = open_records();
      EXPECT_EQ(must(replica.scrub()).quarantined.size(), 1U);
      EXPECT_EQ(give_up(replica), 1U);
    }
    EXPECT_EQ(ask("SELECT integrity_check = 'ok' FROM pragma_integrity_check"), 1);
  }

  static constexpr char leaf_page = 10;
  Random random{1};
  std::map<std::string, std::string> values;
  std::string database;
};

TEST_F(WrongWord, ALinkThatLeadsNowhereCostsItsValue_R_DUR_6) {
  ASSERT_GE(links().size(), 4U);
  for (const std::size_t at : links()) {
    SCOPED_TRACE(at);
    damage(at, spoiled(at, link_bytes));
    expect_one_value_lost();
  }
}

// Deleting that row would free the other row's page.
TEST_F(WrongWord, ALinkToThePageOfAnotherValueCostsOnlyItsOwn_R_DUR_6) {
  const std::vector<std::size_t> places = links();
  ASSERT_GE(places.size(), 2U);
  damage(places[0] - link_bytes,
         spoiled(places[0] - link_bytes, link_bytes) + database.substr(places[1], link_bytes));
  expect_one_value_lost();
}

// A search for another key of the page follows the link, too.
TEST_F(WrongWord, AReadThatMeetsAWrongLinkBeginsTheRepair_R_DUR_6) {
  const std::size_t at = links().at(0);
  Replica replica = open(path, {.host_runs = true});
  must(replica.trim_memory());
  overwrite(path, at, spoiled(at, link_bytes));
  EXPECT_EQ(code_of(replica.keyspace("shop").reg("key/1").value()), "storage");
  run_chores(replica);
  EXPECT_EQ(replica.health().rebuilds, 1U);
  EXPECT_EQ(give_up(replica), 1U);
}

TEST_F(WrongWord, AWrongNameOfAColumnIsReportedAsDamage_R_DUR_6) {
  damage(database.find("writer"), "rotten");
  EXPECT_EQ(code_of(Replica::open({.path = path})), "damaged");
}

// A store that doesn't open, or has a page with unknown content, needs a backup or a peer. With another
// header, the file is one of another program or of a later release.
TEST_F(WrongWord, AnywhereIsReportedWithAWayOut_R_DUR_6) {
  std::size_t given_up = 0;
  for (std::size_t left = scaled(600); left > 0;) {
    const std::size_t at = random.below(database.size() - word_bytes);
    if (at < header_bytes || database[at] == 0) continue;
    --left;
    SCOPED_TRACE(at);
    damage(at, spoiled(at, word_bytes));
    auto replica = Replica::open({.path = path, .scrub_period = 0ms, .host_runs = true});
    if (!replica) {
      EXPECT_EQ(code_of(replica), "damaged");
      continue;
    }
    const Result<FileHealth> found = replica->scrub();
    if (replica->health().damaged_pages > 0) continue;
    ASSERT_TRUE(found) << found.error().detail;
    const std::size_t lost = give_up(*replica);
    EXPECT_TRUE(lost == 0 || !found->quarantined.empty() || !found->unsound.empty());
    given_up += lost;
  }
  EXPECT_GT(given_up, 0U);
}

}  // namespace
}  // namespace syncline
