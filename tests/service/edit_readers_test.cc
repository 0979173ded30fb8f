// The journal works only for the readers that it has, and readers may take edits instead of values.
#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "service/data/key_form.h"
#include "service/events/event_stream.h"
#include "service/events/journals.h"
#include "tests/store/harness.h"
#include "tests/support/random.h"

namespace syncline::service {
namespace {

// Ada writes, and the readers follow Bob. A reader has the value of each text and register.
class EditReaders : public TwoReplicas {
 protected:
  EditReaders() { EXPECT_TRUE(wire.sync()); }

  std::unique_ptr<EventStream> open(const std::string& prefix, bool takes_edits,
                                    const std::string& from = "") {
    auto stream = std::make_unique<EventStream>(
        bob, journals.open("shop"),
        EventStream::Options{
            .prefix = prefix, .cursor = from, .is_allowed = [] { return true; }, .takes_edits = takes_edits});
    stream->start([] {});
    return stream;
  }
  std::unique_ptr<EventStream> open_for_all_edits() {
    auto stream = std::make_unique<EventStream>(
        bob, journals.open("shop"),
        EventStream::Options{.is_allowed = [] { return true; }, .takes_edits = true, .takes_elements = true});
    stream->start([] {});
    return stream;
  }
  // Bob commits all changes together, so each batch finds the later ones applied.
  void deliver() {
    must(wire.b().receive(take_frames(wire.a())));
    ASSERT_TRUE(wire.drain());
  }
  std::vector<Json> receive(EventStream& stream) {
    std::vector<Json> events;
    for (std::string part; !(part = stream.poll().value_or("")).empty();) {
      for (const std::string& line : std::vector<std::string>(absl::StrSplit(part, '\n'))) {
        if (line.starts_with("id: ")) cursor = line.substr(4);
        if (line.starts_with("data: {\"")) events.push_back(Json::parse(line.substr(6)));
      }
    }
    return events;
  }
  static void apply(const Json& event, Json& values) {
    for (const auto& [key, form] : event["keys"].items()) values[key] = form["value"];
    for (const Json& edited : event.value("edited", Json::array())) {
      const std::string key = edited["key"];
      if (event["keys"].contains(key)) continue;
      std::string text = values.value(key, "");
      for (const Json& edit : edited["edits"])
        text.replace(edit["at"].get<std::size_t>(), edit["erase"].get<std::size_t>(),
                     edit["insert"].get<std::string>());
      values[key] = text;
    }
  }
  void append_to_list(int count) {
    must(bobs.update([count](Update& tx) {
      for (int i = 0; i < count; ++i) tx.list("list").push_back(i);
    }));
  }

  Wire wire{clock, ada, bob};
  Journals journals{bob, {}};
  std::string cursor;
};

TEST_F(EditReaders, AnEditOfALongListIsEncodedWholeOnlyForAPresentReaderOfValues) {
  append_to_list(2'000);
  const auto bytes_of_edit = [&] {
    const std::size_t before = journals.bytes();
    append_to_list(1);
    return journals.bytes() - before;
  };
  const auto other = open("other", false);
  const std::size_t for_nobody = bytes_of_edit();
  EXPECT_LT(for_nobody, 300U);
  auto reader = open("li", true);
  EXPECT_LT(bytes_of_edit(), 600U);
  reader = open("li", false);
  EXPECT_GT(bytes_of_edit(), 8'000U);
  reader.reset();
  EXPECT_LT(bytes_of_edit(), 600U);
  clock.advance(2 * Journals::linger);
  journals.tick();
  EXPECT_EQ(bytes_of_edit(), for_nobody);
}

TEST_F(EditReaders, AReaderThatReturnsGetsTheValueThatWasNotKept) {
  append_to_list(2'000);
  receive(*open("list", false));
  append_to_list(1);
  EXPECT_EQ(receive(*open("list", false, cursor)).at(0)["keys"]["list"]["value"].size(), 2'001U);
}

TEST_F(EditReaders, ChangesThatArriveTogetherStillComeAsEdits) {
  const auto reader = open("", true);
  receive(*reader);
  for (const char* key : {"a", "a", "b"})
    must(adas.update([key](Update& tx) { tx.text(key).insert(0, "x"); }));
  deliver();
  const std::vector<Json> events = receive(*reader);
  ASSERT_EQ(events.size(), 3U);
  for (const Json& event : events) EXPECT_TRUE(event["keys"].empty() && event["edited"].size() == 1) << event;
}

TEST_F(EditReaders, AReaderOfAllEditsGetsOnlyTheChangedElementsOfSetsAndMaps) {
  must(bobs.update([](Update& tx) {
    for (int i = 0; i < 2'000; ++i) tx.set("ids").insert(i);
    tx.map("prices").set("jam", 2);
  }));
  const auto all = open_for_all_edits();
  receive(*all);
  const auto others = open("prices", true);
  receive(*others);
  const std::size_t before = journals.bytes();
  must(bobs.update([](Update& tx) {
    tx.set("ids").insert("new"), tx.set("ids").erase(7);
    tx.map("prices").set("$tea", 3), tx.map("prices").erase("jam");
  }));
  EXPECT_LT(journals.bytes() - before, 1'000U);
  const Json event = receive(*all).at(0);
  EXPECT_TRUE(event["keys"].empty());
  EXPECT_EQ(event["edited"], Json::parse(R"([
      {"key":"ids","path":[],"type":"or_set","insert":["new"],"erase":[7]},
      {"key":"prices","path":[],"type":"lww_map","insert":{"$$tea":3},"erase":["jam"]}])"));
  const Json whole = receive(*others).at(0);
  EXPECT_TRUE(whole["keys"].contains("prices") && !whole.contains("edited")) << whole;
}

TEST_F(EditReaders, AReaderOfAllEditsGetsOnlyTheChangedChildrenOfAMap) {
  must(bobs.update([](Update& tx) {
    for (int i = 0; i < 2'000; ++i) tx.at<OrMap>("users").at<PnCounter>(std::to_string(i)).add(1);
    tx.at<OrMap>("users").at<Text>("$note").insert(0, "tea");
  }));
  const auto all = open_for_all_edits();
  receive(*all);
  const std::size_t before = journals.bytes();
  must(bobs.update([](Update& tx) {
    auto users = tx.at<OrMap>("users");
    users.at<PnCounter>("7").add(2), users.erase("8"), users.at<Text>("$note").insert(3, "m");
    users.at<OrMap>("ada").at<PnCounter>("visits").add(1);
  }));
  EXPECT_LT(journals.bytes() - before, 1'000U);
  const Json event = receive(*all).at(0);
  EXPECT_TRUE(event["keys"].empty());
  EXPECT_EQ(event["edited"], Json::parse(R"([{"key":"users","path":[],"type":"or_map",
      "insert":{"$$note":"team","7":3,"ada":{"visits":1}},"erase":["8"]}])"));
}

TEST_F(EditReaders, TheEditsOfAMapOfObjectsLeadToItsValue) {
  Random random(1);
  const auto edit = [&](Update& tx) {
    const std::string name = std::to_string(random.below(6));
    const std::size_t kind = random.below(40);
    auto map = tx.at<OrMap>("map");
    if (kind == 0) return void(tx.erase("map"));
    if (kind < 14) return void(map.erase(name));
    if (kind == 14) map.erase(name), map.at<PnCounter>(name).add(1);  // May meet a peer's other type.
    if (kind > 14) map.erase(name), map.at<OrMap>(name).at<Text>(std::to_string(kind % 2)).insert(0, "x");
  };
  const auto all = open_for_all_edits();
  Json held;
  std::size_t edited = 0;
  for (int step = 0; step < 600; ++step) {
    must((random.chance(1, 2) ? adas : bobs).update(edit));
    if (random.chance(1, 3)) deliver();
    for (const Json& event : receive(*all)) {
      if (event["keys"].contains("map")) held = event["keys"]["map"];
      if (!event["keys"].empty()) continue;
      for (const Json& each : event.value("edited", Json::array())) {
        held["type"] = each.at("type");
        held["value"].update(each.at("insert"));
        for (const Json& name : each.at("erase")) held["value"].erase(name.get<std::string>());
        ++edited;
      }
    }
    must(bobs.read([&](Reader& reader) { ASSERT_EQ(held, key_form(reader, "map")) << "step " << step; }));
  }
  EXPECT_GT(edited, 200U);
}

TEST_F(EditReaders, AnInsertedObjectComesWithTheValue) {
  const auto reader = open("", true);
  receive(*reader);
  must(bobs.update([](Update& tx) { tx.list("list").insert<OrMap>(0); }));
  EXPECT_TRUE(receive(*reader).at(0)["keys"].contains("list"));
}

TEST_F(EditReaders, AReaderOfEditsHoldsOnlyStatesThatTheKeyspaceHad) {
  Random random(1);
  std::set<std::string> states{"{}"};
  Json written = Json::object();
  Json held = Json::object();
  std::unique_ptr<EventStream> reader = open("", true);
  std::size_t edited = 0;
  for (int step = 0; step < 600; ++step) {
    const std::size_t kind = random.below(12);
    if (kind < 6) {
      must(adas.update([&](Update& tx) {
        const char* const key = random.chance(1, 2) ? "a" : "b";
        tx.text(key).insert(random.below(tx.text(key).size() + 1), std::to_string(step % 10));
        written[key] = tx.text(key).str();
        if (kind == 0) tx.reg("r").set(step), written["r"] = step;
      }));
      states.insert(written.dump());
    }
    if (kind == 6) reader.reset(), reader = open("", true, cursor);
    if (kind == 7) journals.tick();
    if (kind == 8 || kind == 9 || step == 599) deliver();
    if (kind < 10 && step < 599) continue;
    for (const Json& event : receive(*reader)) {
      apply(event, held);
      edited += event["keys"].empty() ? 1U : 0U;
      ASSERT_TRUE(event.contains("more") || states.contains(held.dump())) << "step " << step << ": " << event;
    }
  }
  EXPECT_EQ(held, written);
  EXPECT_GT(edited, 50U);
}

TEST(Listeners, AKeyNeedsTheMostThatAnyOfItsPrefixesNeeds) {
  using Need = Listeners::Need;
  Listeners listeners;
  listeners.join("a", Need::value);
  listeners.join("ab", Need::edits);
  listeners.join("b", Need::edits);
  listeners.join("ba", Need::value);
  EXPECT_EQ(listeners.need_of("abc"), Need::value);
  EXPECT_EQ(listeners.need_of("bb"), Need::edits);
  EXPECT_EQ(listeners.need_of("c"), Need::nothing);
  for (std::size_t i = 0; i <= Listeners::left_max; ++i) {
    const std::string prefix = std::to_string(i) + '/';
    listeners.join(prefix, Need::value);
    listeners.leave(prefix, Need::value, {});
    EXPECT_EQ(listeners.need_of(prefix), i < Listeners::left_max ? Need::little : Need::nothing);
  }
}

}  // namespace
}  // namespace syncline::service
