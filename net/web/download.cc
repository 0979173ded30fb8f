#include "net/web/download.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "net/tcp/dial.h"
#include "net/tls/web_tls.h"
#include "net/web/http_answer.h"

namespace syncline {
namespace {

class RunningDownload final : private Socket::User {
 public:
  // Each address gets only a part of the time, so that a dead one leaves some for the next.
  RunningDownload(uv_loop_t* loop, const DownloadRequest& request, const std::atomic<bool>& is_cancelled)
      : request_(request),
        is_cancelled_(is_cancelled),
        timer_(make_timer(loop, this)),
        dial_(
            loop, request.proxy ? request.proxy->address : request.url.server.address,
            {.resolving = request.resolve_timeout, .connecting = request.timeout / 2}, request.tls != nullptr,
            [this](Dial::Outcome made) { handle_dialled(std::move(made)); },
            [this](DialOrder& order) { return handle_resolved(order.preferred); }) {
    start_timer<&RunningDownload::handle_timer>(timer_, check_interval, check_interval);
  }

  const std::optional<Result<std::string>>& result() const { return result_; }

 private:
  // Goes down this list, and skips what it doesn't need.
  enum class Step { asking_proxy, shaking, reading };
  static constexpr std::chrono::milliseconds check_interval{50};

  void handle_timer() {
    if (is_cancelled_) fail({Errc::closed, "stopped"});
    if (begun_ && std::chrono::steady_clock::now() - *begun_ >= request_.timeout)
      fail({Errc::timeout, fmt::format("no whole answer came within {} ms", request_.timeout.count())});
  }

  bool handle_resolved(std::vector<sockaddr_storage>& addresses) {
    begun_ = std::chrono::steady_clock::now();
    const auto skipped = static_cast<std::ptrdiff_t>(request_.turn % addresses.size());
    std::rotate(addresses.begin(), addresses.begin() + skipped, addresses.end());
    return true;
  }

  void handle_dialled(Dial::Outcome connected) {
    if (!connected) return fail(connected.error());
    if (!begun_) begun_ = std::chrono::steady_clock::now();
    socket_.emplace(std::move(connected->handle));
    if (const auto started = socket_->start(*this); !started) return fail(started.error());
    request_.proxy ? write(request_.proxy->request_for(request_.url.server.address)) : reach_server();
  }

  void reach_server() {
    answer_ = HttpAnswer(request_.bytes_max);
    if (!request_.tls) return ask();
    step_ = Step::shaking;
    tls_ = std::make_unique<WebTls>(*request_.tls, request_.url.server.address, "the server");
    handle_bytes({});
  }

  void ask() {
    step_ = Step::reading;
    const std::string text = fmt::format(
        "GET {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: syncline\r\nAccept: application/json, */*\r\n"
        "Accept-Encoding: identity\r\nConnection: close\r\n\r\n",
        request_.url.target, request_.url.server.host());
    tls_ ? tls_->send(text) : write(text);
  }

  std::span<char> read_buffer() override { return buffer_; }
  void handle_written() override {}

  void handle_bytes(std::string_view bytes) override {
    if (!tls_) return take(bytes);
    std::string plain;
    const Result<void> decrypted = tls_->receive(bytes, plain);
    if (decrypted && step_ == Step::shaking && tls_->is_open()) ask();
    take(plain);
    decrypted ? write(tls_->take_output()) : handle_end(decrypted.error());
  }

  void handle_end(const Error& reason) override {
    if (reason.code == Errc::closed) answer_.handle_closed();
    take({});
    fail(reason);
  }

  void take(std::string_view plain) {
    if (result_) return;
    if (const auto taken = answer_.receive(plain); !taken) return fail(taken.error());
    if (!answer_.is_whole()) return;
    if (step_ == Step::asking_proxy) return reach_server();
    result_.emplace(answer_.body());
  }

  void write(std::string bytes) {
    if (result_ || bytes.empty()) return;
    if (const auto written = socket_->write({std::move(bytes)}); !written) fail(written.error());
  }

  // Does nothing once there is a result.
  void fail(Error error) {
    if (request_.proxy && step_ == Step::asking_proxy) error.detail += " (at the proxy)";
    if (!result_) result_.emplace(tl::unexpected(std::move(error)));
  }

  const DownloadRequest& request_;
  const std::atomic<bool>& is_cancelled_;
  std::optional<std::chrono::steady_clock::time_point> begun_;  // Nothing while the dial has the only limit.
  Step step_ = Step::asking_proxy;
  HttpAnswer answer_{0};
  std::optional<Result<std::string>> result_;
  std::array<char, 4096> buffer_{};
  std::unique_ptr<WebTls> tls_;
  std::optional<Socket> socket_;
  Handle<uv_timer_t> timer_;
  Dial dial_;
};

}  // namespace

Result<std::string> download(const DownloadRequest& request, const std::atomic<bool>& is_cancelled) {
  const auto loop = std::make_unique<uv_loop_t>();
  if (const int status = uv_loop_init(loop.get()); status != 0)
    return tl::unexpected(uv_failure(status, "making a loop"));
  auto running = std::make_unique<RunningDownload>(loop.get(), request, is_cancelled);
  while (!running->result()) uv_run(loop.get(), UV_RUN_ONCE);
  Result<std::string> result = *running->result();
  running.reset();
  close_loop(loop.get());
  return result;
}

}  // namespace syncline
