// When an edit names its record, and what replicas read after its key was used again.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "crdt/document/record_notes.h"
#include "tests/store/harness.h"

namespace syncline {
namespace {

class ReusedKeys : public TwoReplicas {
 protected:
  ReusedKeys() {
    must(adas.update([](Update& tx) { tx.doc("room").put(R"({"guest":"Ada"})"); }));
    meet();
  }

  void meet() { EXPECT_TRUE(Wire(clock, ada, bob).sync()); }
  void reuse_key() {
    must(adas.update([](Update& tx) { tx.erase("room"); }));
    must(adas.update([](Update& tx) { tx.doc("room").put(R"({"guest":"Eve"})"); }));
  }
  void bob_sets(const char* pointer, int value) {
    must(bobs.update([&](Update& tx) { tx.doc("room").at(pointer).set(value); }));
  }
  std::string adas_room() { return must(adas.doc("room").json()).value_or("absent"); }
  std::vector<Dot> bobs_notes() {
    std::vector<Dot> notes;
    must(bobs.read([&](Reader& reader) {
      reader.for_each_live(leaf_key(Place("room"), Type::document, {}), [&](const LiveDotView& live) {
        if (document::is_record_note(live.bytes)) notes.push_back(live.dot);
      });
    }));
    return notes;
  }
};

TEST_F(ReusedKeys, AnOfflineEditStaysOutOfTheNewRecordAndOutOfItsEvents) {
  reuse_key();
  clock.advance(1h);
  bob_sets("/card", 4111);
  std::string patches;
  const Subscription watching = adas.watch("room", [&](const EventBatch& batch) {
    for (const Event& event : batch.events) patches += event.patch;
  });
  meet();
  EXPECT_EQ(must(bobs.to_json()), R"({"room":{"guest":"Eve"}})");
  EXPECT_EQ(adas_room(), R"({"guest":"Eve"})");
  EXPECT_THAT(patches, testing::Not(testing::HasSubstr("4111")));
  EXPECT_EQ(must(adas.doc("room").conflicts()).at(0).json, "4111");

  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  bob_sets("/nights", 2);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(adas_room(), R"({"guest":"Eve","nights":2})");
}

TEST_F(ReusedKeys, AnOfflineEditStaysOutOfANewNestedObjectAndOutOfItsEvents) {
  must(adas.update([](Update& tx) { tx.doc("room").at("/bill").put(R"({"sum":1})"); }));
  meet();
  must(adas.update([](Update& tx) { tx.doc("room").at("/bill").erase(); }));
  must(adas.update([](Update& tx) { tx.doc("room").at("/bill").put(R"({"sum":2})"); }));
  bob_sets("/bill/card", 4111);
  std::string patches;
  const Subscription watching = bobs.watch("room", [&](const EventBatch& batch) {
    for (const Event& event : batch.events) patches += event.patch;
  });
  meet();
  EXPECT_EQ(must(adas.to_json()), R"({"room":{"bill":{"sum":2},"guest":"Ada"}})");
  EXPECT_EQ(must(adas.doc("room").conflicts()).at(0).pointer, "/bill/card");
  EXPECT_EQ(patches, R"([{"op":"replace","path":"/bill","value":{"sum":2}}])");
}

TEST_F(ReusedKeys, OneNoteServesUntilItIsSent) {
  bob_sets("/a", 1);
  const std::vector<Dot> first = bobs_notes();
  ASSERT_EQ(first.size(), 1U);
  bob_sets("/b", 1);
  EXPECT_EQ(bobs_notes(), first);
  meet();
  EXPECT_EQ(adas_room(), R"({"a":1,"b":1,"guest":"Ada"})");
  reuse_key();
  bob_sets("/c", 1);
  EXPECT_THAT(bobs_notes(), testing::ElementsAre(first[0], testing::_));
  meet();
  EXPECT_EQ(adas_room(), R"({"guest":"Eve"})");
}

// The new note may move to a fresh actor, while the edits that were sent stay.
TEST_F(ReusedKeys, TheLastSentNoteStaysBesideTheNewOne) {
  std::vector<Dot> before;
  for (const char* const member : {"/a", "/b", "/c"}) {
    before = bobs_notes();
    meet();
    bob_sets(member, 1);
  }
  EXPECT_THAT(bobs_notes(), testing::ElementsAre(before.back(), testing::_));
}

TEST_F(ReusedKeys, ASaveOfAnErasedRecordStaysOutOfTheNextOne) {
  must(adas.update([](Update& tx) { tx.erase("room"); }));
  meet();
  must(bobs.update([](Update& tx) {
    EXPECT_FALSE(tx.doc("room").save(R"({"card":1,"guest":"Ada"})", R"({"guest":"Ada"})"));
  }));
  EXPECT_EQ(must(bobs.to_json()), "{}");
  must(adas.update([](Update& tx) { tx.doc("room").put(R"({"guest":"Eve"})"); }));
  meet();
  EXPECT_EQ(adas_room(), R"({"guest":"Eve"})");
}

TEST_F(ReusedKeys, ASaveOfAnErasedRecordKeepsTheHiddenEditOfAPeer) {
  bob_sets("/guest", 1);
  must(adas.update([](Update& tx) { tx.erase("room"); }));
  meet();
  clock.advance(1s);
  must(adas.update([](Update& tx) { tx.doc("room").save(R"({"guest":2})", R"({"guest":"Ada"})"); }));
  EXPECT_EQ(must(adas.doc("room").conflicts()).size(), 2U);
}

TEST_F(ReusedKeys, AFormTellsANewTextOrCounterFromTheValueThatItHasRead) {
  const std::string base = R"({"n":10,"t":"pay 100"})";
  must(adas.update([&](Update& tx) { tx.doc("room").put(base); }));
  must(adas.update([](Update& tx) {
    auto room = tx.doc("room");
    room.put(R"({"n":12,"t":"pay 150"})"), room.at("/n").counter(), room.at("/t").text();
  }));
  must(adas.update([](Update& tx) {
    tx.doc("room").at("/n").counter().add(1), tx.doc("room").at("/t").text().insert(7, "!");
  }));
  meet();
  must(bobs.update([&](Update& tx) { tx.doc("room").save(R"({"n":11,"t":"pay 200"})", base); }));
  meet();
  EXPECT_EQ(adas_room(), R"({"n":11,"t":"pay 200"})");
  EXPECT_THAT(must(adas.doc("room").conflicts()),
              testing::ElementsAre(testing::Field(&DocumentConflict::json, "13"),
                                   testing::Field(&DocumentConflict::json, R"("pay 150!")")));
}

TEST_F(ReusedKeys, AChangeMayEndAConflictAndThenWriteItsPlace) {
  must(adas.update([](Update& tx) { tx.doc("room").at("/keys").put("[1]"); }));
  must(bobs.update([](Update& tx) { tx.doc("room").at("/keys").put("[2]"); }));
  meet();
  must(bobs.update([](Update& tx) {
    auto keys = tx.doc("room").at("/keys");
    keys.set_json(keys.json().value());
    EXPECT_THAT(keys.conflicts(), testing::IsEmpty());
    keys.set(3);
  }));
  meet();
  EXPECT_EQ(adas_room(), R"({"guest":"Ada","keys":3})");
}

}  // namespace
}  // namespace syncline
