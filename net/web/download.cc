#include "net/web/download.h"

#include <fmt/format.h>
#include <uv.h>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <utility>

#include "net/system/system.h"
#include "store/system/authority_bundle.h"

namespace syncline {
namespace {

// The part of <curl/curl.h> that a download needs. The ports lack that header, and its numbers never change.
struct Libcurl {
  enum Option {
    sslversion = 32,
    noprogress = 43,
    nosignal = 99,
    dns_shuffle_addresses = 275,
    quick_exit = 322,
    writedata = 10001,
    url = 10002,
    proxy = 10004,
    errorbuffer = 10010,
    useragent = 10018,
    xferinfodata = 10057,
    cainfo = 10065,
    capath = 10097,
    sockoptdata = 10149,
    proxyusername = 10175,
    proxypassword = 10176,
    noproxy = 10177,
    writefunction = 20011,
    sockoptfunction = 20148,
    xferinfofunction = 20219,
    cainfo_blob = 40309
  };
  struct Blob {
    const void* data;
    std::size_t size;
    unsigned flags;
  };
  static constexpr long global_default = 3;
  static constexpr long tls_1_2 = 6;
  static constexpr int response_code = 0x200002;
  static constexpr int peer_failed_verification = 60;

  int (*global_init)(long);
  void* (*init)();
  int (*setopt)(void*, int, ...);
  int (*perform)(void*);
  int (*getinfo)(void*, int, ...);
  void (*cleanup)(void*);
  const char* (*strerror)(int);
};

std::optional<Libcurl> load_libcurl() {
  // The empty name is the program itself. The daemon's archive has libcurl under a name of its own.
  for (const char* const file :
       {"", "libcurl.so.4", "/usr/lib/libcurl.4.dylib", "libcurl.so", "libcurl.dll"}) {
    uv_lib_t library{};
    const auto find = [&library]<class Function>(const char* name, Function*& function) {
      void* found = nullptr;
      uv_dlsym(&library, name, &found);
      function = reinterpret_cast<Function*>(found);
      return found != nullptr;
    };
    Libcurl curl{};
    if (uv_dlopen(file, &library) == 0 && find("curl_global_init", curl.global_init) &&
        find("curl_easy_init", curl.init) && find("curl_easy_setopt", curl.setopt) &&
        find("curl_easy_perform", curl.perform) && find("curl_easy_getinfo", curl.getinfo) &&
        find("curl_easy_cleanup", curl.cleanup) && find("curl_easy_strerror", curl.strerror) &&
        curl.global_init(Libcurl::global_default) == 0)
      return curl;
    uv_dlclose(&library);
  }
  return std::nullopt;
}

const std::optional<Libcurl>& libcurl() {
  static const std::optional<Libcurl> loaded = load_libcurl();
  return loaded;
}

// Unlike OpenSSL, libcurl ignores these variables. A bundled copy also expects the files of Debian.
void name_system_authorities(const Libcurl& curl, void* easy) {
  const char* file = std::getenv("SSL_CERT_FILE");
  if (file == nullptr || !os::read_until_end(file, 0)) file = os::authority_bundle();
  if (file != nullptr) curl.setopt(easy, Libcurl::cainfo, file);
  if (const char* const folder = std::getenv("SSL_CERT_DIR"); folder != nullptr && *folder != '\0')
    curl.setopt(easy, Libcurl::capath, folder);
}

struct RunningDownload {
  using Clock = std::chrono::steady_clock;

  static std::size_t handle_bytes(char* data, std::size_t, std::size_t size, void* self) {
    auto& running = *static_cast<RunningDownload*>(self);
    running.body.append(data, size);
    return running.body.size() > running.request.bytes_max ? 0 : size;
  }
  static int handle_socket(void* self, uv_os_sock_t, int) {
    auto& running = *static_cast<RunningDownload*>(self);
    if (!std::exchange(running.is_resolved, true)) running.deadline = Clock::now() + running.request.timeout;
    return 0;
  }
  static int must_stop(void* self, std::int64_t, std::int64_t, std::int64_t, std::int64_t) {
    const auto& running = *static_cast<RunningDownload*>(self);
    return running.is_cancelled || Clock::now() >= running.deadline ? 1 : 0;
  }

  const DownloadRequest& request;
  const std::atomic<bool>& is_cancelled;
  Clock::time_point deadline = Clock::now() + request.resolve_timeout;
  bool is_resolved = false;
  std::string body{};
  std::array<char, 256> error{};
};

// Returns false if libcurl lacks an option on which the safety of the download rests.
bool prepare_download(const Libcurl& curl, void* easy, RunningDownload& running) {
  const DownloadRequest& request = running.request;
  const auto set = [&](Libcurl::Option option, auto value) { return curl.setopt(easy, option, value) == 0; };
  const HubUrl& server = request.url.server;
  set(Libcurl::url,
      ((server.is_encrypted ? "https://" : "http://") + server.host() + request.url.target).c_str());
  set(Libcurl::useragent, "syncline");
  set(Libcurl::errorbuffer, running.error.data());
  set(Libcurl::nosignal, 1L);
  set(Libcurl::quick_exit, 1L);             // A stop doesn't wait for a lookup.
  set(Libcurl::dns_shuffle_addresses, 1L);  // A later download gets past a server that hangs.
  for (const auto option : {Libcurl::writedata, Libcurl::sockoptdata, Libcurl::xferinfodata})
    set(option, &running);
  set(Libcurl::writefunction, RunningDownload::handle_bytes);
  set(Libcurl::sockoptfunction, RunningDownload::handle_socket);
  set(Libcurl::xferinfofunction, RunningDownload::must_stop);
  set(Libcurl::noprogress, 0L);
  // These two override the proxies of the environment.
  set(Libcurl::proxy, request.proxy ? to_string(request.proxy->address).c_str() : "");
  set(Libcurl::noproxy, "");
  if (request.proxy && !request.proxy->credentials.empty()) {
    const std::string& both = request.proxy->credentials;
    set(Libcurl::proxyusername, both.substr(0, both.find(':')).c_str());
    set(Libcurl::proxypassword, both.substr(both.find(':') + 1).c_str());
  }
  set(Libcurl::sslversion, Libcurl::tls_1_2);
  if (request.authority_pem.empty()) {
    name_system_authorities(curl, easy);
    return true;
  }
  set(Libcurl::capath,
      static_cast<const char*>(nullptr));  // Otherwise the system's folder would still count.
  Libcurl::Blob authority{request.authority_pem.data(), request.authority_pem.size(), 0};
  return set(Libcurl::cainfo_blob, &authority);
}

}  // namespace

bool can_download() { return libcurl().has_value(); }

Result<std::string> download(const DownloadRequest& request, const std::atomic<bool>& is_cancelled) {
  SYNCLINE_ASSERT(can_download());
  const Libcurl& curl = *libcurl();
  RunningDownload running{request, is_cancelled};
  const std::unique_ptr<void, void (*)(void*)> easy(curl.init(), curl.cleanup);
  if (!easy) return failure(Errc::limit, "libcurl can't begin a request");
  if (!prepare_download(curl, easy.get(), running))
    return failure(Errc::unsupported,
                   "this libcurl can't take an authority: install 7.77 or later, for OpenSSL");
  const int outcome = curl.perform(easy.get());
  long status = 0;
  curl.getinfo(easy.get(), Libcurl::response_code, &status);
  if (is_cancelled) return failure(Errc::closed, "stopped");
  if (status > 200 || (outcome == 0 && status != 200))
    return failure(Errc::network, fmt::format("the answer is HTTP {}{}", status,
                                              status / 100 == 3 ? ", so use the URL that it leads to" : ""));
  if (outcome == 0) return std::move(running.body);
  if (running.body.size() > request.bytes_max)
    return failure(Errc::limit, fmt::format("the answer has more than {} bytes", request.bytes_max));
  if (RunningDownload::Clock::now() >= running.deadline)
    return failure(Errc::timeout, running.is_resolved ? fmt::format("no whole answer came within {} ms",
                                                                    request.timeout.count())
                                                      : fmt::format("the name wasn't resolved within {} ms",
                                                                    request.resolve_timeout.count()));
  if (outcome == Libcurl::peer_failed_verification)
    return failure(Errc::network,
                   fmt::format("the server's certificate isn't valid: {}", running.error.data()));
  // Other details have the time that has passed, so each retry would be a new trouble in the log.
  return failure(Errc::network,
                 fmt::format("{}{}", curl.strerror(outcome), request.proxy ? " (through the proxy)" : ""));
}

}  // namespace syncline
