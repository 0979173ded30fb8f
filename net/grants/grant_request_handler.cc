#include "net/grants/grant_request_handler.h"

#include <algorithm>
#include <array>

#include "fmt/format.h"
#include "net/crypto/identity.h"
#include "net/crypto/tokens.h"
#include "net/grants/paused_roles.h"
#include "net/grants/writer_names.h"
#include "net/names/users.h"
#include "net/system/system.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/upkeep/upkeep_admin.h"
#include "sync/names/names.h"
#include "sync/names/seed_id.h"

namespace syncline::granting {
namespace {

using RequestKind = GrantRequest::Kind;

bool can_be_shared(std::string_view name) {
  constexpr std::size_t bytes_max = 255;
  if (name.empty() || name.size() > bytes_max) return false;
  while (!name.empty() && character_size(name) > 0) name.remove_prefix(character_size(name));
  return name.empty();
}

Result<void> check_role(const RulesFile& rules, const std::string& keyspace, const std::string& role) {
  if (rules.right_of(keyspace, role)) return {};
  std::string known;
  for (const RulesSection& section : rules.sections())
    for (const auto& [name, right] : section.roles)
      if (section.covers(keyspace)) known.append(known.empty() ? "" : ", ").append(name);
  return failure(Errc::invalid_argument,
                 fmt::format("\"{}\" has no role '{:.64}': use one of {}", keyspace, role, known));
}

bool is_in_write_rules(const RulesFile& rules, const std::string& keyspace, const std::string& role) {
  const auto names_role = [&](const KeyRule& rule) {
    return std::ranges::count(rule.writers, role) + std::ranges::count(rule.removers, role) > 0;
  };
  return std::ranges::any_of(rules.sections(), [&](const RulesSection& section) {
    return section.covers(keyspace) && std::ranges::any_of(section.keys, names_role);
  });
}

tl::unexpected<Error> lack_of_owners(const std::vector<std::string>& keyspaces) {
  return failure(Errc::aborted, fmt::format("other users share \"{}\", and none of them may manage it: give "
                                            "it a new owner first. The dry run names all such keyspaces ({})",
                                            keyspaces.front(), keyspaces.size()));
}

void add_legacy(UserDeletion& deletion, Legacy legacy, const std::string& keyspace) {
  if (legacy == Legacy::deleted) deletion.deleted.push_back(keyspace);
  if (legacy == Legacy::left) deletion.left.push_back(keyspace);
  if (legacy == Legacy::needs_owner) deletion.needs_owner.push_back(keyspace);
}

}  // namespace

Result<void> check_may_list(const std::string& keyspace, const AccessRules& access, bool is_operator) {
  if (is_operator || access.of(keyspace) != Access::none) return {};
  return failure(Errc::denied,
                 fmt::format("this caller may not read \"{}\": ask its owner for a role", keyspace));
}

Result<void> check_is_known(Replica& replica, const std::string& keyspace) {
  if (may_have_rules(keyspace) &&
      (replica.find_keyspace(keyspace) || KeyspaceAdmin(replica).is_on_hub(keyspace)))
    return {};
  return failure(
      Errc::invalid_argument,
      fmt::format("the rules have no roles for \"{}\", and no hub has data of users there: check its name",
                  keyspace));
}

GrantRequestHandler::GrantRequestHandler(const Office& office, const GrantChange::Asker& asker,
                                         const AccessRules& access, std::chrono::milliseconds timeout)
    : office_(office),
      asker_(asker),
      access_(access),
      timeout_(timeout),
      setting_(office.cache.setting()),
      rules_(*setting_->rules),
      grants_(office.replica.keyspace(setting_->keyspace)) {}

Result<GrantAnswer> GrantRequestHandler::answer(const GrantRequest& request) {
  if (const auto checked = check(request); !checked) return tl::unexpected(checked.error());
  if (is_name_instead_of_id(request))
    return failure(Errc::invalid_argument,
                   fmt::format("nothing belongs to the id \"{}\": give the user's id without \"{}\"",
                               request.user, user_prefix));
  if (takes_nothing_away(request))
    return failure(
        Errc::aborted,
        fmt::format("'{}' would keep all access to \"{}\", because the policy gives it without a role: "
                    "first narrow that line of the policy, or give this user none there",
                    request.user, request.keyspace));
  switch (request.kind) {
    case RequestKind::set:
      return agree([&](GrantChange& change) { change.set(request.keyspace, request.user, request.role); });
    case RequestKind::remove:
      return remove(request);
    case RequestKind::invite:
      return invite(request);
    case RequestKind::accept:
      return agree([&](GrantChange& change) { change.accept(hash_of_token(request.code)); });
    case RequestKind::invitations:
      return open_invitations(request.keyspace);
    case RequestKind::revoke:
      return revoke(request);
    case RequestKind::members:
      return members(request.keyspace);
    case RequestKind::delete_keyspace:
      return delete_keyspace(request.keyspace);
    case RequestKind::delete_user:
      return delete_user(request.user);
    case RequestKind::preview_user:
      return preview(request.user);
    case RequestKind::roles:
      break;
  }
  return roles(request.user);
}

Result<void> GrantRequestHandler::confirm_roles() {
  const Result<GrantAnswer> agreed = agree([](GrantChange& change) { change.confirm_roles(); });
  return agreed ? Result<void>() : tl::unexpected(agreed.error());
}

// The policy and `adopt` take names such as "user:bob". A removal of that id would succeed, and remove
// nobody.
bool GrantRequestHandler::is_name_instead_of_id(const GrantRequest& request) const {
  const bool removes = request.kind == RequestKind::remove || request.kind == RequestKind::delete_user ||
                       request.kind == RequestKind::preview_user;
  if (!removes || !asker_.is_operator || !request.user.starts_with(user_prefix)) return false;
  bool is_known = true;
  const Result<void> read = grants_.read([&](Reader& reader) {
    const GrantReader<Reader> book(reader, rules_);
    is_known = book.user_deleted_at(request.user) != 0 || !book.entries(by_user, request.user).empty();
  });
  if (!read || is_known) return false;
  const Result<GrantAnswer> found = preview(request.user);
  return found && found->deletion.deleted.empty() && found->deletion.left.empty() &&
         found->deletion.needs_owner.empty();
}

// Finds a removal or a lower role that the policy would make void. Claims don't count, because they can end
// later. A change that takes any right away is never refused, and a user may always leave.
bool GrantRequestHandler::takes_nothing_away(const GrantRequest& request) const {
  const bool removes = request.kind == RequestKind::remove;
  const bool lowers =
      request.kind == RequestKind::set && rules_.right_of(request.keyspace, request.role) == RoleRight::read;
  if ((!removes && !lowers) || request.user == asker_.user || setting_->roles_only) return false;
  const PolicyReach reach = reach_of(request.keyspace, request.user);
  if (!reach.user_reads) return false;
  std::optional<std::string> role;  // Stays empty if the request fails or is needless for another reason.
  const Result<void> read = grants_.read([&](Reader& reader) {
    const GrantReader<Reader> book(reader, rules_);
    if (book.deleted_at(request.keyspace) == 0 && book.user_deleted_at(request.user) == 0 &&
        (asker_.is_operator || book.manages(request.keyspace, asker_.user)))
      role = book.entry(request.keyspace, request.user).role;
  });
  if (!read || !role) return false;
  const std::optional<RoleRight> right = rules_.right_of(request.keyspace, *role);
  if (!right) return removes && reach.user_writes;
  if (right == RoleRight::manage || is_in_write_rules(rules_, request.keyspace, *role)) return false;
  return right == RoleRight::write ? reach.user_writes : removes;
}

// Checks what needs no agreed change.
Result<void> GrantRequestHandler::check(const GrantRequest& request) const {
  const RequestKind kind = request.kind;
  const auto wrong = [](std::string why) { return failure(Errc::invalid_argument, std::move(why)); };
  const bool is_about_user =
      kind == RequestKind::delete_user || kind == RequestKind::preview_user || kind == RequestKind::roles;
  if ((is_about_user || kind == RequestKind::set || kind == RequestKind::remove) && !is_user_id(request.user))
    return wrong(fmt::format("a user must be {}", user_id_rule));
  if (is_about_user && !asker_.is_operator && (kind != RequestKind::roles || request.user != asker_.user))
    return failure(Errc::denied, "only an operator may delete a user, or list the roles of another one");
  if (kind == RequestKind::accept && asker_.user.empty())
    return failure(Errc::denied, "only a user can accept an invitation: log in");
  if (request.only_reads() && office_.freshness.state() == GrantFreshness::State::behind)
    return failure(Errc::no_peer, "this hub hasn't caught up with the grants yet: try again");
  if (is_about_user || kind == RequestKind::accept) return {};
  if (!can_be_shared(request.keyspace))
    return wrong("the name of a keyspace with roles must be 1 to 255 bytes of UTF-8");
  if (!rules_.has_roles(request.keyspace)) {
    if (kind != RequestKind::members && (kind != RequestKind::remove || !asker_.is_operator))
      return wrong(fmt::format("the rules have no roles for \"{}\": check its name", request.keyspace));
    if (auto allowed = check_may_list(request.keyspace, access_, asker_.is_operator); !allowed)
      return allowed;
    if (auto known = check_is_known(office_.replica, request.keyspace); !known) return known;
  }
  if (access_.shuts(request.keyspace))
    return failure(Errc::denied, fmt::format("the policy shuts this caller out of \"{}\"", request.keyspace));
  const bool reads_by_policy = kind == RequestKind::members && access_.of(request.keyspace) != Access::none;
  if (!asker_.is_operator && !reads_by_policy &&
      office_.cache.roles_of(asker_.user)->is_paused(request.keyspace))
    return failure(Errc::no_peer, paused_role_text);
  if (kind == RequestKind::invite && (request.ttl.count() <= 0 || request.ttl > Grants::ttl_max))
    return wrong(fmt::format("an invitation lasts from 1 ms to 365 days, not {} ms", request.ttl.count()));
  const bool has_role = kind == RequestKind::set || kind == RequestKind::invite;
  return has_role ? check_role(rules_, request.keyspace, request.role) : Result<void>();
}

Result<GrantAnswer> GrantRequestHandler::agree(absl::FunctionRef<void(GrantChange&)> change) {
  if (const auto prepared = office_.freshness.prepare_change(timeout_); !prepared)
    return tl::unexpected(prepared.error());
  const std::chrono::milliseconds now = office_.replica.now().wall;
  GrantAnswer made;
  std::vector<GrantChange::Step> steps;
  const auto write = [&](Update& tx) {
    GrantChange one(tx, rules_, asker_, now);
    change(one);
    steps = one.steps();
    made.grants.clear();
    if (one.own()) made.grants.push_back(*one.own());
  };
  const auto decided = grants_.agree(write, timeout_);
  if (decided || decided.error().code == Errc::timeout)
    for (const GrantChange::Step& step : steps)
      log(decided ? "a grant has changed" : "a grant may have changed", step);
  if (!decided) return tl::unexpected(decided.error());
  office_.freshness.note_decided();
  return made;
}

void GrantRequestHandler::log(const char* text, const GrantChange::Step& step) const {
  std::vector<std::pair<std::string, std::string>> fields{
      {"by", asker_.name.empty() ? "an operator" : asker_.name},
      {"change", step.what},
      {"keyspace", step.keyspace},
      {"user", step.user},
      {"role", step.role},
      {"invitation", step.invitation}};
  std::erase_if(fields, [](const auto& each) { return each.second.empty(); });
  office_.replica.log(LogLevel::info, text, fields);
}

PolicyReach GrantRequestHandler::reach_of(const std::string& keyspace, const std::string& user) const {
  return office_.reach ? office_.reach(user, keyspace) : PolicyReach();
}

Authors GrantRequestHandler::authors_of(const std::string& keyspace, const std::string& user) const {
  return authors_of(keyspace, user, !setting_->roles_only && reach_of(keyspace, user).others_write);
}

// A write over HTTP shows only the hub, and a keyspace of another group shows nothing. Both may be a
// colleague's.
Authors GrantRequestHandler::authors_of(const std::string& keyspace, const std::string& user,
                                        bool is_open) const {
  const auto here = office_.replica.find_keyspace(keyspace);
  if (!here) return {.has_colleagues = is_open};
  const ActorPrefix own = actors_of(office_.cluster, name_of_user(user));
  Authors authors;
  for (const auto& [actor, counter] : here->version().entries()) {
    if (own.begins(actor)) authors.has_user = true;
    if (!own.begins(actor) && !has_seed_mark(actor)) authors.has_colleagues = is_open;
  }
  return authors;
}

std::set<std::string> GrantRequestHandler::named_after(const std::string& user) const {
  const std::string segment = '/' + spelled_id(user) + '/';
  std::set<std::string> names;
  for (const auto& all : {office_.replica.keyspaces(), office_.replica.offered()})
    for (const std::string& name : all)
      if (('/' + name + '/').find(segment) != std::string::npos && !rules_.has_roles(name) &&
          !has_votes(name) && !name.starts_with("syncline.") && !setting_->is_secret(name))
        names.insert(name);
  return names;
}

// The name alone proves nothing, because "invoices/7" needn't belong to the user "7".
bool GrantRequestHandler::is_private(const std::string& keyspace, const std::string& user) const {
  const PolicyReach reach = reach_of(keyspace, user);
  if (!may_have_rules(keyspace) || reach.other_users_read) return false;
  if (reach.user_writes && !reach.others_write) return true;
  const Authors authors = authors_of(keyspace, user, true);
  return (reach.user_writes || authors.has_user) && !authors.has_colleagues;
}

Result<GrantAnswer> GrantRequestHandler::remove(const GrantRequest& request) {
  const Authors authors = authors_of(request.keyspace, request.user);
  return agree([&](GrantChange& change) { change.set(request.keyspace, request.user, {}, authors); });
}

Result<GrantAnswer> GrantRequestHandler::revoke(const GrantRequest& request) {
  const bool is_id = request.code.size() == invitation_id_digits;
  const std::string id = is_id ? request.code : hash_of_token(request.code).substr(0, invitation_id_digits);
  return agree([&](GrantChange& change) { change.revoke(request.keyspace, id); });
}

Result<GrantAnswer> GrantRequestHandler::open_invitations(const std::string& keyspace) const {
  const std::chrono::milliseconds now = office_.replica.now().wall;
  std::optional<GrantAnswer> found;
  const auto read = grants_.read([&](Reader& reader) {
    const GrantReader<Reader> book(reader, rules_);
    if (!asker_.is_operator && !book.manages(keyspace, asker_.user)) return;
    found.emplace();
    for (const auto& [hash, deadline] : book.deadlines(invitations_to, keyspace)) {
      const StoredInvitation each = book.invitation(hash);
      const std::chrono::milliseconds expires(static_cast<std::int64_t>(deadline));
      if (expires > now)
        found->invitations.push_back({hash.substr(0, invitation_id_digits), each.role, each.maker, expires});
    }
  });
  if (!read) return tl::unexpected(read.error());
  if (!found)
    return failure(Errc::denied, fmt::format("this caller may not manage \"{}\": ask its owner", keyspace));
  std::ranges::sort(found->invitations, {}, &OpenInvitation::expires);
  return *std::move(found);
}

Result<GrantAnswer> GrantRequestHandler::invite(const GrantRequest& request) {
  std::array<std::uint64_t, 2> bits{};
  if (os::fill_random(bits.data(), sizeof bits) != 0)
    return failure(Errc::storage, "the system has no random numbers");
  const Invitation invitation{fmt::format("{:016x}{:016x}", bits[0], bits[1]),
                              office_.replica.now().wall + request.ttl};
  auto made = agree([&](GrantChange& change) {
    change.invite(request.keyspace, request.role, hash_of_token(invitation.code), invitation.expires);
  });
  if (made) made->invitation = invitation;
  return made;
}

Result<GrantAnswer> GrantRequestHandler::members(const std::string& keyspace) const {
  if (auto allowed = check_may_list(keyspace, access_, asker_.is_operator); !allowed)
    return tl::unexpected(allowed.error());
  std::optional<RoleEntries> entries;
  const auto read = grants_.read([&](Reader& reader) {
    const GrantReader<Reader> book(reader, rules_);
    if (book.deleted_at(keyspace) == 0) entries = book.members(keyspace);
  });
  if (!read) return tl::unexpected(read.error());
  if (!entries) return failure(Errc::denied, fmt::format("keyspace \"{}\" was deleted", keyspace));
  GrantAnswer found;
  for (const auto& [user, entry] : *entries)
    found.members.push_back({user, entry.role, actors_of(office_.cluster, name_of_user(user))});
  add_writers(office_.replica, keyspace, found.members);
  return found;
}

Result<std::set<std::string>> GrantRequestHandler::created_by(
    const std::string& user, const std::vector<std::string>& prefixes) const {
  std::set<std::string> names;
  const std::string spelled = spelled_id(user);
  const ReplicaGrants host{Grants(office_.replica)};
  for (const std::string& prefix : prefixes)
    for (std::string& name : host.keyspaces_under(prefix))
      if (rules_.owner_of(name) == spelled) names.insert(std::move(name));
  const auto read =
      grants_.map(key_of(by_creator, user)).for_each({}, [&](std::string_view name, const Value&) {
        names.emplace(name);
        return true;
      });
  if (!read) return tl::unexpected(read.error());
  return names;
}

Result<GrantAnswer> GrantRequestHandler::roles(const std::string& user) const {
  const std::shared_ptr<const HubRoles> known = office_.cache.roles_of(user);
  AccessRules of_user = user == asker_.user ? access_ : AccessRules();
  of_user.set_roles(known);
  auto names = created_by(user, of_user.created_prefixes());
  if (!names) return tl::unexpected(names.error());
  for (const Grant& each : known->entries()) names->insert(each.keyspace);
  GrantAnswer found;
  for (const std::string& name : *names) {
    const Grant* const grant = known->grant_in(name);
    if (grant != nullptr && grant->access > Access::none && !access_.shuts(name))
      found.grants.emplace_back(*grant).keyspace = name;
  }
  return found;
}

Result<GrantAnswer> GrantRequestHandler::preview(const std::string& user) const {
  auto names = created_by(user, {""});
  if (!names) return tl::unexpected(names.error());
  for (std::string& name : office_.replica.offered())
    if (creator_of(rules_, name) == user) names->insert(std::move(name));
  GrantAnswer found;
  Result<void> read = grants_.read([&](Reader& reader) {
    for (const auto& [name, entry] : GrantReader<Reader>(reader, rules_).entries(by_user, user))
      names->insert(name);
  });
  for (const std::string& name : *names) {
    if (!read) break;
    const Authors authors = authors_of(name, user);
    read = grants_.read([&](Reader& reader) {
      add_legacy(found.deletion, GrantReader<Reader>(reader, rules_).legacy_of(name, user, authors), name);
    });
  }
  for (const std::string& name : named_after(user)) {
    if (!read || !names->insert(name).second) continue;
    const bool is_own = is_private(name, user);
    read = grants_.read([&](Reader& reader) {
      const GrantReader<Reader> book(reader, rules_);
      if (book.deleted_at(name) != 0) return;
      // The rules may have had roles here before.
      add_legacy(found.deletion, is_own && book.members(name).empty() ? Legacy::deleted : Legacy::left, name);
    });
  }
  if (!read) return tl::unexpected(read.error());
  for (const std::string& name : *names)
    if (access_.shuts(name))
      return failure(Errc::denied, "the policy shuts this caller out of a keyspace of that user");
  return found;
}

// On a hub that has lost changes, a user's right to manage may be outdated.
Result<GrantAnswer> GrantRequestHandler::delete_keyspace(const std::string& keyspace) {
  if (!asker_.is_operator && !UpkeepAdmin(office_.replica).check_may_delete())
    return failure(Errc::aborted,
                   "the hub is recovering lost data, and deletes no keyspace: try again later");
  return agree([&](GrantChange& change) { change.delete_keyspace(keyspace); });
}

Result<GrantAnswer> GrantRequestHandler::delete_user(const std::string& user) {
  // A hub that has lost changes doesn't know all who share a keyspace, and their copies may be the last ones.
  if (const auto allowed = UpkeepAdmin(office_.replica).check_may_delete(); !allowed) {
    if (auto shut = agree([&](GrantChange& change) { change.only_shut_out(user); }); !shut) return shut;
    return failure(Errc::aborted, "the user is shut out, but no keyspace was deleted, because " +
                                      allowed.error().detail + ". Then repeat this request");
  }
  const auto preview_after = [&](absl::FunctionRef<void(GrantChange&)> change) {
    Result<GrantAnswer> agreed = agree(change);
    return agreed ? preview(user) : agreed;
  };
  auto before = preview_after([](GrantChange&) {});
  if (!before) return before;
  if (!before->deletion.needs_owner.empty()) return lack_of_owners(before->deletion.needs_owner);
  // A keyspace that never had an entry would go with its creator.
  for (const std::string& name : before->deletion.left)
    if (creator_of(rules_, name) == user)
      if (auto spared = agree([&](GrantChange& change) { change.spare(name); }); !spared) return spared;
  // The user may have got further roles meanwhile, but can get none from here on.
  auto rest = preview_after([&](GrantChange& change) { change.shut_out(user); });
  if (!rest) return rest;
  std::map<std::string, Legacy> legacies;
  for (const std::string& name : before->deletion.deleted) legacies[name] = Legacy::deleted;
  for (const auto* const names :
       {&rest->deletion.deleted, &rest->deletion.left, &rest->deletion.needs_owner}) {
    for (const std::string& name : *names) {
      const Authors authors = authors_of(name, user);
      auto released = agree([&](GrantChange& change) {
        Legacy& legacy = legacies[name] = change.release(name, user, authors);
        if (legacy != Legacy::nothing || rules_.has_roles(name)) return;
        legacy = names == &rest->deletion.deleted ? Legacy::deleted : Legacy::left;
        if (legacy == Legacy::deleted) change.delete_keyspace(name);
      });
      if (!released) return released;
    }
  }
  GrantAnswer done;
  for (const auto& [name, legacy] : legacies) add_legacy(done.deletion, legacy, name);
  if (!done.deletion.needs_owner.empty()) return lack_of_owners(done.deletion.needs_owner);
  return done;
}

}  // namespace syncline::granting
