// The engine's part in stability: the list of members, and what each is known to have on disk.
#include "sync/replica/listed_members.h"

#include <algorithm>
#include <utility>

#include "sync/keyspace/log_cutting.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds epoch_rest_a_member(60);

}  // namespace

void ListedMembers::acknowledge(OpenKeyspace& keyspace, Time now) {
  const std::uint64_t revision = keyspace.stability.revision();
  const auto count = static_cast<std::int64_t>(keyspace.stability.members().size());
  const auto rest = count < 2 ? std::chrono::milliseconds(0)  // A lone member waits for nobody.
                              : std::max(epoch_rest, epoch_rest_a_member * count);
  keyspace.stability.advance(keyspace.persisted_version(), keyspace.persisted_digests().context,
                             keyspace.stability.members(), now.monotonic, rest);
  cut_stable(keyspace, revision, now);
}

void ListedMembers::merge_acknowledgements(OpenKeyspace& keyspace, const Acknowledgements& theirs, Time now) {
  const std::uint64_t revision = keyspace.stability.revision();
  keyspace.stability.merge(theirs, keyspace.stability.members(), now.monotonic);
  cut_stable(keyspace, revision, now);
}

// Cuts the log after the stable version may have grown since `revision`.
void ListedMembers::cut_stable(OpenKeyspace& keyspace, std::uint64_t revision, Time now) {
  if (keyspace.stability.revision() == revision) return;
  ++reports_.metrics().acknowledgements;
  reports_.note_news();
  keyspace.note_change();
  // A pass ends with the leaves that the log names since its start, and its receiver may be no member.
  if (now.monotonic < keyspace.log_needed_until) return;
  reports_.metrics().log_cut_stable +=
      cut_log_within(keyspace, keyspace.stability.stable(), tuning_of(options_).log_stable_bytes);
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

}  // namespace syncline
