// Serves a replica over HTTP: its data, its events, its status and the dashboard. docs/http.md lists the
// resources. `syncline serve` is this class around a replica in a file.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "net/node.h"
#include "service/options/service_options.h"

namespace syncline::service {

class Service {
 public:
  static constexpr std::chrono::seconds leaving_time = ServiceOptions::leaving_time;

  // Starts a node and an HTTP server. `replica` must outlive the service, and its notices go to the service.
  // Fails like Node::start() and Tables::open().
  static Result<std::unique_ptr<Service>> start(Replica& replica, ServiceOptions options);
  // Fails like start() if the options or their files are wrong, and otherwise returns warnings about the
  // files. Opens no socket, and neither reads nor changes `folder`.
  static Result<std::vector<std::string>> check(ServiceOptions options);
  // Stops both. Running writes get two seconds, and then all waits end. Their callers still get answers.
  ~Service();

  Node& node();
  // Returns where callers reach the service, such as "http://127.0.0.1:7947".
  const std::string& url() const;
  // Reads the files with certificates, tokens, the policy and the rules again. Any thread may call it.
  Result<void> reload();

 private:
  struct Impl;
  explicit Service(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline::service
