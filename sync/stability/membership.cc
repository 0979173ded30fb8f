// The engine's part in stability: the list of members, and what each is known to have on disk.
#include <algorithm>
#include <utility>

#include "sync/engine.h"
#include "sync/engine_impl.h"
#include "sync/keyspace/log_cutting.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds epoch_rest_a_member(60);

}  // namespace

void Engine::Impl::acknowledge(OpenKeyspace& keyspace, Time now) {
  const std::uint64_t revision = keyspace.stability.revision();
  const auto count = static_cast<std::int64_t>(keyspace.stability.members().size());
  const auto rest = count < 2 ? std::chrono::milliseconds(0)  // A lone member waits for nobody.
                              : std::max(options.epoch_rest, epoch_rest_a_member * count);
  keyspace.stability.advance(keyspace.persisted_version(), keyspace.persisted_digests().context,
                             keyspace.stability.members(), now.monotonic, rest);
  cut_stable(keyspace, revision, now);
}

void Engine::Impl::merge_acknowledgements(OpenKeyspace& keyspace, const Acknowledgements& theirs, Time now) {
  const std::uint64_t revision = keyspace.stability.revision();
  keyspace.stability.merge(theirs, keyspace.stability.members(), now.monotonic);
  cut_stable(keyspace, revision, now);
}

// Cuts the log after the stable version may have grown since `revision`.
void Engine::Impl::cut_stable(OpenKeyspace& keyspace, std::uint64_t revision, Time now) {
  if (keyspace.stability.revision() == revision) return;
  ++metrics.acknowledgements;
  ++news;
  keyspace.note_change();
  // A pass ends with the leaves that the log names since its start, and its receiver may be no member.
  if (now.monotonic < keyspace.log_needed_until) return;
  metrics.log_cut_stable += cut_log_within(keyspace, keyspace.stability.stable(), options.log_stable_bytes);
}

bool ListedMembers::set(MemberList all, std::map<ActorId, MemberShare> shares) {
  if (all.hash() == all_.hash() && all.own() == all_.own() && shares == shares_) return false;
  all_ = std::move(all);
  shares_ = std::move(shares);
  lists_.clear();
  ++revision_;
  return true;
}

std::shared_ptr<const MemberList> ListedMembers::of(std::string_view keyspace) {
  if (all_.empty()) return nullptr;
  std::vector<ActorId> others;
  for (const auto& [id, share] : shares_)
    if (!share.covers(keyspace)) others.push_back(id);
  std::shared_ptr<const MemberList>& list = lists_[others];
  if (list == nullptr) list = std::make_shared<const MemberList>(all_.without(others));
  return list;
}

void Engine::set_members(MemberList members) { set_members_with_shares(std::move(members), {}); }

void Engine::set_members_with_shares(MemberList members, std::map<ActorId, MemberShare> shares) {
  if (!impl_->members.set(std::move(members), std::move(shares))) return;
  for (const auto& keyspace : impl_->keyspaces.all())
    keyspace->stability.take_members(impl_->members.of(keyspace->name()));
}

const MemberList& Engine::members() const { return impl_->members.all(); }

const MemberList& Engine::members_of(const KeyspaceState& keyspace) const {
  return opened(keyspace).stability.members();
}

void Engine::retire_member_id() {
  if (OpenKeyspace* list = impl_->keyspaces.find(members_keyspace)) list->writers.forget_self();
}

void Engine::acknowledge(KeyspaceState& keyspace, Time now) { impl_->acknowledge(opened(keyspace), now); }

Version Engine::stable_version(const KeyspaceState& keyspace) const {
  Version version;
  for (const IndexedDot& entry : opened(keyspace).stability.stable().since({}))
    version.raise(keyspace.actors()[entry.actor], entry.counter);
  return version;
}

Version Engine::collectable_version(const KeyspaceState& keyspace) const {
  if (!keyspace.version().includes(opened(keyspace).stability.acknowledgements().stable_heard)) return {};
  return stable_version(keyspace);
}

bool Engine::is_stable(const KeyspaceState& keyspace, const Version& version) const {
  const LocalVersion& stable = opened(keyspace).stability.stable();
  if (opened(keyspace).stability.members().empty()) return false;
  return std::all_of(version.entries().begin(), version.entries().end(), [&](const Version::Entry& entry) {
    const std::uint32_t actor = keyspace.actors().find(entry.first);
    return actor != ActorTable::none && stable[actor] >= entry.second;
  });
}

std::optional<std::chrono::milliseconds> Engine::stability_age(const KeyspaceState& keyspace,
                                                               Time now) const {
  if (!opened(keyspace).stability.closed_at()) return std::nullopt;
  if (opened(keyspace).stability.stable().includes(keyspace.persisted_version()))
    return std::chrono::milliseconds(0);
  return now.monotonic - *opened(keyspace).stability.closed_at();
}

std::vector<std::size_t> Engine::unacknowledged(const KeyspaceState& keyspace) const {
  std::vector<std::size_t> places;
  const Acknowledgements& known = opened(keyspace).stability.acknowledgements();
  for (std::size_t place = 0; known.is_open() && place < opened(keyspace).stability.members().size(); ++place)
    if (!known.has(place)) places.push_back(place);
  return places;
}

}  // namespace syncline
