#include "net/peers/roster.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "net/text/printable.h"
#include "wire/message.h"

namespace syncline {
namespace {

// A century. A peer may send any number, and times must not overflow.
constexpr std::uint64_t age_ms_max = std::uint64_t{100} * 365 * 24 * 3'600 * 1'000;

bool is_entry_of_hub(const NodeList::Entry& entry) { return entry.hub == entry.node; }

// Returns whether the tags of both entries have one author. Both must have the same id.
bool have_one_author(const NodeList::Entry& a, const NodeList::Entry& b) {
  return is_entry_of_hub(a) == is_entry_of_hub(b) && (is_entry_of_hub(a) || a.name == b.name);
}

// Gives `entry` the tags of `other` if these are newer. Returns whether it did.
bool take_newer_tags(NodeList::Entry& entry, const NodeList::Entry& other) {
  const bool is_newer = other.tags.revision > entry.tags.revision && have_one_author(entry, other);
  if (is_newer) entry.tags = other.tags;
  return is_newer;
}

}  // namespace

Result<void> check_tags(const NodeTags& tags) {
  using Tags = NodeList::Tags;
  std::uint64_t bytes = 0;
  for (const auto& [name, value] : tags) bytes += std::uint64_t{name.size()} + value.size();
  if (tags.size() > Tags::count_max || bytes > Tags::bytes_max)
    return failure(Errc::limit,
                   fmt::format("{} tags have {} bytes, but a node may have {} tags with {} bytes: "
                               "put larger data into a keyspace",
                               tags.size(), bytes, Tags::count_max, Tags::bytes_max));
  for (const auto& [name, value] : tags) {
    if (!Tags::is_name(name))
      return failure(
          Errc::invalid_argument,
          fmt::format("a tag can't have the name \"{}\": use printable ASCII without spaces and '='",
                      printable(name)));
    if (!Tags::is_value(value))
      return failure(Errc::invalid_argument,
                     fmt::format("the tag \"{}\" can't have the value \"{}\": use printable ASCII", name,
                                 printable(value)));
  }
  return {};
}

void Roster::Changes::add(const NodeId& node) {
  ++end;
  last.push_back(node);
  if (last.size() > changes_max) last.pop_front();
}

// ---- what nodes say ----

void Roster::hear(const NodeId& by, const NodeList& news, Milliseconds now) {
  const std::lock_guard lock(mutex_);
  if (news.restarts) doubt_others(by, now);
  for (const NodeList::Entry& entry : news.present) put(by, entry, now);
  for (const NodeId& node : news.gone) {
    const auto row = rows_.find(node);
    if (row != rows_.end()) drop(*row, [&](const Listing& listing) { return listing.by == by; });
  }
  settle();
}

void Roster::put(const NodeId& by, const NodeList::Entry& entry, Milliseconds now) {
  auto row = rows_.find(entry.node);
  if (row == rows_.end()) {
    if (by != self_ && rows_.size() >= nodes_max) {
      ++ignored_;
      return;
    }
    row = rows_.try_emplace(entry.node).first;
  }
  auto& listings = row->second.listings;
  auto mine =
      std::find_if(listings.begin(), listings.end(), [&](const Listing& one) { return one.by == by; });
  if (mine == listings.end()) mine = listings.insert(mine, Listing{.by = by});
  const NodeList::Entry former = std::exchange(mine->entry, entry);
  take_newer_tags(mine->entry, former);  // A new link brings the tags only after the greeting.
  mine->since = now - Milliseconds(std::min(entry.age_ms, age_ms_max));
  mine->doubted.reset();
  touched_.insert(entry.node);
  if (by == self_ && entry.node != self_) own_changes_.add(entry.node);
  if (is_below(by) && entry.node != self_) below_changes_.add(entry.node);
}

void Roster::hear_tags(const NodeId& by, const NodeList::Entry& entry) {
  const std::lock_guard lock(mutex_);
  const auto row = rows_.find(entry.node);
  if (row == rows_.end()) return;
  const auto listing = std::ranges::find(row->second.listings, by, &Listing::by);
  if (listing == row->second.listings.end() || !take_newer_tags(listing->entry, entry)) return;
  if (by == self_) own_changes_.add(entry.node);
  if (is_below(by)) below_changes_.add(entry.node);
  settle(row);
}

template <class Predicate>
void Roster::drop(Rows::value_type& row, const Predicate& is_over) {
  std::erase_if(row.second.listings, [&](const Listing& listing) {
    if (!is_over(listing)) return false;
    touched_.insert(row.first);
    if (listing.by == self_) own_changes_.add(row.first);
    if (is_below(listing.by)) below_changes_.add(row.first);
    return true;
  });
}

void Roster::remove(const NodeId& node) {
  const std::lock_guard lock(mutex_);
  const auto row = rows_.find(node);
  if (row == rows_.end() || node == self_) return;
  drop(*row, [](const Listing&) { return true; });
  settle();
}

// ---- followers ----

void Roster::set_follower(const NodeId& node, bool is_follower, Milliseconds now) {
  const std::lock_guard lock(mutex_);
  const auto known = followers_.find(node);
  if (known != followers_.end()) {
    known->second = is_follower ? std::nullopt : std::optional(known->second.value_or(now));
  } else if (is_follower) {
    followers_.try_emplace(node);
    note_list_of(node);
  }
}

void Roster::note_list_of(const NodeId& follower) {
  for (const auto& [node, row] : rows_)
    if (std::ranges::count(row.listings, follower, &Listing::by) > 0) below_changes_.add(node);
}

// ---- the tags of this node ----

void Roster::set_own_tags(const NodeTags& tags) {
  const std::lock_guard lock(mutex_);
  if (tags == own_tags_) return;
  own_tags_ = tags;
  ++own_revision_;
  if (const auto row = rows_.find(self_); row != rows_.end()) settle(row);
}

std::optional<NodeList> Roster::own_tags(std::uint64_t& told) const {
  if (told == own_revision_) return std::nullopt;
  const std::lock_guard lock(mutex_);
  told = own_revision_;
  return NodeList{.tags = {told, own_tags_}};
}

// ---- doubts ----

void Roster::doubt(const NodeId& by, Milliseconds now) {
  const std::lock_guard lock(mutex_);
  doubt_others(by, now);
  const auto row = rows_.find(by);
  if (row == rows_.end()) return settle();
  for (Listing& listing : row->second.listings)
    if (listing.by == by && !listing.doubted) listing.doubted = now;
  touched_.insert(by);
  settle();
}

void Roster::doubt_list(const NodeId& by, Milliseconds now) {
  const std::lock_guard lock(mutex_);
  doubt_others(by, now);
  settle();
}

void Roster::doubt_others(const NodeId& by, Milliseconds now) {
  has_doubts_ = true;
  for (auto& [node, row] : rows_) {
    if (node == by) continue;
    for (Listing& listing : row.listings) {
      if (listing.by != by || listing.doubted) continue;
      listing.doubted = now;
      touched_.insert(node);
    }
  }
}

void Roster::doubt_device(const NodeId& node, Milliseconds now) {
  const std::lock_guard lock(mutex_);
  const auto row = rows_.find(node);
  if (row == rows_.end()) return;
  has_doubts_ = true;
  for (Listing& listing : row->second.listings)
    if (listing.by == self_ && !listing.doubted) listing.doubted = now;
  touched_.insert(node);
  settle();
}

void Roster::expire(Milliseconds now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(followers_, [&](const auto& each) {
    const bool is_over = each.second && now - *each.second >= grace_;
    if (is_over) note_list_of(each.first);
    return is_over;
  });
  if (!std::exchange(has_doubts_, false)) return;
  for (Rows::value_type& row : rows_) {
    drop(row, [&](const Listing& listing) { return listing.doubted && now - *listing.doubted >= grace_; });
    const auto& left = row.second.listings;
    has_doubts_ = has_doubts_ || std::any_of(left.begin(), left.end(), [](const Listing& listing) {
                    return listing.doubted.has_value();
                  });
  }
  settle();
}

void Roster::clear() {
  const std::lock_guard lock(mutex_);
  rows_.clear();
}

// ---- what nodes() shows ----

void Roster::settle() {
  for (const NodeId& node : std::exchange(touched_, {})) settle(rows_.find(node));
}

void Roster::settle(Rows::iterator row) {
  Row& state = row->second;
  const auto report = [&](NodeEvent::Kind kind) {
    if (row->first != self_) events_.push_back({kind, info(state)});
  };
  if (state.listings.empty()) {
    if (state.shown) {  // Otherwise, it came and went in one message.
      all_changes_.add(row->first);
      report(NodeEvent::Kind::left);
    }
    return static_cast<void>(rows_.erase(row));
  }
  const std::optional<NodeList::Entry> before = std::exchange(state.shown, std::nullopt);
  show(state);
  const NodeList::Entry& shown = *state.shown;
  if (before && before->hub == shown.hub && before->tags == shown.tags) return;
  all_changes_.add(row->first);
  if (!before) return report(NodeEvent::Kind::appeared);
  if (before->hub != shown.hub) report(NodeEvent::Kind::moved);
  if (before->tags.values != shown.tags.values) report(NodeEvent::Kind::tags_changed);
}

// If several hubs list a device, it has just moved. So the newest entry counts. Its hub may not have the
// newest tags yet.
void Roster::show(Row& row) const {
  const Listing& best = *std::ranges::max_element(row.listings, {}, [](const Listing& one) {
    return std::tuple(is_entry_of_hub(one.entry), !one.doubted, one.since, one.by);
  });
  NodeList::Entry& shown = row.shown.emplace(best.entry);
  row.since = best.since;
  for (const Listing& listing : row.listings) take_newer_tags(shown, listing.entry);
  if (shown.node == self_) shown.tags = {own_revision_, own_tags_};
}

NodeInfo Roster::info(const Row& row) {
  const NodeList::Entry& shown = *row.shown;
  return {.store = store_of(shown.node),
          .name = shown.name,
          .address = shown.address,
          .hub = is_entry_of_hub(shown) ? std::string() : store_of(shown.hub),
          .since = row.since,
          .tags = shown.tags.values};
}

std::vector<NodeEvent> Roster::take_events() {
  const std::lock_guard lock(mutex_);
  return std::exchange(events_, {});
}

std::vector<NodeInfo> Roster::nodes() const {
  const std::lock_guard lock(mutex_);
  std::vector<NodeInfo> nodes;
  nodes.reserve(rows_.size());
  for (const Rows::value_type& row : rows_) nodes.push_back(info(row.second));
  return nodes;
}

RosterMetrics Roster::metrics() const {
  const std::lock_guard lock(mutex_);
  return {.nodes = rows_.size(), .ignored = ignored_};
}

std::size_t Roster::sure_hubs() const {
  const std::lock_guard lock(mutex_);
  const auto is_sure = [](const Listing& one) { return !one.doubted && is_entry_of_hub(one.entry); };
  return static_cast<std::size_t>(std::ranges::count_if(
      rows_, [&](const auto& row) { return std::ranges::any_of(row.second.listings, is_sure); }));
}

// ---- what peers get ----

std::optional<NodeList::Entry> Roster::entry(const Rows::value_type& row, Part part, Milliseconds now) const {
  const auto& [node, state] = row;
  const Listing* mine = nullptr;  // A device that has just moved may have two.
  for (const Listing& listing : state.listings) {
    const bool counts = part == Part::below ? is_below(listing.by) : listing.by == self_;
    if (counts && (mine == nullptr || mine->since < listing.since)) mine = &listing;
  }
  if (part != Part::all && (node == self_ || mine == nullptr)) return std::nullopt;
  NodeList::Entry told = part == Part::all ? *state.shown : mine->entry;
  told.age_ms = static_cast<std::uint64_t>((now - state.since).count());
  return told;
}

std::vector<NodeList> Roster::news(Part part, std::optional<std::uint64_t>& told, Milliseconds now) const {
  const std::lock_guard lock(mutex_);
  const Changes& changes = part == Part::all     ? all_changes_
                           : part == Part::below ? below_changes_
                                                 : own_changes_;
  std::vector<NodeList> messages;
  const auto add = [&](const NodeId& node) {
    // A follower that has been a relay may have listed this node. Its peers must not hear that it is gone.
    if (part != Part::all && node == self_) return;
    const auto row = rows_.find(node);
    auto present = row == rows_.end() ? std::nullopt : entry(*row, part, now);
    if (messages.empty() || messages.back().present.size() == NodeList::nodes_max ||
        messages.back().gone.size() == NodeList::nodes_max)
      messages.emplace_back();
    present ? messages.back().present.push_back(std::move(*present)) : messages.back().gone.push_back(node);
  };
  const std::uint64_t missed = changes.end - told.value_or(0);
  if (told && missed <= changes.last.size()) {
    const auto from = changes.last.end() - static_cast<std::ptrdiff_t>(missed);
    for (const NodeId& node : std::set<NodeId>(from, changes.last.end())) add(node);
  } else {
    if (told) messages.push_back({.restarts = true});
    for (const auto& row : rows_)
      if (entry(row, part, now)) add(row.first);
  }
  told = changes.end;
  return messages;
}

}  // namespace syncline
