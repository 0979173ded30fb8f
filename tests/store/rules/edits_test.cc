// Judged keyspaces. The hub plays the judge through JudgeAccess.
#include "crdt/document/json_scalars.h"
#include "fmt/core.h"
#include "store/core/keyspaces/open_update.h"
#include "store/core/keyspaces/update_batch.h"
#include "store/edits/judge_access.h"
#include "store/open/peer_link.h"
#include "tests/store/rules/rules_fixture.h"
#include "wire/codec.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<StoredEdit> records_in(const Keyspace& keyspace) {
  std::vector<StoredEdit> records;
  must(keyspace.read([&](Reader& reader) { records = JudgeAccess::edits(reader, 1'000); }));
  return records;
}

void write_unrecorded(Keyspace keyspace, absl::FunctionRef<void(Update&)> write) {
  must(JudgeAccess::update(keyspace, write));
}

class JudgedEdits : public RuledDevice {
 protected:
  JudgedEdits() {
    start_hub({.hold = {""}, .judged = {"sho"}});
    device_options = [this] {
      return ReplicaOptions{.path = folder / "device.db",
                            .durability = Durability::relaxed,
                            .engine = engine,
                            .host_runs = true,
                            .judged = judged};
    };
    start_device();
  }

  Keyspace hubs() { return hub->keyspace("shop"); }
  Version edit(std::string_view key, std::string_view json) {
    return must(shop().update([&](Update& tx) { tx.doc(key).put(json); }));
  }
  std::string refusal_of(absl::FunctionRef<void(Update&)> write) {
    const Result<Version> written = shop().update(write);
    return written ? "" : to_string(written.error());
  }
  // Answers the first record. A code rejects it.
  void judge(const std::string& code = "") {
    run(1s);
    write_unrecorded(hubs(), [&](Update& tx) {
      const StoredEdit record = JudgeAccess::edits(tx, 1).at(0);
      tx.erase(record.key);
      if (code.empty()) return;
      auto rejection = tx.doc("$rejected/r1");
      rejection.put(
          fmt::format(R"({{"actor":"{}","counter":"{}","edit_key":"{}","code":"{}","reason":"no"}})",
                      to_string(record.actor), record.counter, record.key, code));
      rejection.at("/edit").set(record.text);
    });
    run(1s);
  }

  std::vector<std::string> judged{"shop"};
};

TEST_F(JudgedEdits, RecordTheChangedMembersUnderTheStoredName) {
  must(device->name_writer("user:ada"));
  write_unrecorded(shop(), [](Update& tx) {
    tx.doc("invoice/97").put(R"({"total":"5"})");
    tx.doc("invoice/98").put(R"({"total":"1","same":0,"note":"rush","lines":[1,2]})");
  });
  start_device();
  const Version written = must(shop().update([](Update& tx) {
    tx.doc("invoice/99").put(R"({"name":"\"é\"\n"})");
    tx.doc("invoice/98").merge(R"({"total":"2","note":null,"paid":true})");
    tx.doc("invoice/98").at("/lines").push_back("12345678901234567890.50");
    tx.erase("invoice/97");
  }));
  const std::vector<StoredEdit> records = records_in(shop());
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].text, golden_of_rules("edit.json"));
  EXPECT_EQ(edit_record_text(must(parse_edit_record(records[0].text))), records[0].text);
  EXPECT_EQ(records[0].key.size(), edit_prefix.size() + 48);
  EXPECT_EQ(Version::up_to({records[0].actor, records[0].counter}), written);
  EXPECT_TRUE(records[0].sound);
}

TEST_F(JudgedEdits, AreRecordedOnEachPathButNotWithoutAnEffect) {
  const auto writing = [](const char* key) { return [key](Update& tx) { tx.doc(key).put(R"({"n":1})"); }; };
  for (int i = 0; i < 2; ++i) must(shop().update("token", writing("a")));
  UpdateBatch batch;
  batch.add(shop(), std::nullopt, writing("b"));
  must(batch.run().at(0));
  OpenUpdate open = OpenUpdate::begin(shop(), std::nullopt).value();
  Update(open.transaction()).doc("c").put("{}");
  must(open.commit());
  must(shop().update([](Update& tx) { tx.doc("a").at("/n").set(1); }));
  std::string keys;
  for (const WaitingEdit& each : must(shop().waiting_edits())) keys += each.rows.at(0).key;
  EXPECT_EQ(keys, "abc");
}

TEST_F(JudgedEdits, TakeOnlyPlainDocuments) {
  edit("a", R"({"s":"x","n":1})");
  const std::string plain = R"(in judged keyspace "shop", a must be a plain document)";
  EXPECT_THAT(refusal_of([](Update& tx) { tx.counter("a").add(1); }), HasSubstr(plain));
  EXPECT_THAT(refusal_of([](Update& tx) { tx.list("a").push_back(1); }), HasSubstr(plain));
  EXPECT_THAT(refusal_of([](Update& tx) { tx.doc("a").at("/s").text().insert(0, "y"); }), HasSubstr(plain));
  EXPECT_THAT(refusal_of([](Update& tx) { tx.doc("a").at("/n").counter().add(1); }), HasSubstr(plain));
  EXPECT_THAT(refusal_of([](Update& tx) { tx.doc("a").put("[1]"); }), HasSubstr("must be a JSON object"));
  EXPECT_THAT(refusal_of([](Update& tx) { tx.doc("\xff").put("{}"); }), HasSubstr("isn't UTF-8"));
  EXPECT_THAT(refusal_of([](Update& tx) { tx.doc("$rejected/1").put("{}"); }), HasSubstr("for rejections"));
  const std::string record = records_in(shop()).at(0).key;
  EXPECT_THAT(refusal_of([&](Update& tx) { tx.erase(record); }), HasSubstr("reserved for edit records"));
  EXPECT_EQ(code_of(shop().seed([](Update& tx) { tx.doc("b").put("{}"); })), "invalid_argument");
  EXPECT_EQ(code_of(Replica::open({.judged = {"agreed/x"}})), "invalid_argument");
  EXPECT_EQ(records_in(shop()).size(), 1U);
}

TEST_F(JudgedEdits, ThatTheJudgeCouldNotReadAreRefused) {
  std::string many = R"({"a":[0)";
  for (std::size_t i = 0; i < EditRecord::values_max; ++i) many += ",0";
  EXPECT_EQ(code_of(parse_edit_record(R"({"rows":[{"key":"a","old":null,"new":)" + many + "]}}]}")),
            "too_large");
  std::string deep;
  for (int i = 0; i < 511; ++i) deep = R"({"a":)" + (deep.empty() ? "1" : deep) + "}";
  edit("a", R"({"b":{}})");
  EXPECT_THAT(refusal_of([&](Update& tx) { tx.doc("a").at("/b/c").put(deep); }), HasSubstr("too_large"));
}

TEST(EditRecord, NeedsRowsWithDistinctKeysAndOneSide) {
  for (const char* const text :
       {"", "[]", R"({"rows":[]})", R"({"rows":[1]})", R"({"rows":[{"key":"a","old":null,"new":null}]})",
        R"({"rows":[{"key":"a","new":{}}]})", R"({"rows":[{"key":"a","old":[],"new":{}}]})",
        R"({"by":1,"rows":[{"key":"a","old":null,"new":{}}]})",
        R"({"rows":[{"key":"a","old":null,"new":{}},{"key":"\u0061","old":{},"new":null}]})"})
    EXPECT_EQ(code_of(parse_edit_record(text)), "malformed") << text;
}

TEST_F(JudgedEdits, LeaveOtherKeyspacesAlone) {
  Keyspace other = device->keyspace("other");
  std::size_t events = 0;
  const Subscription watch = other.watch("", [&](const EventBatch& batch) { events += batch.events.size(); });
  must(other.update([](Update& tx) { tx.reg("$edit/1").set(1); }));
  EXPECT_EQ(must(other.to_json()), R"({"$$edit/1":1})");
  EXPECT_EQ(events, 1U);
  EXPECT_THAT(other.waiting_edits().error().detail, HasSubstr("isn't judged"));
}

TEST_F(JudgedEdits, AreHiddenFromListingsAndEvents) {
  std::string heard;
  int signals = 0;
  const Subscription watch = shop().watch("", [&](const EventBatch& batch) {
    for (const Event& event : batch.events) heard += event.key + " ";
  });
  const Subscription edits = shop().watch_edits([&] { ++signals; });
  write_unrecorded(shop(), [](Update& tx) { tx.doc("$rejected/1").put("{}"); });
  must(shop().update([](Update& tx) {
    for (const char* const key : {"!", "$f", "z"}) tx.doc(key).put("{}");
  }));
  EXPECT_EQ(heard, "! $f z ");
  EXPECT_EQ(signals, 2);
  EXPECT_EQ(must(shop().to_json()), R"({"!":{},"$$f":{},"z":{}})");
  EXPECT_THAT(must(shop().changes_since({})), ElementsAre("!", "$f", "z"));
  EXPECT_EQ(must(JudgeAccess::changes_since(shop(), {})).size(), 5U);
  std::vector<std::string> all;
  must(shop().read([&](Reader& reader) {
    JudgeAccess::for_each_key(reader, "", "$f", [&](std::string_view key, Type) {
      all.emplace_back(key);
      return true;
    });
  }));
  EXPECT_THAT(all, ElementsAre("$rejected/1", "z"));
}

TEST_F(JudgedEdits, KeepTheirOrderAfterForgedKeys) {
  int number = 0;
  for (const char* const forged : {"$edit/f000000000000000", "$edit/fffffffffffffffe", "$edit/zz"}) {
    write_unrecorded(shop(), [&](Update& tx) { tx.doc(forged).put("1"); });
    for (int i = 0; i < 4; ++i) edit("a", fmt::format(R"({{"n":{}}})", ++number));
  }
  std::vector<StoredEdit> records = records_in(shop());
  EXPECT_THAT(records.at(1).key, testing::StartsWith("$edit/f000000000000001"));
  EXPECT_EQ(std::erase_if(records, [](const StoredEdit& each) { return !each.sound; }), 3U);
  EXPECT_EQ(records.size(), 12U);
  EXPECT_TRUE(std::ranges::is_sorted(records, {}, &StoredEdit::counter));
}

TEST_F(JudgedEdits, GetTheirOwnVerdicts) {
  const Version first = edit("a", R"({"n":-1})");
  const Version second = edit("b", R"({"essay":)" + long_json('a') + "}");
  EXPECT_EQ(code_of(shop().judged(first, 0ms)), "timeout");
  EXPECT_THAT(hubs().judged(first, 0ms).error().detail, HasSubstr("doesn't have the edit"));
  connect();
  judge("23514");
  EXPECT_EQ(code_of(shop().judged(second, 0ms)), "timeout");
  judge();
  EXPECT_EQ(must(shop().judged(second, 0ms)), std::nullopt);
  const Rejection rejection = must(shop().judged(first, 0ms)).value();
  EXPECT_EQ(rejection.code + rejection.reason, "23514no");
  EXPECT_THAT(rejection.rows, ElementsAre(EditRow{"a", std::nullopt, R"({"n":-1})"}));
  EXPECT_THAT(must(shop().rejections()), ElementsAre(rejection));

  must(shop().dismiss_rejection("r1"));
  EXPECT_EQ(code_of(shop().dismiss_rejection("r1")), "invalid_argument");
  run(1s);
  EXPECT_THAT(must(hubs().rejections()), IsEmpty());
  EXPECT_THAT(must(hubs().waiting_edits()).at(0).rows,
              ElementsAre(EditRow{"$rejected/r1", "{}", std::nullopt}));
}

TEST_F(JudgedEdits, ThatWriteNothingShareOnlyAVerdictThatIsStillToCome) {
  connect();
  const Version first = must(shop().update([](Update& tx) { tx.doc("a").put(R"({"n":-1})"); }));
  EXPECT_EQ(must(shop().update([](Update&) {})), first);
  judge("23514");
  EXPECT_EQ(must(shop().judged(must(shop().update([](Update&) {})), 0ms)), std::nullopt);
}

TEST_F(JudgedEdits, ShowMalformedRejectionsWithEmptyMembers) {
  write_unrecorded(shop(), [](Update& tx) {
    tx.doc("$rejected/1").put(R"({"code":7,"actor":"zz","counter":"-1","edit":"{"})");
    tx.doc("$rejected/2").put("[]");
  });
  Rejection first, second;
  first.id = "1";
  second.id = "2";
  EXPECT_THAT(must(shop().rejections()), ElementsAre(first, second));
}

TEST_F(JudgedEdits, OfOneNameAreErasedOnAHubWithoutANewRecord) {
  const Version waiting = edit("a", R"({"n":1})");
  connect();
  EXPECT_EQ(code_of(shop().erase_by(ada)), "unsupported");
  EXPECT_GT(must(hubs().erase_by(ada)), 0U);
  EXPECT_THAT(records_in(hubs()), IsEmpty());
  run(1s);
  EXPECT_EQ(must(shop().judged(waiting, 0ms)).value_or(Rejection()).code, "denied");
}

TEST_F(JudgedEdits, NeedTheOptionOnTheDevice) {
  hubs();
  judged = {"other"};
  start_device();
  edit("a", "{}");
  for (const AccessRules& rules : {AccessRules(), may(Access::write)}) {
    connect(rules);
    EXPECT_EQ(device_says(), "refused 1 needs_judged");
    EXPECT_EQ(hub_says(), "ada/shop: needs_judged");
    EXPECT_EQ(hub_json(), "{}");
  }
  start_device();
  EXPECT_THAT(try_put("b", "{}"), HasSubstr("open the replica with the option judged"));

  judged = {"s"};
  start_device();
  connect();
  edit("b", "{}");
  run(1s);
  EXPECT_EQ(device_says() + hub_says(), "synced 0");
  EXPECT_EQ(records_in(hubs()).size(), 1U);
}

TEST_F(JudgedEdits, StaySoundWhenTheyMoveToANamedWriter) {
  device.reset();
  device = open_replica(clock, 99, {.host_runs = true, .judged = judged});
  edit("issue/4", R"({"title":"Tea","essay":)" + long_json('a') + "}");
  edit("issue/4", R"({"title":"Rum"})");
  must(device->write_as(ada));
  connect(as("editor"));
  const std::vector<StoredEdit> records = records_in(hubs());
  ASSERT_EQ(records.size(), 2U);
  EXPECT_TRUE(records[0].sound && records[1].sound && ada.begins(records[0].actor));
  EXPECT_LT(records[0].counter, records[1].counter);
}

// Greets the hub as a device, and sends each body as its judged prefixes.
class AnnouncedPrefixes : public JudgedEdits {
 protected:
  // Returns the error of the link, or else the access that the hub lists for the keyspace.
  std::string answer_to(const std::vector<std::string>& bodies) {
    write_unrecorded(hubs(), [](Update& tx) { tx.doc("free/1").put("{}"); });
    const auto link = PeerLink::open(*hub, {.relay = false}, nullptr);
    Encoder encoder;
    Hello hello;
    hello.cluster = "default";
    hello.attached = true;
    must(link->receive(encoder.encode(hello).at(0)));
    for (const std::string& body : bodies)
      for (const std::string& frame : encoder.encode_feature({FeatureMessage::judged, body}))
        if (const auto taken = link->receive(frame); !taken) return code_of(taken);
    Decoder decoder;
    decoder.accept_all();
    while (const auto frame = link->send()) {
      const auto decoded = must(decoder.decode(*frame));
      if (const auto* const list = decoded ? std::get_if<Keyspaces>(&decoded->message) : nullptr)
        return list->access.at(0) == Access::read ? "read" : "more";
    }
    return "no list";
  }
};

TEST_F(AnnouncedPrefixes, DecideTheAccess) {
  EXPECT_EQ(answer_to({}), "no list");
  EXPECT_EQ(answer_to({"\5shops"}), "read");
  EXPECT_EQ(answer_to({"\1x\4shop"}), "more");
}

TEST_F(AnnouncedPrefixes, ComeOnceAndWithinTheirLimit) {
  EXPECT_EQ(answer_to({"\5shop"}), "malformed");
  EXPECT_EQ(answer_to({"", "\4shop"}), "malformed");
  EXPECT_EQ(answer_to({std::string(held_prefixes_max + 1, '\0')}), "limit");
}

TEST_F(JudgedEdits, ObeyRulesThatNameNoReservedKey) {
  write_unrecorded(hubs(), [](Update& tx) {
    tx.doc("$rejected/1").put("{}");
    tx.doc("comment/bob/1").put(R"({"a":1,"b":2})");
    tx.doc("issue/5").put(R"({"title":"Old","tags":[7]})");
  });
  connect(as("owner"));
  edit("issue/4", R"({"title":"Tea","essay":)" + long_json('a') + "}");
  must(shop().update([](Update& tx) { tx.doc("comment/bob/1").at("/a").erase(); }));
  must(shop().dismiss_rejection("1"));
  // The record has the whole member, so the device must refuse what its hub would.
  EXPECT_THAT(refusal_of([](Update& tx) { tx.doc("issue/5").at("/tags").push_back(R"("new")"); }),
              HasSubstr("issue/5 at /tags/0 must be a string"));
  run(1s);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(records_in(hubs()).size(), 3U);
}

// The parameter says whether the forgery comes in a pass.
class ForgedEdits : public JudgedEdits, public testing::WithParamInterface<bool> {
 protected:
  ForgedEdits() {
    if (GetParam()) engine.log_bytes_max = engine.log_unsent_bytes_max = 1;
    device_options = [this] { return ReplicaOptions{.engine = engine, .host_runs = true, .judged = judged}; };
    at_hub([](Update& tx) { tx.doc("issue/4").put(R"({"title":"Tea"})"); });
  }

  // Lets a new device bring the change. Returns why the hub refuses it.
  std::string verdict_on(absl::FunctionRef<void(Update&)> forge, AccessRules rules = as("editor")) {
    start_device();
    connect(may(Access::carry));      // Then the device's log may drop the change.
    write_unrecorded(shop(), forge);  // With a link, the device leaves the verdict to the hub.
    const DigestPair before = hubs().digests();
    connect(std::move(rules));
    EXPECT_EQ(line->at_hub().metrics().changes_in == 0, GetParam());
    std::string sentence = shop().delivery().rule;
    EXPECT_EQ(hubs().digests(), sentence.empty() ? shop().digests() : before);
    return sentence;
  }
  std::string verdict_on(const std::string& key, const std::string& old, const std::string& fresh) {
    const std::string text = fmt::format(R"({{"rows":[{{"key":"{}","old":{},"new":{}}}]}})", key, old, fresh);
    return verdict_on([&](Update& tx) { tx.doc(fmt::format("$edit/{}", seed)).set(text); });
  }
};

TEST_P(ForgedEdits, GainNoRightAndPassNoSchema) {
  EXPECT_THAT(verdict_on("settings", "null", "{}"), HasSubstr("settings may not be written"));
  EXPECT_THAT(verdict_on("comment/bob/1", "{}", "null"), HasSubstr("may not be removed"));
  EXPECT_THAT(verdict_on("comment/bob/1", "{}", R"({"a":null})"), HasSubstr("may not be removed"));
  EXPECT_THAT(verdict_on("issue/4", "{}", R"({"title":17})"), HasSubstr("/title must be a string"));
  EXPECT_THAT(verdict_on("issue/4", "{}", R"({"essay":)" + long_json('a', 300'000) + "}"),
              HasSubstr("at most 40000"));
  EXPECT_THAT(verdict_on("$rejected/1", "null", "{}"), HasSubstr("only the judge may write"));
  EXPECT_THAT(verdict_on("$edit/1", "{}", "null"), HasSubstr("only the judge may change"));
  EXPECT_EQ(verdict_on("issue/4", "{}", R"({"body":)" + long_json('a', 300'000) + "}"), "");
}

TEST_P(ForgedEdits, TouchNoOtherRecordEvenWithoutRules) {
  const StoredEdit theirs = records_in(hubs()).at(0);
  const auto verdict = [&](absl::FunctionRef<void(Update&)> forge) {
    return verdict_on(forge, may(Access::write));
  };
  EXPECT_THAT(verdict([&](Update& tx) { tx.erase(theirs.key); }), HasSubstr("only the judge may change"));
  EXPECT_THAT(verdict([&](Update& tx) {
                const std::string json = *document::json_of(theirs.text);
                tx.leaves().append(tx.leaves().open(leaf_key(theirs.key, Type::document, "")), {1, json}, 1);
              }),
              HasSubstr("only the judge may change"));
  EXPECT_THAT(verdict([&](Update& tx) {
                tx.leaves().allow_several_types();
                tx.reg(theirs.key).set(1);
              }),
              HasSubstr("one whole string"));
  EXPECT_THAT(verdict([](Update& tx) { tx.doc("$edit/1").set("{}"); }), HasSubstr("has no rows"));
  EXPECT_THAT(verdict([](Update& tx) { tx.doc("$rejected/1").put("{}"); }), HasSubstr("only the judge"));
}

INSTANTIATE_TEST_SUITE_P(InPushesAndPasses, ForgedEdits, testing::Bool());

TEST_F(JudgedEdits, OfTwoActorsAreUnsound) {
  for (const Keyspace& each : {hubs(), shop()})
    write_unrecorded(each, [](Update& tx) { tx.doc("$edit/1").set("text"); });
  connect(may(Access::carry));
  EXPECT_FALSE(records_in(hubs()).at(0).sound);
}

}  // namespace
}  // namespace syncline
