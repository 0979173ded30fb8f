#include "net/mesh/links.h"

#include <algorithm>
#include <utility>

#include "net/peers/tuning.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

SessionSetup session_of(const NodeOptions& options, const Topology& topology) {
  SessionSetup session = setup_of(options.session, tuning_of(options).session);
  session.cluster = options.cluster;
  session.node = topology.node();
  session.address = topology.address();
  session.keyspaces = options.keyspaces;
  session.relay = false;  // Peers choose their feeds.
  session.attached = topology.is_device();
  session.tells_health = true;
  session.acks_ride = session.acks_ride || session.ack_delay == SessionSetup().ack_delay;
  session.idle_interval = std::max(session.idle_interval, options.idle_interval);
  session.push_interval = options.push_interval;
  return session;
}

milliseconds check_interval_of(const NodeOptions& options) {
  return std::clamp(std::min(options.dead_after, options.handshake_timeout) / 4, milliseconds(5),
                    milliseconds(1'000));
}

}  // namespace

TcpLinks::TcpLinks(TcpLink::Owner& owner, Replica& replica, const NodeOptions& options, uv_loop_t* loop,
                   std::shared_ptr<Mailbox> mailbox, const Topology& topology,
                   std::shared_ptr<const TlsContext> tls)
    : owner_(owner),
      shared_{.replica = replica,
              .options = options,
              .loop = loop,
              .mailbox = std::move(mailbox),
              .closing = std::make_shared<std::size_t>(0),
              .tls = std::move(tls),
              .admission = std::make_shared<PeerAdmission>(replica, options)},
      topology_(topology),
      session_(session_of(options, topology)),
      random_(tuning_of(options).seed),
      stalls_(check_interval_of(options), now()) {
  if (shared_.tls && shared_.tls->knows_names()) shared_.admission->credentials()->use(shared_.tls);
}

SessionSetup TcpLinks::guest_session() const {
  SessionSetup session = session_;
  session.address.clear();  // A guest only needs the URL.
  session.tick_interval = shared_.options.tick_interval;
  session.relay = tuning_of(shared_.options).session.relay;  // A browser chooses no feed.
  session.attached = false;
  session.small_frames = true;
  return session;
}

TcpLink& TcpLinks::add(Connected connected, const std::string& dialled, const WebRoute& route) {
  SessionSetup session = session_;
  // Changes each interval by up to a fifth, so that links and nodes don't tick at the same time.
  const milliseconds interval = shared_.options.tick_interval;
  const auto fifth = static_cast<std::uint64_t>(interval.count()) / 5;
  session.tick_interval = interval - milliseconds(fifth) + milliseconds(random_() % (2 * fifth + 1));
  session.has_hubs = topology_.knows_hubs();
  const std::uint64_t number = shared_.admission->next_link();
  auto made = std::make_unique<TcpLink>(
      owner_, shared_, Socket(std::move(connected.handle)), std::move(session),
      LinkPeer{
          .link = number, .dialled = dialled, .remote = connected.remote, .is_local = connected.is_local},
      route);
  TcpLink& link = *open_.emplace(number, std::move(made)).first->second;
  peers_.add(link.peer());
  ++shared_.links;
  shared_.to_check.insert(number);
  link.start();
  return link;
}

void TcpLinks::handle_ended(const TcpLink& link) {
  peers_.remove(link.peer());
  --shared_.links;
  shared_.to_check.erase(link.peer().link);
  ended_.push_back(std::move(open_.extract(link.peer().link).mapped()));
}

std::vector<TcpLink*> TcpLinks::open() const {
  std::vector<TcpLink*> open;
  open.reserve(open_.size());
  for (const auto& [_, link] : open_) open.push_back(link.get());
  return open;
}

TcpLink* TcpLinks::find(std::uint64_t number) const {
  const auto found = open_.find(number);
  return found == open_.end() ? nullptr : found->second.get();
}

bool TcpLinks::are_quiet() const {
  return !open_.empty() &&
         std::all_of(open_.begin(), open_.end(), [](const auto& each) { return each.second->is_quiet(); });
}

bool TcpLinks::log_in(const std::string& token) {
  if (std::exchange(shared_.login_token, token) == token) return false;
  for (TcpLink* link : open()) link->renew_login();
  return true;
}

void TcpLinks::check() {
  shared_.admission->forget_unused();
  const milliseconds stalled = stalls_.tick(now());
  for (const std::uint64_t number : std::vector(shared_.to_check.begin(), shared_.to_check.end()))
    if (TcpLink* const link = find(number)) link->check(stalled);
}

}  // namespace syncline
