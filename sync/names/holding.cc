#include "sync/names/holding.h"

#include <algorithm>
#include <iterator>

#include "sync/engine.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Voters decide who has an agreed keyspace.
bool can_be_handed_over(std::string_view name) { return !is_agreed(name) && !has_votes(name); }

// Returns the different beginnings of at most `size` bytes that the names have. Stops after `count_max` + 1.
std::vector<std::string_view> beginnings_of(const std::set<std::string, std::less<>>& names, std::size_t size,
                                            std::size_t count_max) {
  std::vector<std::string_view> beginnings;
  for (auto name = names.begin(); name != names.end() && beginnings.size() <= count_max; ++name) {
    const std::string_view beginning = std::string_view(*name).substr(0, size);
    if (beginnings.empty() || beginnings.back() != beginning) beginnings.push_back(beginning);
  }
  return beginnings;
}

}  // namespace

void HeldKeyspaces::note_dropped(std::string_view name) {
  if (prefixes_.covers(name)) dropped_.emplace(name);
  if (others_.erase(std::string(name)) != 0) share_.reset();
}

void HeldKeyspaces::note_opened(std::string_view name) {
  if (is_local_keyspace(name)) return;
  if (const auto it = dropped_.find(name); it != dropped_.end()) dropped_.erase(it);
  if (!prefixes_.is_narrow() || prefixes_.covers(name) || name == members_keyspace || name == hubs_keyspace)
    return;
  others_.emplace(name);
  if (share_ && !share_->covers(name)) share_.reset();
}

const MemberShare& HeldKeyspaces::share() {
  if (!share_) share_ = make_share();
  return *share_;
}

MemberShare HeldKeyspaces::make_share() const {
  if (!prefixes_.is_narrow()) return {};
  std::vector<MemberShare::Part> parts;
  for (const std::string& prefix : prefixes_.all()) parts.push_back({MemberShare::Kind::prefix, prefix});
  // Finds the greatest size at which the beginnings are few enough. One byte always is.
  std::size_t size = 1;
  for (std::size_t step = 1'024; step > 0; step /= 2)
    if (beginnings_of(others_, size + step, others_named_max).size() <= others_named_max) size += step;
  for (const std::string_view text : beginnings_of(others_, size, others_named_max))
    parts.push_back({text.size() < size ? MemberShare::Kind::name : MemberShare::Kind::stem, text});
  return MemberShare(parts);
}

bool HeldKeyspaces::has_prefix_beyond(const MemberShare& earlier) const {
  const std::vector<std::string>& all = prefixes_.all();
  const auto is_new = [&](const std::string& prefix) { return !earlier.has_prefix_of(prefix); };
  return !earlier.is_everything() && (all.empty() || std::any_of(all.begin(), all.end(), is_new));
}

std::vector<std::string> HeldKeyspaces::others_beyond(const MemberShare& earlier) const {
  std::vector<std::string> names;
  std::copy_if(others_.begin(), others_.end(), std::back_inserter(names),
               [&](const std::string& name) { return !earlier.covers(name); });
  return names;
}

std::vector<std::string> HeldKeyspaces::leavers(std::string_view prefix) const {
  std::vector<std::string> names;
  for (auto name = others_.lower_bound(prefix); name != others_.end() && name->starts_with(prefix); ++name)
    if (can_be_handed_over(*name)) names.push_back(*name);
  return names;
}

bool HeldKeyspaces::find_paused(std::string_view name) const {
  const bool is_of_app = !is_agreed(name) && !has_votes(name) && !name.starts_with("syncline.");
  return paused_.contains(name) || (is_of_app && paused_.contains(all_of_app));
}

bool HeldKeyspaces::find_leaving(std::string_view name) const {
  const auto begins = [name](const std::string& prefix) { return name.starts_with(prefix); };
  return others_.contains(name) && can_be_handed_over(name) &&
         std::any_of(leaving_.begin(), leaving_.end(), begins);
}

}  // namespace syncline
