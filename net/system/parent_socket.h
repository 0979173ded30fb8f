// Keeps a socket from the children of this process.
#pragma once

#include <uv.h>

namespace syncline::os {

// While this object lives, a forked child closes its copy of the socket. So the socket's port is free once
// the parent has closed it, or has died. Any thread may create and destroy one.
class ParentSocket {
 public:
  explicit ParentSocket(const uv_tcp_t& socket);
  ~ParentSocket();
  ParentSocket(const ParentSocket&) = delete;
  ParentSocket& operator=(const ParentSocket&) = delete;
};

}  // namespace syncline::os
