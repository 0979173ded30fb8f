// A device that syncs over standard input and output. It inserts its name into the set "visitors" of all
// keyspaces that the command line names, and copies the register "question" to "answer" in each.
//
// usage: piped_peer NAME KEYSPACE...
#include <poll.h>
#include <unistd.h>

#include <cstdio>

#include "net/crypto/identity.h"
#include "store/replica.h"

int main(int argc, char** argv) {
  using namespace syncline;
  auto replica = Replica::open();
  if (argc < 3 || !replica || !replica->write_as(actors_of("default", argv[1]))) return 2;
  std::vector<Subscription> watches;
  for (int i = 2; i < argc; ++i) {
    Keyspace keyspace = replica->keyspace(argv[i]);
    if (!keyspace.update([&](Update& tx) { tx.set("visitors").insert(argv[1]); })) return 1;
    watches.push_back(keyspace.watch("question", [keyspace](const EventBatch& batch) mutable {
      const auto answered = keyspace.update(
          [&](Update& tx) { tx.reg("answer").set(batch.events.front().after.value_or(Value())); });
      SYNCLINE_ASSERT(answered.has_value());
    }));
  }
  const auto link = replica->connect({.attached = true}, [] {});
  for (char bytes[4096];; link->run()) {
    while (const auto frame = link->send()) std::fwrite(frame->data(), 1, frame->size(), stdout);
    std::fflush(stdout);
    if (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 20) == 0) continue;
    const ssize_t size = ::read(STDIN_FILENO, bytes, sizeof bytes);
    if (size <= 0 || !link->receive({bytes, static_cast<std::size_t>(size)})) return 0;
  }
}
