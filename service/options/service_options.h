// What a Service and its parts are started with.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "net/logins.h"
#include "net/node.h"
#include "query/declaration.h"
#include "service/bridges/settings.h"

namespace syncline::service {

struct ServiceOptions {
  // How long a service that leaves at its stop may take to hand its data over.
  static constexpr std::chrono::seconds leaving_time{10};

  NodeOptions node;
  // Where to serve HTTP. If `node.security` has `tokens` or `jwt`, callers need TLS and a token. Otherwise
  // callers may read and write everything, so the address must be a loopback address. Those callers must be
  // root, this process's user or members of its group, unless a system account runs it without credentials.
  std::string http = "127.0.0.1:0";
  std::string certificate, key;      // PEM files for HTTPS. Empty means those of the node.
  std::vector<std::string> origins;  // Foreign web pages that may call, such as "https://shop.example".
  // The folder for the local socket, bookmarks and unfinished backups. If it is empty, there are none.
  std::string folder;
  // Takes tokens over plain HTTP, because a proxy on this machine ends TLS. `http` must be a loopback
  // address, unless `proxy_is_remote` is set.
  bool behind_proxy = false;
  // The tables for queries, by their names. A name has letters, digits, `-` and `_`, but no `_` in front.
  std::map<std::string, Declaration> tables{};
  std::chrono::milliseconds query_time_max = std::chrono::seconds(1);  // How long one query may run.
  bool sql_for_users = false;         // Otherwise users who have logged in may only run named queries.
  std::function<void()> on_reload{};  // Runs before each reload, on the thread that asked for it.
  BridgesSettings bridges{};          // See read_bridges().
  std::string rules{};                // The JSON for Expiry::start(). If it is empty, no key expires.
  // The providers whose users may log in, beside `node.security.jwt`. By default, `folder` keeps their keys.
  LoginOptions logins{};
  // Lets local programs and pages log in as any user, for development. All addresses must be on loopback.
  bool dev = false;
  // With `behind_proxy`, allows any address for `http`. Tokens then cross the network unencrypted.
  bool proxy_is_remote = false;
  // Asks the owner to destroy the service, because a caller has made it leave. Runs on any thread.
  std::function<void()> on_leave{};
  // Gets the result of Node::leave_within() while a service stops that leaves or is ephemeral.
  std::function<void(const Result<void>&)> on_left = [](const Result<void>&) {};
};

}  // namespace syncline::service
