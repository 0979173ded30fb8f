// Simulates an agreed keyspace whose devices have rights that change.
//
// Three hubs vote. Each hub grants each device something else, by a policy or by the answers of an
// application. Links break, machines crash, and disks are slow. Devices ask for changes whatever they are
// told, and one of them also forges votes and requests.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/policy.h"
#include "sim/rng.h"
#include "store/reader.h"
#include "store/update.h"
#include "sync/agreed/order_state.h"
#include "sync/agreed/vote.h"
#include "tests/support/scale.h"
#include "tests/sync/peers.h"

namespace syncline::sim {
namespace {

using std::chrono::milliseconds;

constexpr const char* pay = "agreed/pay";
constexpr const char* pay_votes = "votes/pay";
constexpr std::size_t hub_count = 3;
constexpr std::size_t member_count = 6;
constexpr std::size_t forger = member_count - 1;

// What a hub grants, and what that must mean for the keyspace.
struct GivenAccess {
  Access meaning;
  const char* policy;  // Null if an application answers.
  Access agreed = Access::none, others = Access::none;
};

const std::vector<GivenAccess> all_grants = {{Access::write, "d agreed/pay write"},
                                             {Access::write, "d * write"},
                                             {Access::write, "d agreed/pay read\nd votes/pay write"},
                                             {Access::write, nullptr, Access::write, Access::none},
                                             {Access::write, nullptr, Access::read, Access::write},
                                             {Access::read, "d agreed/pay read"},
                                             {Access::read, "d * read\nd shop write"},
                                             {Access::read, nullptr, Access::read, Access::none},
                                             {Access::none, "d * write\nd agreed/pay none"},
                                             {Access::none, "d shop read\nd votes/* write"},
                                             {Access::none, nullptr, Access::none, Access::write}};

std::string register_leaf(std::string_view key) { return leaf_key(Place(key), Type::lww_register, ""); }
ActorPrefix prefix_of(std::size_t device) { return {{'d', static_cast<std::uint8_t>(device)}}; }

// A hub or a device.
struct Member {
  Member(std::uint64_t seed, std::size_t its_index, Time now) : index(its_index), peer(seed, {}, true) {
    peer.proven = true;
    peer.disk_works = false;  // The simulation decides when the disk has written.
    start(now);
  }

  void start(Time now) {
    if (index >= hub_count) {
      EXPECT_TRUE(peer.engine->write_as(prefix_of(index), now));
    }
    council = std::make_unique<Council>(*peer.engine);
    agreed = *peer.engine->open_keyspace(pay);
    votes = *peer.engine->open_keyspace(pay_votes);
    request.reset();
  }
  std::pair<Version, Version> versions() const {
    return {peer.engine->version(*agreed), peer.engine->version(*votes)};
  }
  // Returns the number of the newest decided change of a member.
  std::int64_t decided_of(std::size_t member) const {
    Reader reader(*peer.engine, *agreed);
    const Value value = reader.reg(std::to_string(member)).value().value_or(Value("0"));
    return std::stoll(*value.text());
  }

  std::size_t index;
  Peer peer;
  std::unique_ptr<Council> council;
  KeyspaceState* agreed = nullptr;
  KeyspaceState* votes = nullptr;
  std::optional<Request> request;
  milliseconds urge_at{0};
  std::int64_t asked = 0;     // The number of its newest change.
  std::int64_t admitted = 0;  // Its changes up to this number may have reached a hub that let it ask.
};

struct Connection {
  std::unique_ptr<Link> link;
  std::uint64_t generation = 0;
  GivenAccess grant{Access::carry, ""};
};

class RightsRun {
 public:
  RightsRun(std::uint64_t seed, std::vector<GivenAccess> grants) : rng_(seed), grants_(std::move(grants)) {
    for (std::size_t i = 0; i < member_count; ++i)
      members_.push_back(std::make_unique<Member>(seed * 100 + i + 1, i, clock_.now));
  }

  // Runs with faults, and then without while all devices may ask. Returns what went wrong, or nothing.
  std::string run() {
    name_voters();
    if (voters_.size() != hub_count) return "the hubs didn't become voters";
    phase_ = Phase::chaos;
    for (int step = 0; step < 300 && problem_.empty(); ++step) pass_time();
    phase_ = Phase::calm;
    connections_.clear();
    std::array<std::int64_t, forger> before{};
    for (std::size_t i = 0; i < forger; ++i) before[i] = members_[i]->asked;
    // Each member rests after one more change, so that none is starved.
    for (int step = 0; step < 3'000 && problem_.empty(); ++step) {
      for (std::size_t i = 0; i < forger; ++i) rests_[i] = members_[0]->decided_of(i) > before[i];
      if (std::count(rests_.begin(), rests_.end(), true) == forger) return {};
      pass_time();
    }
    return problem_.empty() ? "a device that may ask gets no decision" : problem_;
  }
  // Counts the frames that hubs got from devices, by what the device may do.
  const std::map<Access, std::size_t>& frames() const { return frames_; }

 private:
  enum class Phase { founding, chaos, calm };

  void name_voters() {
    Council& first = *members_[0]->council;
    EXPECT_TRUE(first.found(pay, clock_.now));
    std::vector<ActorId> ids(hub_count);
    for (std::size_t i = 0; i < hub_count; ++i) ids[i] = *members_[i]->council->voter(pay, clock_.now);
    for (int step = 0; step < 500 && members_[hub_count - 1]->council->voters(pay).size() < hub_count;
         ++step) {
      if (!members_[0]->request && first.voters(pay).size() < hub_count) {
        if (auto asked = first.ask_for_voters(pay, ids, clock_.now)) members_[0]->request = std::move(*asked);
      }
      pass_time();
    }
    for (int step = 0; step < 10; ++step) pass_time();
    voters_ = first.voters(pay);
  }

  void pass_time() {
    clock_.pass(milliseconds(10));
    if (phase_ == Phase::chaos && rng_.one_in(10)) make_trouble();
    for (const auto& member : members_) tend(*member);
    for (std::size_t a = 0; a < hub_count; ++a)
      for (std::size_t b = a + 1; b < member_count; ++b)
        if (b < hub_count || hub_of_[b] == a) carry(a, b);
  }

  void make_trouble() {
    Member& member = *members_[rng_.below(member_count)];
    std::erase_if(connections_, [&](const auto& each) {
      return each.first.first == member.index || each.first.second == member.index;
    });
    hub_of_[member.index] = rng_.below(hub_count);
    if (!rng_.one_in(3)) return;
    member.peer.restart();
    member.start(clock_.now);
  }

  // ---- what members do ----
  void tend(Member& member) {
    const auto step = [&] {
      member.council->step([this] { return clock_.now; });
      member.council->take_proposals();
    };
    step();
    if (phase_ != Phase::chaos || !rng_.one_in(3)) member.peer.persist();
    if (member.request) {
      follow(member);
    } else if (phase_ != Phase::founding && !rests_[member.index] && rng_.one_in(10)) {
      member.index == forger ? forge(member) : ask(member);
    }
    step();
    member.peer.notices();
    check(member);
  }

  void ask(Member& member) {
    auto open = member.council->begin(pay, clock_.now);
    if (!open) return;
    Update update(*open);
    update.reg(std::to_string(member.index)).set(std::to_string(++member.asked));
    if (auto asked = member.council->ask(std::move(*open), clock_.now)) member.request = std::move(*asked);
    member.urge_at = clock_.now.monotonic + milliseconds(100);
  }

  void follow(Member& member) {
    const bool is_open = member.council->fate(pay, *member.request) == Council::Fate::open;
    if (is_open && (member.request->attempts < 5 || phase_ != Phase::chaos)) {
      if (clock_.now.monotonic < member.urge_at) return;
      member.council->urge(pay, *member.request);
      member.urge_at = clock_.now.monotonic + milliseconds(100 + rng_.below(50));
      return;
    }
    member.council->withdraw(pay, *member.request);
    member.request.reset();
  }

  // Writes a vote or a request that no honest replica writes.
  void forge(Member& member) {
    Engine& engine = *member.peer.engine;
    const ActorId self = *member.council->voter(pay, clock_.now);
    Request request;
    request.id = {.replica = self, .number = Hlc::from_wall(clock_.now.wall)};
    request.base = member.council->position(pay);
    request.attempts = rng_.below(hub_count);
    const std::uint64_t kind = rng_.below(5);
    const std::string leaf = kind == 0   ? voters_leaf()
                             : kind == 1 ? register_leaf(std::string(70'000, 'k'))
                                         : forged_leaf();
    request.touched.add(leaf);
    request.rows.push_back({leaf, true, 0, std::string(self.view())});
    if (kind == 2) request.id.replica = voters_[rng_.below(hub_count)];
    Transaction open = engine.begin(*member.votes, clock_.now);
    if (kind <= 2) {
      open.put(open.open(request_leaf(request.id)), 0, request.to_bytes());
    } else {
      const Ballot ballot{9, self};
      const Vote vote{request.base, ballot, ballot, Decision::of({&request}, Decision::bytes_max).to_bytes()};
      for (const ActorId& voter : kind == 3 ? std::vector{self} : voters_)
        if (kind == 3 || rng_.one_in(10)) open.put(open.open(vote_leaf(voter)), 0, vote.to_bytes());
    }
    static_cast<void>(engine.commit(std::move(open)));  // Fails while the device knows that it may only read.
  }
  static std::string forged_leaf() { return register_leaf("forged"); }

  // ---- links ----
  void connect(Connection& connection, std::size_t a, std::size_t b) {
    connection.link =
        std::make_unique<Link>(clock_, members_[a]->peer, members_[b]->peer, SessionSetup(), b >= hub_count);
    if (b < hub_count) return;
    connection.grant = phase_ == Phase::chaos ? grants_[rng_.below(grants_.size())] : all_grants.front();
    const char* const text = connection.grant.policy;
    const Policy policy = *Policy::parse(text == nullptr ? "" : text);
    connection.link->session(0).limit_peer(text == nullptr ? AccessRules::answered(prefix_of(b))
                                                           : policy.rules_for("d", false, prefix_of(b)));
  }

  void carry(std::size_t a, std::size_t b) {
    Connection& connection = connections_[{a, b}];
    const std::uint64_t generation =
        members_[a]->peer.engine->generation() + members_[b]->peer.engine->generation();
    if (std::exchange(connection.generation, generation) != generation) connection.link.reset();
    if (!connection.link && phase_ == Phase::chaos && !rng_.one_in(5)) return;
    if (!connection.link) connect(connection, a, b);
    Link& link = *connection.link;
    const GivenAccess& grant = connection.grant;
    std::vector<std::string> questions = link.session(0).take_questions();
    if (rng_.one_in(2)) std::reverse(questions.begin(), questions.end());
    for (const std::string& name : questions)
      link.session(0).set_access(name, name == pay ? grant.agreed : grant.others, clock_.now);
    const bool lives = deliver(connection, 0, *members_[b]) && deliver(connection, 1, *members_[b]);
    if (!lives) connection.link.reset();
  }

  // Moves some frames from one end to the other. Returns false if the link has ended.
  bool deliver(Connection& connection, std::size_t from, Member& device) {
    Link& link = *connection.link;
    link.session(from).handle_timeout(clock_.now);
    link.collect(from);
    auto& frames = link.frames(from);
    const Access may = connection.grant.meaning;
    for (auto left = phase_ == Phase::chaos ? rng_.below(8) : 100; left > 0 && !frames.empty(); --left) {
      if (from == 1) ++frames_[may];
      if (from == 1 && may >= Access::write) device.admitted = device.asked;
      const auto before = device.versions();
      const auto taken = link.session(1 - from).handle_frame(clock_.now, frames.front());
      frames.pop_front();
      if (may == Access::none && device.versions() != before) problem_ = "a device without access got data";
      if (taken) continue;
      if (taken.error().code != Errc::closed && device.index != forger)
        problem_ = "an honest link failed: " + to_string(taken.error());
      return false;
    }
    return true;
  }

  // ---- what must hold after each step ----
  void check(const Member& member) {
    const DigestPair digests = member.peer.engine->digests(*member.agreed);
    if (states_.try_emplace(member.council->position(pay), digests).first->second != digests)
      problem_ = "two states at one position";
    if (member.index >= hub_count || phase_ == Phase::founding) return;
    if (member.council->voters(pay) != voters_) problem_ = "a device changed the voters";
    if (*member.peer.engine->find(*member.agreed, forged_leaf())) problem_ = "a forged change took effect";
    for (std::size_t device = hub_count; device < forger; ++device)
      if (member.decided_of(device) > members_[device]->admitted)
        problem_ = "a change took effect that no hub allowed";
  }

  Rng rng_;
  std::vector<GivenAccess> grants_;
  TestClock clock_;
  Phase phase_ = Phase::founding;
  std::vector<std::unique_ptr<Member>> members_;
  std::array<std::size_t, member_count> hub_of_{};
  std::array<bool, member_count> rests_{};
  std::map<std::pair<std::size_t, std::size_t>, Connection> connections_;
  std::vector<ActorId> voters_;
  std::map<std::uint64_t, DigestPair> states_;  // By position.
  std::map<Access, std::size_t> frames_;
  std::string problem_;
};

TEST(SimulatedRights, HoldInAnAgreedKeyspace_R_SEC_3) {
  std::map<Access, std::size_t> frames;
  for (std::uint64_t seed = 1; seed <= scaled(200); ++seed) {
    RightsRun run(seed, all_grants);
    ASSERT_EQ(run.run(), "") << "seed " << seed;
    for (const auto& [access, count] : run.frames()) frames[access] += count;
  }
  for (const Access access : {Access::none, Access::read, Access::write}) EXPECT_GT(frames[access], 0U);
}

// These hubs grant more than they mean.
TEST(SimulatedRights, AreFoundToBeBrokenIfAHubGrantsTooMuch) {
  const auto finds = [](GivenAccess wrong, const std::string& problem) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed)
      if (RightsRun(seed, {wrong}).run() == problem) return true;
    return false;
  };
  EXPECT_TRUE(finds({Access::none, "d * read"}, "a device without access got data"));
  EXPECT_TRUE(finds({Access::read, "d * write"}, "a change took effect that no hub allowed"));
}

TEST(Request, ThatNoLinkCouldCarryAsADecisionIsIgnored_R_SEC_3) {
  const auto is_taken = [](std::size_t key_bytes, std::size_t payload_bytes) {
    Request request;
    const std::string leaf = register_leaf(std::string(key_bytes, 'k'));
    request.touched.add(leaf);
    request.rows.push_back({leaf, true, 0, std::string(payload_bytes, 'v')});
    return Request::from_bytes(request.to_bytes()).has_value();
  };
  EXPECT_TRUE(is_taken(60'000, 900'000));
  EXPECT_FALSE(is_taken(70'000, 1));
  EXPECT_FALSE(is_taken(1, 2 * Decision::bytes_max));
}

}  // namespace
}  // namespace syncline::sim
