// One instance of the service in sessions.h. It answers one line on each TCP connection.
#include <syncline/net.h>

#include <boost/asio.hpp>
#include <iostream>

#include "demos/sessions/sessions.h"

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using std::chrono::seconds;

void take_clients(tcp::acceptor& door, Sessions& sessions) {
  door.async_accept([&](error_code, tcp::socket accepted) {
    const auto client = std::make_shared<std::pair<tcp::socket, std::string>>(std::move(accepted), "");
    const auto answer = [client, &sessions](error_code error, std::size_t) {
      if (error) return;
      client->second = sessions.answer(client->second) + '\n';
      asio::async_write(client->first, asio::buffer(client->second), [client](error_code, std::size_t) {});
    };
    asio::async_read_until(client->first, asio::dynamic_buffer(client->second, 256), '\n', answer);
    take_clients(door, sessions);
  });
}

// SIGHUP reads the secret again, and the others end the loop.
void take_signals(asio::signal_set& signals, asio::io_context& io, syncline::Node& node) {
  signals.async_wait([&](error_code, int number) {
    if (number != SIGHUP) return io.stop();
    if (const auto read = node.reload(); !read) std::cerr << to_string(read.error()) << '\n';
    take_signals(signals, io, node);
  });
}

int fail(const std::string& why) {
  std::cerr << why << '\n';
  return 1;
}

int main(int count, char** words) try {
  if (count != 5 && count != 7 && count != 8)
    return fail(
        "usage: sessions CLIENT_PORT LISTEN SEED SECRET_FILE [SESSION_SECONDS FORGET_SECONDS "
        "[BOOTSTRAP_SECONDS]]");
  asio::io_context io;
  asio::signal_set signals(io, SIGTERM, SIGINT, SIGHUP);
  const std::string listen = words[2];
  syncline::ProfileOptions options = syncline::instance_options(
      {.cluster = "edge", .peers = {words[3]}, .listen = listen, .secret = words[4]});
  // Only tests shorten these times.
  if (count >= 7) options.node.forget_after = seconds(std::stoi(words[6]));
  if (count == 8) options.node.bootstrap_after = seconds(std::stoi(words[7]));
  auto edge = syncline::start_instance_with(options);
  if (!edge) return fail(to_string(edge.error()));
  syncline::Node& node = edge->node;
  Sessions sessions(edge->replica, seconds(count >= 7 ? std::stoi(words[5]) : 1800));

  const auto host = asio::ip::make_address(listen.substr(0, listen.rfind(':')));
  tcp::acceptor door(io, {host, static_cast<std::uint16_t>(std::stoi(words[1]))});
  const std::string name = host.is_unspecified() ? asio::ip::host_name() : host.to_string();
  const auto announced = sessions.announce(node, name + ":" + std::to_string(door.local_endpoint().port()));
  if (!announced) return fail(to_string(announced.error()));
  take_clients(door, sessions);
  take_signals(signals, io, node);
  std::cout << "clients " << door.local_endpoint() << " peers " << node.address() << '\n' << std::flush;
  io.run();

  door.close();
  const auto left = node.stop_within(seconds(10));
  return left ? 0 : fail(to_string(left.error()));
} catch (const std::exception& error) {  // Asio throws if it can't listen.
  return fail(error.what());
}
