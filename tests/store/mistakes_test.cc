// Mistakes of callers and exceptions of the parts that apps implement give errors, and end no process.
#include <gmock/gmock.h>

#include <limits>
#include <memory>
#include <stdexcept>
#include <string>

#include "sim/world.h"
#include "store/core/operations/path.h"
#include "store/disk/journal/journal.h"
#include "store/open/peer_link.h"
#include "store/order.h"
#include "tests/store/harness.h"

namespace syncline {
namespace {

using testing::HasSubstr;

template <class T>
std::string complaint_of(const Result<T>& result) {
  return result ? "no error" : to_string(result.error());
}

Result<Version> write_note(Replica& replica) {
  return replica.keyspace("shop").update([&](Update& tx) { tx.reg("note").set("tea"); });
}

class ThrowingStore : public MapStore {
 public:
  void throw_in(std::string call) { call_ = std::move(call); }

  Result<Head> load() override { return enter("load"), MapStore::load(); }
  Result<void> commit(const Record& record) override { return enter("commit"), MapStore::commit(record); }
  Result<void> close() override { throw std::runtime_error("broken"); }
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    return enter("find"), MapStore::find(keyspace, leaf);
  }
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override {
    return enter("scan"), MapStore::scan(keyspace, from, visit);
  }

 private:
  void enter(std::string_view call) const {
    if (call == call_) throw std::runtime_error("broken");
  }

  std::string call_;
};

class ThrowingParts : public FileStorage, public MemoryOrder {
 public:
  using Bytes = Result<std::optional<std::string>>;

  Result<void> put(const std::string& /*name*/, const std::string& /*path*/,
                   std::uint64_t /*size*/) override {
    fail();
  }
  Bytes read(const std::string& /*name*/, std::uint64_t /*offset*/, std::size_t /*size*/) override { fail(); }
  Result<void> remove(const std::string& /*name*/) override { fail(); }
  Result<void> list(const Visit& /*visit*/) override { fail(); }
  void interrupt() override { fail(); }
  Bytes read(const std::string& /*key*/, std::chrono::milliseconds /*timeout*/) override { fail(); }
  Result<void> remove(const std::string& /*key*/, std::chrono::milliseconds /*timeout*/) override { fail(); }

 private:
  [[noreturn]] static void fail() { throw std::runtime_error("broken"); }
};

using Mistakes = TwoReplicas;

TEST_F(Mistakes, AnExceptionOfAStoreFailsTheCall) {
  const auto store = std::make_shared<ThrowingStore>();
  store->throw_in("load");
  EXPECT_EQ(complaint_of(Replica::open({.store = store})),
            "storage: RecordStore::load() threw an exception: broken");
  store->throw_in("");
  {
    Replica earlier = open_replica(clock, 3, {.store = store});
    must(write_note(earlier));
  }
  Replica replica = open_replica(clock, 4, {.store = store});
  store->throw_in("find");
  EXPECT_THAT(complaint_of(write_note(replica)), HasSubstr("find() threw"));
  store->throw_in("scan");
  EXPECT_THAT(complaint_of(replica.keyspace("shop").set("s").elements()), HasSubstr("scan() threw"));
  store->throw_in("commit");
  EXPECT_THAT(complaint_of(write_note(replica)), HasSubstr("commit() threw"));
  store->throw_in("");
  clock.advance(2s);
  EXPECT_THAT(complaint_of(write_note(replica)), HasSubstr("open it again"));
}

TEST_F(Mistakes, AnExceptionOfAStorageOrAnOrderFailsTheCall) {
  const auto parts = std::make_shared<ThrowingParts>();
  Replica replica = Replica::open({.files = {.storage = parts}}).value();
  EXPECT_THAT(complaint_of(replica.keyspace("shop").attach("photo", "image/png")), HasSubstr("put() threw"));
  EXPECT_THAT(complaint_of(replica.found(registry, parts, 300ms)), HasSubstr("read() threw"));
  EXPECT_EQ(code_of(replica.found(registry, nullptr)), "invalid_argument");
  EXPECT_EQ(code_of(replica.use_order(registry, nullptr)), "invalid_argument");
}

TEST_F(Mistakes, LimitingOrNamingAPeerTooLateEndsTheLink) {
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  with_session(wire.a(), &Session::limit_peer, {});
  wire.b().name_peer("ada");
  EXPECT_THAT(wire.a().error().value().detail, HasSubstr("limit_peer() came after"));
  EXPECT_THAT(wire.b().error().value().detail, HasSubstr("name_peer() came after"));
  must(write_note(ada));
  EXPECT_FALSE(wire.sync());
  EXPECT_TRUE(bobs.version().empty());
}

TEST_F(Mistakes, ALinkNamesTheLimitThatNoMessageFits) {
  for (const WireLimits& limits :
       {WireLimits{.frame_bytes_max = 8}, WireLimits{.message_bytes_max = 0},
        WireLimits{.message_bytes_max = 1'000}, WireLimits{.elements_per_byte_max = 0}}) {
    SessionSetup options;
    options.limits = limits;
    Wire wire(clock, ada, bob, options);
    if (wire.sync(2s)) with_session(wire.a(), &Session::send_addresses, {std::string(2'000, 'x')});
    EXPECT_FALSE(wire.sync(2s));
    EXPECT_THAT(wire.a().error().value().detail, HasSubstr("WireLimits::"));
  }
}

TEST_F(Mistakes, AMalformedMessageGivesNoFrames) {
  const std::vector<RowView> rows(1);
  for (const Message& message : std::vector<Message>{
           Push{.changes = {ChangeView()}}, Push{.changes = {ChangeView{.rows = rows}}},
           Chunk{.leaves = {LeafView()}}, Want{.lost = {"x"}}, Keyspaces{.access = {Access::read}}}) {
    Encoder encoder;
    EXPECT_TRUE(encoder.encode(message).empty());
    EXPECT_EQ(encoder.error().value().code, Errc::invalid_argument);
    EXPECT_TRUE(encoder.encode(Tick()).empty());
    EXPECT_EQ(encoder.encode(Bye()).size(), 1U);
  }
  EXPECT_TRUE(Encoder().encode_feature({0, ""}).empty());
}

TEST_F(Mistakes, AMovedCodecSaysSo) {
  const auto codec = std::make_unique<std::pair<Encoder, Decoder>>();
  const auto taken = std::move(*codec);
  EXPECT_TRUE(codec->first.encode(Tick()).empty());
  EXPECT_THAT(codec->first.error().value().detail, HasSubstr("was moved"));
  EXPECT_THAT(complaint_of(codec->second.decode("")), HasSubstr("was moved"));
}

TEST_F(Mistakes, AnEngineRefusesCallsOutOfTurn) {
  Engine engine(EngineOptions{}), other(EngineOptions{});
  KeyspaceState& shop = *must(engine.open_keyspace("shop"));
  EXPECT_EQ(code_of(engine.begin_trial("shop")), "invalid_argument");
  EXPECT_FALSE(engine.end_trial(true));
  Transaction outer = engine.begin(shop, {});
  EXPECT_THAT(complaint_of(engine.commit(engine.begin(shop, {}))), HasSubstr("two transactions"));
  EXPECT_THAT(complaint_of(engine.commit(std::move(outer))), HasSubstr("two transactions"));
  EXPECT_THAT(complaint_of(other.commit(engine.begin(shop, {}))), HasSubstr("another engine"));
  Transaction typeless = engine.begin(shop, {});
  operations::Path("key").to_write(typeless, {}, operations::OtherTypes::ignore);
  EXPECT_THAT(complaint_of(engine.commit(std::move(typeless))), HasSubstr("names no type"));
  must(engine.commit(engine.begin(shop, {})));
}

TEST_F(Mistakes, APurgeCountsALogThatIsNotRestored) {
  const auto store = std::make_shared<MapStore>();
  Replica replica = open_replica(clock, 3, {.store = store});
  must(write_note(replica));
  Head head = must(store->load());
  head.keyspaces.at(0).log.clear();
  head.keyspaces.at(0).log_later_max = 1;
  EXPECT_EQ(Engine::restore({}, *store, head).value()->purge(), 1U);
}

TEST_F(Mistakes, ARecordCannotTakeBackMoreThanTheLogHas) {
  Record record;
  record.keyspaces.emplace_back().name = "shop";
  record.keyspaces.back().log_taken_back = 1;
  const auto journal = must(Journal::open(""));
  EXPECT_EQ(code_of(journal->commit(record)), "invalid_argument");
  Head head = must(journal->load());
  EXPECT_TRUE(head.keyspaces.empty());
  apply(record, head);
  EXPECT_TRUE(head.keyspaces.at(0).log.empty());
}

TEST_F(Mistakes, TakingOverMoreThan64BitsFails) {
  constexpr std::int64_t most = std::numeric_limits<std::int64_t>::max();
  const ActorId a{{1}}, b{{2}};
  BoundedCounter stock;
  must(stock.add(b, most));
  for (int round = 0; round < 2; ++round) {
    stock.take_over(a, b);
    stock.take_over(b, a);
  }
  EXPECT_EQ(code_of(stock.try_take_over(a, b)), "overflow");
  EXPECT_TRUE(stock.take_over(a, b) == BoundedCounter());
}

TEST_F(Mistakes, AWorldTakesOddOptionsOrNamesThem) {
  sim::World alone(
      {.replicas = 1, .faults = sim::Faults().set(sim::Fault::flap, 1).set(sim::Fault::pause, 2)});
  EXPECT_TRUE(alone.play(20, nullptr) && alone.heal()) << alone.describe();
  EXPECT_EQ(alone.replica(1), nullptr);
  sim::WorldOptions nobody, no_packets;
  nobody.replicas = 0;
  no_packets.link.narrow = sim::NarrowLink{.packet_bytes = 0};
  for (const sim::WorldOptions& options : {nobody, no_packets}) {
    sim::World world(options);
    EXPECT_FALSE(world.heal());
    EXPECT_THAT(world.describe(), HasSubstr("must be above 0"));
  }
}

}  // namespace
}  // namespace syncline
