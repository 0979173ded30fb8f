// Admits the requests that change data, until the daemon leaves or stops. Any thread may call it.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>

namespace syncline::service {

class WriteGate {
 public:
  // Keep it until the request is answered. It may outlive the gate.
  using Ticket = std::shared_ptr<void>;

  // Throws a Refusal while the gate is closed or shut.
  Ticket admit();
  // Admits no more requests, and waits for those that are running. Returns false if some still are.
  bool close(std::chrono::milliseconds timeout);
  void open();
  bool is_closed() const;
  // Like close(), but for good: open() doesn't undo it.
  void shut(std::chrono::milliseconds timeout);
  bool is_shut() const;

 private:
  struct Shared {
    std::mutex mutex;
    std::condition_variable ended;
    std::size_t tickets = 0;
    bool is_closed = false;
    bool is_shut = false;
  };

  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace syncline::service
