// HTTP requests by libcurl, for the systems that speak HTTP.
//
// Internal to bridges/ and the command line of service/.
#pragma once

#include <curl/curl.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "bridges/http_environment.h"
#include "bridges/openssl_at_exit.h"
#include "bridges/secrets.h"
#include "crdt/error.h"
#include "store/system/thread.h"

namespace syncline::bridges {

// Files for a connection. Those for `https` are in PEM format. Empty names choose the defaults of the system.
struct HttpFiles {
  std::string authority;      // Certificates of the authorities that may have signed the server's.
  std::string certificate;    // The client's, if the server wants one.
  std::string key;            // The private key of `certificate`.
  std::string socket;         // A Unix socket to connect to, instead of the host in the address.
  std::string authority_pem;  // The text of the authorities' certificates, instead of a file.
};

// Returns a path for an address: each byte that has a meaning there is written as %XX.
inline std::string escaped_path(std::string_view path) {
  std::string escaped;
  for (const char c : path) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                          std::string_view("-._~/").find(c) != std::string_view::npos;
    if (is_plain) {
      escaped += c;
    } else {
      escaped += {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]};
    }
  }
  return escaped;
}

// One connection at a time. Only one thread may use it.
class Http {
 public:
  enum class Method { get, post, put, remove, head };
  // A body that isn't in memory.
  struct Source {
    // Copies bytes from an offset on, and returns their number: 0 at the end, and nothing to give up.
    std::function<std::optional<std::size_t>(std::uint64_t offset, std::span<char> out)> read;
    std::optional<std::uint64_t> size;  // Without it, the body is read only once, and sent in chunks.
  };
  // For version 4 of Amazon's signatures.
  struct Signer {
    std::string scope;  // Such as "aws:amz:us-east-1:s3".
    std::string id, secret;
  };
  struct Request {
    Method method = Method::get;
    std::string url;
    std::string body;
    std::string header;                    // One more line, such as "X-Token: 1", or nothing.
    std::chrono::milliseconds timeout{0};  // For the whole answer.
    std::vector<std::string> more_headers{};
    Source source{};  // If set, it takes the place of `body`.
    Signer signer{};
  };
  enum class End {
    complete,
    timeout,  // The server was still connected.
    refused,  // `take` returned false.
  };
  struct Answer {
    End end = End::complete;
    long status = 0;
    bool is_new_connection = false;  // If not, the same process answered as last time.
    bool may_be_repeated = false;    // Whether the request may also have left over a connection that broke.
  };

  // Requests end early once `stopping` returns true.
  Http(HttpFiles files, std::function<bool()> stopping)
      : files_(std::move(files)), stopping_(std::move(stopping)) {
    static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
    (void)initialised;
    easy_.reset(curl_easy_init());
    multi_.reset(curl_multi_init());
  }

  // Gives the answer to `take` as it comes, and `header` each line of the header. Fails with `no_peer` if the
  // server can't be reached, so that it never got the request. Fails with `network` if the connection broke,
  // and with `closed` if the request was stopped. Errors have no credentials of the address.
  Result<Answer> send(
      const Request& request, absl::FunctionRef<bool(std::string_view)> take,
      absl::FunctionRef<void(std::string_view)> header = [](std::string_view) {}) {
    Receiver receiver{take, header};
    CURL* const easy = easy_.get();
    curl_easy_reset(easy);
    curl_easy_setopt(easy, CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout.count()));
    set_method(request);
    Sender sender{request.source};
    if (request.source.read) set_source(sender);
    if (!request.signer.scope.empty()) set_signer(request.signer);
    std::unique_ptr<curl_slist, FreeList> headers(
        request.header.empty() ? nullptr : curl_slist_append(nullptr, request.header.c_str()));
    for (const std::string& line : request.more_headers)
      headers.reset(curl_slist_append(headers.release(), line.c_str()));
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, Receiver::on_data);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &receiver);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, Receiver::on_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, &receiver);
#if LIBCURL_VERSION_NUM >= 0x075000
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, Receiver::on_start);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, &receiver);
#endif
    bypass_proxy_for_loopback(easy, request.url);
    const bool names_authority = !files_.authority.empty() || !files_.authority_pem.empty();
    if (!names_authority) {
      authorities_.apply(easy);
    } else {
      // Otherwise libcurl would still trust the system's folder of authorities.
      curl_easy_setopt(easy, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (!files_.authority.empty()) curl_easy_setopt(easy, CURLOPT_CAINFO, files_.authority.c_str());
    if (!files_.authority_pem.empty()) {
      curl_blob blob{files_.authority_pem.data(), files_.authority_pem.size(), CURL_BLOB_COPY};
      curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &blob);
    }
    if (!files_.certificate.empty()) curl_easy_setopt(easy, CURLOPT_SSLCERT, files_.certificate.c_str());
    if (!files_.socket.empty()) curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, files_.socket.c_str());
    if (!files_.key.empty()) curl_easy_setopt(easy, CURLOPT_SSLKEY, files_.key.c_str());

    curl_multi_add_handle(multi_.get(), easy);
    const CURLcode code = perform();
    curl_multi_remove_handle(multi_.get(), easy);
    if (!names_authority && authorities_.give_up_file(code)) return send(request, take, header);

    Answer answer;
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &answer.status);
    long connections = 0;
    curl_easy_getinfo(easy, CURLINFO_NUM_CONNECTS, &connections);
    answer.is_new_connection = connections > 0;
    answer.may_be_repeated = answer.is_new_connection && receiver.starts != 1;
    if (receiver.refused) answer.end = End::refused;
    if (code == CURLE_OPERATION_TIMEDOUT && answer.status != 0) answer.end = End::timeout;
    if (code == CURLE_OK || answer.end != End::complete) return answer;
    if (stopping_()) return failure(Errc::closed, "the bridge stops");
    if (code == CURLE_OPERATION_TIMEDOUT && is_still_resolving(receiver)) {
      resolve_patiently(request.url);
      return failure(Errc::no_peer, shown_address(request.url) + ": the name wasn't resolved in time");
    }
    // If an open connection breaks, libcurl sends the request again over a new one. So it may have left
    // although the server can't be reached now.
    long sent_bytes = 0;
    curl_easy_getinfo(easy, CURLINFO_REQUEST_SIZE, &sent_bytes);
    const bool is_unreachable =
        sent_bytes == 0 && (code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST);
    const std::string remarks = names_authority ? "" : authorities_.handle_failure(code);
    return failure(is_unreachable ? Errc::no_peer : Errc::network,
                   shown_address(request.url) + ": " + curl_easy_strerror(code) + remarks);
  }

 private:
  struct Receiver {
    absl::FunctionRef<bool(std::string_view)> take;
    absl::FunctionRef<void(std::string_view)> header;
    bool refused = false;
    int starts = 0;  // How often libcurl began to send the request. Before 7.80, it doesn't tell.

    static int on_start(void* self, char*, char*, int, int) {
      ++static_cast<Receiver*>(self)->starts;
      return 0;
    }
    static std::size_t on_data(char* data, std::size_t, std::size_t size, void* self) {
      auto& receiver = *static_cast<Receiver*>(self);
      receiver.refused = !receiver.take({data, size});
      return receiver.refused ? 0 : size;
    }
    static std::size_t on_header(char* data, std::size_t, std::size_t size, void* self) {
      static_cast<Receiver*>(self)->header({data, size});
      return size;
    }
  };
  struct Sender {
    const Source& source;
    std::uint64_t offset = 0;

    static std::size_t on_read(char* data, std::size_t, std::size_t size, void* self) {
      auto& sender = *static_cast<Sender*>(self);
      const std::optional<std::size_t> count = sender.source.read(sender.offset, {data, size});
      sender.offset += count.value_or(0);
      return count.value_or(CURL_READFUNC_ABORT);
    }
    // libcurl begins again if a connection that it has reused turns out to be closed.
    static int on_seek(void* self, curl_off_t offset, int) {
      auto& sender = *static_cast<Sender*>(self);
      sender.offset = static_cast<std::uint64_t>(offset);
      return sender.source.size ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL;
    }
  };
  struct FreeList {
    void operator()(curl_slist* list) const { curl_slist_free_all(list); }
  };
  struct FreeEasy {
    void operator()(CURL* handle) const { curl_easy_cleanup(handle); }
  };
  struct FreeMulti {
    void operator()(CURLM* handle) const { curl_multi_cleanup(handle); }
  };

  void set_method(const Request& request) {
    CURL* const easy = easy_.get();
    if (request.method == Method::remove) curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, "DELETE");
    if (request.method == Method::put) curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, "PUT");
    if (request.method == Method::head) curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    if (request.method == Method::post && request.source.read)
      curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, "POST");
    if ((request.method != Method::post && request.method != Method::put) || request.source.read) return;
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request.body.data());
  }

  void set_source(Sender& sender) {
    CURL* const easy = easy_.get();
    curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    if (sender.source.size)
      curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(*sender.source.size));
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, Sender::on_read);
    curl_easy_setopt(easy, CURLOPT_READDATA, &sender);
    curl_easy_setopt(easy, CURLOPT_SEEKFUNCTION, Sender::on_seek);
    curl_easy_setopt(easy, CURLOPT_SEEKDATA, &sender);
  }

  void set_signer(const Signer& signer) {
    curl_easy_setopt(easy_.get(), CURLOPT_AWS_SIGV4, signer.scope.c_str());
    curl_easy_setopt(easy_.get(), CURLOPT_USERNAME, signer.id.c_str());
    curl_easy_setopt(easy_.get(), CURLOPT_PASSWORD, signer.secret.c_str());
  }

  bool is_still_resolving(const Receiver& receiver) const {
    curl_off_t resolved_after = 0;
    long sent_bytes = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_NAMELOOKUP_TIME_T, &resolved_after);
    curl_easy_getinfo(easy_.get(), CURLINFO_REQUEST_SIZE, &sent_bytes);
    return resolved_after == 0 && sent_bytes == 0 && receiver.starts == 0 && files_.socket.empty();
  }

  // libcurl counts a lookup as a part of the request, and discards a late answer. So with a silent name
  // server, all requests would fail alike. This puts the name into libcurl's cache for the next one, and
  // opens no socket.
  void resolve_patiently(const std::string& url) {
    constexpr long resolve_timeout_ms = 35'000;
    const curl_opensocket_callback refuse = [](void*, curlsocktype, curl_sockaddr*) -> curl_socket_t {
      return CURL_SOCKET_BAD;
    };
    CURL* const easy = easy_.get();
    curl_easy_reset(easy);
    curl_easy_setopt(easy, CURLOPT_URL, url.c_str());
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, resolve_timeout_ms);
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, refuse);
    curl_multi_add_handle(multi_.get(), easy);
    perform();
    curl_multi_remove_handle(multi_.get(), easy);
  }

  // Waits for the end of the request. Looks ten times a second whether it must stop.
  CURLcode perform() {
    for (int running = 1; running > 0 && !stopping_();) {
      // curl starts a thread for each name that it resolves.
      os::with_signals_blocked([&] { curl_multi_perform(multi_.get(), &running); });
      if (running > 0) curl_multi_poll(multi_.get(), nullptr, 0, 100, nullptr);
    }
    int left = 0;
    const CURLMsg* const message = curl_multi_info_read(multi_.get(), &left);
    return message != nullptr ? message->data.result : CURLE_ABORTED_BY_CALLBACK;
  }

  HttpFiles files_;
  DefaultAuthorities authorities_;
  std::function<bool()> stopping_;
  std::unique_ptr<CURL, FreeEasy> easy_;
  std::unique_ptr<CURLM, FreeMulti> multi_;  // Ends first.
};

}  // namespace syncline::bridges
