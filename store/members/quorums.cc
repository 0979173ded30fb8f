#include "store/members/quorums.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/names/holding.h"

namespace syncline {

void Quorums::restore_id(const WriteAccess& access) {
  if (const KeyspaceState* list = access.engine().find_keyspace(members_keyspace))
    members_.continue_as(access.engine().own_actor(*list));
}

Result<void> Quorums::write_list(WriteAccess access, absl::FunctionRef<void(Update&)> write) {
  if (const auto why = committer_.refusal(access)) return tl::unexpected(*why);
  auto list = access.engine().open_keyspace(members_keyspace);
  if (!list) return tl::unexpected(list.error());
  if (access.engine().access(**list) < Access::carry)
    return failure(Errc::denied,
                   "the policy doesn't let this replica change the members: do it on a hub without limits, "
                   "or give this hub carry in syncline.members");
  Transaction transaction = access.engine().begin(**list, access.now());
  Update update(transaction);
  write(update);
  const auto written = access.engine().commit(std::move(transaction));
  auto stored = committer_.commit(std::move(access), Need::durable).stored;
  links_.wake_later();
  if (!written) return tl::unexpected(written.error());
  return stored;
}

Result<void> Quorums::remove_member(WriteAccess access, std::string_view id) {
  const auto listed = members_.read(access.engine());
  if (!listed) return tl::unexpected(listed.error());
  if (std::none_of(listed->begin(), listed->end(), [&](const Member& each) { return each.id == id; }))
    return failure(Errc::invalid_argument, "no member has this id: members() returns the list");
  return write_list(std::move(access), [&](Update& tx) { tx.erase(id); });
}

// A member lacks what others confirmed before it began to hold a keyspace. So fresh reads mustn't count it
// there until it has caught up.
Result<void> Quorums::doubt_new_share(const WriteAccess& access) {
  const HeldKeyspaces& holding = access.engine().holding();
  const MemberShare listed = members_.listed_share();
  if (holding.has_prefix_beyond(listed)) recovery_.doubt_everything(access);
  const std::vector<std::string> names = holding.others_beyond(listed);
  return names.empty() ? Result<void>() : recovery_.doubt(access, names);
}

bool Quorums::tend_list(const WriteAccess& access) {
  Engine& engine = access.engine();
  KeyspaceState* const list = engine.find_keyspace(members_keyspace);
  if (list == nullptr || !members_.is_outdated(engine, *list)) return false;
  const auto must_announce = members_.look(engine, *list);
  if (!must_announce) return false;
  if (*must_announce && (committer_.known_refusal() || !doubt_new_share(access))) return false;
  const auto is_damaged = [list] { return !list->leaves().lost().empty(); };
  if (*must_announce && !is_damaged() && members_.announce(engine, *list, access.now())) return true;
  // A repair changes no digest, so the list must stay outdated. The attempt may have found the damage.
  if (*must_announce && is_damaged()) return false;
  if (members_.settle(engine, *list)) links_.wake_later();
  return false;
}

void Quorums::tend(const WriteAccess& access, const LinkState& link) {
  recovery_.tend(access, &link);
  devices_.tend(access, &link);
}

void Quorums::handle_frames(const WriteAccess& access, const std::shared_ptr<LinkState>& link) {
  recovery_.tend(access, link.get());
  devices_.take_questions(access, link);
  devices_.tend(access, link.get());
}

void Quorums::close(const WriteAccess& access) {
  recovery_.close(access);
  devices_.tend(access, nullptr);
}

}  // namespace syncline
