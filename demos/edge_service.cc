// Counts the lines that TCP clients send, and shares the counts with other such services.
#include <syncline/net.h>

#include <boost/asio.hpp>
#include <iostream>

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// Answers one line when its count is on disk.
struct Client : std::enable_shared_from_this<Client> {
  explicit Client(tcp::socket accepted) : socket(std::move(accepted)) {}

  void serve(syncline::Keyspace hits) {
    auto count = [self = shared_from_this(), hits](error_code error, std::size_t size) mutable {
      if (error) return;
      hits.update_async(
          [key = self->text.substr(0, size - 1)](syncline::Update& tx) { tx.counter(key).add(1); },
          [self](const auto& saved) { self->answer(saved ? "ok" : to_string(saved.error())); });
    };
    asio::async_read_until(socket, asio::dynamic_buffer(text, 256), '\n', count);
  }
  void answer(const std::string& line) {
    text = line + '\n';
    asio::async_write(socket, asio::buffer(text), [self = shared_from_this()](error_code, std::size_t) {});
  }

  tcp::socket socket;
  std::string text;
};

void take_clients(tcp::acceptor& door, const syncline::Keyspace& hits) {
  door.async_accept([&](error_code error, tcp::socket socket) {
    if (!error) std::make_shared<Client>(std::move(socket))->serve(hits);
    if (door.is_open()) take_clients(door, hits);
  });
}

int fail(const std::string& why) {
  std::cerr << why << '\n';
  return 1;
}

int main(int count, char** words) try {
  if (count < 2) return fail("usage: edge_service FILE [PEER...]");
  asio::io_context io;  // It comes first, because the executor needs it until the replica has closed.
  asio::signal_set signals(io, SIGTERM, SIGINT);
  auto replica = syncline::Replica::open(
      {.path = words[1], .executor = [&io](auto work) { asio::post(io, std::move(work)); }});
  if (!replica) return fail(to_string(replica.error()));

  syncline::Keyspace hits = replica->keyspace("hits");
  const auto watch = hits.watch("", [](const syncline::EventBatch& batch) {
    for (const syncline::Event& event : batch.events)
      if (event.after) std::cout << event.key << ' ' << to_string(*event.after) << '\n' << std::flush;
  });
  auto node = syncline::Node::start(
      *replica, {.cluster = "edge", .listen = "127.0.0.1:0", .join = {words + 2, words + count}});
  if (!node) return fail(to_string(node.error()));

  tcp::acceptor door(io, {asio::ip::address_v4::loopback(), 0});
  take_clients(door, hits);
  std::cout << "clients " << door.local_endpoint() << " peers " << node->address() << '\n' << std::flush;

  int status = 0;
  signals.async_wait([&](error_code, int) {
    door.close();
    hits.flush_async([&](const auto& flushed) {  // Completes after all earlier updates.
      if (!flushed) status = fail(to_string(flushed.error()));
      io.stop();
    });
  });
  io.run();
  return status;                         // The node sends what is ready, and the replica closes.
} catch (const std::exception& error) {  // Asio throws if it can't listen.
  return fail(error.what());
}
