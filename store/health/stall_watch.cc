#include "store/health/stall_watch.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "store/keyspaces/keyspace_admin.h"
#include "store/reading/members.h"

namespace syncline {
namespace {

constexpr std::chrono::seconds usual_gap_patience{60};

// A sender can't see a pass advance in the buffers of a slow link, or on the peer's link to another hub. So a
// backlog gets the time that it may take there.
std::chrono::milliseconds patience_with(PeerGap::Kind kind, std::uint64_t backlog) {
  constexpr std::chrono::seconds for_each_dot{3};
  constexpr std::uint64_t dots_max = 280;
  if (kind == PeerGap::Kind::ahead) return std::chrono::seconds(4);  // Another hub may be sending it.
  if (kind == PeerGap::Kind::diverged) return std::chrono::seconds(20);
  return usual_gap_patience + static_cast<int>(std::min(backlog, dots_max)) * for_each_dot;
}

}  // namespace

void GapTimer::look(const PeerGap& gap, std::chrono::milliseconds elapsed, bool is_heard,
                    std::uint64_t backlog) {
  const auto has_come = [&](const Dot& dot) {
    return !std::binary_search(gap.next.begin(), gap.next.end(), dot);
  };
  bool has_advanced = std::erase_if(awaited_, has_come) > 0;
  if (gap.step != 0 && std::exchange(step_, gap.step) != gap.step) has_advanced = true;
  if (awaited_.empty()) awaited_ = gap.next;
  // A link with a gap ticks often. After a longer silence, the peer has slept.
  unheard_ = std::min<std::chrono::milliseconds>(unheard_ + elapsed, std::chrono::seconds(15));
  // What only the peer has is missing here, even while the peer sleeps.
  if (is_heard || gap.kind == PeerGap::Kind::ahead) length_ += std::exchange(unheard_, {});
  if (has_advanced) length_ = unheard_ = patience_ = {};
  // Later writes add no time, or they would hide a stall.
  if (length_ < usual_gap_patience / 2) patience_ = std::max(patience_, patience_with(gap.kind, backlog));
}

std::size_t StallWatch::look(Replica& replica) {
  // After a longer pause, this process itself was stopped.
  constexpr std::chrono::milliseconds elapsed_max = std::chrono::seconds(15);
  const std::chrono::milliseconds now = replica.now().monotonic;
  const std::chrono::milliseconds elapsed = std::min(now - std::exchange(looked_at_, now), elapsed_max);
  ++looks_;
  std::size_t links = 0;
  std::set<Key> closed;
  KeyspaceAdmin(replica).for_each_session([&](const Session& session) {
    ++links;
    look_at(session, elapsed);
    close_gaps_of(session, closed);
  });
  std::size_t unlinked = 0;
  for (auto each = gaps_.begin(); each != gaps_.end();) {
    auto& [key, watched] = *each;
    const bool is_open = watched.look == looks_;
    if (!is_open) watched.timer.note_unlinked();
    const bool stays = is_open || (!closed.contains(key) && is_worth_keeping(replica, key, watched) &&
                                   ++unlinked <= unlinked_max);
    each = stays ? std::next(each) : gaps_.erase(each);
  }
  return links + gaps_.size();
}

void StallWatch::look_at(const Session& session, std::chrono::milliseconds elapsed) {
  const std::uint64_t frames = session.metrics().frames_in;
  std::vector<PeerGap> gaps = session.gaps();
  std::uint64_t backlog = 0;
  for (const PeerGap& gap : gaps) backlog += gap.dots;
  for (PeerGap& gap : gaps) {
    const auto [entry, is_new] =
        gaps_.try_emplace({session.peer_name(), session.peer_node(), gap.keyspace, gap.kind});
    Watched& watched = entry->second;
    if (std::exchange(watched.look, looks_) == looks_) continue;  // A peer may have two links for a moment.
    watched.timer.look(gap, is_new ? std::chrono::milliseconds(0) : elapsed,
                       std::exchange(watched.frames, frames) != frames, backlog);
    watched.surplus = std::move(gap.surplus);
    watched.only_reads = gap.only_reads;
    watched.seen_at = looked_at_;
  }
}

// Adds the earlier gaps of the peer's store that this link has had the chance to show again, and hasn't.
void StallWatch::close_gaps_of(const Session& session, std::set<Key>& closed) const {
  constexpr std::size_t store_bytes = 8;
  if (gaps_.empty() || session.lists_revision() == 0) return;
  Node store{};
  std::copy_n(session.peer_node().begin(), store_bytes, store.begin());
  for (auto each = gaps_.lower_bound({session.peer_name(), store, {}, {}}); each != gaps_.end(); ++each) {
    const auto& [name, node, keyspace, kind] = each->first;
    if (name != session.peer_name() || !std::equal(node.begin(), node.begin() + store_bytes, store.begin()))
      break;
    if (each->second.look == looks_) continue;
    const std::optional<PeerCopy> copy = session.in_sync() ? std::nullopt : session.peer_copy(keyspace);
    if (!copy || copy->version) closed.insert(each->first);
  }
}

bool StallWatch::is_worth_keeping(Replica& replica, const Key& key, const Watched& watched) const {
  const auto& [name, node, keyspace, kind] = key;
  // A link that keeps failing is back within this time.
  if (kind != PeerGap::Kind::ahead) return looked_at_ < watched.seen_at + std::chrono::seconds(30);
  const std::optional<Keyspace> here = replica.find_keyspace(keyspace);
  return here ? !here->version().includes(watched.surplus) : watched.surplus.empty();
}

std::vector<Stall> StallWatch::stalls() const {
  std::vector<Stall> all;
  for (const auto& [key, watched] : gaps_) {
    const auto& [name, node, keyspace, kind] = key;
    const bool is_linked = watched.look == looks_;
    if (is_linked ? watched.timer.is_overdue() : kind == PeerGap::Kind::ahead)
      all.push_back(
          {name, member_id_of(node), keyspace, kind, watched.timer.length(), watched.only_reads, is_linked});
  }
  return all;
}

void StallWatch::forget_unlinked() {
  std::erase_if(gaps_, [this](const auto& each) { return each.second.look != looks_; });
}

}  // namespace syncline
