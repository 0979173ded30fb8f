#include "store/health/peer_progress.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "store/core/links/links.h"
#include "store/core/reading/members.h"
#include "store/system/thread.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

constexpr std::chrono::seconds usual_gap_patience{60};
constexpr std::chrono::seconds relink_patience{30};  // A link that keeps failing is back within this time.

// A sender can't see a pass advance in the buffers of a slow link, or on the peer's link to another hub. So a
// backlog gets the time that it may take there.
std::chrono::milliseconds patience_with(PeerGap::Kind kind, const LinkBacklog& backlog) {
  constexpr std::chrono::seconds for_each_dot{3};
  constexpr std::uint64_t dots_max = 280;
  constexpr std::uint64_t bytes_per_ms = 2;                          // 16 kbit/s
  if (kind == PeerGap::Kind::ahead) return std::chrono::seconds(4);  // Another hub may be sending it.
  if (kind == PeerGap::Kind::diverged) return std::chrono::seconds(20);
  return usual_gap_patience + static_cast<int>(std::min(backlog.dots, dots_max)) * for_each_dot +
         std::chrono::milliseconds(static_cast<std::int64_t>(backlog.bytes / bytes_per_ms));
}

}  // namespace

void GapTimer::look(const PeerGap& gap, std::chrono::milliseconds elapsed, bool is_heard,
                    const LinkBacklog& backlog) {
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

std::size_t PeerProgress::look(Engine& engine, const Links& links, Time now, IsExplained is_explained) {
  // After a longer pause, this process itself was stopped.
  constexpr std::chrono::milliseconds elapsed_max = std::chrono::seconds(15);
  const std::chrono::milliseconds elapsed =
      std::min(now.monotonic - std::exchange(looked_at_, now.monotonic), elapsed_max);
  ++looks_;
  staleness_.clear();
  std::set<Key> closed;
  std::optional<std::chrono::milliseconds> last_news = last_news_;
  for (const auto& link : links.all()) {
    if (!link->session || !link->session->established()) continue;
    // A device's link may go quiet for longer.
    const bool was_stopped = elapsed == elapsed_max && engine.is_hub();
    const HubNews* const news = os::has_threads ? look_at_hub(*link->session, was_stopped, now) : nullptr;
    if (news != nullptr) last_news = std::max(last_news.value_or(news->sent_at()), news->sent_at());
    look_at(*link->session, elapsed, news, is_explained);
    close_gaps_of(*link->session, closed);
  }
  last_news_ = last_news;
  std::size_t unlinked = 0;
  for (auto each = gaps_.begin(); each != gaps_.end();) {
    auto& [key, watched] = *each;
    const bool is_open = watched.look == looks_;
    if (!is_open) watched.timer.note_unlinked();
    const bool stays = is_open || (!closed.contains(key) && is_worth_keeping(engine, key, watched) &&
                                   ++unlinked <= unlinked_max);
    each = stays ? std::next(each) : gaps_.erase(each);
  }
  return links.all().size() + gaps_.size();
}

// Returns null unless the peer is a hub. What an unknown hub has may be as old as the last news of any other.
const HubNews* PeerProgress::look_at_hub(const Session& session, bool was_stopped, Time now) {
  constexpr std::size_t hubs_max = 4'096;
  const HealthExchange* const hub = session.health();
  if (hub == nullptr || !session.is_to_hub()) return nullptr;
  if (hubs_.size() >= hubs_max)
    std::erase_if(hubs_,
                  [&](const auto& each) { return each.second.sent_at() + relink_patience < looked_at_; });
  const auto start = changed_at_.count() == 0 ? looked_at_ : looked_at_ - (now.wall - changed_at_);
  HubNews& news =
      hubs_.try_emplace(member_id_of(session.peer_node()), last_news_.value_or(start)).first->second;
  news.look({hub->link_began(), hub->heard_at(), hub->link_delay()}, was_stopped, looked_at_);
  return &news;
}

void PeerProgress::look_at(const Session& session, std::chrono::milliseconds elapsed, const HubNews* news,
                           IsExplained is_explained) {
  const std::uint64_t frames = session.frames_heard();
  std::vector<PeerGap> gaps = session.gaps();
  std::erase_if(gaps, [&](const PeerGap& gap) { return is_explained(gap.keyspace); });
  LinkBacklog backlog;
  for (const PeerGap& gap : gaps) backlog = {backlog.dots + gap.dots, backlog.bytes + gap.bytes};
  Staleness oldest;
  // A link can seem to be in sync, by ticks that are as old as its data.
  if (const HealthExchange* const hub = session.health()) oldest.age = oldest.link_delay = hub->link_delay();
  for (PeerGap& gap : gaps) {
    const auto [entry, is_new] =
        gaps_.try_emplace({session.peer_name(), session.peer_node(), gap.keyspace, gap.kind});
    Watched& watched = entry->second;
    const std::uint64_t last_look = std::exchange(watched.look, looks_);
    if (last_look == looks_) continue;  // A peer may have two links for a moment.
    if (is_new) watched.found_at = looked_at_;
    std::chrono::milliseconds linked = is_new ? std::chrono::milliseconds(0) : elapsed;
    // A device doesn't look while it is offline, so it learns only now how long that was.
    if (last_look + 1 != looks_) {
      linked = std::min<std::chrono::milliseconds>(linked, std::chrono::seconds(1));
      if (gap.kind != PeerGap::Kind::ahead && looked_at_ >= watched.seen_at + relink_patience) {
        watched.timer = {};
        watched.age = {};
        watched.found_at = looked_at_;
      }
    }
    watched.timer.look(gap, linked, std::exchange(watched.frames, frames) != frames, backlog);
    if (gap.kind == PeerGap::Kind::unreceived && os::has_threads && news != nullptr &&
        !has_votes(gap.keyspace)) {
      // Only the first sight of a gap can be as old as the outage.
      const bool is_known =
          news->is_returning(looked_at_) && looked_at_ > std::max(watched.found_at, news->back_at());
      watched.age.look(gap, is_known ? looked_at_ - oldest.link_delay : news->since());
      const bool is_early =
          news->is_returning(watched.found_at) && looked_at_ < watched.found_at + HubNews::grace;
      if (const std::chrono::milliseconds age = watched.age.age(looked_at_); age > oldest.age && !is_early)
        oldest = {{},
                  gap.keyspace,
                  age,
                  oldest.link_delay,
                  watched.timer.length() < Staleness::age_max / 2,
                  looked_at_ - news->back_at() < age / 2};
    }
    if (gap.kind == PeerGap::Kind::ahead) watched.surplus = std::move(gap.surplus);
    watched.only_reads = gap.only_reads;
    watched.seen_at = looked_at_;
  }
  if (oldest.age <= Staleness::age_max) return;
  oldest.store = member_id_of(session.peer_node());
  staleness_.push_back(std::move(oldest));
}

// Adds the earlier gaps of the peer's store that this link has had the chance to show again, and hasn't.
void PeerProgress::close_gaps_of(const Session& session, std::set<Key>& closed) const {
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

bool PeerProgress::is_worth_keeping(Engine& engine, const Key& key, const Watched& watched) const {
  const auto& [name, node, keyspace, kind] = key;
  if (kind != PeerGap::Kind::ahead) return looked_at_ < watched.seen_at + relink_patience;
  const KeyspaceState* const here = engine.find_keyspace(keyspace);
  return here != nullptr ? !engine.version(*here).includes(watched.surplus) : watched.surplus.empty();
}

std::vector<Stall> PeerProgress::stalls() const {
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

bool PeerProgress::stalls_receiving(const Session& session) const {
  auto each = gaps_.lower_bound({session.peer_name(), session.peer_node(), {}, {}});
  for (; each != gaps_.end() && std::get<Node>(each->first) == session.peer_node(); ++each)
    if (std::get<PeerGap::Kind>(each->first) != PeerGap::Kind::behind && each->second.timer.is_overdue())
      return true;
  return false;
}

void PeerProgress::forget_unlinked() {
  std::erase_if(gaps_, [this](const auto& each) { return each.second.look != looks_; });
}

Standing PeerProgress::standing(Engine& engine, const Session* session, const std::string& keyspace,
                                const std::optional<PeerCopy>& last, Time now) {
  using enum Standing::State;
  const KeyspaceState* const here = engine.find_keyspace(keyspace);
  const std::optional<PeerCopy> copy = session != nullptr ? session->peer_copy(keyspace) : last;
  Standing standing{absent};
  if (here != nullptr && copy) {
    if (copy->digests) standing.digest = copy->digests->state;
    if (copy->version) standing.lag = lag_behind(*here, *copy->version);
    standing.state = standing.lag.value_or(PeerLag()).changes > 0 ? behind : copy->equal ? equal : comparing;
  }
  if (session == nullptr) standing.state = away;
  if (session == nullptr || here == nullptr || standing.state == equal) return standing;
  const Delivery delivery = engine.is_hub() ? Delivery() : engine.delivery_desk().state_of(*here, now);
  if (delivery.state == Delivery::State::refused) standing.state = refused;
  // The hub's answer may be on its way.
  if (standing.state == absent && (session->may_soon_share(keyspace) || delivery.waiting > 0))
    standing.state = comparing;
  return standing;
}

}  // namespace syncline
