// Searches short histories of real replicas in which new rules forbid some of a device's offline calls.
//
// After the move, the data must read as if only the kept calls had been made. After the restore, it must read
// as if all calls had arrived late. Each call also writes a key with its number, which shows whether it was
// kept. An index means another element once a call is missing, so moving_order_test.cc checks the order of
// texts and lists.
#include "crdt/flag.h"
#include "crdt/histogram.h"
#include "crdt/mv_register.h"
#include "crdt/or_map.h"
#include "fmt/core.h"
#include "sim/rng.h"
#include "tests/store/rules/searched_pair.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

struct SearchedCall {
  const char* name;
  void (*write)(Update& tx, int n);  // `n` is a power of two that no other call has.
  char sequence = 0;                 // Names the text or list whose indices the call shifts or uses.
};

void create_record(Update& tx, int n) {
  tx.doc("d").erase();
  tx.doc("d").put(fmt::format(R"({{"p":{},"l":[{{"x":0}},7,8],"t":"abc","c":0}})", n));
  tx.doc("d").at("/t").text();
  tx.doc("d").at("/c").counter().add(n);
}

constexpr SearchedCall device_calls[] = {
    {"set", [](Update& tx, int n) { tx.doc("d").at("/p").set(n); }},
    {"remove", [](Update& tx, int) { tx.doc("d").at("/p").erase(); }},
    {"erase", [](Update& tx, int) { tx.erase("d"); }},
    {"create", create_record},
    {"add", [](Update& tx, int n) { tx.doc("d").at("/c").counter().add(n); }},
    {"reset", [](Update& tx, int) { tx.doc("d").at("/c").counter().reset(); }},
    {"type", [](Update& tx, int n) { tx.doc("d").at("/t").text().insert(1, std::to_string(n)); }, 't'},
    {"delete", [](Update& tx, int) { tx.doc("d").at("/t").text().erase(1, 1); }, 't'},
    {"insert", [](Update& tx, int n) { tx.doc("d").at("/l").insert(0, fmt::format(R"({{"x":{}}})", n)); },
     'l'},
    {"edit", [](Update& tx, int n) { tx.doc("d").at("/l/0/x").set(n); }, 'l'},
    {"move", [](Update& tx, int) { tx.doc("d").at("/l").move(1, 0); }, 'l'},
    {"pop", [](Update& tx, int) { tx.doc("d").at("/l/0").erase(); }, 'l'},
    {"sell", [](Update& tx, int n) { tx.counter("sold").add(-n); }},
    {"toggle",
     [](Update& tx, int) {
       tx.set("s").contains(1) ? void(tx.set("s").erase(1)) : void(tx.set("s").insert(1));
     }},
};

// The order of concurrent insertions at one place depends on ids, so the peer inserts at the ends.
constexpr SearchedCall peer_calls[] = {
    device_calls[0],
    device_calls[1],
    device_calls[2],
    device_calls[4],
    device_calls[5],
    device_calls[7],
    device_calls[11],
    {"append", [](Update& tx, int) { tx.doc("d").at("/t").text().insert(3, "!"); }},
    {"push", [](Update& tx, int) { tx.doc("d").at("/l").push_back("9"); }},
    {"close", [](Update& tx, int) { tx.counter("sold").reset(); }},
};

// The other types. Calls that stand side by side concern the same key.
constexpr SearchedCall typed_calls[] = {
    {"offer", [](Update& tx, int n) { tx.at<MvRegister<Value>>("size").set(n); }},
    {"withdraw", [](Update& tx, int) { tx.erase("size"); }},
    {"enable", [](Update& tx, int) { tx.at<EwFlag>("shown").enable(); }},
    {"disable", [](Update& tx, int) { tx.at<EwFlag>("shown").disable(); }},
    {"stock", [](Update& tx, int n) { tx.map("stock").set("tea", n); }},
    {"clear", [](Update& tx, int) { tx.map("stock").clear(); }},
    {"measure", [](Update& tx, int n) { tx.at<Histogram>("speed").add(n); }},
    {"forget", [](Update& tx, int) { tx.erase("speed"); }},
    {"nest", [](Update& tx, int n) { tx.at<OrMap>("shelf").at<PnCounter>("tea").add(n); }},
    {"empty", [](Update& tx, int) { tx.erase("shelf"); }},
    {"close", [](Update& tx, int) { tx.erase("steps"); }, 's'},
    {"tick", [](Update& tx, int n) { tx.list("steps").edit<PnCounter>(0).add(n); }, 's'},
    {"drop", [](Update& tx, int) { tx.list("steps").erase(0); }, 's'},
    {"plan", [](Update& tx, int n) { tx.list("steps").insert<PnCounter>(0).add(n); }, 's'},
    {"swap", [](Update& tx, int) { tx.list("steps").move(1, 0); }, 's'},
};
constexpr std::size_t typed_peer_calls = 13;  // The peer places no element.

void create_other_types(Update& tx) {
  for (const char* const name : {"offer", "enable", "stock", "measure", "nest", "plan", "plan"})
    std::ranges::find(typed_calls, std::string_view(name), &SearchedCall::name)->write(tx, 1);
}

// The schema forbids strings. The calls of the record "r2" follow those of "r1".
constexpr SearchedCall record_calls[] = {
    {"begin badly", [](Update& tx, int n) { tx.doc("r1").put(fmt::format(R"({{"a":"{}","l":[]}})", n)); },
     'r'},
    {"spoil a", [](Update& tx, int n) { tx.doc("r1").at("/a").set(std::to_string(n)); }},
    {"mend a", [](Update& tx, int n) { tx.doc("r1").at("/a").set(n); }},
    {"spoil b", [](Update& tx, int n) { tx.doc("r1").at("/b").set(std::to_string(n)); }},
    {"remove b", [](Update& tx, int) { tx.doc("r1").at("/b").erase(); }},
    {"tag badly", [](Update& tx, int) { tx.doc("r1").at("/l").insert(0, R"("x")"); }, 'r'},
    {"mend tag", [](Update& tx, int n) { tx.doc("r1").at("/l/0").set(n); }, 'r'},
    {"untag", [](Update& tx, int) { tx.doc("r1").at("/l/0").erase(); }, 'r'},
    {"discard", [](Update& tx, int) { tx.erase("r1"); }},
    {"spoil other", [](Update& tx, int n) { tx.doc("r2").put(fmt::format(R"({{"a":"{}"}})", n)); }},
    {"mend other", [](Update& tx, int n) { tx.doc("r2").put(fmt::format(R"({{"a":{}}})", n)); }},
};

struct OfflineHistory {
  std::vector<SearchedCall> calls;
  unsigned forbidden = 1;  // A bit for each call.
  SearchedCall peer{};
  std::size_t left = 0;  // So many calls go into a link that has died.
  bool has_other_types = false;

  std::string text() const {
    std::string all;
    for (const SearchedCall& call : calls) all.append(call.name).append("; ");
    return fmt::format("{}forbidden: {:b}; left: {}; peer: {}", all, forbidden, left, peer.name);
  }
};

class OfflineWorld : public SearchedPair {
 public:
  // Makes the calls that have a bit in `chosen`.
  OfflineWorld(const OfflineHistory& history, unsigned chosen) {
    must(mine_.update([&](Update& tx) {
      create_record(tx, 1);
      tx.counter("sold").add(1);
      tx.set("s").insert(1);
      if (history.has_other_types) create_other_types(tx);
    }));
    connect(false);
    for (std::size_t at = 0; at < history.calls.size(); ++at) {
      if (at == history.left) line_.reset();
      clock_.advance(1s);
      if (at == 1) must(theirs_.update([&](Update& tx) { history.peer.write(tx, 2); }));
      clock_.advance(1s);
      if ((chosen >> at & 1) != 0) make_call(history, at);
    }
    end_calls();
  }

  // Returns whether each call has succeeded and changed something.
  bool is_possible() const { return is_possible_; }
  std::string record(const char* key) { return must(mine_.doc(key).json()).value_or(""); }

 private:
  void make_call(const OfflineHistory& history, std::size_t at) {
    const Version before = mine_.version();
    const auto written = mine_.update([&](Update& tx) {
      history.calls[at].write(tx, 4 << at);
      mark_call(tx, history.forbidden, at);
    });
    is_possible_ = is_possible_ && written && mine_.version().size() > before.size() + 1;
  }

  bool is_possible_ = true;
};

// Returns whether a kept call follows one on the same text or list that was set aside.
bool has_shifted_index(const OfflineHistory& history, unsigned kept) {
  std::string shifted;
  for (std::size_t at = 0; at < history.calls.size(); ++at) {
    const char sequence = history.calls[at].sequence;
    if ((kept >> at & 1) == 0) {
      shifted += sequence;
    } else if (sequence != 0 && shifted.find(sequence) != std::string::npos) {
      return true;
    }
  }
  return false;
}

// Returns the calls that were kept.
unsigned check_offline_history(const OfflineHistory& history) {
  SCOPED_TRACE(history.text());
  OfflineWorld world(history, ~0U);
  if (!world.is_possible()) return 0;
  const std::string moved = world.connect(true);
  const unsigned kept = world.kept();
  if (!has_shifted_index(history, kept)) {
    EXPECT_EQ(moved, OfflineWorld(history, kept).connect(false));
  }
  EXPECT_EQ(must(world.device().set_aside()).at(0).uncertain, history.left > 0);
  world.connect(false);
  must(world.device().restore(1, {.even_if_uncertain = history.left > 0}));
  EXPECT_EQ(world.connect(false), OfflineWorld(history, ~0U).connect(false));
  return kept;
}

TEST(OwnWorkSearch, EachCallPassesAForbiddenOneOrIsRestored) {
  std::size_t kept = 0;
  std::size_t turn = 0;
  for (const SearchedCall& first : device_calls)
    for (const SearchedCall& second : device_calls)
      for (unsigned peers = depth(1, std::size(peer_calls), std::size(peer_calls)); peers > 0; --peers)
        kept += check_offline_history({{first, second}, 1, peer_calls[turn++ % std::size(peer_calls)]}) != 0
                    ? 1U
                    : 0U;
  EXPECT_GT(kept, turn / 2);
}

TEST(OwnWorkSearch, LongerHistoriesMoveAndRestore) {
  sim::Rng rng(67);
  std::size_t kept = 0;
  for (std::size_t round = 0; round < scaled(5'000) && !HasFailure(); ++round) {
    OfflineHistory history{{},
                           static_cast<unsigned>(rng.next() & rng.next() & 63) | 1,
                           peer_calls[rng.below(std::size(peer_calls))],
                           rng.one_in(4) ? 2U : 0U};
    // Calls that stand side by side concern the same place.
    const std::uint64_t from = rng.below(std::size(device_calls)),
                        spread = rng.between(2, std::size(device_calls));
    for (std::uint64_t length = rng.between(3, 6); length > 0; --length)
      history.calls.push_back(device_calls[(from + rng.below(spread)) % std::size(device_calls)]);
    kept += check_offline_history(history) != 0 ? 1U : 0U;
  }
  EXPECT_GT(kept, scaled(1'000));
}

TEST(OwnWorkSearch, OtherTypesMoveAndRestore) {
  sim::Rng rng(68);
  std::size_t kept = 0;
  for (std::size_t round = 0; round < scaled(2'000) && !HasFailure(); ++round) {
    const std::uint64_t from = rng.below(std::size(typed_calls) - 1), spread = rng.between(2, 4);
    const auto nearby = [&](std::size_t count) { return typed_calls[(from + rng.below(spread)) % count]; };
    OfflineHistory history{
        {}, static_cast<unsigned>(rng.next() & rng.next() & 15) | 1, nearby(typed_peer_calls), 0, true};
    for (std::uint64_t length = rng.between(2, 4); length > 0; --length)
      history.calls.push_back(nearby(std::size(typed_calls)));
    kept += check_offline_history(history) != 0 ? 1U : 0U;
  }
  EXPECT_GT(kept, scaled(200));
}

TEST(OwnWorkSearch, ARecordThatIsValidAgainPasses) {
  sim::Rng rng(69);
  std::size_t corrected = 0;
  for (std::size_t round = 0; round < scaled(2'000) && !HasFailure(); ++round) {
    OfflineHistory history{{device_calls[12], record_calls[0]}, 1, device_calls[0]};
    unsigned of_first = 2;  // The calls of "r1".
    for (std::uint64_t length = rng.between(2, 5); length > 0; --length) {
      const std::uint64_t call = rng.one_in(3) ? 2 : rng.between(1, std::size(record_calls) - 1);
      if (call < 9) of_first |= 1U << history.calls.size();
      history.calls.push_back(record_calls[call]);
    }
    OfflineWorld world(history, ~0U);
    if (!world.is_possible()) continue;
    const std::string record = world.record("r1");
    const bool is_valid = record.find(":\"") == std::string::npos && record.find('x') == std::string::npos;
    const unsigned kept = check_offline_history(history);
    EXPECT_TRUE(!is_valid || (kept & of_first) == of_first) << history.text();
    corrected += is_valid ? 1U : 0U;
  }
  EXPECT_GT(corrected, scaled(200));
}

}  // namespace
}  // namespace syncline
