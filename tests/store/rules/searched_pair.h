// A hub and a device for searches in which new rules forbid some offline calls.
#pragma once

#include <optional>
#include <string>

#include "fmt/core.h"
#include "tests/store/rules/rules_fixture.h"

namespace syncline {

class SearchedPair {
 public:
  SearchedPair() {
    hub_.declare_hub();
    must(device_.write_as(name_));
  }

  Replica& device() { return device_; }
  // Returns the data on which both replicas agree.
  std::string connect(bool is_strict) {
    static const auto rules = must(RulesFile::parse(
        R"({"shop": {"keys": {"d": {"write": ["*"]}, "s*": {"write": ["*"]}, "good/*": {"write": ["*"]},
            "r*": {"write": ["*"], "schema": {"properties": {"a": {"type": "number"}, "b": {"type": "number"},
                                                             "l": {"items": {"type": "number"}}}}}}}})"));
    AccessRules access({{"shop", Access::write}}, name_);
    if (is_strict) access.write_terms() = WriteTerms(rules, "ada");
    line_.emplace(device_, hub_, access).redial();
    for (int step = 0; step < 200 && !(mine_.version() == theirs_.version() && line_->at_hub().in_sync() &&
                                       mine_.delivery().waiting == 0);
         ++step) {
      line_->step(device_.now().monotonic);
      clock_.advance(100ms);
    }
    EXPECT_TRUE(line_->at_hub().in_sync());
    EXPECT_EQ(device_.metrics().divergence_detected, 0U);
    return must(theirs_.to_json());
  }
  unsigned kept() {
    unsigned bits = 0;
    for (unsigned at = 0; at < 8; ++at)
      if (must(theirs_.reg(fmt::format("good/{}", at)).value())) bits |= 1U << at;
    return bits;
  }

 protected:
  static void mark_call(Update& tx, unsigned forbidden, std::size_t at) {
    tx.reg(fmt::format("{}/{}", (forbidden >> at & 1) != 0 ? "bad" : "good", at)).set(1);
  }
  void end_calls() {
    line_.reset();
    must(mine_.update([](Update& tx) { tx.reg("good/last").set(1); }));
  }

  const ActorPrefix name_{{1, 2, 3}};
  TestClock clock_;
  Replica hub_ = open_replica(clock_, 10, {.host_runs = true});
  Replica device_ = open_replica(clock_, 20, {.host_runs = true});
  Keyspace mine_ = device_.keyspace("shop");
  Keyspace theirs_ = hub_.keyspace("shop");
  std::optional<HubLine> line_;
};

}  // namespace syncline
