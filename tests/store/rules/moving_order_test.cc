// Searches whether insertions keep their order when they pass a forbidden call or are restored.
#include "fmt/core.h"
#include "sim/rng.h"
#include "tests/store/rules/searched_pair.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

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
