// One peer of gossip.py, which explains the lines that it reads and prints.
//
//   gossip_peer ADDRESS SEED                          a hub with the default options
//   gossip_peer ADDRESS SEED hub                      an ephemeral hub
//   gossip_peer ADDRESS SEED instance                 an instance with the profile for services
//   gossip_peer ADDRESS SEED device PUSH_MS IDLE_MS   an ephemeral device with these intervals
#include <fmt/core.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/record.h"
#include "net/node.h"
#include "net/profile.h"
#include "store/store.h"

namespace syncline::bench {
namespace {

void say(std::string_view what, std::string_view about) {
  const std::chrono::nanoseconds now = std::chrono::system_clock::now().time_since_epoch();
  fmt::print("{} {} {}\n", what, about, now.count());
}

std::chrono::milliseconds milliseconds_in(const std::string& word) {
  return std::chrono::milliseconds(std::strtol(word.c_str(), nullptr, 10));
}

NodeOptions node_options_of(const std::vector<std::string>& words) {
  const bool is_hub = words.size() == 2 || (words.size() == 3 && words[2] == "hub");
  require(is_hub || (words.size() == 5 && words[2] == "device"),
          "the arguments are ADDRESS SEED [hub | instance | device PUSH_MS IDLE_MS]");
  NodeOptions options{.cluster = "bench"};
  options.ephemeral = words.size() > 2;
  if (is_hub) {
    options.listen = words[0];
    options.join = {words[1]};
  } else {
    options.attach = {words[1]};
    options.watch_nodes = true;
    options.push_interval = milliseconds_in(words[3]);
    options.idle_interval = milliseconds_in(words[4]);
  }
  return options;
}

ProfileOptions options_of(const std::vector<std::string>& words) {
  const bool is_instance = words.size() == 3 && words[2] == "instance";
  ProfileOptions options =
      is_instance ? instance_options({.cluster = "bench", .peers = {words[1]}, .listen = words[0]})
                  : ProfileOptions{.node = node_options_of(words)};
  options.node.on_node = [live = 1](const NodeEvent& event) mutable {
    if (event.kind != NodeEvent::Kind::appeared && event.kind != NodeEvent::Kind::left) return;
    live += event.kind == NodeEvent::Kind::appeared ? 1 : -1;
    say("live", std::to_string(live));
  };
  return options;
}

void serve(ProfileOptions options) {
  const bool is_founder = options.node.bootstrap_after && options.node.join.front() == options.node.listen;
  auto replica = Replica::open(std::move(options.replica));
  require(replica.has_value(), "a replica in memory opens");
  Keyspace data = replica->keyspace("data");
  const auto watch = data.watch("", [](const EventBatch& batch) {
    for (const Event& event : batch.events) say("got", event.key);
  });
  auto node = Node::start(*replica, std::move(options.node));
  require(node.has_value(), node ? "" : "the node starts: " + to_string(node.error()));
  if (is_founder) require(node->bootstrap().has_value(), "the first instance begins the cluster");
  const GatheredCounters counts(replica->keyspace("counts"));
  std::string key;
  std::string value;
  while (std::cin >> key >> value) {
    if (key == "+" || key == "?") {
      const Result<std::int64_t> total = counts.add("count", key == "+" ? 1 : 0);
      require(total.has_value(), "a peer counts");
      if (key == "?") say("sum", std::to_string(*total));
      continue;
    }
    say("put", key);
    require(data.update([&](Update& tx) { tx.reg(key).set(Value(value)); }).has_value(), "a peer writes");
  }
}

}  // namespace
}  // namespace syncline::bench

int main(int count, char** words) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  syncline::bench::serve(syncline::bench::options_of({words + 1, words + count}));
}
