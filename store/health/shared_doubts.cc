#include "store/health/shared_doubts.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "store/system/files.h"
#include "sync/link/health_message.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

constexpr std::string_view cut_off_suffix = "-cut-off";

}  // namespace

void SharedDoubts::handle_transport(bool is_new) {
  constexpr std::size_t file_bytes_max = 3 * HealthMessage::names_max * HealthMessage::name_bytes_max;
  const std::string path = joining_.side_file(cut_off_suffix);
  if (path.empty() || !transports_.empty()) return;
  const auto file = os::File::open(path, os::File::Use::read);
  if (!file) return;
  const auto message = HealthMessage::parse(file->read_beginning(file_bytes_max));
  if (is_new || !engine_.is_hub() || !message || !*message) {
    static_cast<void>(os::remove_file(path));
  } else {
    of_last_run_ = kept_ = (*message)->doubts;
  }
}

// The next run counts each absence from its own start. If the file can't be written, it lacks the warning.
void SharedDoubts::keep(HubDoubts doubts) {
  const std::string path = joining_.side_file(cut_off_suffix);
  if (!doubts.is_cut_off()) doubts = {};
  for (MissedHub& hub : doubts.hubs) hub.away = {};
  if (path.empty() || engine_.is_ephemeral() || std::exchange(kept_, doubts) == doubts) return;
  static_cast<void>(os::remove_file(path));
  if (!doubts.is_cut_off()) return;
  if (const auto file =
          os::File::open(path, os::File::Use::create_new, os::rights_like(joining_.side_file(""))))
    file->write_beginning(HealthMessage{.kind = HealthMessage::Kind::doubts, .doubts = kept_}.body());
}

void SharedDoubts::handle_work(const Session& session) {
  HealthExchange* const peer = session.health();
  if (peer == nullptr || !engine_.is_hub()) return;
  if (tell(session)) {
    for (const auto& link : links_.all())
      if (link->session && &*link->session == &session) links_.wake_later(link);
  }
  if (!peer->take_new_doubts() || !(joining_.is_awaited() || joining_.is_source(session.peer_node()))) return;
  untaken_.insert_or_assign(session.peer_node(), Heard{peer->peer_doubts(), joining_.is_awaited()});
  review();
}

void SharedDoubts::handle_settled() {
  passed_over_.insert(joining_.passed_over().begin(), joining_.passed_over().end());
  std::erase_if(untaken_, [this](const auto& each) { return !joining_.is_source(each.first); });
  review();
}

void SharedDoubts::review() {
  if (!engine_.is_hub()) return;
  std::set<std::string> addresses = passed_over_by_sources();
  addresses.insert(passed_over_.begin(), passed_over_.end());
  passed_over_.clear();
  for (const std::string& address : joining_.unanswered())
    if (addresses.contains(address)) passed_over_.insert(address);

  HubDoubts own = transports_.empty() ? HubDoubts() : transports_.begin()->second.doubts;
  for (std::string& address : passed_over())
    own.hubs.push_back({.kind = MissedHub::Kind::passed_over, .address = std::move(address)});
  std::erase_if(own.hubs, [](const MissedHub& hub) {
    const auto is_printable = [](char c) { return c > ' ' && c <= '~'; };
    return hub.address.size() > HealthMessage::name_bytes_max ||
           !std::ranges::all_of(hub.address, is_printable);
  });
  if (own.hubs.size() > HealthMessage::names_max) {
    // A new hub must be outnumbered by the missed hubs of which it hears.
    const auto is_ephemeral = [](const MissedHub& hub) { return hub.kind == MissedHub::Kind::ephemeral; };
    std::stable_partition(own.hubs.begin(), own.hubs.end(), std::not_fn(is_ephemeral));
    own.minority = static_cast<std::uint32_t>(
        (own.minority * std::uint64_t{HealthMessage::names_max} + own.hubs.size() - 1) / own.hubs.size());
    own.hubs.resize(HealthMessage::names_max);
  }
  if (!transports_.empty() && !of_last_run_ && !transports_.begin()->second.is_stopping) keep(own);
  const HubDoubts brief{.minority = is_cut_off() ? 1U : 0U};
  if (own == for_hubs_ && brief == for_devices_) return;
  for_hubs_ = std::move(own);
  for_devices_ = brief;
  for (const auto& link : links_.all())
    if (link->session && tell(*link->session)) links_.wake_later(link);
}

// Returns whether the link has a new message to send.
bool SharedDoubts::tell(const Session& session) const {
  HealthExchange* const peer = session.health();
  return peer != nullptr && peer->set_doubts(session.is_to_hub() ? for_hubs_ : for_devices_);
}

std::vector<HubDoubts> SharedDoubts::take_inherited() {
  std::vector<HubDoubts> inherited;
  if (of_last_run_) inherited.push_back(*std::exchange(of_last_run_, std::nullopt));
  for (auto each = untaken_.begin(); each != untaken_.end();) {
    const bool is_source = joining_.is_source(each->first);
    if (is_source) inherited.push_back(std::move(each->second.doubts));
    each = is_source ? untaken_.erase(each) : std::next(each);
  }
  return inherited;
}

bool SharedDoubts::is_cut_off() const {
  if (engine_.is_hub()) {
    // The source's word counts until the transport has judged it.
    const auto is_pending = [this](const auto& each) {
      return each.second.came_with_data && each.second.doubts.is_cut_off() && joining_.is_source(each.first);
    };
    return std::ranges::any_of(transports_, [](const auto& each) { return each.second.is_cut_off; }) ||
           std::ranges::any_of(untaken_, is_pending) || of_last_run_.has_value();
  }
  bool has_hub = false;
  for (const auto& link : links_.all()) {
    if (!link->session || !link->session->established() || !link->session->peer_vouches()) continue;
    const HealthExchange* const hub = link->session->health();
    if (hub == nullptr || !hub->peer_doubts().is_cut_off()) return false;
    has_hub = true;
  }
  return has_hub;
}

std::vector<std::string> SharedDoubts::passed_over() const {
  std::set<std::string> addresses = passed_over_by_sources();
  addresses.insert(passed_over_.begin(), passed_over_.end());
  return {addresses.begin(), addresses.end()};
}

std::set<std::string> SharedDoubts::passed_over_by_sources() const {
  std::set<std::string> addresses;
  for (const auto& link : links_.all()) {
    const HealthExchange* const hub =
        link->session && link->session->is_to_hub() ? link->session->health() : nullptr;
    if (hub == nullptr || !joining_.is_source(link->session->peer_node())) continue;
    for (const MissedHub& missed : hub->peer_doubts().hubs)
      if (missed.kind == MissedHub::Kind::passed_over) addresses.insert(missed.address);
  }
  for (const auto& [node, around] : transports_)
    for (const std::string& address : around.linked) addresses.erase(address);
  return addresses;
}

}  // namespace syncline
