// Searches short histories of real replicas in which new rules forbid some of a device's offline calls.
//
// After the move, the data must read as if only the kept calls had been made. After the restore, it must read
// as if all calls had arrived late. Each call also writes a key with its number, which shows whether it was
// kept. An index means another element once a call is missing, so a model checks the order of texts and
// lists.
#include "crdt/flag.h"
#include "crdt/histogram.h"
#include "crdt/mv_register.h"
#include "crdt/or_map.h"
#include "fmt/core.h"
#include "sim/rng.h"
#include "tests/store/reused_records.h"
#include "tests/store/rules/rules_fixture.h"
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

// Edits one text or list, whose elements are letters that no other element has.
class SequenceWorld : public SearchedPair {
 public:
  enum class Kind { text, text_in_document, list, array, array_of_objects };

  SequenceWorld(Kind kind, sim::Rng& rng) : kind_(kind), rng_(rng) {
    must(mine_.update([&](Update& tx) {
      tx.doc("d").put(R"({"l":[],"t":""})");
      insert(tx, 0, "ABC");
    }));
    for (const char letter : {'A', 'B', 'C'}) view_.push_back(add_place(letter, 0));
    views_.push_back(view_);
    connect(false);
  }

  // The first `left` calls reach a replica that then stays away.
  void make_calls(std::size_t count, unsigned forbidden, std::size_t left) {
    aside_ = forbidden;
    if (left > 0) {
      away_ = open_replica(clock_, 30, {.hold = {""}});
      line_.reset();
      EXPECT_TRUE(Wire(clock_, *away_, hub_).sync());
      line_.emplace(device_, *away_, AccessRules({{"shop", Access::write}}, name_));
    }
    must(theirs_.update([&](Update& tx) { insert(tx, rng_.below(4), "!"); }));
    for (std::size_t at = 0; at < count; ++at) {
      if (at == left) line_.reset();
      must(mine_.update([&](Update& tx) {
        edit(tx, 1U << at);
        mark_call(tx, forbidden, at);
      }));
      views_.push_back(view_);
      clock_.advance(1s);
      for (int step = 0; step < 200 && line_ && away_->keyspace("shop").version() != mine_.version();
           ++step) {
        line_->step(device_.now().monotonic);
        clock_.advance(100ms);
      }
    }
    end_calls();
  }
  void let_left_calls_arrive() {
    line_.reset();
    EXPECT_TRUE(Wire(clock_, *away_, hub_).sync());
  }

  const std::string& story() const { return story_; }
  // Returns the calls that are forbidden, or need such a call.
  unsigned needed_aside() const { return aside_; }
  // Expects the effect of these calls, and the order in which the user has seen any two elements.
  void expect_letters(unsigned calls, bool in_order) {
    std::string letters = read();
    SCOPED_TRACE(letters);
    EXPECT_EQ(std::erase(letters, '!'), 1U);
    std::string expected;
    for (const Spot& spot : spots_)
      if (spot.is_shown(calls)) expected += spot.letter;
    ASSERT_THAT(letters, testing::UnorderedElementsAreArray(expected));
    for (const std::vector<std::size_t>& view : views_) {
      std::vector<std::size_t> positions;
      for (const std::size_t spot : view)
        if (spots_[spot].is_shown(calls)) positions.push_back(letters.find(spots_[spot].letter));
      EXPECT_TRUE(!in_order || std::ranges::is_sorted(positions));
    }
  }

 private:
  // A position of a letter, with the bits of the calls that made and removed it.
  struct Spot {
    char letter;
    unsigned made;
    unsigned removed = 0;

    bool is_shown(unsigned calls) const { return (made & ~calls) == 0 && (removed & calls) == 0; }
  };

  bool is_text() const { return kind_ <= Kind::text_in_document; }
  std::size_t add_place(char letter, unsigned call) {
    spots_.push_back({letter, call});
    return spots_.size() - 1;
  }
  void put_in(std::size_t at, char letter, unsigned call) {
    view_.insert(view_.begin() + static_cast<std::ptrdiff_t>(at), add_place(letter, call));
  }
  char take_out(std::size_t at, unsigned call) {
    Spot& spot = spots_[view_[at]];
    spot.removed = call;
    if (!is_text() && (spot.made & aside_) != 0) aside_ |= call;
    view_.erase(view_.begin() + static_cast<std::ptrdiff_t>(at));
    return spot.letter;
  }

  void edit(Update& tx, unsigned call) {
    for (int steps = rng_.one_in(4) ? 2 : 1; steps > 0; --steps) {
      const std::size_t size = view_.size();
      if (size < 2 || !rng_.one_in(3)) {
        cursor_ = rng_.one_in(2) ? std::min(cursor_, size) : rng_.below(size + 1);
        story_ += fmt::format("insert {} at {}, ", next_letter_, cursor_);
        insert(tx, cursor_, std::string(1, next_letter_));
        put_in(cursor_++, next_letter_++, call);
      } else if (const std::size_t at = rng_.below(size); is_text() || rng_.one_in(2)) {
        story_ += fmt::format("erase {}, ", at);
        erase(tx, at);
        take_out(at, call);
      } else {
        const std::size_t to = (at + rng_.between(1, size - 1)) % size;
        story_ += fmt::format("move {} to {}, ", at, to);
        kind_ == Kind::list ? tx.list("sl").move(at, to) : tx.doc("d").at("/l").move(at, to);
        put_in(to, take_out(at, call), call);
      }
    }
    story_ += "; ";
  }
  void insert(Update& tx, std::size_t at, const std::string& letters) const {
    if (kind_ == Kind::text) return tx.text("st").insert(at, letters);
    if (kind_ == Kind::text_in_document) return tx.doc("d").at("/t").text().insert(at, letters);
    for (const char letter : letters) {
      const std::string json = fmt::format("\"{}\"", letter);
      if (kind_ == Kind::list) {
        tx.list("sl").insert(at++, std::string(1, letter));
      } else {
        tx.doc("d").at("/l").insert(at++, kind_ == Kind::array ? json : fmt::format(R"({{"_":{}}})", json));
      }
    }
  }
  void erase(Update& tx, std::size_t at) const {
    if (kind_ == Kind::text) return tx.text("st").erase(at, 1);
    if (kind_ == Kind::text_in_document) return tx.doc("d").at("/t").text().erase(at, 1);
    if (kind_ == Kind::list) return tx.list("sl").erase(at);
    tx.doc("d").at(fmt::format("/l/{}", at)).erase();
  }
  std::string read() {
    std::string letters;
    if (kind_ == Kind::text) return must(theirs_.text("st").str());
    if (kind_ != Kind::list) letters = *must(theirs_.doc("d").at(is_text() ? "/t" : "/l").json());
    for (const ListItem& item : must(theirs_.list("sl").items())) letters += *item.value.text();
    std::erase_if(letters, [](char each) { return std::string_view(R"([]{}",:_)").find(each) < 8; });
    return letters;
  }

  const Kind kind_;
  sim::Rng& rng_;
  std::optional<Replica> away_;
  std::vector<Spot> spots_;
  std::vector<std::size_t> view_;  // What the user sees, as indices of `spots_`.
  std::vector<std::vector<std::size_t>> views_;
  unsigned aside_ = 0;
  std::size_t cursor_ = 3;
  char next_letter_ = 'a';
  std::string story_;
};

TEST(OwnWorkSearch, NeighboursPassAndARestoreFillsTheirGaps) {
  sim::Rng rng(70);
  for (std::size_t round = 0; round < scaled(4'000) && !HasFailure(); ++round) {
    SequenceWorld world(static_cast<SequenceWorld::Kind>(round % 5), rng);
    const std::size_t count = rng.between(2, 8), left = rng.one_in(4) ? rng.between(1, count - 1) : 0;
    const unsigned all = (1U << count) - 1;
    const auto forbidden =
        static_cast<unsigned>(rng.next() & rng.next() & all) | (left > 0 || round % 2 == 0 ? 1U : 2U);
    const bool arrives = left > 0 && rng.one_in(2);
    world.make_calls(count, forbidden, left);
    SCOPED_TRACE(fmt::format("kind {}: {}forbidden: {:b}; left: {}; arrives: {}", round % 5, world.story(),
                             forbidden, left, arrives));
    world.connect(true);
    const unsigned kept = world.kept();
    EXPECT_EQ(kept & world.needed_aside(), 0U);
    EXPECT_TRUE(left > 0 || (kept | world.needed_aside()) == all) << kept;
    world.expect_letters(kept, true);
    if (arrives) world.let_left_calls_arrive();
    world.connect(false);
    must(world.device().restore(1, {.even_if_uncertain = left > 0 && !arrives}));
    world.connect(false);
    world.expect_letters(all, !arrives);
  }
}

}  // namespace
}  // namespace syncline
