// Which JSON fits into a change, and when a change that is too large stops.
#include "tests/store/harness.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

// At the small scale, both the limit of a change and the JSON are a 32nd of the real ones.
class DocumentSize : public testing::Test {
 protected:
  static ReplicaOptions limited_to(std::size_t bytes) {
    ReplicaOptions options;
    options.engine.change_bytes_max = bytes;
    return options;
  }
  // Repeats a child between two ends. Each # becomes the child's number.
  std::string filled(std::string json, const std::string& child, const std::string& end) const {
    for (int number = 1'000'000; json.size() + child.size() + end.size() + 8 < json_bytes; ++number) {
      const std::size_t at = child.find('#');
      json += at == std::string::npos ? child : std::string(child).replace(at, 1, std::to_string(number));
      json += ',';
    }
    return json.replace(json.size() - 1, 1, end);
  }
  void expect_fit(const std::string& json) {
    const auto done = shop.update([&](Update& tx) { tx.doc(key).put(json); });
    ASSERT_TRUE(done) << done.error().detail;
    EXPECT_TRUE(must(shop.doc(key).json()) == json);
  }

  const std::size_t json_bytes = std::size_t{depth(128, 4'096, 4'096)} << 10;
  const std::string key = "drawing/00000000-0000-4000-8000-000000000000";
  Replica replica = Replica::open(limited_to(4 * json_bytes)).value();
  Keyspace shop = replica.keyspace("shop");
};

TEST_F(DocumentSize, AQuarterOfAChangeFitsWhateverItsShapeAndWhateverItReplaces) {
  const std::vector<std::string> shapes = {
      "[]",
      filled("[", "0", "]"),
      filled("[", "[1,2]", "]"),
      filled("[", "{}", "]"),
      filled("[", R"({"id":#,"note":")" + std::string(150, 'x') + R"(","tags":[[],[1]]})", "]"),
      filled("[", R"({"id":#,"note":")" + std::string(150, 'y') + R"(","tags":[[2],{}]})", "]"),
      filled("[", '"' + std::string(40, 'x') + "#\"", "]"),
      filled("[", std::string(500, '[') + std::string(500, ']'), "]"),
      "{}",
      filled("{", R"("#":0)", "}"),
      filled("{", '"' + std::string(50, 'n') + R"(#":[0])", "}"),
      filled("{\"" + std::string(5'000, 'n') + "\":{", R"("#":[])", "}}"),
      filled('"' + std::string(), "x", "\"")};
  for (std::size_t at = 0; at < shapes.size(); ++at) {
    SCOPED_TRACE(at);
    expect_fit(shapes[at]);
    must(shop.update([&](Update& tx) { tx.erase(key); }));
    expect_fit(shapes[at]);
  }
}

TEST_F(DocumentSize, SmallNeighboursOfAHugeValueKeepTheirPlaces) {
  expect_fit(filled(R"({"pixels":[)", "0", R"(],"tags":["a"]})"));
  const std::vector<PinnedArray> arrays = must(shop.doc(key).arrays());
  ASSERT_EQ(arrays.size(), 1U);
  EXPECT_EQ(arrays[0].pointer, "/tags");
  must(shop.update([&](Update& tx) { tx.doc(key).at("/pixels/7").set(9); }));
  EXPECT_EQ(must(shop.doc(key).at("/pixels/7").json()), "9");
}

TEST_F(DocumentSize, AChangeFailsSoonAfterItHasOutgrownItsLimit) {
  const std::string json = filled("\"", "x", "\"");
  int written = 0;
  const auto done = shop.update([&](Update& tx) {
    for (int i = 0; i < 20; ++i) {
      const std::string name = std::to_string(i);
      tx.doc(name).put(json);
      written += tx.doc(name).exists() ? 1 : 0;
    }
  });
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::too_large);
  EXPECT_LE(written, 5);
}

}  // namespace
}  // namespace syncline
