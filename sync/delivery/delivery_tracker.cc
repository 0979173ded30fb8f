#include "sync/delivery/delivery_tracker.h"

#include <algorithm>
#include <utility>

#include "sync/grants/keyspace_locks.h"
#include "sync/keyspace/keyspace_table.h"
#include "sync/names/names.h"
#include "sync/names/seed_id.h"

namespace syncline {
namespace {

// Returns whether the obstacle also keeps the keyspace's data from the device.
bool stops_reading(Obstacle obstacle) {
  return obstacle == Obstacle::no_access || obstacle == Obstacle::not_held || obstacle == Obstacle::quota;
}

// Of several hubs, the one with the highest rank decides.
int rank_of(const HubView& view) {
  if (view.stance == HubView::Stance::absent) return 0;
  if (view.stance == HubView::Stance::declines) return view.obstacle == Obstacle::not_held ? 1 : 2;
  if (view.stance == HubView::Stance::undecided) return 4;
  return view.obstacle ? 3 : 5;
}

Delivery::State summary_of(const Delivery& delivery) {
  using State = Delivery::State;
  if (delivery.obstacle) return delivery.waiting > 0 ? State::refused : State::unavailable;
  if (!delivery.connected) return State::offline;
  if (!delivery.loaded) return State::loading;
  return delivery.waiting > 0 ? State::sending : State::synced;
}

}  // namespace

bool has_delivery(std::string_view keyspace) {
  return !keyspace.starts_with("syncline.") && !has_votes(keyspace);
}

std::string_view remedy_in(std::string_view keyspace, Obstacle obstacle) {
  // No hub adopts decisions from a device.
  if (obstacle != Obstacle::hub_lost_data || !is_agreed(keyspace)) return remedy_of(obstacle);
  return "connect the hub that has them, or else recover the keyspace on a hub; if its voters can decide, "
         "rejoin or drop it on the device";
}

HubView DeliveryTracker::view_of_all(const OpenKeyspace& keyspace) const {
  HubView all;
  for (const HubViewer* const hub : hubs_) {
    const HubView view = hub->view_of(keyspace);
    if (rank_of(view) > rank_of(all)) {
      all.stance = view.stance;
      all.obstacle = view.obstacle;
      all.rule = view.rule;
    }
    all.is_passing = all.is_passing || view.is_passing;
    all.is_denial = all.is_denial || view.is_denial;
    if (view.access) all.access = std::max(all.access.value_or(Access::none), *view.access);
    if (view.has && !all.has) all.has.emplace();
    if (view.has) all.has->merge(*view.has);
  }
  if (all.stance != HubView::Stance::absent || !is_denied_) return all;
  return {.obstacle = Obstacle::no_access, .access = Access::none, .is_denial = is_denier_ready_};
}

// ---- for the replica ----

Delivery DeliveryTracker::state_of(const KeyspaceState& state, Time now) {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  const DeliveryFacts& facts = keyspace.delivery;
  const HubView view = view_of_all(keyspace);
  Delivery delivery;
  delivery.keyspace = keyspace.name();
  delivery.loaded = facts.is_loaded();
  // A hub counts once it has answered, or a restored one would seem to have all that it acknowledged.
  delivery.connected = view.stance != HubView::Stance::absent &&
                       (view.stance != HubView::Stance::undecided || view.has || !delivery.loaded);
  delivery.access = view.access ? view.access : facts.access();
  delivery.progress = keyspace.passes.progress(now.monotonic);
  const std::vector<IndexedRange> dots = facts.waiting();
  if (dots.empty()) {
    counts_.erase(keyspace.name());
  } else {
    delivery.waiting = counts_[keyspace.name()].of(dots, keyspace.log());
  }
  const std::optional<Obstacle> obstacle = view.obstacle ? view.obstacle : facts.obstacle();
  if (obstacle && (!dots.empty() || (stops_reading(*obstacle) && view.stance != HubView::Stance::serves)))
    delivery.obstacle = obstacle;
  if (view.is_passing) delivery.obstacle.reset();
  if (delivery.obstacle) delivery.rule = view.obstacle ? view.rule : facts.rule();
  // A hub that serves the keyspace may only be behind, so its link decides when to report a loss.
  const bool may_catch_up = !is_agreed(keyspace.name()) &&
                            (view.stance == HubView::Stance::serves || delivery.access == Access::carry);
  if (!delivery.obstacle && dots.empty() &&
      ((facts.knows_loss() && !may_catch_up) || have_hubs_lost_data(keyspace)))
    delivery.obstacle = Obstacle::hub_lost_data;
  delivery.state = summary_of(delivery);
  if (delivery.obstacle) return delivery;
  // With these, saved changes may still leave.
  if (health_ != nullptr) delivery.obstacle = health_->obstacle_in(keyspace);
  if (is_store_stopped_) delivery.obstacle = Obstacle::store_stopped;
  if (delivery.obstacle && delivery.state == Delivery::State::synced)
    delivery.state = Delivery::State::unavailable;
  // Only a hub repairs a copy, so the app must hear of its token first.
  if (needs_login_ && delivery.obstacle != Obstacle::store_stopped) delivery.obstacle = Obstacle::needs_login;
  return delivery;
}

std::optional<Obstacle> DeliveryTracker::obstacle_to_loading(const KeyspaceState& state) const {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  const HubView view = view_of_all(keyspace);
  if (view.stance == HubView::Stance::serves || !view.obstacle || !stops_reading(*view.obstacle))
    return std::nullopt;
  return view.obstacle;
}

bool DeliveryTracker::is_empty_at_hubs(const KeyspaceState& state) const {
  const HubView view = view_of_all(keyspaces_.of(state));
  return view.stance == HubView::Stance::declines && view.obstacle == Obstacle::read_only;
}

bool DeliveryTracker::is_loaded(const KeyspaceState& state) const {
  return keyspaces_.of(state).delivery.is_loaded();
}

Version DeliveryTracker::delivered(const KeyspaceState& state) const {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  if (keyspace.delivery.awaits_first_sync() && !has_met_hub(keyspace)) return {};
  const std::vector<IndexedRange> dots = keyspace.delivery.waiting();
  std::vector<Version::Entry> entries;
  for (IndexedDot last : keyspace.version().since({})) {
    for (const IndexedRange& range : dots)
      if (range.actor == last.actor) last.counter = std::min(last.counter, range.counter - 1);
    if (keyspace.delivery.knows_loss())
      last.counter = std::min(last.counter, keyspace.delivery.at_hubs()[last.actor]);
    if (last.counter > 0) entries.emplace_back(keyspace.actors()[last.actor], last.counter);
  }
  return Version::of(std::move(entries));
}

bool DeliveryTracker::has_last_copy(const KeyspaceState& state) const {
  const DeliveryFacts& facts = keyspaces_.of(state).delivery;
  return facts.knows_loss() || !facts.waiting().empty();
}

bool DeliveryTracker::knows_loss(const KeyspaceState& state) const {
  return keyspaces_.of(state).delivery.knows_loss();
}

std::optional<bool> DeliveryTracker::has_reader_lost(const KeyspaceState& state) const {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  const HubView view = view_of_all(keyspace);
  if (hubs_.empty() || view.stance == HubView::Stance::undecided) return std::nullopt;
  if (view.access != Access::read || !view.has || view.has->includes(keyspace.version()) ||
      !keyspace.delivery.waiting().empty())
    return false;
  return keyspace.delivery.knows_loss() && have_hubs_lost_data(keyspace) ? std::optional(true) : std::nullopt;
}

bool DeliveryTracker::has_met_hub(const KeyspaceState& state) const {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  return is_denied_ || keyspace.delivery.has_met_hub() || keyspace.deliveries.access() < Access::carry;
}

bool DeliveryTracker::is_device(const KeyspaceState& state) const {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  return !names_.is_hub && !keyspace.own_work.borrowed_at() &&
         (has_met_hub(keyspace) || keyspace.deliveries.are_tracked());
}

bool DeliveryTracker::expects_hubs() const { return !names_.is_hub && (has_transport_ || names_.writes_as); }

void DeliveryTracker::note_denied(bool is_hub_ready) {
  if (names_.is_hub || !hubs_.empty()) return;
  is_denied_ = true;
  is_denier_ready_ = is_hub_ready;
  note_links_changed();
  for (const auto& keyspace : keyspaces_.all())
    if (has_delivery(keyspace->name())) review(*keyspace);
}

void DeliveryTracker::set_store_stopped(bool is_stopped) {
  if (std::exchange(is_store_stopped_, is_stopped) != is_stopped) note_links_changed();
}

void DeliveryTracker::set_needs_login(bool needs_login) {
  if (std::exchange(needs_login_, needs_login) != needs_login) note_links_changed();
}

void DeliveryTracker::record_all() {
  for (const auto& keyspace : keyspaces_.all())
    if (keyspace->delivery.is_record_outdated()) keyspace->delivery.note_changed();
}

void DeliveryTracker::collect_news(bool on) {
  if (!on) news_.reset();
  if (on && !news_) news_ = News{{}, changes_.end(), revision_};
}

std::set<std::string> DeliveryTracker::take_news() {
  if (!news_) return {};
  if (std::exchange(news_->revision_seen, revision_) != revision_)
    for (const auto& keyspace : keyspaces_.all()) note_news(*keyspace);
  changes_.for_each_since(std::exchange(news_->changes_seen, changes_.end()),
                          [this](ChangeOrder::Item& item) { note_news(static_cast<KeyspaceState&>(item)); });
  return std::exchange(news_->names, {});
}

// ---- for the engine and its sessions ----

void DeliveryTracker::add_hub(const HubViewer& hub) {
  hubs_.push_back(&hub);
  is_denied_ = false;
  note_links_changed();
}

void DeliveryTracker::remove_hub(const HubViewer& hub) {
  if (std::erase(hubs_, &hub) > 0) note_links_changed();
}

void DeliveryTracker::note_news(const KeyspaceState& keyspace) {
  if (news_ && has_delivery(keyspace.name())) news_->names.insert(keyspace.name());
}

void DeliveryTracker::note_first_sync(OpenKeyspace& keyspace) {
  if (!keyspace.delivery.awaits_first_sync()) return;
  const bool needs_record =
      !keyspace.in_memory() && (keyspace.delivery.has_met_hub() || keyspace.has_record());
  if (!needs_record && !keyspace.is_persisted()) return;  // The session looks again after the commit.
  keyspace.delivery.note_first_sync(needs_record);
  if (needs_record) keyspace.delivery.note_changed();
  note_news(keyspace);
}

void DeliveryTracker::note_at_hub(OpenKeyspace& keyspace, const LocalVersion& hub) {
  DeliveryFacts& facts = keyspace.delivery;
  const auto has_arrived = [&](const IndexedRange& range) { return hub.contains(range.first()); };
  std::vector<IndexedRange> dots;
  if (facts.obstacle() || stores_pending_) dots = facts.waiting();
  facts.raise(hub);
  if (facts.end_loss()) facts.note_changed();
  if (std::none_of(dots.begin(), dots.end(), has_arrived)) return;
  if (facts.set_obstacle(std::nullopt) || facts.waiting().empty()) keyspace.delivery.note_changed();
}

Version DeliveryTracker::unconfirmed(const OpenKeyspace& keyspace) const {
  Version version = delivered(keyspace);
  const std::optional<LocalVersion> shown = view_of_all(keyspace).has;
  const auto is_shown = [&](const Version::Entry& last) {
    return shown && shown->contains({keyspace.actors().find(last.first), last.second});
  };
  return std::ranges::all_of(version.entries(), is_shown) ? Version() : version;
}

void DeliveryTracker::note_lost(OpenKeyspace& keyspace, const Version& asked, const Version& has) {
  LocalVersion hub;
  for (const auto& [actor, counter] : delivered(keyspace).entries()) {
    const bool is_lost = has.counter(actor) < asked.counter(actor);
    hub.raise(keyspace.actors().find(actor), is_lost ? std::min(counter, has.counter(actor)) : counter);
  }
  DeliveryFacts& facts = keyspace.delivery;
  facts.raise(hub);
  facts.lower(hub);
  facts.note_loss();
  facts.note_changed();
}

void DeliveryTracker::review(OpenKeyspace& keyspace) {
  DeliveryFacts& facts = keyspace.delivery;
  const HubView view = view_of_all(keyspace);
  bool is_news = view.access && facts.set_access(*view.access);
  if (view.has && !view.has->includes(facts.at_hubs())) {
    const std::vector<IndexedRange> before = facts.waiting();
    facts.lower(*view.has);
    is_news = is_news || facts.waiting() != before;
  }
  if (view.obstacle == Obstacle::hub_lost_data || have_hubs_lost_data(keyspace))
    is_news = facts.note_loss() || is_news;
  // Without a new verdict, an obstacle stays unless the links contradict it.
  const bool is_let_in = view.access > Access::none && facts.obstacle() == Obstacle::no_access;
  const bool is_held_elsewhere =
      view.stance == HubView::Stance::absent && !hubs_.empty() && facts.obstacle() == Obstacle::not_held;
  if (view.obstacle || view.stance == HubView::Stance::serves || is_let_in || is_held_elsewhere)
    is_news = facts.set_obstacle(view.obstacle, view.rule) || is_news;
  // The log must keep what the hubs have lost.
  if (view.has && view.obstacle && view.obstacle != Obstacle::read_only &&
      view.obstacle != Obstacle::needs_judged)
    keyspace.deliveries.lower(*view.has);
  // A hub creates no keyspace for a reader, so this one is empty.
  if (view.stance == HubView::Stance::declines && view.obstacle == Obstacle::read_only)
    note_first_sync(keyspace);
  if (is_news) keyspace.delivery.note_changed();
  review_lock(keyspace, view);
  note_news(keyspace);
}

// One hub that gives access is enough. Silence changes nothing, in either direction.
void DeliveryTracker::review_lock(const OpenKeyspace& keyspace, const HubView& view) {
  // A hub names any other obstacle only to a device with access.
  const bool has_other_obstacle = view.obstacle && view.obstacle != Obstacle::no_access;
  if (view.access > Access::none || has_other_obstacle) return locks_.set_locked(keyspace.name(), false);
  if (!locks_.has_user() || !view.is_denial || view.stance == HubView::Stance::undecided) return;
  const std::vector<IndexedRange> own = keyspace.delivery.own_beyond({});
  for (const IndexedDot& last : keyspace.version().since({})) {
    const ActorId& actor = keyspace.actors()[last.actor];
    const auto is_same_writer = [&](const IndexedRange& each) { return each.actor == last.actor; };
    if (has_seed_mark(actor) || (names_.writes_as && names_.writes_as->begins(actor)) ||
        std::ranges::any_of(own, is_same_writer))
      continue;
    return locks_.set_locked(keyspace.name(), true);
  }
}

bool DeliveryTracker::has_active_hub(const OpenKeyspace& keyspace) const {
  return std::any_of(hubs_.begin(), hubs_.end(), [&](const HubViewer* hub) {
    if (hub->is_reserve()) return false;
    const HubView view = hub->view_of(keyspace);
    return view.access >= Access::write && !view.obstacle;
  });
}

bool DeliveryTracker::have_hubs_lost_data(const OpenKeyspace& keyspace) const {
  bool has_loss = false;
  for (const HubViewer* const hub : hubs_) {
    const HubView view = hub->view_of(keyspace);
    if (view.stance == HubView::Stance::declines) {
      // A hub creates no keyspace for a reader, so it has lost all that the reader has.
      has_loss = has_loss || (view.obstacle == Obstacle::read_only && view.has &&
                              !view.has->includes(keyspace.version()));
    } else if (view.has_lost_data) {
      has_loss = true;
    } else if (view.stance != HubView::Stance::absent) {
      return false;
    }
  }
  return has_loss;
}

bool DeliveryTracker::is_forbidden_everywhere(const OpenKeyspace& keyspace) const {
  return view_of_all(keyspace).obstacle.has_value();
}

bool DeliveryTracker::has_waiting() const {
  const auto all = keyspaces_.all();
  return std::any_of(all.begin(), all.end(), [](const auto& keyspace) {
    return has_delivery(keyspace->name()) && !keyspace->delivery.waiting().empty();
  });
}

void DeliveryTracker::forget(const OpenKeyspace& keyspace) {
  counts_.erase(keyspace.name());
  note_news(keyspace);
}

}  // namespace syncline
