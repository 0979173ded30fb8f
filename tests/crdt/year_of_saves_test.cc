// Two devices save one record each day for a year. Its cost must not grow with those saves.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "crdt/document.h"
#include "tests/crdt/writers.h"

namespace syncline {
namespace {

constexpr int month_days = 30, year_days = 360;

// A record in which each save writes a new number in the place of each #.
struct DailyRecord {
  std::string pattern;
  std::string counter{};  // The pointer of a counter, if there is one.
  std::vector<std::string> whole{};

  std::string with(int number) const {
    std::string json = pattern;
    for (std::size_t at = 0; (at = json.find('#')) != std::string::npos;)
      json.replace(at, 1, std::to_string(1'000 + number));
    return json;
  }
};

// A read visits each live dot, and a save sends its delta.
struct DailyCost {
  std::size_t live_dots = 0;
  std::size_t delta_bytes = 0;
};

class TwoDailySavers {
 public:
  explicit TwoDailySavers(const DailyRecord& record) : record_(record) {
    const auto create = [&](auto& root) {
      root.with_whole(record.whole).put(record.with(saves_));
      if (!record.counter.empty()) root.at(record.counter).declare_counter();
    };
    bobs_.merge(adas_.update(a, now(), create).value());
  }

  // Returns the cost on the last of these days. On every other day, Bob saves before Ada's save has arrived.
  DailyCost run(int days) {
    DailyCost cost;
    for (int day = 0; day < days; ++day) {
      const Document hers = save(adas_, a);
      if (day % 2 == 0) bobs_.merge(hers);
      adas_.merge(save(bobs_, b));
      bobs_.merge(hers);
      cost.delta_bytes = hers.to_bytes().size();
    }
    EXPECT_EQ(adas_.json(), bobs_.json());
    for (const auto* leaf = adas_.state().first_leaf(); leaf != nullptr; leaf = leaf->next())
      cost.live_dots += leaf->dots().size();
    return cost;
  }

 private:
  std::uint64_t now() const { return Hlc::from_wall(std::chrono::hours(500'000 + 12 * saves_)); }

  Document save(Document& own, const ActorId& writer) {
    const std::string json = record_.with(++saves_);
    const auto base = own.json();
    Document delta =
        own.update(writer, now(), [&](auto& root) { EXPECT_TRUE(root.save(json, base)); }).value();
    EXPECT_EQ(own.json(), json);
    return delta;
  }

  const DailyRecord& record_;
  Document adas_, bobs_;
  int saves_ = 0;
};

TEST(YearOfSaves, ARecordCostsAsMuchAsAfterAMonth) {
  const std::vector<DailyRecord> records = {
      {R"({"name":"pump","status":"checked at #"})"},
      {R"({"status":["checked at #"]})"},
      {R"({"status":["first","second at #","third at #"]})"},
      {R"({"items":[{"done":false,"text":"milk"},{"done":false,"text":"item #"}]})"},
      {R"({"lines":[{"id":1,"qty":#},{"id":2,"note":"call #"}]})"},
      {R"({"range":[#,9999]})"},
      {R"({"row":[0,0,#,0,0]})"},
      {R"({"table":[["milk",#],["item #",1]]})"},
      {R"({"stock":#})", "/stock"},
      {R"({"geo":{"lat":#,"lng":2}})", "", {"/geo"}}};
  for (const DailyRecord& record : records) {
    TwoDailySavers savers(record);
    const DailyCost month = savers.run(month_days), year = savers.run(year_days);
    EXPECT_LE(year.live_dots, month.live_dots) << record.pattern;
    EXPECT_LE(year.delta_bytes, month.delta_bytes * 5 / 4) << record.pattern;  // The dots get more digits.
  }
}

}  // namespace
}  // namespace syncline
