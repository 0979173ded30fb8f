// The requests of a service with sessions, rate limits and flags. Any instance can answer each of them.
#pragma once

#include <syncline/net.h>
#include <syncline/store.h>

#include <chrono>
#include <sstream>
#include <string>
#include <utility>

class Sessions {
 public:
  Sessions(syncline::Replica& replica, std::chrono::seconds lifetime)
      : replica_(replica), lifetime_(lifetime), expiry_(syncline::Expiry::start(replica, rules).value()) {}

  // Tells the other instances where this one takes clients. `node` must outlive the last request.
  syncline::Result<void> announce(syncline::Node& node, std::string address) {
    node_ = &node;
    address_ = std::move(address);
    return node.set_tags({{"clients", address_}});
  }

  std::string answer(const std::string& line) {
    std::string verb, name, value, reply = "ok";
    std::istringstream(line) >> verb >> name >> value;
    if (verb == "findings") return syncline::findings_json(replica_.findings());
    if (verb == "instances" && node_ != nullptr) return instances();
    if (verb == "zone" && node_ != nullptr) {
      const auto tagged = node_->set_tags({{"clients", address_}, {"zone", name}});
      return tagged ? reply : to_string(tagged.error());
    }
    if (const auto ready = replica_.check_ready(); !ready) return "unavailable: " + ready.error().detail;
    if (verb == "dump") return edge_.to_json().value_or("null");
    if (verb == "visit") {
      const auto window = replica_.now().wall / std::chrono::seconds(10) * 10;
      const auto count = rates_.add("rate/" + std::to_string(window) + "/" + name, 1);
      if (!count) return to_string(count.error());
      if (*count > visits_max) return "slow down";
    }
    const auto saved = edge_.update([&](syncline::Update& tx) {
      if (verb == "login") {
        expiry_.put(tx, "session/" + name, "{}", lifetime_);
      } else if (verb == "logout" || verb == "revoke") {
        tx.erase("session/" + name);
        // Erasing removes only what has arrived here. The mark also ends a login that is still on its way.
        if (verb == "revoke") expiry_.put(tx, "revoked/" + name, "{}", 2 * lifetime_);
      } else if (verb == "flag") {
        tx.map("flags").set(name, value);
      } else {
        reply = verb == "visit" ? visit(tx, name) : "unknown request";
      }
    });
    if (saved && verb == "revoke") return confirm(*saved);
    return saved ? reply : to_string(saved.error());
  }

 private:
  static constexpr int visits_max = 100;  // Of one session in ten seconds.
  static constexpr const char* rules = R"({
      "edge": {"expire": {"session/*": {"at": "/until"}, "revoked/*": {"at": "/until"}}},
      "rates": {"expire": {"rate/{time}/*": {"after": "20s"}}}})";

  // A revocation must outlast this instance, so another one must have it before the client hears "ok".
  std::string confirm(const syncline::Version& saved) const {
    const auto safe = edge_.confirm(saved, syncline::Quorum::hubs(1), std::chrono::seconds(2));
    return safe ? "ok" : to_string(safe.error());
  }

  // Returns the addresses of all instances, such as "10.0.0.7:8080 10.0.0.8:8080/west".
  std::string instances() const {
    std::string all;
    for (const syncline::NodeInfo& each : node_->nodes()) {
      if (!each.tags.contains("clients")) continue;
      all += (all.empty() ? "" : " ") + each.tags.at("clients");
      if (each.tags.contains("zone")) all += "/" + each.tags.at("zone");
    }
    return all;
  }

  std::string visit(syncline::Update& tx, const std::string& session) const {
    if (tx.map("flags").find("closed") == syncline::Value("yes")) return "closed";
    if (tx.doc("revoked/" + session).exists()) return "log in";
    if (!expiry_.renew(tx, "session/" + session, lifetime_)) return "log in";
    tx.counter("visits").add(1);
    return "ok";
  }

  syncline::Replica& replica_;
  const std::chrono::seconds lifetime_;
  syncline::Keyspace edge_ = replica_.keyspace("edge");
  // Each update of their keyspace would write the gathered adds, so they have their own.
  syncline::GatheredCounters rates_{replica_.keyspace("rates")};
  syncline::Expiry expiry_;
  syncline::Node* node_ = nullptr;
  std::string address_;
};
