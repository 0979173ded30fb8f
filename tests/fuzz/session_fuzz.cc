// Fuzzes a session. A hostile peer that belongs to the cluster sends frames to a real engine.
//
// The replica must survive them. Its digests must be correct, its session must not overlook a keyspace, and
// it must not take much more memory than the peer sent.
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/tuning.h"
#include "tests/fuzz/frames.h"
#include "tests/support/heap.h"
#include "tests/sync/peers.h"
#include "tests/sync/session_inspector.h"
#include "tests/wire/raw_frames.h"

namespace syncline::fuzz {
namespace {

using std::chrono::milliseconds;

// What happens at the replica between two frames of the peer. The input has it as a frame of type 0, which no
// message uses. Its body is the act and a number.
enum class Act : std::uint8_t { wait, write, remove, reconnect, restart };

std::string frame_of(Act act, std::uint64_t number) {
  return test::make_frame(0, std::string{static_cast<char>(act), static_cast<char>(number)});
}

class Victim {
 public:
  Victim() { connect(); }

  // Takes a frame of the peer, or an act.
  void take(std::string_view frame) {
    if (static_cast<std::uint8_t>(frame[3]) == 0) {
      const std::string_view body = frame.substr(test::frame_header_bytes);
      if (body.size() == 2) act(static_cast<Act>(body[0]), static_cast<std::uint8_t>(body[1]));
    } else if (is_open_) {
      const auto taken = session_->handle_frame(clock.now, frame);
      is_open_ = taken.has_value();
      has_refused = has_refused || (!taken && taken.error().code != Errc::closed);
    }
    answer();
  }

  void expect_sound() {
    for (const std::string& name : replica_.engine->keyspace_names()) {
      const KeyspaceState& keyspace = *replica_.engine->find_keyspace(name);
      const auto computed = replica_.engine->recompute_digests(keyspace);
      ASSERT_TRUE(computed) << to_string(computed.error());
      EXPECT_EQ(*computed, replica_.engine->digests(keyspace)) << name;
    }
    if (!is_open_) return;
    EXPECT_EQ(SessionInspector::inspect(*session_, clock.now), "");
  }

  TestClock clock;
  bool has_refused = false;
  std::vector<std::string> said;  // The frames since the last call of take().

 private:
  void connect() {
    session_ = std::make_unique<Session>(
        *replica_.engine,
        SessionSetup{.node = replica_.node, .chunk_bytes = 200, .strangers_max = 64, .rereads = true},
        clock.now);
    is_open_ = true;
  }
  void act(Act act, std::uint8_t number) {
    const std::string key = leaf(std::to_string(number % 8));
    switch (act) {
      case Act::wait:
        clock.pass(milliseconds(20 * (number + 1)));
        session_->handle_timeout(clock.now);
        return;
      case Act::write:
        replica_.put(clock, {key}, std::string(number, 'v'));
        return;
      case Act::remove:
        if (!replica_.live(key).empty()) replica_.remove(clock, {key});
        return;
      case Act::reconnect:
        return connect();
      case Act::restart:
        session_.reset();
        replica_.proven = number % 2 == 0;
        replica_.restart();
        return connect();
    }
  }
  void answer() {
    said.clear();
    replica_.persist();
    if (const auto owed = session_->next_reread()) session_->answer_reread(owed->is_new);
    while (auto frame = session_->poll_frame(clock.now)) said.push_back(std::move(*frame));
    while (session_->poll_event()) {
    }
    while (replica_.engine->poll_event()) {
    }
  }

  Peer replica_{1,
                {.log_bytes_max = 1'000,
                 .log_unsent_bytes_max = 1'000,
                 .staged_bytes_max = 20'000,
                 .tuning = engine_tuning({.early_bytes_max = 1'000})},
                true};
  std::unique_ptr<Session> session_;
  bool is_open_ = false;
};

bool hear(std::string_view input) {
  const std::size_t before = heap_bytes();
  Victim victim;
  FrameSplitter splitter;
  splitter.feed(input);
  for (auto frame = splitter.next(); frame && *frame; frame = splitter.next()) victim.take(**frame);
  victim.expect_sound();
  // An empty replica with a session takes 75 kB. Digests of ranges take 64 KiB, whatever they cover.
  EXPECT_LE(heap_bytes(), before + 200'000 + WireLimits{}.body_bytes_per_byte_max * input.size());
  return !victim.has_refused;
}

// Returns what an honest peer sends while both sides write, wait and reconnect.
std::string talk(sim::Rng& rng) {
  Victim victim;
  Peer peer(2, {.log_bytes_max = 1'000});
  std::optional<Session> session;
  std::string input;
  const auto send = [&](const std::string& frame) {
    input += frame;
    victim.take(frame);
    for (const std::string& answer : victim.said)
      static_cast<void>(session->handle_frame(victim.clock.now, answer));
  };
  for (std::uint64_t connections = 1 + rng.below(3); connections > 0; --connections) {
    SessionSetup options{.node = peer.node, .chunk_bytes = 200, .idle_interval = milliseconds(2'000)};
    options.attached = rng.one_in(2);
    if (rng.one_in(2)) options.keyspaces = {"shop", "later"};
    session.emplace(*peer.engine, options, victim.clock.now).probe(rng.below(2));
    send(frame_of(rng.one_in(3) ? Act::restart : Act::reconnect, rng.below(2)));
    for (std::uint64_t turns = 2 + rng.below(8); turns > 0; --turns) {
      if (rng.one_in(2)) peer.put(victim.clock, {leaf(std::to_string(rng.below(40)))}, "peer");
      send(frame_of(rng.one_in(2) ? Act::wait : static_cast<Act>(rng.below(3)), rng.below(64)));
      session->handle_timeout(victim.clock.now);
      session->ask_reread("shop", victim.clock.now.monotonic, victim.clock.now);
      while (const auto frame = session->poll_frame(victim.clock.now)) send(*frame);
    }
  }
  return input;
}

const AddTargets session_added({{.name = "session", .run = hear, .seed = talk, .mutate = mutate_frames}});

}  // namespace
}  // namespace syncline::fuzz
