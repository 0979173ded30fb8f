// Shows a stored leaf with the ids of actors instead of their indices, in dot order. Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "crdt/row.h"
#include "sync/state/leaf_value.h"
#include "sync/state/local_version.h"

namespace syncline {

inline LiveDotView view_of(const IndexedLive& live, const ActorTable& actors) {
  return {{actors[live.dot.actor], live.dot.counter}, live.payload.stamp, live.payload.bytes};
}

// Returns the live dots of a stored value, sorted by dot.
inline std::vector<LiveDotView> sorted_views(std::string_view value, const ActorTable& actors) {
  std::vector<LiveDotView> views;
  for_each_live_in(value, [&](const IndexedLive& live) { views.push_back(view_of(live, actors)); });
  const auto by_dot = [](const LiveDotView& a, const LiveDotView& b) { return a.dot < b.dot; };
  if (!std::is_sorted(views.begin(), views.end(), by_dot)) std::sort(views.begin(), views.end(), by_dot);
  return views;
}

// Reads the runs of a stored value, sorted by dot.
inline void read_runs(std::string_view value, const ActorTable& actors, std::vector<DotRun>& runs) {
  runs.clear();
  for_each_run_in(value, [&](const IndexedLive& run) {
    DotRun& read = runs.emplace_back();
    read.dot.actor = actors[run.dot.actor], read.dot.counter = run.dot.counter;
    read.payload.stamp = run.payload.stamp, read.payload.bytes = run.payload.bytes;
    read.count = run.count;
  });
  const auto by_dot = [](const DotRun& a, const DotRun& b) { return a.dot < b.dot; };
  if (!std::is_sorted(runs.begin(), runs.end(), by_dot)) std::sort(runs.begin(), runs.end(), by_dot);
}

// Returns fn(std::span<const LiveDotView>) of the value's live dots. Allocates nothing for a single dot,
// which is the usual case.
template <class Fn>
auto with_views(std::string_view value, const ActorTable& actors, Fn&& fn) {
  std::size_t count = 0;
  IndexedLive last;
  for_each_run_in(value, [&](const IndexedLive& run) {
    last = run;
    count += run.count;
  });
  if (count > 1) return fn(std::span<const LiveDotView>(sorted_views(value, actors)));
  const LiveDotView view = count == 1 ? view_of(last, actors) : LiveDotView();
  return fn(std::span<const LiveDotView>(&view, count));
}

}  // namespace syncline
