// Corrects what libcurl takes from the machine: its proxy and its certificate authorities.
//
// Internal to the bridges and the daemon.
#pragma once

#include <curl/curl.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "bridges/plaintext.h"
#include "store/system/authority_bundle.h"

namespace syncline::bridges {

// Returns whether a request to this URL is unencrypted, and meant for this machine.
inline bool is_plain_loopback(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_GUESS_SCHEME) != CURLUE_OK) return false;
  const auto part = [&](CURLUPart which) {
    char* found = nullptr;
    curl_url_get(parsed.get(), which, &found, 0);
    const std::string text = found == nullptr ? "" : found;
    curl_free(found);
    return in_lower_case(text);
  };
  return part(CURLUPART_SCHEME) == "http" && is_loopback_host(part(CURLUPART_HOST));
}

// Returns whether a request to this URL would cross a network unencrypted.
inline bool is_plain_and_remote(const std::string& url) {
  return url.starts_with("http://") && !is_plain_loopback(url);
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

// The authorities for requests that name none. As in curl's own tool, SSL_CERT_FILE replaces the system's
// file of authorities, and SSL_CERT_DIR replaces its folder. A variable that is empty or unusable changes
// nothing, so that it can't break requests to public servers.
class DefaultAuthorities {
 public:
  // Sets the authorities for the next request. The handle must name none yet.
  void apply(CURL* easy) const {
    if (const std::string file = variable("SSL_CERT_FILE"); !file.empty() && file != unusable_file_) {
      curl_easy_setopt(easy, CURLOPT_CAINFO, file.c_str());
    } else {
      find_system_file(easy);
    }
    if (const std::string folders = variable("SSL_CERT_DIR"); has_readable_folder(folders))
      curl_easy_setopt(easy, CURLOPT_CAPATH, folders.c_str());
  }

  // Returns true if the request failed because libcurl couldn't load SSL_CERT_FILE. Nothing was sent then,
  // and apply() leaves the file out from now on.
  bool give_up_file(CURLcode outcome) {
    const std::string file = variable("SSL_CERT_FILE");
    if (outcome != CURLE_SSL_CACERT_BADFILE || file.empty() || file == unusable_file_) return false;
    unusable_file_ = file;
    return true;
  }

  // Returns what to add to the message of a request that failed. If the server wasn't trusted, that names the
  // unusable variables. The next request then tries the file again, because it may have been repaired.
  std::string handle_failure(CURLcode outcome) {
    if (outcome != CURLE_PEER_FAILED_VERIFICATION && outcome != CURLE_SSL_CACERT_BADFILE) return {};
    std::string remarks;
    if (const std::string file = std::exchange(unusable_file_, {}); !file.empty())
      remarks += "; SSL_CERT_FILE names " + file + ", which is no readable PEM file: correct or unset it";
    if (const std::string folders = variable("SSL_CERT_DIR");
        !folders.empty() && !has_readable_folder(folders))
      remarks += "; SSL_CERT_DIR names " + folders + ", which is no readable folder: correct or unset it";
    return remarks;
  }

 private:
  static std::string variable(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? "" : value;
  }

  // Colons separate the folders. OpenSSL opens their files by name, so it needn't list them.
  static bool has_readable_folder(std::string_view folders) {
    while (!folders.empty()) {
      const std::string_view folder = folders.substr(0, folders.find(':'));
      std::error_code error;
      if (!folder.empty() && std::filesystem::is_directory(std::filesystem::path(folder) / ".", error))
        return true;
      folders.remove_prefix(std::min(folder.size() + 1, folders.size()));
    }
    return false;
  }

  // Finds the system's file of authorities if libcurl was built for another distribution.
  static void find_system_file([[maybe_unused]] CURL* easy) {
#if LIBCURL_VERSION_NUM >= 0x075400
    char* built_in = nullptr;
    std::error_code error;
    curl_easy_getinfo(easy, CURLINFO_CAINFO, &built_in);
    if (built_in != nullptr && !std::filesystem::exists(built_in, error))
      curl_easy_setopt(easy, CURLOPT_CAINFO, os::authority_bundle());
#endif
  }

  std::string unusable_file_;  // The value of SSL_CERT_FILE that libcurl couldn't load, or empty.
};

}  // namespace syncline::bridges
