#include "net/grants/roleless_grants.h"

#include <string>
#include <utility>

#include "fmt/core.h"
#include "net/grants/grant_freshness.h"
#include "net/grants/grant_request_handler.h"
#include "net/grants/writer_names.h"
#include "store/core/keyspaces/keyspace_admin.h"

namespace syncline::granting {
namespace {

class NoStoredGrants final : public GrantSource {
 public:
  bool is_secret(std::string_view) const override { return false; }
  std::uint64_t deleted_at(Engine&, std::string_view) const override { return 0; }
  bool went_with_other(Engine&, std::string_view, std::string_view) const override { return false; }
  void hear_known(Engine&, const std::string&, const Grant&, Access, Time) const override {}
};

}  // namespace

RolelessGrants::RolelessGrants(Replica& replica, bool joins, Starter start)
    : replica_(replica), joins_(joins), start_(std::move(start)), requests_(*replica_, *this) {}

Result<void> RolelessGrants::begin() {
  using Pause = std::chrono::milliseconds;
  constexpr Pause between_looks{2'000};  // No event announces the grants of another hub.
  ReplicaGrants(Grants(*replica_)).serve(std::make_shared<NoStoredGrants>(), weak_from_this());
  calls_ = Grants(*replica_).watch([this] { answering_.wake(); });
  return answering_.repeat("sl-grants", [this, between_looks, kept = shared_from_this()] {
    review();
    if (is_retired_) return Pause(std::chrono::hours(1));
    return requests_.answer_next() ? Pause(0) : between_looks;
  });
}

void RolelessGrants::stop() {
  answering_.stop();
  const std::lock_guard lock(starting_);
  start_ = nullptr;
  calls_ = {};
}

// A device can make a hub open an empty keyspace of that name, but can't found it.
bool RolelessGrants::has_grants() const {
  const auto here = replica_->find_keyspace(default_grants_keyspace);
  return here ? !here->version().empty() : KeyspaceAdmin(*replica_).is_on_hub(default_grants_keyspace);
}

Result<std::shared_ptr<GrantService>> RolelessGrants::start_service() {
  const std::lock_guard lock(starting_);
  return start_ ? start_() : failure(Errc::closed, "the node was stopped");
}

// On error, the next look tries again.
void RolelessGrants::review() {
  if (!is_retired_ && has_grants()) static_cast<void>(start_service());
}

Result<GrantAnswer> RolelessGrants::answer(const GrantRequest& request, std::string_view name,
                                           const AccessRules& access, bool is_operator,
                                           std::chrono::milliseconds timeout) {
  using Kind = GrantRequest::Kind;
  if (request.kind == Kind::members) {
    if (auto allowed = check_may_list(request.keyspace, access, is_operator); !allowed)
      return tl::unexpected(allowed.error());
    if (auto known = check_is_known(*replica_, request.keyspace); !known)
      return tl::unexpected(known.error());
    GrantAnswer found;
    add_writers(*replica_, request.keyspace, found.members);
    return found;
  }
  const bool is_about_user = request.kind == Kind::delete_user || request.kind == Kind::preview_user;
  if (!is_about_user && request.kind != Kind::remove)
    return failure(Errc::invalid_argument, "this hub has no grants: start it with rules that have roles");
  if (!is_operator)
    return failure(Errc::denied, "without roles, only an operator may remove or delete a user");
  if (!is_about_user)
    if (auto known = check_is_known(*replica_, request.keyspace); !known)
      return tl::unexpected(known.error());
  if (!has_grants() && (joins_ || GrantFreshness::knows_other_hubs(*replica_)))
    return failure(
        Errc::no_peer,
        fmt::format("several hubs must agree on each removal: run once: syncline voters {} --found",
                    default_grants_keyspace));
  const auto service = start_service();
  if (!service) return tl::unexpected(service.error());
  return (*service)->answer(request, name, access, is_operator, timeout);
}

}  // namespace syncline::granting
