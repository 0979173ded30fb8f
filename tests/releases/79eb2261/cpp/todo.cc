// The program of docs/tutorials/cpp.md.
#include <syncline/crdt/adapters/nlohmann_json.h>
#include <syncline/net.h>

#include <chrono>
#include <iostream>
#include <string>

struct Task {
  bool done = false;
  int votes = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Task, done, votes)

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
  return report(tasks.read([](syncline::Reader& reader) {
    for (auto& [name, doc] : reader.docs()) {
      auto read = doc.get<Task>();
      if (report(read) != 0) continue;  // Skips a record that is no task.
      const Task task = read->value_or(Task{});
      std::cout << (task.done ? "[x] " : "[ ] ") << name << ", votes: " << task.votes << '\n';
    }
  }));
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

  const std::string name = argv[3];
  const auto add = [&](syncline::Update& tx) {
    tx.doc(name).put(Task{});
    tx.doc(name).at("/votes").counter();  // Turns the number into a counter.
  };
  const auto finish = [&](syncline::Update& tx) {
    tx.doc(name).edit<Task>([](Task& task) { task.done = true; });
  };
  const auto vote = [&](syncline::Update& tx) { tx.doc(name).at("/votes").counter().add(1); };

  if (command == "add") return report(tasks.update(add));
  if (command == "done") return report(tasks.update(finish));
  if (command == "vote") return report(tasks.update(vote));
  return usage();
}
