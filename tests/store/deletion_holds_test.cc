// While one hub holds deletions back, all do (docs/operate/deletion.md).
#include "store/open/peer_link.h"
#include "store/upkeep/upkeep_admin.h"
#include "tests/store/linked_replicas.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;

// A restored hub, one that is linked to it, and one that is only linked to that one.
class DeletionHolding : public LinkedReplicas {
 protected:
  DeletionHolding() {
    connect(near, far);
    must(UpkeepAdmin(restored).hold_deletions("see the report"));
    run(3s);
  }
  static std::string verdict_of(Replica& hub) {
    const Result<void> allowed = UpkeepAdmin(hub).check_may_delete();
    return allowed ? "deletes" : allowed.error().detail;
  }

  std::shared_ptr<MapStore> far_store = std::make_shared<MapStore>();
  Replica& restored = add();
  Replica& near = add();
  Replica& far = add({.store = far_store});
  End& link = connect(restored, near);
};

TEST_F(DeletionHolding, ReachesAllHubsAndEndsThereWithTheReport) {
  for (Replica* const hub : {&near, &far})
    EXPECT_EQ(verdict_of(*hub), "the hub with the store " + restored.member_id() +
                                    R"( holds deletions back ("see the report"))");
  must(UpkeepAdmin(restored).hold_deletions(""));
  run(3s);
  for (Replica* const hub : {&restored, &near, &far}) EXPECT_EQ(verdict_of(*hub), "deletes");
}

TEST_F(DeletionHolding, KeepsItsFormat) {
  EXPECT_EQ(must(far.keyspace("syncline.hubs").to_json()),
            R"({"holds":{")" + restored.member_id() + R"(":"see the report"}})");
}

TEST_F(DeletionHolding, OutlastsLinksAndRestarts) {
  cut(link);
  run(100s);
  EXPECT_THAT(verdict_of(near), HasSubstr("see the report"));
  EXPECT_THAT(verdict_of(add({.store = std::make_shared<MapStore>(*far_store)})),
              HasSubstr("see the report"));
}

TEST_F(DeletionHolding, EndsOnRequestOnlyIfItsHubIsAway) {
  must(UpkeepAdmin(near).end_holds_of_absent());
  EXPECT_THAT(verdict_of(near), HasSubstr("see the report"));
  cut(link);
  must(UpkeepAdmin(near).end_holds_of_absent());
  run(3s);
  EXPECT_EQ(verdict_of(far), "deletes");

  connect(restored, near);
  run(3s);
  EXPECT_EQ(verdict_of(restored), "see the report");
  must(UpkeepAdmin(restored).hold_deletions("see the report"));
  run(3s);
  EXPECT_THAT(verdict_of(far), HasSubstr("see the report"));
}

TEST_F(DeletionHolding, ANewHubDeletesNothingBeforeItHasHeardOfIt) {
  Replica& fresh = add();
  TwoLinks links{fresh.connect({}, nullptr), near.connect({}, nullptr)};
  for (int steps = 0; steps < 100 && !with_session(links.a(), &Session::peer_copy, "syncline.hubs");
       ++steps) {
    must(links.from_a().carry(1));
    must(links.from_b().carry(1));
  }
  EXPECT_THAT(verdict_of(fresh), HasSubstr("hasn't heard yet"));
}

TEST_F(DeletionHolding, CountsHereIfTheStoreCannotTellTheOthers) {
  must(UpkeepAdmin(restored).hold_deletions(""));
  run(3s);
  far_store->fail_next(1);
  EXPECT_EQ(code_of(UpkeepAdmin(far).hold_deletions("commits are lost")), "storage");
  EXPECT_EQ(verdict_of(far), "commits are lost");
}

}  // namespace
}  // namespace syncline
