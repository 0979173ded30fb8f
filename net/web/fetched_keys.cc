#include "net/web/fetched_keys.h"

#include <fmt/format.h>

#include <utility>

#include "net/crypto/pem_text.h"
#include "net/system/system.h"
#include "net/text/printable.h"
#include "net/text/saved_text.h"
#include "net/tls/tls_context.h"

namespace syncline {
namespace {

// The name depends on the URL, so that the keys of a former provider never serve a new one.
std::string file_for_keys(const std::string& folder, const std::string& url) {
  return folder.empty() ? "" : fmt::format("{}/jwt-keys-{}.json", folder, hash_of_token(url).substr(0, 32));
}

}  // namespace

Result<std::unique_ptr<KeySource>> FetchedKeys::open_url(const JwtProvider& provider,
                                                         const KeyFetching& fetching) {
  const auto url = parse_web_url(provider.keys);
  if (!url) return failure(Errc::invalid_argument, "the URL of the keys for JWTs " + url.error().detail);
  DownloadRequest request{.url = *url,
                          .timeout = fetching.timeout,
                          .bytes_max = KeySet::bytes_max,
                          .resolve_timeout = fetching.resolve_timeout};
  if (!can_download())
    return failure(Errc::invalid_argument,
                   "a URL of keys for JWTs needs libcurl: install it, or name a file with the keys");
  if (url->server.is_encrypted && !provider.authority.empty()) {
    // Refuses a wrong file now, and not at each download.
    auto pem = TlsContext::read_for_urls({.authority = provider.authority}, {}).and_then([&](const auto&) {
      return read_pem("authority", provider.authority);
    });
    if (!pem) return tl::unexpected(std::move(pem.error()));
    request.authority_pem = std::move(*pem);
  }
  if (!fetching.proxy.empty()) {
    auto proxy = parse_proxy(fetching.proxy);
    if (!proxy) return tl::unexpected(std::move(proxy.error()));
    if (url->server.is_encrypted) request.proxy = std::move(*proxy);
  }
  return std::unique_ptr<KeySource>(std::make_unique<FetchedKeys>(provider, fetching, std::move(request)));
}

FetchedKeys::FetchedKeys(const JwtProvider& provider, const KeyFetching& fetching, DownloadRequest request)
    : KeySource(provider.keys.substr(0, provider.keys.find('?')), provider.algorithms),
      request_(std::move(request)),
      kept_file_(file_for_keys(fetching.folder, provider.keys)),
      schedule_(fetching) {
  if (kept_file_.empty()) return;
  if (auto kept = usable_keys_in(read_saved("the key set", kept_file_))) use(std::move(*kept));
  take_news();  // The kept keys are no change.
}

FetchedKeys::~FetchedKeys() {
  {
    const std::lock_guard lock(scheduling_);
    stops_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

Result<void> FetchedKeys::start() {
  auto thread = os::Thread::start("sl-keys", [this] { run(); });
  if (!thread) return failure(Errc::network, thread.error().detail);
  thread_ = std::move(*thread);
  return {};
}

void FetchedKeys::wait(std::chrono::steady_clock::time_point until) {
  if (keys()->size() > 0) return;
  std::unique_lock lock(scheduling_);
  changed_.wait_until(lock, until, [this] { return has_tried_; });
}

void FetchedKeys::fetch_soon() {
  const std::lock_guard lock(scheduling_);
  schedule_.want();
  changed_.notify_all();
}

void FetchedKeys::run() {
  using std::chrono::steady_clock;
  std::unique_lock lock(scheduling_);
  while (!stops_) {
    if (steady_clock::now() < schedule_.due()) {
      changed_.wait_until(lock, schedule_.due());
      continue;
    }
    schedule_.handle_begun(steady_clock::now());
    lock.unlock();
    const bool is_good = fetch();
    lock.lock();
    schedule_.handle_ended(steady_clock::now(), is_good);
    has_tried_ = true;
    changed_.notify_all();
  }
}

bool FetchedKeys::fetch() {
  const auto text = download(request_, stops_);
  auto set = usable_keys_in(text);
  if (!set) {
    fail(printable(set.error().detail));
    return false;
  }
  use(std::move(*set), keep(*text));
  return true;
}

Result<KeySet> FetchedKeys::usable_keys_in(const Result<std::string>& text) const {
  auto set = text.and_then(KeySet::parse);
  if (!set) return failure(set.error().code, fmt::format("{} gives no keys: {}", name(), set.error().detail));
  if (auto lack = lack_in(*set)) return failure(Errc::invalid_argument, std::move(*lack));
  return set;
}

std::string FetchedKeys::keep(const std::string& text) const {
  if (kept_file_.empty() || read_saved("the key set", kept_file_).value_or("") == text) return {};
  const auto saved = os::replace_file(kept_file_, text);
  if (saved) return {};
  return fmt::format("the keys of {} can't be kept for a restart in {}: {}", name(), kept_file_,
                     saved.error());
}

}  // namespace syncline
