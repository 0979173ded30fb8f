// Checks the cases that docs/types/text.md describes.
#include <gtest/gtest.h>

#include "tests/store/harness.h"

namespace syncline {
namespace {

class SequencePages : public TwoReplicas {
 protected:
  void sync() { ASSERT_TRUE(Wire(clock, ada, bob).sync()); }
};

TEST_F(SequencePages, Text) {
  adas.update([](Update& tx) { tx.text("note").insert(0, "Buy milk"); });
  sync();
  adas.update([](Update& tx) { tx.text("note").insert(4, "oat "); });  // Both are offline.
  bobs.update([](Update& tx) { tx.text("note").assign("Get milk today"); });
  sync();
  EXPECT_EQ(*adas.text("note").str(), "Get oat milk today");

  const Anchor cursor = *adas.text("note").anchor(12);  // Behind "milk".
  bobs.update([](Update& tx) { tx.text("note").erase(0, 4); });
  sync();
  adas.update([&](Update& tx) {
    TextWriter note = tx.text("note");
    note.insert(note.find(cursor), "!");
  });
  EXPECT_EQ(*adas.text("note").str(), "oat milk! today");

  std::string shown = *adas.text("note").str();
  const Subscription watch = adas.watch("note", [&](const EventBatch& batch) {
    for (const Event& event : batch.events)
      for (const TextEdit& edit : event.text) shown.replace(edit.at, edit.erased, edit.inserted);
  });

  adas.update([](Update& tx) { tx.text("note").mark({0, 8}, "bold", true); });
  bobs.update([](Update& tx) { tx.text("note").insert(3, "meal"); });
  sync();
  EXPECT_EQ(*bobs.text("note").spans(), (std::vector<TextSpan>{{{0, 12}, "bold", true}}));

  TextHistory history;
  adas.update([&](Update& tx) { history.splice(tx.text("note"), 0, 7, "soy"); });
  bobs.update([](Update& tx) { tx.text("note").erase(13, 6); });
  sync();
  adas.update([&](Update& tx) { history.undo(tx.text("note")); });
  EXPECT_EQ(*adas.text("note").str(), "oatmeal milk!");
  EXPECT_EQ(*adas.text("note").spans(), (std::vector<TextSpan>{{{0, 12}, "bold", true}}));

  EXPECT_EQ(shown, "oatmeal milk!");
}

TEST_F(SequencePages, AHistoryForgetsTheStepsOfAnAbortedUpdate) {
  TextHistory history;
  must(adas.update([](Update& tx) { tx.text("note").insert(0, "tea"); }));
  EXPECT_FALSE(adas.update([&](Update& tx) {
    history.splice(tx.text("note"), 3, 0, "pot");
    tx.fail({Errc::aborted, "the user has cancelled"});
  }));
  must(adas.update([](Update& tx) { tx.text("note").insert(3, "cup"); }));
  must(adas.update([&](Update& tx) { history.undo(tx.text("note")); }));
  EXPECT_EQ(*adas.text("note").str(), "teacup");
}

TEST_F(SequencePages, List) {
  adas.update([](Update& tx) {
    for (const char* thing : {"tea", "milk", "bread"}) tx.list("buy").push_back(thing);
  });
  sync();
  adas.update([](Update& tx) { tx.list("buy").move(2, 0); });  // Both are offline.
  bobs.update([](Update& tx) { tx.list("buy").set(2, "rye bread"); });
  sync();
  EXPECT_EQ(*adas.list("buy").values(), (std::vector<Value>{"rye bread", "tea", "milk"}));

  adas.update([](Update& tx) {
    tx.list("todo").insert<OrMap>(0).at<Text>("title").assign("Call Bob");
    tx.list("todo").edit<OrMap>(0).at<EwFlag>("done").enable();
  });
  const ListView todo = adas.list("todo");
  const ListItem first = (*todo.items()).front();
  EXPECT_EQ(*todo.at<OrMap>(first.id).at<Text>("title").str(), "Call Bob");
  EXPECT_EQ(*adas.to_json("todo"), R"({"todo":[{"done":true,"title":"Call Bob"}]})");
}

}  // namespace
}  // namespace syncline
