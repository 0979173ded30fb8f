// A model of a key, or of a member, that one writer gives to new records while others edit them offline.
//
// Each edit writes the number of the record that its writer sees. So the last record must show all edits with
// its number, and no others.
#pragma once

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "crdt/document/json_tree.h"
#include "fmt/core.h"
#include "sim/rng.h"
#include "store/store.h"

namespace syncline {

class ReusedRecords {
 public:
  ReusedRecords(const char* key, bool is_nested) : key_(key), place_(is_nested ? "/in" : "") {}

  void create(Update& tx) {
    if (!place_.empty() && !tx.doc(key_).exists()) tx.doc(key_).put("{}");
    present_ = std::to_string(++calls_);
    members_ = {"list", "number"};
    tx.doc(key_).at(place_).erase();
    tx.doc(key_).at(place_).put(fmt::format(R"({{"list":[0],"number":{}}})", present_));
  }

  // Without `arrives`, the model expects that the change is set aside.
  void edit(Update& tx, sim::Rng& rng, bool arrives = true) {
    const std::string seen = tx.doc(key_).at(place_ + "/number").json().value();
    if (rng.one_in(4)) return static_cast<void>(tx.doc(key_).at(place_ + "/list").push_back(seen));
    const std::string member = fmt::format("m{}", ++calls_);
    tx.doc(key_).at(place_ + '/' + member).put(rng.one_in(4) ? fmt::format(R"({{"n":{}}})", seen) : seen);
    if (seen == present_ && arrives) members_.insert(member);
  }

  void check(const Keyspace& keyspace) const {
    const std::string json = keyspace.doc(key_).at(place_).json().value().value();
    const auto record = document::JsonTree::parse(json).value();
    std::set<std::string> shown;
    for (const document::JsonNode& member : record.root().children()) shown.emplace(member.name());
    EXPECT_EQ(shown, members_);
    const auto conflicts = keyspace.doc(key_).conflicts();
    for (const DocumentConflict& conflict : *conflicts)
      EXPECT_NE(conflict.json, present_) << conflict.pointer;
  }

 private:
  std::string key_;
  std::string place_;
  int calls_ = 0;
  std::string present_;
  std::set<std::string> members_;
};

}  // namespace syncline
