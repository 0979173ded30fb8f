#include "net/mesh/forgotten_hubs.h"

#include <algorithm>
#include <utility>

#include "net/peers/check_options.h"

namespace syncline {
namespace {

constexpr std::string_view forgotten_hubs_key = "forgotten";

}  // namespace

void ForgottenHubs::handle_joined(const std::string& address) {
  if (!is_configured(address)) unwritten_[address] = Wish::keep;
}

bool ForgottenHubs::tend(const LinkPeers& links, std::chrono::milliseconds now) {
  if (topology_.is_device()) {
    unwritten_.clear();
    return false;
  }
  read(now);
  for (const auto& [_, hub] : links.hubs()) {
    for (const std::string& address : {hub->address, hub->dialled}) {
      const auto found = known_.find(address);
      if (found != known_.end() && hub->admitted && now >= found->second.links_count_at)
        unwritten_.try_emplace(address, Wish::keep);
    }
  }
  write();
  read(now);
  bool has_changed = false;
  for (auto& [address, known] : known_) {
    if (links.lead_to(address)) continue;
    known.links_count_at = now;
    const AddressBook::Entry* const entry = topology_.book().find(address);
    if (entry == nullptr || entry->self || unwritten_.contains(address)) continue;
    if (is_configured(address)) {
      // A hub has answered since, though its link may go by another of its addresses.
      if (entry->is_forgotten && entry->node) unwritten_[address] = Wish::keep;
      has_changed = topology_.stop_missing(address, now) || has_changed;
      continue;
    }
    // A peer may have just met a new hub there, so its word gets one attempt.
    if (entry->reason == AddressBook::Reason::told && entry->failures == 0) continue;
    has_changed = topology_.forget(address) || has_changed;
  }
  return has_changed;
}

void ForgottenHubs::read(std::chrono::milliseconds now) {
  const auto keyspace = replica_.find_keyspace(hubs_keyspace);
  Version version = keyspace ? keyspace->version() : Version();
  if (!keyspace || version == read_at_) return;
  std::map<std::string, Known> found;
  const auto scanned =
      keyspace->map(forgotten_hubs_key).for_each({}, [&](std::string_view address, const Value& time) {
        if (time.integer() != nullptr)
          found.emplace(address, Known{*time.integer(), now + 2 * options_.dead_after});
        return found.size() < 2 * addresses_max;
      });
  if (!scanned) return;
  for (const auto& [address, known] : known_) {
    const auto same = found.find(address);
    if (same != found.end() && same->second.written_at == known.written_at) {
      same->second = known;
    } else if (AddressBook::Entry* const entry = topology_.book().find(address)) {
      entry->is_forgotten = false;
    }
  }
  known_ = std::move(found);
  read_at_ = std::move(version);
}

void ForgottenHubs::write() {
  if (known_.size() > addresses_max) {
    const auto is_older = [](const auto& a, const auto& b) {
      return a.second.written_at < b.second.written_at;
    };
    unwritten_.try_emplace(std::min_element(known_.begin(), known_.end(), is_older)->first, Wish::keep);
  }
  std::erase_if(unwritten_,
                [this](const auto& each) { return each.second == Wish::keep && !contains(each.first); });
  if (unwritten_.empty()) return;
  const std::int64_t time = replica_.now().wall.count();
  const auto written = replica_.keyspace(hubs_keyspace).update([&](Update& tx) {
    for (const auto& [address, wish] : unwritten_) {
      if (wish == Wish::forget) tx.map(forgotten_hubs_key).set(address, Value(time));
      if (wish == Wish::keep) tx.map(forgotten_hubs_key).erase(address);
    }
  });
  if (written) unwritten_.clear();
}

bool ForgottenHubs::is_configured(const std::string& address) const {
  return std::any_of(options_.join.begin(), options_.join.end(),
                     [&](const std::string& each) { return shortest_form(each).value_or("") == address; });
}

}  // namespace syncline
