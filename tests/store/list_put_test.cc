// Writing a whole list as JSON keeps its elements, so that concurrent edits stay with them.
#include <random>

#include "tests/store/harness.h"

namespace syncline {
namespace {

class ListPut : public TwoReplicas {
 protected:
  static void put(Keyspace& shop, const std::string& array) {
    must(shop.update([&](Update& tx) {
      tx.write_json(R"({"l":{"$types":{"list":)" + array + "}}}", JsonWrite::replace);
    }));
  }
  static std::string read(const Keyspace& shop) {
    const std::string all = must(shop.to_json());
    return all == "{}" ? "[]" : all.substr(5, all.size() - 6);
  }
  // Both begin with `base`, and write a list while they are apart. Returns what they read afterwards.
  std::string merged(const std::string& base, const std::string& of_ada, const std::string& of_bob) {
    put(adas, base);
    EXPECT_TRUE(Wire(clock, ada, bob).sync());
    put(adas, of_ada);
    put(bobs, of_bob);
    EXPECT_TRUE(Wire(clock, ada, bob).sync());
    EXPECT_EQ(read(adas), read(bobs));
    return read(adas);
  }
  std::vector<std::string> ids() const {
    std::vector<std::string> all;
    for (const ListItem& item : must(adas.list("l").items())) all.push_back(item.id);
    return all;
  }
};

TEST_F(ListPut, TwoAppendsBothStay) {
  EXPECT_THAT(merged(R"([{"t":"milk"}])", R"([{"t":"milk"},{"t":"gym"}])", R"([{"t":"milk"},{"t":"bank"}])"),
              testing::AnyOf(R"([{"t":"milk"},{"t":"gym"},{"t":"bank"}])",
                             R"([{"t":"milk"},{"t":"bank"},{"t":"gym"}])"));
}

TEST_F(ListPut, AnEditFollowsItsElementWhenAnotherOneIsErased) {
  EXPECT_EQ(merged(R"([{"t":"milk"},{"t":"rent"}])", R"([{"t":"rent"}])",
                   R"([{"t":"milk"},{"done":true,"t":"rent"}])"),
            R"([{"done":true,"t":"rent"}])");
}

TEST_F(ListPut, AnEditFollowsItsElementThroughAReordering) {
  EXPECT_EQ(merged(R"([{"t":"a"},{"t":"b"},{"t":"c"}])", R"([{"t":"c"},{"t":"b"},{"t":"a"}])",
                   R"([{"n":1,"t":"a"},{"t":"b"},{"n":3,"t":"c"}])"),
            R"([{"n":3,"t":"c"},{"t":"b"},{"n":1,"t":"a"}])");
}

TEST_F(ListPut, AUniqueIdCountsMoreThanContent) {
  EXPECT_EQ(merged(R"([{"id":1,"t":"a"},{"id":2,"t":"b"}])", R"([{"id":2,"t":"a"},{"id":3,"t":"b"}])",
                   R"([{"id":1,"n":1,"t":"a"},{"id":2,"n":2,"t":"b"}])"),
            R"([{"id":2,"n":2,"t":"a"},{"id":3,"t":"b"}])");
}

TEST_F(ListPut, AnEditedElementIsFoundByItsRareMembers) {
  EXPECT_EQ(merged(R"([{"done":false,"t":"a"},{"done":false,"t":"b"}])",
                   R"([{"done":false,"t":"a"},{"done":false,"t":"new"},{"done":true,"t":"b"}])",
                   R"([{"done":false,"t":"a"},{"done":false,"n":2,"t":"b"}])"),
            R"([{"done":false,"t":"a"},{"done":false,"t":"new"},{"done":true,"n":2,"t":"b"}])");
}

TEST_F(ListPut, AValueThatBothReplaceStaysOneElement) {
  EXPECT_THAT(merged("[151.2,-33.9]", "[151.3,-33.9]", "[151.4,-33.8]"),
              testing::AnyOf("[151.3,-33.8]", "[151.4,-33.8]"));
}

TEST_F(ListPut, AnAppendOfAnEqualElementAppends) {
  put(adas, "[1,1]");
  const std::vector<std::string> before = ids();
  put(adas, "[1,1,1]");
  EXPECT_THAT(ids(), testing::ElementsAre(before[0], before[1], testing::_));
}

TEST_F(ListPut, AReversalOfManyElementsKeepsThemAll) {
  std::string rising, falling;
  for (int i = 0; i < 1'200; ++i)
    rising += std::to_string(i) + ",", falling += std::to_string(1'199 - i) + ",";
  put(adas, "[" + rising + "null]");
  const std::vector<std::string> before = ids();
  put(adas, "[null," + falling.substr(0, falling.size() - 1) + "]");
  EXPECT_EQ(ids(), std::vector<std::string>(before.rbegin(), before.rend()));
}

TEST_F(ListPut, EachListReadsAsGivenAndReplicasConverge) {
  std::mt19937 rng(1);
  const auto digit = [&] { return std::to_string(rng() % 4); };
  const auto element = [&]() -> std::string {
    const std::string a = digit(), b = digit();
    const std::vector<std::string> kinds{a, R"({"id":)" + a + R"(,"n":)" + b + "}",
                                         R"({"m":)" + a + R"(,"n":)" + b + "}", "[" + a + "," + b + "]"};
    return kinds[rng() % kinds.size()];
  };
  for (int round = 0; round < 300; ++round) {
    std::string array;
    for (auto left = rng() % 8; left > 0; --left) array += element() + (left > 1 ? "," : "");
    Keyspace& shop = rng() % 2 == 0 ? adas : bobs;
    put(shop, "[" + array + "]");
    ASSERT_EQ(read(shop), "[" + array + "]") << "round " << round;
    const Version version = shop.version();
    put(shop, "[" + array + "]");
    ASSERT_EQ(shop.version(), version) << "an equal list writes nothing";
    if (rng() % 3 != 0) continue;
    ASSERT_TRUE(Wire(clock, ada, bob).sync());
    ASSERT_EQ(read(adas), read(bobs)) << "round " << round;
  }
}

}  // namespace
}  // namespace syncline
