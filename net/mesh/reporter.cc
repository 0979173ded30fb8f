#include "net/mesh/reporter.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "net/names/web_address.h"
#include "net/system/system.h"
#include "store/delivery/delivery_admin.h"
#include "store/open/peer_link.h"

namespace syncline {
namespace {

std::string device_key(const LinkPeer& peer) {
  return store_of(*peer.node) + (peer.proof ? peer.proof->name : "");
}

}  // namespace

Reporter::Reporter(Replica& replica, const NodeOptions& options, const Topology& topology,
                   std::shared_ptr<Board> board)
    : replica_(replica), options_(options), topology_(topology), board_(std::move(board)) {}

void Reporter::log(LogLevel level, std::string_view text, const std::string& peer,
                   const std::string& reason) const {
  std::vector<std::pair<std::string, std::string>> fields = {{"node", topology_.address()}};
  if (!peer.empty() && peer != topology_.address()) fields.emplace_back("peer", peer);
  if (!reason.empty()) fields.emplace_back("reason", reason);
  replica_.log(level, text, fields);
}

void Reporter::handle_changed(const TcpLink& link) {
  // Before its greeting, a hub that is only visited would look as if it were missing.
  if (!link.peer().node && topology_.is_apart(link.peer().dialled)) return;
  if (!link.ended()) show(link.view());
}

void Reporter::show(const LinkView& link) {
  news_.links[link.peer.link] = std::make_shared<const PeerRow>(row_of(link));
  has_news_ = true;
}

void Reporter::handle_admitted(const LinkView& link) {
  log(LogLevel::info, "peer connected", link.peer.shown());
  show(link);
  if (link.peer.is_device()) add_device(link.peer);
  if (is_url(link.peer.dialled)) urls_.insert(link.peer.dialled);
  if (options_.on_peer && urls_.count(link.peer.dialled) < 2) events_.push_back(current(row_of(link)));
}

// A device may be back before its old link has ended. The probe ends that link soon if it is dead. Meanwhile,
// only the newest link of a run shows. Another run may be on a copy of the store.
void Reporter::add_device(const LinkPeer& peer) {
  std::vector<DeviceLink>& links = devices_[device_key(peer)];
  if (!links.empty()) PeerLink::of(*links.back().row->link).begin_probe();
  for (const DeviceLink& older : links)
    if (older.node == peer.node) news_.links[older.number] = nullptr;
  links.push_back({peer.link, *peer.node, news_.links[peer.link]});
}

void Reporter::remove_device(const LinkPeer& peer) {
  std::vector<DeviceLink>& links = devices_[device_key(peer)];
  std::erase_if(links, [&](const DeviceLink& each) { return each.number == peer.link; });
  const auto newest = std::find_if(links.rbegin(), links.rend(),
                                   [&](const DeviceLink& each) { return each.node == peer.node; });
  if (newest != links.rend()) news_.links[newest->number] = newest->row;
  if (links.empty()) devices_.erase(device_key(peer));
}

void Reporter::handle_closed(const LinkView& link, const Error& reason) {
  log(LogLevel::debug, "link closed", link.peer.origin(), reason.detail);
  handle_ended(link, reason);
}

void Reporter::handle_failed(const LinkView& link, const LinkError& reason) {
  const LinkPeer& peer = link.peer;
  // A peer hangs up like this if another of its dials was faster, and so does a probe of the port.
  if (!peer.outbound() && !peer.node && reason.fault() == LinkFault::ended)
    return handle_closed(link, reason);
  ++(peer.admitted ? news_.lost : news_.refusals);
  if (peer.admitted) {
    log(LogLevel::info, "peer lost", peer.shown(), to_string(reason));
  } else if (peer.outbound()) {
    log(LogLevel::warning, "peer refused", peer.dialled, to_string(reason));
  } else if (refusals_.may_log()) {
    log(LogLevel::warning, "stranger refused", peer.origin(), to_string(reason));
  }
  if (!peer.outbound() && !peer.node) {
    refusals_.note({.address = peer.origin(),
                    .state = PeerState::State::refused,
                    .last_error = to_string(reason),
                    .fault = reason.fault()});
  }
  handle_ended(link, reason);
}

void Reporter::handle_refused(const LoginStatus::Refusals& logins) const {
  replica_.log(
      logins.is_routine ? LogLevel::info : LogLevel::warning, "logins refused",
      {{"reason", logins.reason}, {"count", std::to_string(logins.count)}, {"detail", logins.detail}});
}

void Reporter::handle_adopted(const LinkPeer& peer, const PeerAdopted& adopted) const {
  const char* const what =
      adopted.took_pass ? "adopted what a device had of " : "a device had no new data of ";
  log(LogLevel::info, what + adopted.keyspace, peer.proof->name);
}

void Reporter::handle_ended(const LinkView& link, const LinkError& reason) {
  const SessionMetrics traffic = link.replication ? link.replication->metrics() : SessionMetrics();
  news_.links[link.peer.link] = nullptr;
  if (link.peer.admitted) remove_device(link.peer);
  news_.closed += traffic;
  has_news_ = true;
  if (!link.peer.admitted) return;
  if (is_url(link.peer.dialled)) urls_.erase(urls_.find(link.peer.dialled));
  // To the app, a URL is one peer. It would take the end of the older link for being offline.
  if (!options_.on_peer || urls_.contains(link.peer.dialled)) return;
  PeerState state = row_of(link).state;
  state.state = PeerState::State::waiting;
  state.last_error = to_string(reason);
  state.fault = reason.fault();
  state.traffic = traffic;
  events_.push_back(std::move(state));
}

PeerRow Reporter::row_of(const LinkView& link) const {
  const LinkPeer& peer = link.peer;
  PeerRow row{.link = link.replication, .gauges = link.gauges};
  row.state.address = peer.address.empty() ? peer.dialled : peer.address;
  row.state.state = peer.node ? PeerState::State::connected : PeerState::State::handshaking;
  row.state.role = peer.role;
  row.state.outbound = peer.outbound();
  row.state.encrypted = peer.proof.has_value();
  row.state.by_websocket = peer.is_guest;
  if (peer.node) row.state.store = store_of(*peer.node);
  if (peer.prefixes) row.state.prefixes = peer.prefixes->all();
  if (peer.proof) row.state.name = peer.proof->name;
  row.state.ephemeral = peer.node ? peer.is_ephemeral : topology_.may_vanish(peer.dialled);
  topology_.add_last_error(row.state);
  return row;
}

void Reporter::handle_addresses(const LinkPeers& links, bool is_stopping) {
  news_.unlinked = topology_.unlinked(links);
  around_ = topology_.surroundings(links);
  around_->is_stopping = is_stopping;
  news_.is_attaching = around_->is_attaching;
  news_.addresses = topology_.book().metrics();
  has_news_ = true;
}

void Reporter::post() {
  if (!std::exchange(has_news_, false)) return;
  news_.refused.assign(refusals_.latest().begin(), refusals_.latest().end());
  board_->post(std::exchange(news_, {}));
  if (auto around = std::exchange(around_, {}))
    health_.set_surroundings(topology_.node(), *std::move(around));
  for (const PeerState& event : std::exchange(events_, {})) options_.on_peer(event);
}

void Reporter::handle_token(std::string_view token) {
  login_.handle_token(token, LoginNeed::Moment(replica_.now().wall));
  DeliveryAdmin(replica_).set_needs_login(needs_login_ = false);
}

void Reporter::check_login() {
  const bool is_due = login_.is_due(LoginNeed::Moment(replica_.now().wall));
  if (std::exchange(needs_login_, is_due) != is_due) DeliveryAdmin(replica_).set_needs_login(is_due);
}

void Reporter::check_expiry(const Identity& identity) {
  if (identity.is_user()) check_login();
  if (!identity.expires) return;
  const auto days = expiry_.check(*identity.expires, ExpiryWatch::Moment(replica_.now().wall));
  if (!days) return;
  const char* const what = identity.token.empty() ? "certificate" : "token";
  log(LogLevel::warning, fmt::format("this node's {} expires within {} day{}: replace it, and reload", what,
                                     *days, *days == 1 ? "" : "s"));
  if (options_.security.on_expiry) options_.security.on_expiry({*identity.expires, *days});
}

void Reporter::sum_up_refusals() {
  if (const std::size_t more = refusals_.take_unlogged(); more > 0)
    log(LogLevel::warning, fmt::format("{} more strangers refused", more));
}

void Reporter::check_descriptors() {
  const auto now = replica_.now().monotonic;
  if (now < descriptors_due_) return;
  const auto opened = os::read_until_end("/dev/null", 0);
  if (opened || (opened.error() != std::errc::too_many_files_open &&
                 opened.error() != std::errc::too_many_files_open_in_system))
    return;
  descriptors_due_ = now + std::chrono::minutes(1);
  log(LogLevel::warning,
      "no file descriptor is left, so new peers are turned away: raise the limit on open files");
}

void Reporter::close() {
  devices_.clear();
  news_.unlinked.emplace();
  news_.addresses = topology_.book().metrics();
  news_.is_attaching = false;
  board_->post(std::move(news_));
}

}  // namespace syncline
