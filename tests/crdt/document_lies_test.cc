// Edits documents whose leaves no honest writer makes.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document.h"

namespace syncline {
namespace {

using DeepWriter = Document::Writer<LeafEdit>;

// A document of 30 nested objects, whose innermost member a peer has turned into an array. The array's only
// element is as deep as a leaf can be, and has the given payload.
class DeepestElement {
 public:
  explicit DeepestElement(std::string_view payload) {
    LeafMap leaves;
    LeafEdit lie(leaves, ActorId{{2}});
    std::string path = leaf_key({}, Type::document, {});
    for (int level = 0; level < 30; ++level) {
      lie.put(lie.open(path), 1, "\1");
      path = child_path(Place::at(path), Type::document, "a");
      pointer_ += "/a";
    }
    lie.put(lie.open(path), 1, "\2abcdefgh");
    path = child_path(Place::at(path), Type::document, "\377abcdefgh");
    sequence::Editor<LeafEdit>(lie, Place::at(path), Type::list)
        .place(0, {{}, sequence::ElementDot::Kind::value, 7, 0, "\x16null"});
    lie.put(lie.open(child_path(Place::at(path), Type::list, sequence::element_name(7))), 1, payload);
    pointer_ += "/0";
    std::string bytes = Document().to_bytes().substr(0, 2);
    leaves.append_bytes(bytes);
    document_ = Document::from_bytes(bytes).value();
  }

  std::string json() const { return document_.view().at(pointer_).json().value_or("absent"); }
  bool write(const std::function<void(DeepWriter)>& edit) {
    return document_.update(ActorId{{1}}, 2, [&](DeepWriter& writer) { edit(writer.at(pointer_)); })
        .has_value();
  }
  bool can_be_loaded() const { return Document::from_bytes(document_.to_bytes()).has_value(); }

 private:
  Document document_;
  std::string pointer_;
};

TEST(DocumentLies, PutReplacesAMarkerThatHasNoRoomBelow) {
  const std::vector<std::vector<std::string>> cases = {{"\1", "{}", R"({"b":1})"},
                                                       {"\2abcdefgh", "[]", "[1]"},
                                                       {"\3abcdefgh", R"("")", R"("tea")"},
                                                       {"\4abcdefgh", "0", "5"}};
  for (const auto& each : cases) {
    DeepestElement element(each[0]);
    EXPECT_EQ(element.json(), each[1]);
    EXPECT_TRUE(element.write([&](DeepWriter place) { place.put(each[2]); }));
    EXPECT_EQ(element.json(), each[2]);
    EXPECT_TRUE(element.can_be_loaded()) << each[2];
  }
}

TEST(DocumentLies, EditsBelowAMarkerThatHasNoRoomAreRefused) {
  DeepestElement array("\2abcdefgh"), text("\3abcdefgh"), counter("\4abcdefgh");
  EXPECT_FALSE(array.write([](DeepWriter place) { place.push_back("1"); }));
  EXPECT_FALSE(text.write([](DeepWriter place) { place.text().insert(0, "tea"); }));
  EXPECT_FALSE(counter.write([](DeepWriter place) { place.counter().add(5); }));
  EXPECT_TRUE(array.can_be_loaded() && text.can_be_loaded() && counter.can_be_loaded());
}

}  // namespace
}  // namespace syncline
