// Gets one small file from a web server, with the system's libcurl.
//
// The library loads libcurl when it first needs it. So devices, the packages for other languages and the
// ports neither link nor bundle libcurl, with its two dozen dependencies.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "net/names/web_address.h"

namespace syncline {

struct DownloadRequest {
  WebUrl url;
  std::chrono::milliseconds timeout{0};  // For all steps after the lookup together.
  std::size_t bytes_max = 0;
  std::string authority_pem{};  // Empty for the system's authorities.
  std::optional<HttpProxy> proxy{};
  std::chrono::milliseconds resolve_timeout{0};
};

// Returns whether this machine has libcurl.
bool can_download();

// Waits for the body, and returns it. Follows no redirect, and sends nothing off this machine without TLS.
// Notices `is_cancelled` and the timeouts within a second. Needs can_download(), and a thread that blocks
// SIGPIPE.
Result<std::string> download(const DownloadRequest& request, const std::atomic<bool>& is_cancelled);

}  // namespace syncline
