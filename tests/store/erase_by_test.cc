// Keyspace::erase_by() removes what one name wrote into documents and lists, and nothing of others.
#include <algorithm>
#include <string>
#include <vector>

#include "store/core/json/json.h"
#include "tests/store/linked_replicas.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

constexpr ActorPrefix stolen_phone{{7, 7, 7}};
// In random documents, the phone writes capital letters and counts thousands.
constexpr int phones_amount = 1'000;
bool is_phones_letter(char letter) { return letter < 'a'; }

// Returns null if nothing is left.
Json without_phone(const Json& json) {
  if (json.is_number()) {
    const int rest = json.get<int>() % phones_amount;
    return rest == 0 ? Json() : Json(rest);
  }
  if (json.is_string()) {
    auto text = json.get<std::string>();
    std::erase_if(text, is_phones_letter);
    return text.empty() ? Json() : Json(text);
  }
  Json rest;
  for (const auto& child : json.items()) {
    const Json kept = without_phone(child.value());
    if (!kept.is_null()) (json.is_array() ? rest[rest.size()] : rest[child.key()]) = kept;
  }
  return rest;
}

void edit_somewhere(DocumentWriter place, const Json& json, bool is_phone, Random& random) {
  const std::size_t child = random.below(json.size());
  const auto at = std::next(json.begin(), static_cast<std::ptrdiff_t>(child));
  if (at->is_structured() && random.chance(4, 5))
    return edit_somewhere(place.at("/" + (json.is_array() ? std::to_string(child) : at.key())), *at, is_phone,
                          random);
  const std::string letter(1, static_cast<char>((is_phone ? 'A' : 'a') + static_cast<int>(random.below(26))));
  const std::vector<Json> values{Json(letter), Json::array({letter}), Json::object({{"first", letter}})};
  const std::string value = values[random.below(values.size())].dump();
  if (json.is_array()) {
    // A value that the hub has moved counts as its own.
    const bool may_move = is_phone || at->is_structured() || !without_phone(*at).is_null();
    may_move&& random.chance(1, 2) ? place.move(child, random.below(json.size()))
                                   : place.insert(child, value);
  } else if (random.chance(1, 4)) {
    place.at("/text").text().insert(0, letter);
  } else if (random.chance(1, 3)) {
    place.at("/count").counter().add(is_phone ? phones_amount : 1);
  } else {
    place.at("/m" + std::to_string(json.size())).put(value);
  }
}

class EraseBy : public LinkedReplicas {
 protected:
  EraseBy() {
    must(phone.write_as(stolen_phone));
    for (Replica* each : {&hub, &phone}) each->keyspace("app");
    connect(phone, hub);
    run(2s);
  }
  void write(Replica& replica, absl::FunctionRef<void(Update&)> change) {
    must(replica.keyspace("app").update(change));
    carry();
  }
  // Returns what is left.
  std::string erase_phone() {
    Keyspace app = hub.keyspace("app");
    EXPECT_GT(must(app.erase_by(stolen_phone)), 0U);
    EXPECT_EQ(must(app.erase_by(stolen_phone)), 0U);
    run(2s);
    EXPECT_EQ(app.digests(), phone.keyspace("app").digests());
    return must(app.to_json());
  }
  Json document_at(const std::string& key) {
    return Json::parse(must(hub.keyspace("app").doc(key).json()).value_or("null"));
  }

  Replica& hub = add();
  Replica& phone = add();
};

TEST_F(EraseBy, LeavesExactlyTheWorkOfOthersInRandomDocuments) {
  std::vector<Json> expected;
  for (std::uint64_t seed = 0; seed < 30 + scaled(200); ++seed) {
    Random random(seed);
    const std::string key = std::to_string(seed);
    write(phone, [&](Update& tx) { tx.doc(key).put(R"({"cards":[{"tags":["A"]},"B"]})"); });
    for (std::size_t steps = random.below(40); steps > 0; --steps) {
      const bool is_phone = random.chance(2, 3);
      const Json json = document_at(key);
      write(is_phone ? phone : hub, [&](Update& tx) { edit_somewhere(tx.doc(key), json, is_phone, random); });
    }
    expected.push_back(without_phone(document_at(key)));
  }
  erase_phone();
  for (std::size_t seed = 0; seed < expected.size(); ++seed)
    EXPECT_EQ(document_at(std::to_string(seed)), expected[seed]) << "seed " << seed;
}

TEST_F(EraseBy, KeepsElementsOfAListThatOthersInsertedOrSetOrFilled) {
  write(hub, [](Update& tx) { tx.list("l").push_back("moved"); });
  write(phone, [](Update& tx) {
    tx.list("l").push_back("SET");
    tx.list("l").insert<LwwMap<Value>>(2).set("A", 1);
    tx.list("l").push_back("OWN");
    tx.list("l").move(0, 3);
  });
  write(hub, [](Update& tx) {
    tx.list("l").set(0, "set");
    tx.list("l").edit<LwwMap<Value>>(1).set("b", 2);
  });
  EXPECT_EQ(erase_phone(), R"({"l":["set",{"$types":{"lww_map":{"b":2}}},"moved"]})");
}

TEST_F(EraseBy, RemovesAValueThatTheNameSetAndThenMoved) {
  write(hub, [](Update& tx) {
    tx.doc("d").put(R"(["a","b"])");
    for (const char* const value : {"a", "b"}) tx.list("l").push_back(value);
  });
  write(phone, [](Update& tx) {
    tx.doc("d").at("/0").set("FORGED");
    tx.doc("d").move(0, 1);
    tx.list("l").set(0, "FORGED");
    tx.list("l").move(0, 1);
  });
  EXPECT_EQ(erase_phone(), R"({"d":["b"],"l":["b"]})");
}

TEST_F(EraseBy, FindsTheWorkOfOthersBeyondOnePart) {
  write(phone, [](Update& tx) {
    Json large;
    for (int i = 0; i < 5'000; ++i) large[std::to_string(i)] = i;
    tx.doc("d").put(large.dump());
  });
  write(hub, [](Update& tx) { tx.doc("d").at("/last").set(1); });
  EXPECT_EQ(erase_phone(), R"({"d":{"last":1}})");
}

}  // namespace
}  // namespace syncline
