// Reads and updates of a keyspace.
#include <limits>
#include <stdexcept>

#include "tests/store/keyspace_fixture.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

TEST_F(KeyspaceTest, ReadsItsOwnWrites) {
  must(shop.update([](auto& tx) {
    tx.counter("stock/apples").add(-2);
    tx.set("cart/42").insert("apples");
    tx.map("customer/42").set("name", "Ada");
    tx.reg("motto").set(true);
  }));
  EXPECT_EQ(must(shop.counter("stock/apples").total()), -2);
  EXPECT_TRUE(must(shop.counter("stock/apples").exists()));
  EXPECT_TRUE(must(shop.set("cart/42").contains("apples")));
  EXPECT_FALSE(must(shop.set("cart/42").contains("pears")));
  EXPECT_THAT(must(shop.set("cart/42").elements()), ElementsAre(Value("apples")));
  EXPECT_EQ(must(shop.map("customer/42").find("name")), Value("Ada"));
  EXPECT_EQ(must(shop.map("customer/42").find("age")), std::nullopt);
  EXPECT_EQ(must(shop.reg("motto").value()), Value(true));
}

TEST_F(KeyspaceTest, WhatIsNotThereReadsAsEmpty) {
  EXPECT_EQ(must(shop.counter("k").total()), 0);
  EXPECT_FALSE(must(shop.counter("k").exists()));
  EXPECT_THAT(must(shop.set("k").elements()), IsEmpty());
  EXPECT_EQ(must(shop.set("k").size()), 0U);
  EXPECT_EQ(must(shop.map("k").size()), 0U);
  EXPECT_EQ(must(shop.reg("k").value()), std::nullopt);
  EXPECT_EQ(must(shop.to_json()), "{}");
  EXPECT_TRUE(shop.version().empty());
}

TEST_F(KeyspaceTest, UpdatesSeeTheirOwnWrites) {
  must(shop.update([](Update& tx) {
    tx.counter("n").add(3);
    EXPECT_EQ(tx.counter("n").total(), 3);
    EXPECT_TRUE(tx.counter("n").exists());
    tx.set("s").insert(1);
    EXPECT_TRUE(tx.set("s").contains(1));
    EXPECT_TRUE(tx.set("s").erase(1));
    EXPECT_FALSE(tx.set("s").erase(1));
    tx.map("m").set("f", 1);
    EXPECT_EQ(tx.map("m").find("f"), Value(1));
    EXPECT_TRUE(tx.map("m").erase("f"));
    tx.reg("r").set("x");
    EXPECT_EQ(tx.reg("r").value(), Value("x"));
    EXPECT_TRUE(tx.reg("r").clear());
    EXPECT_FALSE(tx.reg("r").clear());
  }));
  EXPECT_EQ(must(shop.to_json()), R"({"n":3})");
}

TEST_F(KeyspaceTest, FailedUpdatesWriteNothing) {
  EXPECT_EQ(shop.update([](auto& tx) {
                  tx.set("s").insert(1);
                  EXPECT_FALSE(tx.failed());
                  tx.fail({Errc::wrong_type, "my own reason"});
                  EXPECT_TRUE(tx.failed());
                  tx.fail({Errc::limit, "a later one"});
                })
                .error(),
            (Error{Errc::wrong_type, "my own reason"}));
  EXPECT_EQ(code_of(shop.update([](auto& tx) {
              tx.counter("n").add(std::numeric_limits<std::int64_t>::max());
              tx.counter("n").add(std::numeric_limits<std::int64_t>::max());
              tx.counter("n").add(2);
            })),
            "overflow");
  EXPECT_EQ(code_of(shop.update([](auto& tx) { tx.map("m").set_at(std::uint64_t{1} << 62, "f", 1); })),
            "invalid_argument");
  EXPECT_TRUE(shop.version().empty());
  EXPECT_EQ(must(shop.to_json()), "{}");
}

TEST_F(KeyspaceTest, LimitsAreErrorsAndTheirEdgesAreNot) {
  const std::size_t value_max = EngineOptions{}.value_bytes_max;
  const auto put = [&](std::size_t bytes) {
    return shop.update([&](auto& tx) { tx.reg("r").set(std::string(bytes, 'x')); });
  };
  EXPECT_EQ(code_of(put(value_max + 1)), "too_large");
  must(put(value_max - 8));  // The payload also has the value's tag.
  const std::size_t key_max = EngineOptions{}.key_bytes_max;
  const auto put_key = [&](std::size_t bytes) {
    return shop.update([&](auto& tx) { tx.reg(std::string(bytes, 'k')).set(1); });
  };
  EXPECT_EQ(code_of(put_key(key_max + 1)), "too_large");
  must(put_key(key_max - 8));  // The leaf key also has the type and the ends of its parts.
}

TEST_F(KeyspaceTest, ChangesOverTheLimitWriteNothing) {
  ReplicaOptions options;
  options.engine.change_bytes_max = 4'096;
  Replica small = open_replica(clock, 2, options);
  Keyspace notes = small.keyspace("notes");
  EXPECT_EQ(code_of(notes.update([](auto& tx) {
              for (int i = 0; i < 100; ++i) tx.map("m").set(std::to_string(i), std::string(100, 'x'));
            })),
            "too_large");
  EXPECT_EQ(must(notes.map("m").size()), 0U);
  must(notes.update([](auto& tx) { tx.map("m").set("1", std::string(100, 'x')); }));
}

TEST_F(KeyspaceTest, AWriterKeepsItsKey) {
  must(shop.update([](auto& tx) {
    const std::string hour = "2026-12-17T09";
    auto visits = tx.counter("visits/" + hour);
    auto name = tx.template at<OrMap>("customer/" + hour).template at<LwwRegister<Value>>("name of " + hour);
    const std::string other(200, 'x');  // Reuses the memory of strings that no longer exist.
    visits.add(1);
    name.set(other.size());
  }));
  EXPECT_EQ(must(shop.to_json()),
            R"({"customer/2026-12-17T09":{"name of 2026-12-17T09":200},"visits/2026-12-17T09":1})");
}

TEST_F(KeyspaceTest, SetsAndMapsAreCleared) {
  must(shop.update([](auto& tx) {
    for (const int i : {1, 2}) {
      tx.set("s").insert(i);
      tx.template at<RwSet<Value>>("rw").insert(i);
      tx.map("m").set(std::to_string(i), i);
    }
  }));
  must(shop.update([](auto& tx) {
    tx.set("s").insert(3);
    EXPECT_TRUE(tx.set("s").clear());
    EXPECT_TRUE(tx.template at<RwSet<Value>>("rw").clear());
    EXPECT_TRUE(tx.map("m").clear());
    EXPECT_FALSE(tx.map("m").clear()) << "there is nothing left";
    EXPECT_TRUE(tx.set("s").empty() && tx.map("m").empty());
  }));
  EXPECT_EQ(must(shop.to_json()), "{}");
}

TEST_F(KeyspaceTest, AReaderSeesOneMomentAndItsVersion) {
  const Version written = must(shop.update([](auto& tx) {
    tx.counter("stock/apples").add(3);
    tx.template at<OrMap>("ada").template at<EwFlag>("member").enable();
  }));
  std::int64_t apples = 0;
  bool member = false;
  Version version;
  must(shop.read([&](Reader& reader) {
    apples = reader.counter("stock/" + std::string("apples")).total();
    member = reader.at<OrMap>("ada").at<EwFlag>("member").enabled();
    version = reader.version();
  }));
  EXPECT_EQ(apples, 3);
  EXPECT_TRUE(member);
  EXPECT_EQ(version, written);
}

TEST_F(KeyspaceTest, CallerTimestampsOnlyBeatLowerOnes) {
  must(shop.update([](auto& tx) { EXPECT_TRUE(tx.map("last").set_at(5, "f", "one")); }));
  must(shop.update([](auto& tx) { EXPECT_FALSE(tx.map("last").set_at(4, "f", "two")); }));
  EXPECT_EQ(must(shop.map("last").find("f")), Value("one"));
  must(shop.update([](auto& tx) { EXPECT_TRUE(tx.reg("r").set_at(7, "x")); }));
  must(shop.update([](auto& tx) { EXPECT_FALSE(tx.reg("r").set_at(6, "y")); }));
  EXPECT_EQ(must(shop.reg("r").value()), Value("x"));
}

TEST_F(KeyspaceTest, EraseTakesEveryTypeUnderTheKeyAndNothingElse) {
  must(shop.update([](auto& tx) {
    tx.leaves().allow_several_types();
    for (const char* key : {"a", "ab"}) {
      tx.counter(key).add(1);
      tx.set(key).insert(1);
      tx.map(key).set("f", 1);
      tx.reg(key).set(1);
    }
  }));
  must(shop.update([](auto& tx) {
    EXPECT_TRUE(tx.erase("a"));
    EXPECT_FALSE(tx.erase("a"));
  }));
  EXPECT_EQ(must(shop.to_json("a")), must(shop.to_json("ab")));
  EXPECT_EQ(must(shop.counter("ab").total()), 1);
}

TEST_F(KeyspaceTest, CountersReset) {
  must(shop.update([](auto& tx) { tx.counter("n").add(5); }));
  must(shop.update([](auto& tx) { EXPECT_TRUE(tx.counter("n").reset()); }));
  EXPECT_FALSE(must(shop.counter("n").exists()));
  must(shop.update([](auto& tx) { tx.counter("n").add(1); }));
  EXPECT_EQ(must(shop.counter("n").total()), 1);
}

TEST_F(KeyspaceTest, MapsIterateInFieldOrderFromAnywhere) {
  const std::string zero("b\0c", 3);
  must(shop.update([&](auto& tx) {
    tx.leaves().allow_several_types();
    for (const std::string& field : {std::string("b"), std::string("a"), zero, std::string("c")})
      tx.map("m").set(field, field);
    tx.map("m2").set("x", 1);
    tx.set("m").insert("z");
  }));
  const auto fields_from = [&](std::string_view from, std::size_t limit) {
    std::vector<std::string> fields;
    must(shop.map("m").for_each(from, [&](std::string_view field, const Value& value) {
      EXPECT_EQ(value, Value(field));
      fields.emplace_back(field);
      return fields.size() < limit;
    }));
    return fields;
  };
  EXPECT_THAT(fields_from("", 9), ElementsAre("a", "b", zero, "c"));
  EXPECT_THAT(fields_from("b", 9), ElementsAre("b", zero, "c"));
  EXPECT_THAT(fields_from("bb", 9), ElementsAre("c"));
  EXPECT_THAT(fields_from("", 2), ElementsAre("a", "b"));
  EXPECT_THAT(fields_from("d", 2), IsEmpty());
  EXPECT_EQ(must(shop.map("m").size()), 4U);
}

TEST_F(KeyspaceTest, KeysIterateByPrefixAcrossTypes) {
  must(shop.update([](auto& tx) {
    tx.leaves().allow_several_types();
    tx.reg("a/2").set(1);
    tx.counter("a/1").add(1);
    tx.set("a/1").insert(1);
    tx.counter("a/reset").add(1);
    tx.map(std::string_view("a/\0", 3)).set("f", 1);
    tx.reg("b").set(1);
  }));
  must(shop.update([](auto& tx) { tx.counter("a/reset").reset(); }));
  const auto keys = [&](std::string_view prefix, std::size_t limit) {
    std::vector<std::pair<std::string, Type>> found;
    must(shop.for_each_key(prefix, [&](std::string_view key, Type type) {
      found.emplace_back(key, type);
      return found.size() < limit;
    }));
    return found;
  };
  EXPECT_THAT(keys("a/", 99),
              ElementsAre(Pair(std::string("a/\0", 3), Type::lww_map), Pair("a/1", Type::pn_counter),
                          Pair("a/1", Type::or_set), Pair("a/2", Type::lww_register)));
  EXPECT_THAT(keys("", 2),
              ElementsAre(Pair(std::string("a/\0", 3), Type::lww_map), Pair("a/1", Type::pn_counter)));
  EXPECT_THAT(keys("b", 99), ElementsAre(Pair("b", Type::lww_register)));
  EXPECT_THAT(keys("c", 99), IsEmpty());
}

// Scans read keys in batches and skip large collections. Each key must come once, whatever the sizes are.
TEST_F(KeyspaceTest, EachKeyComesOnceAmongBigAndSmallCollections) {
  std::vector<std::string> expected;
  must(shop.update([&](auto& tx) {
    for (int i = 0; i < 700; ++i) {
      const std::string key = "k" + std::to_string(1000 + i);
      expected.push_back(key);
      const int elements = i % 40 == 0 ? 15 + i / 40 : 1;
      for (int e = 0; e < elements; ++e) tx.set(key).insert(e);
    }
  }));
  std::vector<std::string> found;
  must(shop.for_each_key("k", [&](std::string_view key, Type) {
    found.emplace_back(key);
    return true;
  }));
  EXPECT_EQ(found, expected);
}

TEST_F(KeyspaceTest, CallsFromInsideAreRefusedAndNotDeadlocked) {
  must(shop.update([&](auto& tx) {
    tx.set("s").insert(1);
    EXPECT_EQ(code_of(shop.update([](auto&) {})), "invalid_argument");
    EXPECT_EQ(code_of(shop.set("s").contains(1)), "invalid_argument");
    EXPECT_EQ(code_of(shop.wait_for({}, 1h)), "invalid_argument");
    EXPECT_EQ(code_of(shop.flush()), "invalid_argument");
    EXPECT_EQ(code_of(replica.drop_keyspace("shop")), "invalid_argument");
    EXPECT_EQ(code_of(replica.bind_cluster("c")), "invalid_argument");
  }));
  must(shop.for_each_key("", [&](std::string_view, Type) {
    EXPECT_EQ(code_of(shop.to_json()), "invalid_argument");
    return true;
  }));
  must(shop.read([&](Reader&) { EXPECT_EQ(code_of(shop.changes_since({})), "invalid_argument"); }));
  EXPECT_EQ(must(shop.to_json()), R"({"s":[1]})");
  EXPECT_EQ(code_of(shop.read([&](Reader&) { shop.version(); })), "invalid_argument");
}

TEST_F(KeyspaceTest, AThrowingUpdateWritesNothingAndFreesTheLock_R_BLAST_2) {
  EXPECT_THROW(static_cast<void>(shop.update([](auto& tx) {
                 tx.set("s").insert(1);
                 throw std::runtime_error("out of apples");
               })),
               std::runtime_error);
  EXPECT_EQ(must(shop.to_json()), "{}");
  must(shop.update([](auto& tx) { tx.set("s").insert(2); }));
  EXPECT_EQ(must(shop.to_json()), R"({"s":[2]})");
}

TEST_F(KeyspaceTest, ReadLooksAtSeveralPlacesAtOnce) {
  must(shop.update([](auto& tx) {
    tx.reg("a").set(1);
    tx.counter("b").add(2);
  }));
  std::optional<Value> a;
  std::int64_t b = 0;
  must(shop.read([&](Reader& reader) {
    a = register_get(reader, "a");
    b = counter_total(reader, Type::pn_counter, "b").total;
  }));
  EXPECT_EQ(a, Value(1));
  EXPECT_EQ(b, 2);
}

TEST_F(KeyspaceTest, ViewsOutliveTheHandlesTheyCameFrom) {
  must(shop.update([](auto& tx) { tx.counter("n").add(4); }));
  const auto view = replica.keyspace(std::string("sh") + "op").counter(std::string("n"));
  EXPECT_EQ(must(view.total()), 4);
}

}  // namespace
}  // namespace syncline
