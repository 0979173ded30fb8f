#include <syncline/net.h>

#include <chrono>
#include <iostream>
#include <string>
#include <vector>

// Prints the error if a call has failed. Returns the program's exit status.
template <typename T>
int report(const syncline::Result<T>& result) {
  if (!result) std::cerr << result.error().detail << '\n';
  return result ? 0 : 1;
}

int usage() {
  std::cerr << "usage: todo FILE list | add TASK | done TASK | vote TASK | sync ADDRESS\n";
  return 2;
}

int list(const syncline::Keyspace& tasks) {
  std::vector<std::string> keys;
  auto scanned = tasks.for_each_key("", [&](std::string_view key, syncline::Type) {
    keys.emplace_back(key);  // The replica is locked here, so read the task afterwards.
    return true;             // Go on to the next key.
  });
  for (const std::string& key : keys) {
    auto json = tasks.doc(key).json();
    if (!json) return report(json);
    std::cout << key << ' ' << json->value_or("null") << '\n';
  }
  return report(scanned);
}

int sync_with(syncline::Replica& replica, const std::string& hub) {
  auto node = syncline::Node::start(replica, {.cluster = "default", .attach = {hub}});
  if (!node) return report(node);
  return report(node->wait_until_synced(std::chrono::seconds(10)));
}

int main(int argc, char** argv) {
  if (argc < 3) return usage();
  auto replica = syncline::Replica::open({.path = argv[1]});
  if (!replica) return report(replica);
  syncline::Keyspace tasks = replica->keyspace("tasks");

  const std::string command = argv[2];
  if (command == "list") return list(tasks);
  if (argc != 4) return usage();
  if (command == "sync") return sync_with(*replica, argv[3]);

  const std::string task = argv[3];
  const auto add = [&](syncline::Update& tx) {
    tx.doc(task).put(R"({"done":false,"votes":0})");
    tx.doc(task).at("/votes").counter();  // Turns the number into a counter.
  };
  const auto finish = [&](syncline::Update& tx) { tx.doc(task).at("/done").set(true); };
  const auto vote = [&](syncline::Update& tx) { tx.doc(task).at("/votes").counter().add(1); };

  if (command == "add") return report(tasks.update(add));
  if (command == "done") return report(tasks.update(finish));
  if (command == "vote") return report(tasks.update(vote));
  return usage();
}
