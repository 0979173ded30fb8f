#include "net/grants/grant_service.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include "net/grants/deleted_copies.h"
#include "net/grants/grant_generations.h"
#include "net/grants/grant_request_handler.h"
#include "net/grants/link_requests.h"
#include "net/grants/lost_roles.h"
#include "net/grants/newer_entries.h"
#include "net/grants/paused_roles.h"
#include "net/names/users.h"
#include "store/core/async/shared_replica.h"
#include "store/health/health_admin.h"
#include "store/system/job_thread.h"

namespace syncline {
namespace granting {
namespace {

std::string user_named(std::string_view name) {
  return name.starts_with(user_prefix) ? std::string(name.substr(user_prefix.size())) : std::string();
}

const HubRoles* roles_in(const AccessRules& access) {
  return static_cast<const HubRoles*>(access.roles().get());
}

class StoredGrants final : public GrantSource {
 public:
  StoredGrants(std::shared_ptr<const RoleSetting> setting, std::shared_ptr<NewerEntries> newer)
      : setting_(std::move(setting)), newer_(std::move(newer)) {}

  bool is_secret(std::string_view keyspace) const override { return setting_->is_secret(keyspace); }
  std::uint64_t deleted_at(Engine& engine, std::string_view keyspace) const override {
    const KeyspaceState* const grants = engine.find_keyspace(setting_->keyspace);
    if (grants == nullptr || !may_have_rules(keyspace)) return 0;
    Reader reader(engine, *grants);
    const std::uint64_t serial = GrantReader<Reader>(reader, *setting_->rules).deleted_at(keyspace);
    return reader.error() ? 0 : serial;
  }
  bool went_with_other(Engine& engine, std::string_view keyspace, std::string_view user) const override {
    const KeyspaceState* const grants = engine.find_keyspace(setting_->keyspace);
    if (grants == nullptr || creator_of(*setting_->rules, keyspace) == user) return false;
    Reader reader(engine, *grants);
    return GrantReader<Reader>(reader, *setting_->rules).went_with_creator(keyspace);
  }
  void hear_known(Engine& engine, const std::string& user, const Grant& entry, Access given,
                  Time now) const override {
    const KeyspaceState* const grants = engine.find_keyspace(setting_->keyspace);
    const NewerEntry heard{user, entry.keyspace, entry.serial, now.monotonic};
    newer_->hear(engine, grants, *setting_->rules, heard);
    if (grants != nullptr && entry.evicts() && given != Access::none)
      newer_->hear_lockout(engine, *grants, *setting_->rules, heard);
  }

 private:
  const std::shared_ptr<const RoleSetting> setting_;
  const std::shared_ptr<NewerEntries> newer_;
};

class RunningGrants final : public GrantService, public std::enable_shared_from_this<RunningGrants> {
 public:
  RunningGrants(Replica& replica, Options options)
      : replica_(replica),
        options_(std::move(options)),
        host_(Grants(*replica_)),
        freshness_(*replica_, newest_generation(*replica_, options_.keyspace), options_.joins),
        cache_(in_use(), nullptr),
        copies_(*replica_),
        requests_(*replica_, *this) {}

  Result<void> begin() {
    began_empty_ = HealthAdmin(*replica_).held_data() == HeldData::none;
    watch_keyspace();
    watches_.push_back(Grants(*replica_).watch([this] { answering_.wake(); }));
    freshness_.review();
    follow_footing();
    copies_.drop();  // Before any peer gets them.
    const auto kept = shared_from_this();
    if (auto started = chores_.repeat("sl-grants", [this, kept] { return do_chores(); }); !started)
      return started;
    return answering_.repeat("sl-grants",
                             [this, kept] { return requests_.answer_next() ? Pause(0) : long_pause; });
  }

  void stop() override {
    const bool was_stopped = is_stopped_.exchange(true);
    chores_.stop();
    answering_.stop();
    if (!was_stopped) watches_.clear();
  }

  void use(std::shared_ptr<const RulesFile> rules, bool roles_only) override {
    if (!rules) rules = *RulesFile::parse("{}");
    const std::lock_guard lock(using_);
    const auto setting =
        std::make_shared<const RoleSetting>(freshness_.keyspace(), std::move(rules), roles_only);
    cache_.use(setting);
    host_.serve(std::make_shared<StoredGrants>(setting, newer_), weak_from_this());
    host_.wake_links();
    copies_.suspect_all();
    chores_.wake();
  }

  void add_roles(Proof& proof) override {
    if (!proof.rules.is_limited()) return;
    if (const std::string user = user_named(proof.name); !user.empty())
      return proof.rules.set_roles(roles_of(user));
    // A limited hub needs a line with the very name.
    const Access to_secrets = proof.is_hub ? proof.rules.by_name(options_.keyspace) : Access::none;
    proof.rules.set_roles(
        std::make_shared<HubRoles>(cache_.setting(), HubRoles::Content{.to_secrets = to_secrets}));
  }

  bool confirms(const Proof& proof) override {
    const HubRoles* const roles = roles_in(proof.rules);
    if (roles == nullptr) return !proof.rules.is_limited();
    return roles->user().empty() || roles_of(roles->user())->is_like(*roles);
  }

  std::shared_ptr<const PeerRoles> newer_roles(const Proof& proof) override {
    const HubRoles* const roles = roles_in(proof.rules);
    if (roles == nullptr || roles->user().empty()) return nullptr;
    const std::shared_ptr<const HubRoles> now = roles_of(roles->user());
    return now->print() != roles->print() && now->is_like(*roles) ? now : nullptr;
  }

  std::vector<std::string> roles_lost_by(const RulesFile& rules) override {
    return lost_roles(in_use(), replica_->keyspaces(), *cache_.setting()->rules, rules);
  }

  bool has_roles(std::string_view keyspace) const override {
    return cache_.setting()->rules->has_roles(keyspace);
  }

  Result<GrantAnswer> answer(const GrantRequest& request, std::string_view name, const AccessRules& access,
                             bool is_operator, std::chrono::milliseconds timeout) override {
    if (is_stopped_) return failure(Errc::closed, "the node was stopped");
    if (roles_in(access) != nullptr && roles_in(access)->kind() == HubRoles::Kind::deleted)
      return failure(Errc::denied, "this user was deleted");
    if (lacks_data())
      return failure(Errc::no_peer, "this new hub hasn't received its cluster's grants yet: try again");
    const auto is_stopped = [&](std::string_view user, std::string_view keyspace) {
      return name_of_user(user) == name ? access.shuts(keyspace)
                                        : options_.is_stopped(name_of_user(user), keyspace);
    };
    const GrantChange::Asker asker{user_named(name), is_operator, is_stopped, std::string(name)};
    // The user may have keyspaces in other groups of hubs.
    const bool lists_keyspaces =
        request.kind == GrantRequest::Kind::delete_user || request.kind == GrantRequest::Kind::preview_user;
    if (lists_keyspaces && is_operator && options_.visit_hubs) options_.visit_hubs();
    auto result = GrantRequestHandler(office(), asker, access, timeout).answer(request);
    if (request.only_reads()) return result;
    ++(result ? changes_ : refusals_);
    // A deletion of a user that fails may have shut that user out.
    if (result || (is_operator && request.kind == GrantRequest::Kind::delete_user))
      apply_at_once(request, asker.user);
    return result;
  }

  GrantReport report() const override {
    using State = GrantReport::State;
    const GrantFreshness::State freshness = freshness_.state();
    GrantReport now{freshness_.keyspace(),
                    freshness == GrantFreshness::State::alone ? State::alone : State::current, changes_,
                    refusals_};
    if (freshness == GrantFreshness::State::behind)
      now.state = in_use().version().empty() ? State::unfounded : State::behind;
    copies_.add_to(now);
    return now;
  }

  std::vector<NewerEntry> newer_entries() override {
    const auto setting = cache_.setting();
    return newer_->review(in_use(), *setting->rules, host_);
  }

  std::vector<NewerEntry> lockouts() override {
    const auto setting = cache_.setting();
    return newer_->review_lockouts(in_use(), *setting->rules, host_);
  }

  Result<void> dismiss_newer_entries(bool were_wrong) override {
    return NewerEntries::dismiss(newer_entries(), were_wrong, host_);
  }

  bool pauses_roles() override {
    if (freshness_.state() == GrantFreshness::State::behind) return false;
    const auto setting = cache_.setting();
    return has_paused_role(in_use(), *setting->rules, freshness_.is_restored(), replica_->now().wall);
  }

  Result<void> confirm_roles(std::string_view name, std::chrono::milliseconds timeout) override {
    if (freshness_.state() == GrantFreshness::State::behind)
      return failure(Errc::no_peer,
                     "this hub hasn't caught up with the grants: connect or recover them first");
    const auto paused_until = in_use().reg(paused_until_key).value();
    if (!paused_until) return tl::unexpected(paused_until.error());
    if (!*paused_until && !freshness_.is_restored()) return {};
    const GrantChange::Asker asker{{}, true, {}, std::string(name)};
    const AccessRules all;
    auto confirmed = GrantRequestHandler(office(), asker, all, timeout).confirm_roles();
    follow_footing();
    renew_all();
    return confirmed;
  }

  Result<void> check_deciding(std::chrono::milliseconds timeout) override {
    const bool is_alone = freshness_.state() == GrantFreshness::State::alone;
    if (is_alone && in_use().version().empty()) return {};  // The first change founds them.
    if (auto prepared = freshness_.prepare_change(timeout); !prepared) return prepared;
    if (auto decided = in_use().catch_up(timeout); !decided) return decided;
    freshness_.note_decided();
    follow_footing();
    return {};
  }

  Result<void> recover(std::chrono::milliseconds timeout) override {
    const bool is_restored = freshness_.may_have_restored_copy();
    if (auto added = add_generation(*replica_, options_.keyspace, is_restored, timeout); !added) return added;
    follow_generations();
    return check_deciding(timeout);
  }

 private:
  using Pause = std::chrono::milliseconds;
  static constexpr Pause short_pause{250};
  static constexpr Pause long_pause{60'000};

  Keyspace in_use() const { return replica_->keyspace(freshness_.keyspace()); }
  // Such a hub may have lost its disk, although it knows of no other hub.
  bool lacks_data() const { return began_empty_ && HealthAdmin(*replica_).is_joining(); }
  std::shared_ptr<const HubRoles> roles_of(const std::string& user) {
    if (!lacks_data()) return cache_.roles_of(user);
    return std::make_shared<HubRoles>(cache_.setting(), HubRoles::Content{HubRoles::Kind::unknown, user});
  }
  GrantRequestHandler::Office office() {
    return {*replica_, options_.cluster, freshness_, cache_, options_.reach};
  }

  void watch_keyspace() {
    const WatchOptions only_keys{.leaves_max = 4'096,
                                 .needs_details = [](std::string_view) { return false; }};
    watches_.push_back(in_use().watch(
        {}, [this](const EventBatch& batch) { follow(batch); }, only_keys));
    watches_.push_back(in_use().watch_drop([this] {
      freshness_.note_dropped();
      renew_all();
      follow_footing();
      chores_.wake();
    }));
  }

  // A recovery undoes the deletions that only lost voters knew. This hub has declined those keyspaces before.
  void fetch_undeleted(const Keyspace& former, const RulesFile& rules) {
    const std::vector<std::string> held = replica_->held_prefixes();
    for (const std::string& name : replica_->offered()) {
      const auto is_deleted_in = [&](const Keyspace& grants) {
        std::uint64_t serial = 0;
        return !grants.read([&](Reader& reader) {
          serial = GrantReader<Reader>(reader, rules).deleted_at(name);
        }) || serial != 0;
      };
      const auto covers = [&](const std::string& prefix) { return name.starts_with(prefix); };
      if (std::ranges::any_of(held, covers) && is_deleted_in(former) && !is_deleted_in(in_use()))
        static_cast<void>(replica_->keyspace(name));
    }
  }

  void follow_generations() {
    std::unique_lock lock(using_);
    const std::string newest = newest_generation(*replica_, options_.keyspace);
    if (newest == freshness_.keyspace() || is_stopped_) return;
    const Keyspace former = in_use();
    freshness_.move_to(newest);
    follow_footing();
    watch_keyspace();
    cache_.move_to(in_use());
    const std::shared_ptr<const RoleSetting> setting = cache_.setting();
    use(setting->rules, setting->roles_only);
    lock.unlock();
    fetch_undeleted(former, *setting->rules);
    replica_->log(LogLevel::warning, "the grants were recovered, and are now in " + newest);
  }

  // Another thread may still be calling the watchers, but the caller's next request must see the change.
  void apply_at_once(const GrantRequest& request, const std::string& asker) {
    follow_footing();
    cache_.forget(request.user);
    cache_.forget(asker);
    cache_.forget(creator_of(*cache_.setting()->rules, request.keyspace));  // Its pause may have ended.
    const bool deletes_user = request.kind == GrantRequest::Kind::delete_user;
    if (!deletes_user && request.kind != GrantRequest::Kind::delete_keyspace) return;
    deletes_user ? copies_.suspect_all() : follow_deletion(request.keyspace);
    if (!copies_.drop()) chores_.wake();
  }

  void follow(const EventBatch& batch) {
    bool deletes = batch.is_too_large;
    if (deletes) copies_.suspect_all();
    if (deletes) renew_all();
    for (const Event& event : batch.events) {
      if (event.key == paused_until_key) renew_all();
      const std::string name = event.key.substr(event.key.find('/') + 1);
      const bool deletes_user = event.key.starts_with(deleted_users) || event.key.starts_with(held_deletions);
      if (event.key.starts_with(by_user) || deletes_user) renew(name);
      if (event.key.starts_with(deleted_keyspaces)) follow_deletion(name);
      if (deletes_user) copies_.suspect_all();
      deletes = deletes || event.key.starts_with(deleted_keyspaces) || deletes_user;
    }
    if (deletes) chores_.wake();
  }

  void follow_deletion(const std::string& keyspace) {
    copies_.suspect(keyspace);
    const auto setting = cache_.setting();
    RoleEntries members;
    if (!in_use().read([&](Reader& reader) {
          members = GrantReader<Reader>(reader, *setting->rules).members(keyspace);
        }))
      return renew_all();
    for (const auto& [user, entry] : members) renew(user);
  }

  // A link that is woken looks for newer roles.
  void renew(const std::string& user) {
    cache_.forget(user);
    host_.wake_links_of(name_of_user(user));
  }
  void renew_all() {
    cache_.forget_all();
    host_.wake_links();
  }

  void follow_footing() {
    std::unique_lock lock(following_);
    const bool is_news =
        cache_.set_freshness(freshness_.state() == GrantFreshness::State::behind, freshness_.is_restored());
    lock.unlock();
    if (is_news) host_.wake_links();
  }

  Pause do_chores() {
    constexpr std::chrono::seconds catching_up_patience(2);
    constexpr Pause between_looks{2'000};  // No event announces a new generation.
    if (began_empty_ && !lacks_data()) began_empty_ = false, host_.wake_links();
    follow_generations();
    freshness_.review();
    follow_footing();
    if (freshness_.state() == GrantFreshness::State::behind && !in_use().version().empty() &&
        in_use().catch_up(catching_up_patience))
      freshness_.note_decided();
    follow_footing();
    return copies_.drop() && freshness_.state() == GrantFreshness::State::current ? between_looks
                                                                                  : short_pause;
  }

  const SharedReplica replica_;
  const Options options_;
  const ReplicaGrants host_;
  std::atomic<bool> began_empty_{false};  // Until the first sync is noticed.
  GrantFreshness freshness_;
  std::mutex following_;        // Keeps an older state of `freshness_` from reaching the cache last.
  std::recursive_mutex using_;  // Orders new rules and new generations.
  RoleCache cache_;
  DeletedCopies copies_;
  LinkRequests requests_;
  const std::shared_ptr<NewerEntries> newer_ = std::make_shared<NewerEntries>();
  std::atomic<std::uint64_t> changes_{0};
  std::atomic<std::uint64_t> refusals_{0};
  std::atomic<bool> is_stopped_{false};
  os::JobThread chores_;
  os::JobThread answering_;
  std::vector<Subscription> watches_;
};

}  // namespace
}  // namespace granting

bool has_any_roles(const RulesFile* rules) {
  return rules != nullptr &&
         std::ranges::any_of(rules->sections(), [](const RulesSection& each) { return !each.roles.empty(); });
}

Result<std::shared_ptr<GrantService>> GrantService::start(Replica& replica, Options options,
                                                          std::shared_ptr<const RulesFile> rules,
                                                          bool roles_only) {
  const auto hub = std::make_shared<granting::RunningGrants>(replica, std::move(options));
  hub->use(std::move(rules), roles_only);
  if (const auto begun = hub->begin(); !begun) {
    hub->stop();
    return tl::unexpected(begun.error());
  }
  return std::shared_ptr<GrantService>(hub);
}

bool GrantService::is_deleted_user(const Proof& proof) {
  const granting::HubRoles* const roles = granting::roles_in(proof.rules);
  return roles != nullptr && roles->kind() == granting::HubRoles::Kind::deleted;
}

}  // namespace syncline
