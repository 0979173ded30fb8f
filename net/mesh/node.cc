#include "net/node.h"

#include <algorithm>
#include <mutex>
#include <set>
#include <utility>

#include "net/crypto/fast_hash.h"
#include "net/crypto/identity.h"
#include "net/grants/grant_findings.h"
#include "net/login/own_token.h"
#include "net/mesh/board.h"
#include "net/mesh/mesh_host.h"
#include "net/mesh/node_callbacks.h"
#include "net/mesh/node_findings.h"
#include "net/names/users.h"
#include "net/names/web_address.h"
#include "net/peers/check_options.h"
#include "net/system/accounts.h"
#include "store/agreed/voter_admin.h"
#include "store/core/dependents/dependent.h"
#include "store/grants/rules_admin.h"
#include "store/health/departure.h"
#include "store/health/health_admin.h"
#include "store/health/unsent_work.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Each program that links a node hashes files with OpenSSL, also before its node starts.
[[maybe_unused]] const bool hashes_fast = (Sha256::prefer(begin_fast_hash), true);

constexpr std::chrono::milliseconds brief_patience{1'000};  // Of a stop without a timeout.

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
  HealthAdmin(replica).take_up_rights(true);
  return named || named.error().code == Errc::disk_full ? Result<void>() : named;
}

Result<void> check_is_here(const Replica& replica, std::string_view keyspace) {
  const auto names = replica.keyspaces();
  if (std::binary_search(names.begin(), names.end(), keyspace)) return {};
  return failure(Errc::invalid_argument, "there is no keyspace \"" + std::string(keyspace) + "\" here");
}

Result<void> check_may_tag(const std::string& name, const NodeTags& tags) {
  if (tags.empty() || !name.starts_with(user_prefix)) return {};
  return failure(Errc::denied, "hubs take no tags from the device of a user: use presence in a keyspace");
}

// A name may list a new hub at any time, and `bootstrap_after` says that new hubs come and look for data.
bool may_get_successor(const NodeOptions& options) {
  const auto is_name = [](const std::string& text) {
    const auto address = parse_address(text);
    return address && !numeric(*address) && address->host != "localhost";
  };
  return options.attach.empty() && (options.bootstrap_after || std::ranges::any_of(options.join, is_name));
}

}  // namespace

struct Node::Impl final : Dependent, FindingSource {
  Impl(const SharedReplica& its_replica, NodeOptions its_options, bool its_serves_machine)
      : Dependent(its_replica, "the node"),
        options(std::move(its_options)),
        serves_machine(its_serves_machine),
        callbacks(its_replica) {}

  NodeOptions options;  // Until start().
  const bool serves_machine;
  const NodeCallbacks callbacks;
  std::shared_ptr<Board> board = std::make_shared<Board>();
  std::shared_ptr<Roster> roster;
  Entrance entrance;
  std::string cluster;
  Security security;
  std::string name;  // The name that the node proved when it started.
  bool may_leave_machine = false;
  bool is_device = false;
  bool is_ephemeral = false;
  bool reuses_ids = false;
  bool expects_successors = false;
  std::vector<std::string> keyspaces;
  std::atomic<bool> has_handed_over = false;
  std::atomic<bool> has_paused_intake = false;
  bool dials_urls = false;
  bool allows_plain_urls = false;
  MeshHost host;
  Mesh* mesh = nullptr;  // Only posted work may use it, because that runs only while the mesh exists.
  std::shared_ptr<Mailbox> mailbox;
  std::uint16_t port = 0;
  std::string address;

  os::CallMutex reloading;     // Held while the node reads its files.
  mutable std::mutex warning;  // Guards the next two.
  std::vector<std::string> file_warnings;
  std::optional<std::chrono::system_clock::time_point> expires;

  Result<void> start() override;
  Result<void> reload();
  Departure::Terms plan_departure(bool leaves, std::chrono::milliseconds timeout, bool awaits_links) const;
  Result<void> check_majorities() const;
  Result<void> hand_over(Departure& departure, std::chrono::milliseconds timeout);
  bool is_device_in_memory() const { return is_device && HealthAdmin(*replica()).is_in_memory(); }
  Departure::Terms plan_brief_departure() const;
  Result<void> hand_over_briefly(Departure& departure);
  Result<void> checked_stop();
  void warn_of_leaving(const Result<void>& allowed) const;
  Result<void> check_may_wait(const std::string& call) const;
  Result<void> stop_within(std::chrono::milliseconds timeout, std::optional<LeaveOptions> leaving);
  std::shared_ptr<UnsentWork> work_to_await(SyncOptions chosen) const {
    return chosen.strict ? std::make_shared<UnsentWork>(keyspaces) : nullptr;
  }

  std::shared_ptr<GrantService> grants() const { return entrance.admission->credentials()->grants(); }
  void diagnose(Diagnosis& diagnosis) const override;
  bool retires(std::string_view keyspace) const override {
    const auto hub = grants();
    return hub && is_retired(hub->report(), keyspace);
  }
  // A hub without `tells_health` doesn't say whom it reaches, but names its devices.
  void add_connected(std::vector<std::string>& stores) const override {
    for (NodeInfo& each : roster->nodes()) stores.push_back(std::move(each.store));
  }

  void know(Mesh& opened) {
    mesh = &opened;
    mailbox = opened.mailbox();
    name = opened.identity().name;
    file_warnings = opened.file_warnings();
    expires = opened.identity().expires;
    roster = opened.roster();
    entrance = opened.entrance(board);
    port = opened.port();
    address = opened.address();
    announce_rules();
  }

  // A first run must also work where the system names no caller.
  std::function<bool(int)> screen_of_accounts() const {
    return [this, has_logged = false](int socket) mutable {
      if (os::account_of_caller(socket) != os::Account::other) return true;
      if (!std::exchange(has_logged, true))
        replica()->log(
            LogLevel::info,
            "closed a connection that may be from another account: to sync with such peers, give all "
            "of them a secret");
      return false;
    };
  }

  void announce_rules() const {
    const Credentials::Files files = entrance.admission->credentials()->files();
    if (files && files->rules()) RulesAdmin(*replica()).announce(*files->rules());
  }

  Result<void> start_grants() const {
    entrance.admission->set_visit_of_hubs(entrance.visit_hubs);
    const Credentials::Files files = entrance.admission->credentials()->files();
    if (files || security.rules.empty())
      return entrance.admission->use_roles(files ? files->rules() : nullptr);
    // A hub that knows no names must still drop what was deleted.
    auto read = read_rules_file(security.rules);
    return read ? entrance.admission->use_roles(*std::move(read)) : tl::unexpected(read.error());
  }

  // Runs `work` on the loop's thread.
  Result<void> post(std::function<void(Mesh&)> work) const {
    if (!ended(this) && mailbox->post([this, work = std::move(work)] { work(*mesh); })) return {};
    return tl::unexpected(stopped_error());
  }
  // Like post(), but does nothing if the node has ended.
  static void tell(const std::shared_ptr<Impl>& owner, std::function<void(Mesh&)> work) {
    if (const auto node = find(owner)) static_cast<void>(node->post(std::move(work)));
  }

  void shut_down() override {
    std::optional<Departure> departure;
    if (host.is_started() && !has_handed_over)
      if (const auto kept = hand_over_briefly(departure.emplace(plan_brief_departure())); !kept)
        HealthAdmin(*replica()).report_loss(kept.error());
    if (reuses_ids && !has_handed_over) HealthAdmin(*replica()).hand_on_ids();  // The start has failed.
    if (entrance.admission) entrance.admission->stop_grants();
    host.stop(shared_from_this());
    if (departure) HealthAdmin(*replica()).end(*departure, false);
    if (has_paused_intake) HealthAdmin(*replica()).pause_intake(false);
    HealthAdmin(*replica()).end_transport(entrance.session.node);
    callbacks.end();
  }
  void mute() override { callbacks.mute(); }
};

const Entrance& Entrance::of(const Node& node) { return node.impl_->entrance; }

Node::Node(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::Node(Node&&) noexcept = default;
Node& Node::operator=(Node&&) noexcept = default;
Node::~Node() = default;

Result<Node> Node::start(Replica& replica, NodeOptions options) {
  if (const auto bind = check_rules_bind(options); !bind) return tl::unexpected(bind.error());
  const SharedReplica shared(replica);
  Result<Node> node = Entrance::start_node(replica, std::move(options));
  if (node) HealthAdmin(*shared).await_first_sync();  // A daemon lets such requests wait instead.
  return node;
}

Result<Node> Entrance::start_node(Replica& replica, NodeOptions options, bool serves_machine) {
  const SharedReplica shared(replica);
  const bool expects_data =
      !options.join.empty() || !options.attach.empty() || options.bootstrap_after ||
      (needs_bootstrap(options) && !shared.ended() && !HealthAdmin(*shared).is_in_memory());
  auto impl = checked(std::move(options)).and_then([&](NodeOptions good) {
    return Dependent::launch<Node::Impl>(shared, std::move(good), serves_machine);
  });
  if (impl) return Node(std::move(*impl));
  if (expects_data && !shared.ended()) HealthAdmin(*shared).note_failed_start(impl.error());
  return tl::unexpected(std::move(impl.error()));
}

Result<void> Node::Impl::start() {
  if (auto outside = check_outside(); !outside) return outside;
  callbacks.guard(options);
  const auto fetch = options.loop != nullptr ? LoginCheck::Fetch::in_background : LoginCheck::Fetch::and_wait;
  const LoginOptions for_jwt{.fetching = {.resolve_timeout = options.resolve_timeout}};
  if (auto logins = LoginCheck::install(options.security, for_jwt, fetch); !logins) return logins;
  cluster = options.cluster;
  security = options.security;
  may_leave_machine = syncline::may_leave_machine(options);
  is_device = !options.attach.empty();
  keyspaces = options.keyspaces;
  const NodeTags tags = options.tags;
  const std::vector<std::string> attach = options.attach;
  reuses_ids = options.reuse_ids;
  dials_urls = syncline::dials_urls(options);
  allows_plain_urls = options.insecure_plaintext;
  const bool is_personal = !serves_machine && !security.enabled() && !options.insecure_plaintext;

  const HealthAdmin health(*replica());
  is_ephemeral = options.ephemeral = options.ephemeral || health.is_ephemeral();
  if (is_ephemeral) host.leave();
  if (needs_bootstrap(options) && !health.is_in_memory()) options.bootstrap_after = NodeOptions::never;
  expects_successors = is_ephemeral && may_get_successor(options);

  // A node that can't start must not bind the replica to its cluster. So the node first opens its address...
  const Result<Mesh*> opened = host.open(*replica(), std::move(options), board);
  if (!opened) return tl::unexpected(opened.error());
  if (is_personal) (*opened)->screen_connections(screen_of_accounts());
  if (auto allowed = check_may_tag((*opened)->identity().name, tags); !allowed) return allowed;
  // ...and binds the replica before it talks to any peer.
  if (auto declared = is_ephemeral ? health.declare_ephemeral() : Result<void>(); !declared) return declared;
  const bool is_new = is_ephemeral || health.is_new_store();  // What an earlier life has left may be old.
  if (auto bound = bind_replica(*replica(), cluster, **opened, !is_device); !bound) return bound;
  if (auto noted = is_device ? health.note_attach(attach) : Result<void>(); !noted) return noted;
  know(**opened);
  if (reuses_ids) health.begin_reusing_ids();
  health.begin_transport(entrance.session.node, (*opened)->first_surroundings(), is_new);
  VoterAdmin(*replica()).claim_seats(entrance.session.node);
  if (auto started = start_grants(); !started) return started;
  health.add_source(std::shared_ptr<FindingSource>(shared_from_this(), this));
  return host.start(shared_from_this());
}

void Node::Impl::diagnose(Diagnosis& diagnosis) const {
  if (ended(this)) return;
  diagnose_links(board->unconnected(), is_device, diagnosis);
  std::unique_lock lock(warning);
  const auto until = expires;
  lock.unlock();
  if (until) diagnose_credentials(*until, diagnosis);
  if (const auto hub = grants()) {
    const Credentials::Files files = entrance.admission->credentials()->files();
    diagnose_grants(hub->report(), files && files->logins() != nullptr, diagnosis);
    diagnose_newer_entries(*hub, diagnosis);
    diagnose_paused_roles(*hub, diagnosis);
  } else {
    diagnose_roles(diagnosis);
  }
  if (is_device) diagnose_stranded_votes(*board, diagnosis);
}

Departure::Terms Node::Impl::plan_departure(bool leaves, std::chrono::milliseconds timeout,
                                            bool awaits_links) const {
  const bool can_wait = timeout.count() > 0 && !host.is_loop_thread() && !NetworkEvent::is_running_here() &&
                        !mailbox->is_abandoned();
  const bool goes = leaves || is_ephemeral;
  return {.kind = goes ? Departure::Kind::leave : Departure::Kind::stop,
          .node = entrance.session.node,
          .keyspaces = keyspaces,
          .awaits_links = awaits_links,
          .can_wait = can_wait,
          .ends_copy = !goes && HealthAdmin(*replica()).is_in_memory()};
}

Departure::Terms Node::Impl::plan_brief_departure() const {
  const auto patience = host.has_own_thread() ? brief_patience : std::chrono::milliseconds(0);
  return plan_departure(host.leaves(), patience, is_ephemeral || is_device_in_memory());
}

Result<void> Node::Impl::check_majorities() const {
  const HealthAdmin health(*replica());
  return is_ephemeral ? Result<void>() : health.check_majorities(health.is_in_memory());
}

Result<void> Node::Impl::hand_over(Departure& departure, std::chrono::milliseconds timeout) {
  has_handed_over = true;
  const HealthAdmin health(*replica());
  const bool leaves = departure.terms().kind == Departure::Kind::leave;
  if (leaves && !is_device && !has_paused_intake.exchange(true)) health.pause_intake(true);
  // Only a member can be removed.
  if (leaves && (is_ephemeral || health.is_in_memory()))
    static_cast<void>(replica()->remove_member(replica()->member_id()));
  if (is_ephemeral) health.end_writes(entrance.session.node);
  if (departure.terms().can_wait && departure.terms().awaits_links) mailbox->post([this] { mesh->hurry(); });
  const auto patience = clamped_timeout(departure.terms().can_wait ? timeout : std::chrono::milliseconds(0));
  const auto end = std::chrono::steady_clock::now() + patience;
  const auto time_left = [end] {
    return std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
  };
  Result<void> proven = health.prove(departure, patience);
  // The rights follow the data, so that they can't take its time. Half of the rest is for their delivery.
  if (proven && leaves && patience.count() > 0 && health.hand_on_rights(time_left() / 2)) {
    departure.renew();
    proven = health.prove(departure, time_left());
  }
  if (reuses_ids) health.hand_on_ids();
  return proven;
}

void Node::Impl::warn_of_leaving(const Result<void>& allowed) const {
  if (!allowed && allowed.error().code != Errc::closed)
    replica()->log(LogLevel::warning, "this node leaves without a proof",
                   {{"detail", allowed.error().detail}});
}

// Fails only if data ends with its process although a hub is linked, a device has unsent changes, or an
// ephemeral node knows a hub that hasn't left. Programs stop a lone hub on purpose.
Result<void> Node::Impl::hand_over_briefly(Departure& departure) {
  const bool is_forced = host.leaves() && !is_ephemeral;
  if (is_forced) warn_of_leaving(check_majorities());
  Result<void> sent = hand_over(departure, brief_patience);
  if (is_forced) warn_of_leaving(sent);
  if (is_forced || sent || sent.error().code == Errc::closed) return {};
  const bool is_fleeting = is_ephemeral || HealthAdmin(*replica()).is_in_memory();
  if (is_fleeting && (departure.has_hubs() || (is_device && !is_ephemeral))) return sent;
  if (is_ephemeral && std::ranges::any_of(HealthAdmin(*replica()).addresses(), &NodeAddress::reached))
    return sent;
  const bool has_waited_in_vain =
      sent.error().code == Errc::timeout && host.has_own_thread() && !host.is_loop_thread();
  if (is_ephemeral || (has_waited_in_vain && is_fleeting))
    replica()->log(LogLevel::warning, "changes may end with this process", {{"detail", sent.error().detail}});
  return {};
}

Result<void> Node::Impl::checked_stop() {
  if (!check_outside() || has_handed_over) return stop(), Result<void>();
  Departure departure(plan_brief_departure());
  Result<void> kept = hand_over_briefly(departure);
  stop();
  HealthAdmin(*replica()).end(departure, false);
  return kept;
}

// Without `leaving`, the node only stops.
Result<void> Node::Impl::stop_within(std::chrono::milliseconds timeout, std::optional<LeaveOptions> leaving) {
  if (auto outside = check_outside(); !outside) return outside;
  const bool is_forced = leaving && leaving->force;
  const auto overrule = [&](const Result<void>& allowed) {
    if (is_forced) warn_of_leaving(allowed);
    return is_forced ? Result<void>() : allowed;
  };
  Departure::Terms terms = plan_departure(leaving.has_value(), timeout, true);
  terms.awaits_successor = expects_successors && !is_forced;
  Departure departure(std::move(terms));
  Result<void> done = leaving ? overrule(check_majorities()) : Result<void>();
  if (done) done = overrule(hand_over(departure, timeout));
  if (done && leaving) host.leave();
  const HealthAdmin health(*replica());
  stop();
  health.end(departure, false);
  return done;
}

void Node::stop() {
  if (impl_) impl_->stop();
}

Result<void> Node::checked_stop() {
  return Dependent::ended(impl_.get()) ? Result<void>()
                                       : Dependent::with(impl_, std::mem_fn(&Impl::checked_stop));
}

void Node::leave() {
  if (impl_) impl_->host.leave();
  stop();
}

Result<void> Node::stop_within(std::chrono::milliseconds timeout) {
  return Dependent::with(impl_, [timeout](Impl& node) { return node.stop_within(timeout, std::nullopt); });
}

Result<void> Node::leave_within(std::chrono::milliseconds timeout) { return leave_with(timeout, {}); }

Result<void> Node::leave_with(std::chrono::milliseconds timeout, LeaveOptions options) {
  return Dependent::with(impl_, [=](Impl& node) { return node.stop_within(timeout, options); });
}

std::uint16_t Node::port() const { return impl_ ? impl_->port : std::uint16_t{0}; }
std::string Node::address() const { return impl_ ? impl_->address : std::string(); }

Result<void> Node::Impl::check_may_wait(const std::string& call) const {
  if (!host.is_loop_thread()) return check_outside();
  return failure(Errc::invalid_argument,
                 call + "() must not run on the node's own thread: use " + call + "_async()");
}

Result<void> Node::wait_until_ready(std::chrono::milliseconds timeout) {
  return Dependent::with(impl_, [=](const Impl& node) {
    return node.check_may_wait("wait_until_ready").and_then([&] {
      return HealthAdmin(*node.replica()).wait_until_ready(node.entrance.session.node, timeout);
    });
  });
}

PendingCall Node::wait_until_ready_async(std::chrono::milliseconds timeout, Completion<void> done) {
  return Dependent::with(impl_, std::move(done), [=](const Impl& node, Completion<void> taken) {
    return HealthAdmin(*node.replica())
        .wait_until_ready_async(node.entrance.session.node, timeout, std::move(taken));
  });
}

Result<bool> Node::bootstrap() {
  return Dependent::with(impl_, [](const Impl& node) -> Result<bool> {
    if (node.is_device)
      return failure(Errc::invalid_argument, "this node is a device: bootstrap one of its hubs");
    return node.check_outside().and_then([&] { return HealthAdmin(*node.replica()).bootstrap(); });
  });
}

Result<void> Node::join(std::string address) {
  return Dependent::with(impl_, [&](const Impl& node) -> Result<void> {
    auto text = node.dials_urls ? check_hub_url(address, node.allows_plain_urls)
                                : check_join(address, node.may_leave_machine).and_then([&](const Address&) {
                                    return shortest_form(address);
                                  });
    if (!text) return tl::unexpected(std::move(text.error()));
    return node.post([text = *text](Mesh& mesh) { mesh.join(text); });
  });
}

Result<void> Node::forget(std::string_view address) {
  const auto text = shortest_form(address);
  if (!text) return tl::unexpected(text.error());
  return Dependent::with(
      impl_, [&](const Impl& node) { return node.post([text = *text](Mesh& mesh) { mesh.forget(text); }); });
}

Result<void> Node::reload() { return Dependent::with(impl_, std::mem_fn(&Impl::reload)); }

Result<void> Node::Impl::reload() {
  if (!security.enabled()) return failure(Errc::invalid_argument, "this node was started without security");
  if (auto outside = check_outside(); !outside) return outside;
  const auto lock = reloading.take();
  if (!lock) return failure(Errc::invalid_argument, "a callback of a reload can't begin another");
  auto tls = dials_urls ? TlsContext::read_for_urls(security, cluster) : TlsContext::read(security, cluster);
  if (!tls) return tl::unexpected(std::move(tls.error()));
  if ((*tls)->identity().name != name) {
    return failure(Errc::invalid_argument, "this node is now named '" + (*tls)->identity().name + "', not '" +
                                               name + "': stop it, and start it again");
  }
  if (LoginCheck* const logins = (*tls)->logins()) logins->fetch_soon();
  if ((*tls)->knows_names()) entrance.admission->credentials()->use(*tls);
  if (auto posted = post([tls = *tls](Mesh& running) { running.set_tls(tls); }); !posted) return posted;
  announce_rules();
  {
    const std::lock_guard guard(warning);
    file_warnings = (*tls)->warnings();
    expires = (*tls)->identity().expires;
  }
  return (*tls)->rules() ? entrance.admission->use_roles((*tls)->rules()) : Result<void>();
}

Result<void> Node::log_in(std::string token) {
  if (auto why = Dependent::ended(impl_.get())) return tl::unexpected(*std::move(why));
  if (!impl_->name.starts_with(user_prefix))
    return failure(Errc::invalid_argument, "this node isn't a user's device: start it with security.user");
  if (auto good = check_own_token(token, impl_->name); !good) return good;
  return impl_->post([token = std::move(token)](Mesh& mesh) { mesh.log_in(token); });
}

std::vector<std::string> Node::file_warnings() const {
  if (!Dependent::find(impl_)) return {};
  const std::lock_guard lock(impl_->warning);
  return impl_->file_warnings;
}

void Node::check_access() {
  if (impl_ && impl_->security.enabled()) Impl::tell(impl_, &Mesh::check_access);
}

Result<std::size_t> Node::erase_by(std::string_view name, std::string_view keyspace) {
  // It also works after stop().
  if (auto why = impl_ ? impl_->replica().ended() : Dependent::ended(nullptr))
    return tl::unexpected(*std::move(why));
  if (auto outside = impl_->check_outside(); !outside) return tl::unexpected(outside.error());
  const SharedReplica replica = impl_->replica();
  if (const auto here = check_is_here(*replica, keyspace); !here) return tl::unexpected(here.error());
  const ActorPrefix writers = actors_of(impl_->cluster, std::string(name));
  return replica->keyspace(keyspace).erase_by(writers);
}

Result<void> Node::adopt(std::string names, std::string keyspace, std::chrono::milliseconds duration) {
  if (auto ended = Dependent::ended(impl_.get())) return tl::unexpected(*std::move(ended));
  if (auto outside = impl_->check_outside(); !outside) return outside;
  const auto wrong = [](std::string why) { return failure(Errc::invalid_argument, std::move(why)); };
  if (impl_->is_device) return wrong("this node is a device: adopt on one of its hubs");
  if (!impl_->security.enabled() && !impl_->entrance.admission->credentials()->files())
    return wrong("this hub has no security, so it takes everything from its devices already");
  if (names.empty() || names.find('*') < names.size() - 1)
    return wrong("'" + names + "' isn't a name: a star may only stand at the end");
  if (is_agreed(keyspace) || has_votes(keyspace))
    return wrong("only voters can decide what is in \"" + keyspace + "\": see docs/apps/agreed.md");
  const bool is_unlisted = keyspace.ends_with('*') || keyspace == members_keyspace;
  if (const auto here = check_is_here(*impl_->replica(), keyspace); !here && !is_unlisted) return here;
  return impl_->post([=](Mesh& mesh) { mesh.adopt(names, keyspace, duration); });
}

std::vector<PeerState> Node::peers(const std::vector<std::string>& keyspaces, std::size_t devices) const {
  const auto node = Dependent::find(impl_);
  return node ? node->board->peers(keyspaces, devices) : std::vector<PeerState>();
}

std::vector<NodeInfo> Node::nodes() const {
  return Dependent::find(impl_) ? impl_->roster->nodes() : std::vector<NodeInfo>();
}

Result<Subscription> Node::watch(std::function<void(const NodeEvent&)> on_event) {
  return Dependent::with(impl_, [&](const Impl& node) -> Result<Subscription> {
    if (!on_event) return failure(Errc::invalid_argument, "the watcher is empty: pass a function");
    return node.callbacks.watch(node.replica(), std::move(on_event));
  });
}

Result<void> Node::set_tags(const NodeTags& tags) {
  return Dependent::with(impl_, [&](const Impl& node) {
    return check_tags(tags).and_then([&] { return check_may_tag(node.name, tags); }).and_then([&] {
      node.roster->set_own_tags(tags);
      return node.post(&Mesh::tell_tags);
    });
  });
}

bool Node::is_attaching() const { return Dependent::find(impl_) && impl_->board->is_attaching(); }

Result<void> Node::wait_until_synced(std::chrono::milliseconds timeout) {
  return wait_until_synced_with(timeout, {});
}

Result<void> Node::wait_until_synced_with(std::chrono::milliseconds timeout, SyncOptions options) {
  return Dependent::with(impl_, [=](const Impl& node) -> Result<void> {
    if (auto allowed = node.check_may_wait("wait_until_synced"); !allowed) return allowed;
    return HealthAdmin(*node.replica())
        .wait({node.entrance.session.node}, timeout, node.work_to_await(options));
  });
}

PendingCall Node::wait_until_synced_async(std::chrono::milliseconds timeout, Completion<void> done) {
  return wait_until_synced_async(timeout, {}, std::move(done));
}

PendingCall Node::wait_until_synced_async(std::chrono::milliseconds timeout, SyncOptions options,
                                          Completion<void> done) {
  return Dependent::with(impl_, std::move(done), [=](const Impl& node, Completion<void> taken) {
    return HealthAdmin(*node.replica())
        .wait_async({node.entrance.session.node}, timeout, std::move(taken), node.work_to_await(options));
  });
}

void Node::sync_now() { Impl::tell(impl_, &Mesh::sync_now); }
void Node::reconnect() { Impl::tell(impl_, &Mesh::reconnect); }
void Node::pause() { Impl::tell(impl_, &Mesh::pause); }
void Node::resume() { Impl::tell(impl_, &Mesh::resume); }

void Node::block(std::vector<std::string> addresses) {
  std::set<std::string> blocked;
  for (const std::string& address : addresses) {
    if (const auto text = shortest_form(address)) blocked.insert(*text);
  }
  Impl::tell(impl_, [blocked = std::move(blocked)](Mesh& mesh) { mesh.block(blocked); });
}

void Node::post(std::function<void()> work) {
  Impl::tell(impl_,
             [node = impl_.get(), work = std::move(work)](Mesh&) { node->callbacks.run_posted(work); });
}

NodeMetrics Node::metrics() const {
  const auto node = Dependent::find(impl_);
  if (!node) return {};
  NodeMetrics metrics = node->board->metrics(node->replica()->now().wall);
  metrics.roster = node->roster->metrics();
  metrics.engine = node->replica()->metrics();
  metrics.store = node->replica()->health();
  return metrics;
}

}  // namespace syncline
