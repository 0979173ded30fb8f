// Fuzzes the messages about grants. An input is the body of one.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "store/grants/grant_request.h"
#include "store/open/peer_link.h"
#include "store/store.h"
#include "sync/grants/grant_bytes.h"
#include "sync/grants/peer_roles.h"
#include "sync/replica/known_grants.h"
#include "sync/session.h"
#include "sync/tuning.h"
#include "tests/fuzz/target.h"
#include "tests/support/lane.h"

namespace syncline::fuzz {
namespace {

bool read_grant_message(std::string_view input) {
  if (input.empty()) return false;
  if (const auto request = read_grant_request(input.substr(1))) {
    EXPECT_EQ(request_bytes(read_grant_request(request_bytes(*request)).value()), request_bytes(*request));
  }
  const std::string answer = answer_bytes(read_grant_answer(input.substr(1)));
  EXPECT_EQ(answer_bytes(read_grant_answer(answer)), answer);

  Engine device(EngineOptions{});
  EXPECT_TRUE(device.open_keyspace("project/ada/1"));
  Session session(device, {.attached = true}, {});
  Encoder hub;
  EXPECT_TRUE(session.handle_frame({}, hub.encode(Hello{.cluster = "default"}).front()));
  for (const std::string& frame : hub.encode_feature({FeatureMessage::grants, input}))
    if (!session.handle_frame({}, frame)) return false;
  for (const Grant& each : device.grants().mine(device)) EXPECT_FALSE(each.evicts());
  return true;
}

std::string some_grant_message(sim::Rng& rng) {
  const auto kind = static_cast<GrantMessage>(1 + rng.below(4));
  std::string body(1, static_cast<char>(kind));
  Grant grant{"project/ada/1", rng.below(2) == 0 ? "" : "owner", static_cast<Access>(rng.below(3)),
              rng.below(999)};
  const auto call = GrantRequest::Kind{
      static_cast<std::uint8_t>(rng.between(1, static_cast<std::uint64_t>(GrantRequest::Kind::revoke)))};
  if (kind == GrantMessage::request)
    return body + request_bytes({call, grant.keyspace, "bob", grant.role, "c0de"});
  if (kind == GrantMessage::answer)
    return body +
           answer_bytes(GrantAnswer{
               {grant}, {{"ada", "owner"}}, {"code"}, {{"a"}, {"b"}, {"c"}}, {{"id", "owner", "ada"}}});
  if (kind == GrantMessage::user) {
    put_grant_text(body, "ada");
    grant.keyspace = "project/{owner}/*";
  }
  put_grant(body, grant);
  return body;
}

// A device has a change of its hub. Its user is removed, and its check is on the way.
class OpenCheck {
 public:
  OpenCheck() {
    hub_.declare_hub();
    EXPECT_TRUE(hub_.keyspace("shop").update([](Update& tx) { tx.reg("tea").set(1); }));
    device_.keyspace("shop");
    connect({"shop", "viewer", Access::read, 1});
    while (carry(*up_, *down_) + carry(*down_, *up_) > 0) {
    }
    connect({.keyspace = "shop", .serial = 2});
    carry(*up_, *down_);
    carry(*down_, *up_);
    take_frames(*up_);
  }

  Version version() { return hub_.keyspace("shop").version(); }
  // Gives both ends a message. Returns whether they took it.
  bool take(const std::string& body) {
    bool is_taken = true;
    for (Replica::Link* const end : {up_.get(), down_.get()}) {
      for (const std::string& frame : Encoder().encode_feature({FeatureMessage::grants, body}))
        is_taken = is_taken && end->receive(frame);
      end->run();
    }
    return is_taken;
  }
  bool has_evicted() const { return device_.keyspaces().empty(); }

 private:
  static Replica open(std::uint64_t seed) {
    return Replica::open(
               {.engine = {.tuning = engine_tuning({.entropy = {seed, 2, 3, 4}})}, .host_runs = true})
        .value();
  }
  static std::size_t carry(Replica::Link& from, Replica::Link& to) {
    from.run();
    const Result<std::size_t> frames = Lane(from, to).carry();
    EXPECT_TRUE(frames);
    return frames.value_or(0);
  }
  void connect(Grant entry) {
    AccessRules rules({}, ActorPrefix{{1}});
    rules.set_roles(std::make_shared<PeerRoles>("ada", std::vector{std::move(entry)}));
    up_ = device_.connect({.attached = true}, nullptr);
    down_ = hub_.connect({}, nullptr);
    with_session(*down_, &Session::limit_peer, std::move(rules));
  }

  Replica hub_ = open(1);
  Replica device_ = open(2);
  std::unique_ptr<Replica::Link> up_, down_;
};

// The first byte chooses between a check and its answer.
bool read_copy_check(std::string_view input) {
  if (input.size() < 2) return false;
  const GrantMessage kind = input.front() % 2 == 0 ? GrantMessage::check : GrantMessage::checked;
  OpenCheck check;
  EXPECT_FALSE(check.has_evicted());
  const bool is_taken = check.take(std::string(1, static_cast<char>(kind)).append(input.substr(1)));
  if (is_taken) {
    EXPECT_EQ(check.has_evicted(), kind == GrantMessage::checked);
  }
  return is_taken;
}

std::string some_copy_check(sim::Rng& rng) {
  const bool is_check = rng.below(2) == 0;
  std::string body(1, is_check ? '\0' : '\1');
  if (is_check) put_grant_text(body, rng.below(2) == 0 ? "shop" : "other");
  put_grant_text(body, (rng.below(2) == 0 ? OpenCheck().version() : Version()).to_bytes());
  put_grant_text(body, std::string(8 * rng.below(3), 'f'));
  return body;
}

const AddTargets grants_added(
    {{.name = "grant_messages", .run = read_grant_message, .seed = some_grant_message},
     {.name = "copy_check", .run = read_copy_check, .seed = some_copy_check}});

}  // namespace
}  // namespace syncline::fuzz
