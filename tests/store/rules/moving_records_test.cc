// Searches whether edits stay with their record when they pass a forbidden call or are restored.
#include "fmt/core.h"
#include "sim/rng.h"
#include "tests/store/reused_records.h"
#include "tests/store/rules/searched_pair.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

// The hub gives a key or a member to new records, which the device edits offline.
class ReusingWorld : public SearchedPair {
 public:
  explicit ReusingWorld(std::uint64_t seed) : rng_(seed), records_("d", seed % 2 == 0) {
    create();
    connect(false);
  }

  // Without `restores`, the forbidden calls never arrive.
  void work_offline(unsigned forbidden, bool restores) {
    line_.reset();
    for (std::size_t at = 0, count = rng_.between(1, 4); at < count; ++at) {
      clock_.advance(1s);
      if (rng_.one_in(5)) create();
      must(mine_.update([&](Update& tx) {
        records_.edit(tx, rng_, restores || (forbidden >> at & 1) == 0);
        mark_call(tx, forbidden, at);
      }));
    }
    end_calls();
    connect(forbidden != 0);
    if (forbidden != 0 && restores) {
      if (rng_.one_in(5)) create();
      connect(false);
      for (const SetAside& item : must(device_.set_aside())) must(device_.restore(item.id));
    }
    for (const SetAside& item : must(device_.set_aside())) must(device_.dismiss(item.id));
    connect(false);
    records_.check(theirs_);
  }

 private:
  void create() {
    must(theirs_.update([&](Update& tx) { records_.create(tx); }));
  }

  sim::Rng rng_;
  ReusedRecords records_;
};

TEST(OwnWorkSearch, EditsStayWithTheRecordThatTheirWriterSaw) {
  sim::Rng rng(71);
  for (std::uint64_t seed = 0; seed < scaled(1'000) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ReusingWorld world(seed);
    for (int round = 0; round < 5; ++round) {
      const bool restores = rng.one_in(6);
      world.work_offline(restores ? ~0U : rng.one_in(3) ? static_cast<unsigned>(rng.below(16)) : 0, restores);
    }
  }
}

}  // namespace
}  // namespace syncline
