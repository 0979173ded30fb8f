// Gets one small file from a web server.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "net/names/web_address.h"

namespace syncline {

class TlsContext;

struct DownloadRequest {
  WebUrl url;
  std::chrono::milliseconds timeout{0};  // For all steps after the lookup together.
  std::size_t bytes_max = 0;
  std::shared_ptr<const TlsContext> tls{};  // From TlsContext::read_for_urls(). Null for http://.
  std::optional<HttpProxy> proxy{};
  std::chrono::milliseconds resolve_timeout{0};
  std::size_t turn = 0;  // Skips so many addresses at first, to get past a server that hangs.
};

// Waits for the body, and returns it. Follows no redirect, and sends nothing off this machine without TLS.
// Fails soon after `is_cancelled` becomes true. The calling thread must block SIGPIPE.
Result<std::string> download(const DownloadRequest& request, const std::atomic<bool>& is_cancelled);

}  // namespace syncline
