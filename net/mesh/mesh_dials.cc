// The part of the mesh that dials: the addresses that are due, and a device's candidate for another hub.
#include <utility>

#include "net/mesh/mesh.h"
#include "net/peers/check_options.h"

namespace syncline {

// ---- switching to another hub ----

void Mesh::review_switch() {
  const HubSwitches::Step step = switches_.review(now());
  if (!step.dial.empty()) dial_candidate(step.dial);
  if (step.takes_over != nullptr) {
    reporter_.log(LogLevel::info, "switching to another hub", step.takes_over->peer().shown());
    topology_.prefer(step.takes_over->peer());
    changed_ = true;
  }
  if (step.leaves != nullptr) dismiss(*step.leaves, "this device has enough other hubs");
}

void Mesh::dial_candidate(const std::string& address) {
  const Result<WebRoute> route = route_to(address);
  const WebRoute way = route.value_or(WebRoute());
  candidate_dial_ = make_dial(
      address, route,
      [this, address, way](Dial::Outcome connected) { handle_candidate(address, way, std::move(connected)); },
      [this, is_proxy = !way.proxy.empty()](DialOrder& found) {
        if (switches_.handle_resolved(found, is_proxy, now())) return true;
        candidate_dial_.reset();
        return false;
      });
}

// The device lacks nothing, so neither this attempt nor its failure shows before the hub has greeted.
void Mesh::handle_candidate(const std::string& address, const WebRoute& route, Dial::Outcome connected) {
  candidate_dial_.reset();
  if (connected) {
    switches_.handle_connected(links_.add(std::move(*connected), address, route), now());
  } else {
    reporter_.log(LogLevel::debug, "dialling failed", address, to_string(connected.error()));
    // The book forgets an address only after a failure.
    if (switches_.handle_dial_failure(now()) && !dials_.contains(address))
      topology_.handle_dial_failure(address, connected.error(), now());
  }
  changed_ = true;
  finish_event();
}

// ---- dialling ----

void Mesh::dial_due() {
  uv_timer_stop(dial_timer_.get());
  if (state_ != State::running || links_.lacks_token()) return;
  const Topology::Dials dials = topology_.take_due(links_.peers(), now());
  for (const std::string& address : dials.due) dial(address);
  if (dials.next) start_timer<&Mesh::handle_dial_timer>(dial_timer_, *dials.next - now());
}

void Mesh::dial(const std::string& address) {
  const Result<WebRoute> route = route_to(address);
  dials_[address] = make_dial(
      address, route,
      [this, address, way = route.value_or(WebRoute())](Dial::Outcome connected) {
        handle_dialled(address, way, std::move(connected));
      },
      [this, address](DialOrder& found) { return handle_resolved(address, found); });
}

std::unique_ptr<Dial> Mesh::make_dial(const std::string& address, const Result<WebRoute>& route,
                                      std::function<void(Dial::Outcome)> done, Dial::Resolved resolved) {
  const auto start = [&](const Result<Address>& target, bool may_leave) {
    const Dial::Timeouts timeouts{.resolving = options_.resolve_timeout,
                                  .connecting = options_.handshake_timeout};
    return std::make_unique<Dial>(loop_, target, timeouts, may_leave, std::move(done), std::move(resolved));
  };
  if (!route) return start(tl::unexpected(route.error()), false);
  if (!is_url(address)) return start(parse_address(address), may_leave_machine(options_));
  const HubUrl url = *parse_hub_url(address);
  return start(route->proxy.empty() ? url.address : (*parse_proxy(route->proxy)).address,
               url.is_encrypted || options_.insecure_plaintext);
}

Result<WebRoute> Mesh::route_to(const std::string& url) {
  if (!is_url(url)) return WebRoute();
  auto proxy = proxy_for(options_, url);
  if (options_.choose_proxy) resume_after_app();
  if (!proxy) return tl::unexpected(std::move(proxy.error()));
  WebRoute route{.proxy = std::move(*proxy)};
  if (!options_.check_hub) return route;
  route.check = [this](std::string_view host, std::string_view chain) {
    Result<void> answer = options_.check_hub(host, chain);
    resume_after_app();
    return answer;
  };
  return route;
}

// Otherwise, a slow function would use up the time of the next step, or seem like sleep. The node would then
// dial and ask again, for ever.
void Mesh::resume_after_app() {
  uv_update_time(loop_);
  network_.excuse_pause();
}

void Mesh::handle_dial_timer() {
  changed_ = true;
  finish_event();
}

bool Mesh::handle_resolved(const std::string& name, DialOrder& found) {
  std::vector<std::string> records;
  records.reserve(found.preferred.size());
  for (const sockaddr_storage& each : found.preferred) records.push_back(to_string(each));
  topology_.arrange(name, found, links_.peers(), now());
  if (topology_.handle_resolved(name, std::move(records), links_.peers(), now())) return true;
  cancel_dial(name);
  changed_ = true;
  finish_event();
  return false;
}

void Mesh::handle_dialled(const std::string& address, const WebRoute& route, Dial::Outcome connected) {
  cancel_dial(address);
  if (connected) {
    reporter_.handle_changed(links_.add(std::move(*connected), address, route));
  } else {
    if (!route.proxy.empty()) connected.error().detail += " (to the proxy)";
    reporter_.log(LogLevel::debug, "dialling failed", address, to_string(connected.error()));
    topology_.handle_dial_failure(address, connected.error(), now());
    if (relays_) relays_->handle_dial_failure(address);
  }
  changed_ = true;
  finish_event();
}

void Mesh::cancel_dial(const std::string& address) {
  dials_.erase(address);
  topology_.handle_dialled(address);
}

void Mesh::cancel_dials() {
  candidate_dial_.reset();
  if (TcpLink* const trial = switches_.cancel()) dismiss(*trial, "the switch to another hub was given up");
  while (!dials_.empty()) cancel_dial(std::string(dials_.begin()->first));
  changed_ = true;
}

}  // namespace syncline
