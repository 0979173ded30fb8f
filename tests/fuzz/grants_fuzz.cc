// Fuzzes the messages about grants. An input is the body of one.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "store/grants/grant_request.h"
#include "sync/grants/grant_bytes.h"
#include "sync/parts/known_grants.h"
#include "sync/session.h"
#include "tests/fuzz/target.h"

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

const AddTargets grants_added(
    {{.name = "grant_messages", .run = read_grant_message, .seed = some_grant_message}});

}  // namespace
}  // namespace syncline::fuzz
