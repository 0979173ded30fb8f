// Corrects what libcurl takes from the machine: its proxy and its certificate authorities.
//
// Internal to bridges/http.h.
#pragma once

#include <curl/curl.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>

#include "store/system/authority_bundle.h"

namespace syncline::bridges {

// Returns whether a request to this URL is unencrypted, and meant for this machine.
inline bool is_plain_loopback(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_GUESS_SCHEME) != CURLUE_OK) return false;
  const auto part = [&](CURLUPart which) {
    char* found = nullptr;
    curl_url_get(parsed.get(), which, &found, 0);
    std::string text = found == nullptr ? "" : found;
    curl_free(found);
    for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return text;
  };
  if (part(CURLUPART_SCHEME) != "http") return false;
  const std::string host = part(CURLUPART_HOST);
  if (host.find_first_not_of("0123456789.") == std::string::npos)
    return host.starts_with("127.") || host == "0.0.0.0";
  return host == "localhost" || host.ends_with(".localhost") || host == "[::1]" || host == "[::]";
}

// Returns whether the environment gives libcurl an HTTP proxy for `http://`. Such a proxy reads the request.
inline bool has_http_proxy() {
  for (const char* const name : {"http_proxy", "all_proxy", "ALL_PROXY"})
    if (const char* const proxy = std::getenv(name); proxy != nullptr && *proxy != '\0')
      return !curl_strnequal(proxy, "socks", 5) ||
             std::string_view(proxy).find("://") == std::string_view::npos;
  return false;
}

// Keeps the credentials for a server on this machine from an HTTP proxy. A SOCKS proxy still counts, because
// it is the usual tunnel to the loopback of another machine.
inline void bypass_proxy_for_loopback(CURL* easy, const std::string& url) {
  if (has_http_proxy() && is_plain_loopback(url)) curl_easy_setopt(easy, CURLOPT_PROXY, "");
}

// Finds the system's file of authorities if libcurl was built for another distribution. Call it on a handle
// that names no file yet.
inline void find_system_authorities([[maybe_unused]] CURL* easy) {
#if LIBCURL_VERSION_NUM >= 0x075400
  char* built_in = nullptr;
  std::error_code error;
  curl_easy_getinfo(easy, CURLINFO_CAINFO, &built_in);
  if (built_in == nullptr || std::filesystem::exists(built_in, error)) return;
  const char* const chosen = std::getenv("SSL_CERT_FILE");
  curl_easy_setopt(easy, CURLOPT_CAINFO,
                   chosen != nullptr && *chosen != '\0' ? chosen : os::authority_bundle());
#endif
}

// Beside a named authority, libcurl trusts a folder with those of the system. SSL_CERT_DIR names another
// folder, or none if it is empty.
inline void choose_other_authorities(CURL* easy) {
  if (const char* const folder = std::getenv("SSL_CERT_DIR"))
    curl_easy_setopt(easy, CURLOPT_CAPATH, *folder == '\0' ? nullptr : folder);
}

}  // namespace syncline::bridges
