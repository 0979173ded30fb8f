#include "net/node.h"

#include <algorithm>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "net/board.h"
#include "net/check_options.h"
#include "net/login/own_token.h"
#include "net/login/users.h"
#include "net/loop_thread.h"
#include "net/mesh.h"
#include "net/system.h"
#include "net/tls/fast_hash.h"
#include "net/tls/identity.h"
#include "net/web/web_address.h"
#include "store/rules/rules_admin.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

// Each program that links a node hashes files with OpenSSL, also before its node starts.
[[maybe_unused]] const bool hashes_fast = (Sha256::prefer(begin_fast_hash), true);

// Binds the replica to the cluster, and to the name in the node's certificate. Peers that limit this node
// accept only changes under ids of its name.
Result<void> bind_replica(Replica& replica, const std::string& cluster, const Mesh& mesh, bool is_hub) {
  // A full disk must not keep a node from serving. Its next start stores what this one couldn't.
  if (auto bound = replica.bind_cluster(cluster); !bound && bound.error().code != Errc::disk_full)
    return bound;
  if (is_hub) replica.declare_hub();
  Identity identity = mesh.identity();
  if (identity.writer)
    if (auto told = replica.name_writer(identity.name); !told) return told;
  auto named =
      identity.writer ? replica.write_as(*identity.writer, std::move(identity.former)) : Result<void>();
  return named || named.error().code == Errc::disk_full ? Result<void>() : named;
}

Result<void> check_is_here(const Replica& replica, std::string_view keyspace) {
  const auto names = replica.keyspaces();
  if (std::binary_search(names.begin(), names.end(), keyspace)) return {};
  return failure(Errc::invalid_argument, "there is no keyspace \"" + std::string(keyspace) + "\" here");
}

}  // namespace

struct Node::Impl {
  explicit Impl(Replica& its_replica) : replica(&its_replica) {}

  Replica* replica;
  std::shared_ptr<Board> board = std::make_shared<Board>();
  std::shared_ptr<const Roster> roster;
  Entrance entrance;
  std::string cluster;
  Security security;
  std::string name;  // The name that the node proved when it started.
  bool may_leave_machine = false;
  bool is_device = false;
  bool dials_urls = false;
  bool allows_plain_urls = false;
  std::thread::id loop_thread;
  Mesh* mesh = nullptr;  // Only posted work may use it, because that runs only while the mesh exists.
  std::shared_ptr<Mailbox> mailbox;
  std::uint16_t port = 0;
  std::string address;

  std::mutex reloading;  // Held while the node reads its files. Guards `file_warnings`.
  std::vector<std::string> file_warnings;

  std::mutex stopping;  // Held while the node stops.
  // Until the node stops, it has one of these two.
  std::unique_ptr<LoopThread> own;
  std::unique_ptr<Mesh> attached;

  ~Impl() { stop(); }

  void know(Mesh& opened) {
    mesh = &opened;
    mailbox = opened.mailbox();
    name = opened.identity().name;
    file_warnings = opened.file_warnings();
    roster = opened.roster();
    entrance = opened.entrance(board);
    port = opened.port();
    address = opened.address();
    announce_rules();
  }

  void announce_rules() const {
    const Credentials::Files files = entrance.admission->credentials()->files();
    if (files && files->rules()) RulesAdmin(*replica).announce(*files->rules());
  }

  Result<void> start_grants() const {
    const Credentials::Files files = entrance.admission->credentials()->files();
    if (files || security.rules.empty())
      return entrance.admission->use_roles(files ? files->rules() : nullptr);
    // A hub that knows no names must still drop what was deleted.
    auto read = read_rules_file(security.rules);
    return read ? entrance.admission->use_roles(*std::move(read)) : tl::unexpected(read.error());
  }

  void stop(bool for_good = false) {
    const std::lock_guard lock(stopping);
    if (entrance.admission) entrance.admission->stop_grants();
    if (own) {
      SYNCLINE_ASSERT(std::this_thread::get_id() != loop_thread);
      if (for_good) mailbox->post([this] { mesh->leave(); });
      own.reset();
    }
    if (attached) {
      SYNCLINE_ASSERT(std::this_thread::get_id() == loop_thread);
      if (for_good) attached->leave();
      attached->drain_now(TcpLink::linger_max);
      attached.reset();
    }
  }
};

const Entrance& Entrance::of(const Node& node) { return node.impl_->entrance; }

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::Node(Node&&) noexcept = default;
Node& Node::operator=(Node&&) noexcept = default;
Node::~Node() = default;

Result<Node> Node::start(Replica& replica, NodeOptions options) {
  auto good = checked(std::move(options));
  if (!good) return tl::unexpected(std::move(good.error()));
  const auto fetch = good->loop != nullptr ? LoginCheck::Fetch::in_background : LoginCheck::Fetch::and_wait;
  if (auto logins = LoginCheck::install(good->security, {}, fetch); !logins)
    return tl::unexpected(std::move(logins.error()));
  const std::string cluster = good->cluster;
  auto impl = std::make_unique<Impl>(replica);
  impl->cluster = cluster;
  impl->security = good->security;
  impl->may_leave_machine = may_leave_machine(*good);
  impl->is_device = !good->attach.empty();
  impl->dials_urls = dials_urls(*good);
  impl->allows_plain_urls = good->insecure_plaintext;

  // A node that can't start must not bind the replica to its cluster. So the node first opens its address...
  if (uv_loop_t* loop = good->loop) {
    auto mesh = Mesh::open(replica, std::move(*good), loop, impl->board);
    if (!mesh) return tl::unexpected(std::move(mesh.error()));
    if (auto bound = bind_replica(replica, cluster, **mesh, !impl->is_device); !bound)
      return tl::unexpected(std::move(bound.error()));
    os::block_sigpipe_here();
    impl->loop_thread = std::this_thread::get_id();
    impl->attached = std::move(*mesh);
    impl->know(*impl->attached);
    if (auto started = impl->start_grants(); !started) return tl::unexpected(std::move(started.error()));
    impl->attached->start();
    return Node(std::move(impl));
  }
  auto own = LoopThread::open(replica, std::move(*good), impl->board);
  if (!own) return tl::unexpected(std::move(own.error()));
  // ...and binds the replica before it talks to any peer.
  if (auto bound = bind_replica(replica, cluster, (*own)->mesh(), !impl->is_device); !bound)
    return tl::unexpected(std::move(bound.error()));
  impl->own = std::move(*own);
  impl->know(impl->own->mesh());
  if (auto started = impl->start_grants(); !started) return tl::unexpected(std::move(started.error()));
  if (auto running = impl->own->start(); !running) return tl::unexpected(std::move(running.error()));
  impl->loop_thread = impl->own->id();
  return Node(std::move(impl));
}

void Node::stop() { impl_->stop(); }
void Node::leave() { impl_->stop(true); }

std::uint16_t Node::port() const { return impl_->port; }
std::string Node::address() const { return impl_->address; }

Result<void> Node::join(std::string address) {
  auto text = impl_->dials_urls ? check_hub_url(address, impl_->allows_plain_urls)
                                : check_join(address, impl_->may_leave_machine).and_then([&](const Address&) {
                                    return shortest_form(address);
                                  });
  if (!text) return tl::unexpected(std::move(text.error()));
  const bool posted = impl_->mailbox->post([mesh = impl_->mesh, text = *text] { mesh->join(text); });
  if (!posted) return failure(Errc::closed, "the node was stopped");
  return {};
}

Result<void> Node::forget(std::string_view address) {
  const auto text = shortest_form(address);
  if (!text) return tl::unexpected(text.error());
  const bool posted = impl_->mailbox->post([mesh = impl_->mesh, text = *text] { mesh->forget(text); });
  if (!posted) return failure(Errc::closed, "the node was stopped");
  return {};
}

Result<void> Node::reload() {
  if (!impl_->security.enabled())
    return failure(Errc::invalid_argument, "this node was started without security");
  const std::lock_guard lock(impl_->reloading);
  auto tls = impl_->dials_urls ? TlsContext::read_for_urls(impl_->security, impl_->cluster)
                               : TlsContext::read(impl_->security, impl_->cluster);
  if (!tls) return tl::unexpected(std::move(tls.error()));
  if ((*tls)->identity().name != impl_->name) {
    return failure(Errc::invalid_argument, "this node is now named '" + (*tls)->identity().name + "', not '" +
                                               impl_->name + "': stop it, and start it again");
  }
  if (LoginCheck* const logins = (*tls)->logins()) logins->fetch_soon();
  if ((*tls)->knows_names()) impl_->entrance.admission->credentials()->use(*tls);
  const bool posted = impl_->mailbox->post([mesh = impl_->mesh, tls = *tls] { mesh->set_tls(tls); });
  if (!posted) return failure(Errc::closed, "the node was stopped");
  impl_->announce_rules();
  impl_->file_warnings = (*tls)->warnings();
  return (*tls)->rules() ? impl_->entrance.admission->use_roles((*tls)->rules()) : Result<void>();
}

Result<void> Node::log_in(std::string token) {
  if (!impl_->name.starts_with(user_prefix))
    return failure(Errc::invalid_argument, "this node isn't a user's device: start it with security.user");
  if (auto good = check_own_token(token, impl_->name); !good) return good;
  const bool posted =
      impl_->mailbox->post([mesh = impl_->mesh, token = std::move(token)] { mesh->log_in(token); });
  if (!posted) return failure(Errc::closed, "the node was stopped");
  return {};
}

std::vector<std::string> Node::file_warnings() const {
  const std::lock_guard lock(impl_->reloading);
  return impl_->file_warnings;
}

void Node::check_access() {
  if (impl_->security.enabled()) impl_->mailbox->post([mesh = impl_->mesh] { mesh->check_access(); });
}

Result<std::size_t> Node::erase_by(std::string_view name, std::string_view keyspace) {
  if (const auto here = check_is_here(*impl_->replica, keyspace); !here) return tl::unexpected(here.error());
  const ActorPrefix writers = actors_of(impl_->cluster, std::string(name));
  return impl_->replica->keyspace(keyspace).erase_by(writers);
}

Result<void> Node::adopt(std::string names, std::string keyspace, std::chrono::milliseconds duration) {
  const auto wrong = [](std::string why) { return failure(Errc::invalid_argument, std::move(why)); };
  if (impl_->is_device) return wrong("this node is a device: adopt on one of its hubs");
  if (!impl_->security.enabled() && !impl_->entrance.admission->credentials()->files())
    return wrong("this hub has no security, so it takes everything from its devices already");
  if (names.empty() || names.find('*') < names.size() - 1)
    return wrong("'" + names + "' isn't a name: a star may only stand at the end");
  if (is_agreed(keyspace) || has_votes(keyspace))
    return wrong("only voters can decide what is in \"" + keyspace + "\": see docs/agreed.md");
  if (const auto here = check_is_here(*impl_->replica, keyspace); !here) return here;
  const bool posted =
      impl_->mailbox->post([=, mesh = impl_->mesh] { mesh->adopt(names, keyspace, duration); });
  if (!posted) return failure(Errc::closed, "the node was stopped");
  return {};
}

std::vector<PeerState> Node::peers(const std::vector<std::string>& keyspaces, std::size_t devices) const {
  return impl_->board->peers(keyspaces, devices);
}
std::vector<NodeInfo> Node::nodes() const { return impl_->roster->nodes(); }

bool Node::is_attaching() const { return impl_->board->is_attaching(); }

Result<void> Node::wait_until_synced(std::chrono::milliseconds timeout) {
  if (std::this_thread::get_id() == impl_->loop_thread) {
    return failure(Errc::invalid_argument, "wait_until_synced() must not run on the node's own thread");
  }
  return impl_->board->wait_until_synced(timeout);
}

void Node::sync_now() {
  impl_->mailbox->post([mesh = impl_->mesh] { mesh->sync_now(); });
}

void Node::pause() {
  impl_->mailbox->post([mesh = impl_->mesh] { mesh->pause(); });
}

void Node::resume() {
  impl_->mailbox->post([mesh = impl_->mesh] { mesh->resume(); });
}

void Node::block(std::vector<std::string> addresses) {
  std::set<std::string> blocked;
  for (const std::string& address : addresses) {
    if (const auto text = shortest_form(address)) blocked.insert(*text);
  }
  impl_->mailbox->post(
      [mesh = impl_->mesh, blocked = std::move(blocked)]() mutable { mesh->block(std::move(blocked)); });
}

void Node::post(std::function<void()> work) { impl_->mailbox->post(std::move(work)); }

NodeMetrics Node::metrics() const {
  NodeMetrics metrics = impl_->board->metrics(impl_->replica->now().wall);
  metrics.roster = impl_->roster->metrics();
  metrics.engine = impl_->replica->metrics();
  metrics.store = impl_->replica->health();
  return metrics;
}

}  // namespace syncline
