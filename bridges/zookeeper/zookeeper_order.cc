#include "bridges/zookeeper/zookeeper_order.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "bridges/order_client.h"
#include "bridges/plaintext.h"
#include "bridges/zookeeper/session.h"

namespace syncline {
namespace {

using zookeeper::Session;

// Begins a new session after each failure, except for a refusal.
class Sessions {
 public:
  Sessions(ZooKeeperOptions options, zookeeper::Acl acl)
      : options_(std::move(options)), acl_(std::move(acl)) {}

  void limit_time(std::chrono::milliseconds time) { patience_ = std::min(time, options_.session_timeout); }

  Result<std::optional<std::string>> read(const std::string& path) {
    return ask([&](Session& session) { return session.newest_value(path); });
  }
  Result<std::optional<std::string>> create(const std::string& path, const std::string& after,
                                            const std::string& value) {
    // ZooKeeper would close the connection without a word.
    if (value.size() > value_bytes_max)
      return failure(Errc::too_large, "a change of " + std::to_string(value.size()) +
                                          " bytes; ZooKeeper takes at most " +
                                          std::to_string(value_bytes_max));
    return ask([&](Session& session) { return session.create(path, after, value, acl_); });
  }
  Result<void> remove(const std::string& path) {
    return ask([&](Session& session) { return session.remove(path); });
  }

 private:
  // The default of jute.maxbuffer, without the rest of a request.
  static constexpr std::size_t value_bytes_max = 0xfffff - 4'096;

  template <class Fn>
  auto ask(Fn&& fn) -> decltype(fn(std::declval<Session&>())) {
    if (!session_ || session_->is_lost()) {
      session_.reset();
      auto opened = Session::open(
          options_, [] { return false; }, patience_);
      if (!opened) return failure(Errc::no_peer, opened.error().detail);
      session_ = std::move(*opened);
    }
    auto answer = fn(*session_);
    if (!answer && answer.error().code != Errc::denied) session_.reset();
    return answer;
  }

  const ZooKeeperOptions options_;
  const zookeeper::Acl acl_;
  std::chrono::milliseconds patience_{0};
  std::unique_ptr<Session> session_;
};

}  // namespace

Result<std::shared_ptr<Order>> order_in_zookeeper(ZooKeeperOrderOptions options) {
  if (options.servers.empty())
    return failure(Errc::invalid_argument, "an order in ZooKeeper needs `servers`");
  if (!options.path.starts_with('/') || options.path.ends_with('/'))
    return failure(Errc::invalid_argument,
                   "the path of an order starts with / and doesn't end with it, unlike " + options.path);
  if (const auto safe = bridges::check_encrypted_zookeeper(options.servers, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  ZooKeeperOptions connection{.servers = std::move(options.servers),
                              .session_timeout = options.session_timeout,
                              .user = std::move(options.user),
                              .password = std::move(options.password)};
  if (const auto checked = zookeeper::check_login(connection); !checked)
    return tl::unexpected(checked.error());
  auto acl = zookeeper::parse_acl(options.acl, connection.user);
  if (!acl) return tl::unexpected(acl.error());
  return os::make_for_this_process<bridges::OrderClient<Sessions>>(options.path + "/", std::move(connection),
                                                                   std::move(*acl));
}

}  // namespace syncline
