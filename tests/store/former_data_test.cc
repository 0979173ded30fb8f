// Updates at a hub that has handed their keyspace over, and drops that rely on other hubs.
#include <array>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "store/core/keyspaces/open_update.h"
#include "store/dropping/drop_admin.h"
#include "sync/own/drop_notes.h"
#include "tests/store/linked_replicas.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

// An old hub that has "x/shop" but no longer holds it, and its heir.
class OldHub : public LinkedReplicas {
 protected:
  OldHub() {
    heir.declare_hub();
    restart();
    must(pay());
    must(shop().update([](Update& tx) { tx.reg("session").set("valid"); }));
    link();
  }
  void restart() {
    if (link_ != nullptr) cut(*std::exchange(link_, nullptr));
    if (old != nullptr) const Replica closes = std::move(*old);
    old = &add({.store = store_, .hold = {"a/"}});
    old->declare_hub();
  }
  void link(bool is_heir_older = false) {
    link_ = &connect(heir, *old);
    if (is_heir_older) link_->edit = [](Message& hello) { std::get<Hello>(hello).guards_drops = false; };
    run(3s);
  }
  Keyspace shop() { return old->keyspace("x/shop"); }
  Result<Version> pay() {
    return shop().update("order-7", [](Update& tx) { tx.counter("paid").add(10); });
  }
  Result<Version> log_out(const char* keyspace = "x/shop") {
    return old->keyspace(keyspace).update([](Update& tx) { tx.erase("session"); });
  }
  std::string at_heir() {
    run(3s);
    return must(heir.keyspace("x/shop").to_json());
  }

  Replica& heir = add({.hold = {"x/"}});
  Replica* old = nullptr;

 private:
  std::shared_ptr<MapStore> store_ = std::make_shared<MapStore>();
  End* link_ = nullptr;
};

TEST_F(OldHub, RefusesWhatDependsOnTheDataUntilItIsBack) {
  must(old->hand_over("x/", 0ms));
  EXPECT_EQ(code_of(log_out()), "no_peer");
  restart();
  const std::vector<void (*)(Update&)> dependent{
      [](Update& tx) { tx.erase("session"); },
      [](Update& tx) { tx.set("s").erase(1); },
      [](Update& tx) { tx.map("m").erase("f"); },
      [](Update& tx) { tx.doc("d").merge(R"({"f":null})"); },
      [](Update& tx) { tx.text("t").insert(0, "first"); },
      [](Update& tx) { tx.at<RwSet<Value>>("r").insert(1); },
      [](Update& tx) { tx.reg("copy").set(tx.counter("paid").total()); }};
  for (const auto write : dependent) {
    EXPECT_EQ(code_of(shop().update(write)), "no_peer");
    auto open = OpenUpdate::begin(shop(), std::nullopt);
    Update update(open->transaction());
    write(update);
    EXPECT_EQ(code_of(open->commit()), "no_peer");
  }
  link();
  must(log_out());
  EXPECT_EQ(at_heir(), R"({"paid":10})");
}

TEST_F(OldHub, PassesAdditionsOnAndCountsARepeatedOneOnce) {
  for (int round = 0; round < 2; ++round) {
    must(old->hand_over("x/", 0ms));
    restart();
    EXPECT_TRUE(old->keyspaces().empty());
    must(pay());
    must(shop().update([](Update& tx) {
      tx.counter("paid").add(1);
      tx.map("m").set("f", 1);
      tx.reg("session").set("new");
      tx.set("tags").insert(1);
    }));
    link();
    must(pay());
  }
  EXPECT_EQ(at_heir(), R"({"m":{"f":1},"paid":12,"session":"new","tags":[1]})");
  EXPECT_TRUE(heir.offered().empty());
}

TEST_F(OldHub, WaitsForKeyspacesThatTheHeirCreatedButNotForNewOnes) {
  must(old->hand_over("x/", 0ms));
  must(heir.keyspace("x/later").update([](Update& tx) { tx.reg("session").set(1); }));
  run(1s);
  EXPECT_EQ(code_of(log_out("x/later")), "no_peer");
  must(log_out("x/new"));
  run(3s);
  restart();
  must(log_out("x/later"));
  must(log_out("x/new"));
}

TEST_F(OldHub, BeginsAnewOnceTheHeirHasGivenTheDataUp) {
  must(old->hand_over("x/", 0ms));
  must(heir.drop_keyspace("x/shop"));
  run(1s);
  must(log_out());
  restart();
  must(log_out());
  must(pay());
  EXPECT_EQ(must(shop().to_json()), R"({"paid":10})");
}

TEST_F(OldHub, KnowsItsTokensAgainWhenDroppedDataComesBack) {
  restart();
  must(old->drop_keyspace("x/shop"));
  restart();
  shop();
  link();
  must(pay());
  EXPECT_EQ(at_heir(), R"({"paid":10,"session":"valid"})");
}

TEST_F(OldHub, DropsNothingWithoutAFreshAnswer) {
  const std::array names{std::string("x/shop")};
  EXPECT_EQ(code_of(DropAdmin(*old).drop_copies(names, 0ms)), "timeout");
  EXPECT_EQ(code_of(DropAdmin(heir).drop_copies(names, 0ms)), "no_peer") << "The old hub may hand over.";
  restart();
  link(true);
  EXPECT_EQ(code_of(DropAdmin(*old).drop_copies(names, 0ms)), "no_peer");
  EXPECT_EQ(code_of(old->hand_over("x/", 0ms)), "timeout");
  EXPECT_EQ(old->keyspaces(), heir.keyspaces());
}

void expect_golden_notes(Engine& engine, const std::string& name) {
  std::string lines;
  Reader(engine, *engine.find_keyspace("syncline.dropped"))
      .scan({}, [&](std::string_view leaf, std::span<const LiveDotView> live) {
        lines += absl::BytesToHexString(std::string(leaf)) + " " +
                 absl::BytesToHexString(std::string(live.front().bytes)) + "\n";
        return true;
      });
  std::ifstream golden(source_path("tests/store/golden_journal/") + name);
  EXPECT_EQ(lines, std::string(std::istreambuf_iterator<char>(golden), {}));
}

TEST(DropNotes, KeepTheirBytes) {
  const DropNote note{DropNote::Fate::awaited, "0123456789abcdef",
                      Version::up_to({*ActorId::from("AAAAAAAAAAAAAAAA"), 5})};
  Engine engine(EngineOptions{});
  DropNotes notes(engine);
  must(notes.put("x/shop", note, {}));
  must(notes.add_prefix("x/", {}));
  must(notes.add_tokens("x/shop", std::array{std::string("order-7")}, {}));
  expect_golden_notes(engine, "drop-notes-1.txt");
  const std::string bytes = note.to_bytes();
  EXPECT_EQ(DropNote::from_bytes(bytes).value().to_bytes(), bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(DropNote::from_bytes(bytes.substr(0, size)));
}

TEST(DropNotes, KeepTheBytesOfAPrint) {
  Engine engine(EngineOptions{});
  DropNotes notes(engine);
  must(notes.add_tokens("x/shop", std::array{std::string("order-7\x1fprint:db2c8b6852cd6391")}, {}));
  expect_golden_notes(engine, "drop-notes-2.txt");
  EXPECT_EQ(notes.print_of_token("x/shop", "order-7"), "db2c8b6852cd6391");
}

TEST(DropNotes, ForgetTheOldestTokensBeyondTheLimit) {
  std::vector<std::string> tokens;
  while (tokens.size() <= Record::tokens_max) tokens.push_back(std::to_string(tokens.size()));
  Engine engine(EngineOptions{});
  DropNotes notes(engine);
  must(notes.add_tokens("shop", tokens, {}));
  must(notes.trim_tokens({}));
  EXPECT_FALSE(notes.print_of_token("shop", "0"));
  EXPECT_TRUE(notes.print_of_token("shop", "1"));
}

}  // namespace
}  // namespace syncline
