#include "service/bridges/kept_order.h"

#include <fmt/core.h>

#include <utility>

#include "service/data/refusal.h"

namespace syncline::service {
namespace {

constexpr std::chrono::milliseconds order_check_period{5'000};
constexpr std::chrono::milliseconds order_patience{3'000};

}  // namespace

// Passes calls on to the client with the newest credentials, so that the replica keeps one order.
class KeptOrder::Relay final : public Order {
 public:
  using Answer = Result<std::optional<std::string>>;

  // Makes a new client if the credentials have changed. Keeps the old one if they can't be read.
  Result<void> renew(const BridgeSettings& bridge) {
    const auto credentials = Credentials::read(bridge);
    if (!credentials) return client_.get() ? Result<void>() : tl::unexpected(credentials.error());
    if (credentials_ == *credentials) return {};
    const auto opened = open_order(bridge, *credentials);
    if (!opened) return tl::unexpected(opened.error());
    credentials_ = *credentials;
    const std::shared_ptr<Order> former = client_.get();  // Ends outside the lock.
    client_.change([&](std::shared_ptr<Order>& client) { client = *opened; });
    return {};
  }

  Answer read(const std::string& key, std::chrono::milliseconds timeout) override {
    const auto client = client_.get();
    return client ? client->read(key, timeout) : no_client();
  }
  Answer create(const std::string& key, const std::string& after, const std::string& value,
                std::chrono::milliseconds timeout) override {
    const auto client = client_.get();
    return client ? client->create(key, after, value, timeout) : no_client();
  }
  Result<void> remove(const std::string& key, std::chrono::milliseconds timeout) override {
    const auto client = client_.get();
    return client ? client->remove(key, timeout) : no_client();
  }

 private:
  static tl::unexpected<Error> no_client() {
    return failure(Errc::no_peer, "the bridge of this keyspace can't start: syncline doctor says why");
  }

  std::optional<Credentials> credentials_;
  bridges::SharedValue<std::shared_ptr<Order>> client_;
};

KeptOrder::KeptOrder(Replica& replica, const BridgeSettings& bridge)
    : replica_(replica),
      bridge_(bridge),
      relay_(std::make_shared<Relay>()),
      trimmed_at_(std::chrono::steady_clock::now()) {
  // If these fail, follow() finds the reason.
  static_cast<void>(relay_->renew(bridge_));
  static_cast<void>(replica_.use_order(bridge_.keyspace, relay_));
  replica_.keyspace(bridge_.keyspace);
  report_.change([&](BridgeReport& report) {
    report = {.bridge = &bridge_, .is_here = true, .counts = {{"failures", 0}}};
  });
  or_refuse(worker_.start("sl-bridge", [this] { run(); }));
}

Result<void> KeptOrder::found(std::chrono::milliseconds timeout) {
  Result<void> founded = replica_.found(bridge_.keyspace, relay_, timeout);
  if (!founded) return founded;
  report_.change([](BridgeReport& report) {
    if (report.state == BridgeReport::State::unfounded) report.state = BridgeReport::State::running;
  });
  worker_.wake();
  return founded;
}

// Succeeds also if the order answers, but doesn't have the keyspace yet.
Result<void> KeptOrder::follow() {
  if (!replica_.voters(bridge_.keyspace).empty())
    return failure(
        Errc::invalid_argument,
        fmt::format("\"{}\" was founded with voters, so it can't get an order: use another keyspace",
                    bridge_.keyspace));
  if (auto renewed = relay_->renew(bridge_); !renewed) return renewed;
  const auto patience = bridge_.timeout.value_or(order_patience);
  const Keyspace keyspace = replica_.keyspace(bridge_.keyspace);
  Result<void> followed = keyspace.catch_up(patience);
  if (followed || followed.error().code != Errc::no_peer || !keyspace.version().empty()) return followed;
  const auto probed = relay_->read("probe", patience);
  return probed ? Result<void>() : tl::unexpected(probed.error());
}

void KeptOrder::run() {
  while (!worker_.stopping()) {
    const Result<void> followed = follow();
    const std::string error = followed ? "" : followed.error().detail;
    const bool is_founded = !replica_.keyspace(bridge_.keyspace).version().empty();
    if (!followed && error != report_.get().error)
      replica_.log(LogLevel::warning, "an order fails", {{"bridge", bridge_.name}, {"reason", error}});
    report_.change([&](BridgeReport& report) {
      using State = BridgeReport::State;
      report.state = !followed ? State::failing : is_founded ? State::running : State::unfounded;
      report.error = error;
      ++report.pulse;
      if (followed) return;
      report.advice = advice_about(bridge_, followed.error());
      ++report.counts["failures"];
    });
    if (followed && is_founded) trim_if_due();
    worker_.wait(bridge_.check_period.value_or(order_check_period));
  }
}

// Each try is short, so that it doesn't delay a stop. The next one continues it.
void KeptOrder::trim_if_due() {
  const auto now = std::chrono::steady_clock::now();
  if (!bridge_.trim_period || now < trimmed_at_ + *bridge_.trim_period) return;
  const auto trimmed = replica_.trim_order(bridge_.keyspace, order_patience);
  if (trimmed) trimmed_at_ = now;
  report_.change([&](BridgeReport& report) {
    report.remarks.clear();
    report.counts["trimmed"] += trimmed.value_or(0);
    if (trimmed) return;
    report.remarks.push_back(
        {LogLevel::warning,
         fmt::format("The old positions of \"{}\" aren't all deleted yet", bridge_.keyspace),
         "That needs members, which must all be connected. Check them with: syncline members"});
  });
}

}  // namespace syncline::service
