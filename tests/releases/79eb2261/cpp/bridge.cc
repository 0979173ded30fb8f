// A service that links a bridge.
#include <syncline/kafka.h>
#include <syncline/store.h>

int main() {
  auto replica = syncline::Replica::open();
  if (!replica) return 1;
  // It names no topic, so it is refused without a network.
  const auto refused =
      syncline::KafkaExport::start(*replica, {.servers = "127.0.0.1:9092", .keyspace = "shop"});
  return !refused && refused.error().code == syncline::Errc::invalid_argument ? 0 : 1;
}
