#include "tests/net/lives/counting.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "tests/support/random.h"

namespace syncline::lives {
namespace {

constexpr const char* counter_key = "count/total";
constexpr const char* counts_key = "count/numbers";

bool damages_values(const Step& step) {
  return step.verb == "lose-write" || step.verb == "damage-value" || step.verb == "overwrite";
}

// An instance starts, counts, and mostly stops. Each letter keeps its kind, and its name in a certificate.
void add_instance(Story& story, Random& random) {
  const std::array<std::pair<const char*, const char*>, 4> kinds = {
      {{"w", "ephemeral"}, {"x", "ephemeral-device"}, {"y", "ephemeral-file"}, {"z", "memory-device"}}};
  const auto& [name, kind] = kinds.at(random.below(random.chance(1, 3) ? 4 : 2));
  story.push_back({"start", {name, kind}});
  if (random.chance(7, 8)) story.push_back({"await", {name}});
  story.push_back({random.chance(1, 6) ? "uncount" : "count", {name}});
  if (random.chance(1, 3)) story.push_back({"wait", {random.chance(1, 2) ? "5ms" : "2s"}});
  if (random.chance(4, 5)) story.push_back({random.chance(1, 6) ? "kill" : "stop", {name}});
}

}  // namespace

Counting::Counting(const Story& story, Site& site, Oracle& oracle)
    : site_(site), oracle_(oracle), has_damage_(std::ranges::any_of(story, damages_values)) {}

void Counting::count(Host& host) {
  const auto number = static_cast<std::int64_t>(amounts_.size());
  const std::int64_t amount = amounts_.emplace_back(1 + (number + 1) * 7'919 % 1'009);
  Dot first;
  const Result<Version> written = host.call([&](Replica& replica, Node& /*node*/) {
    return replica.keyspace("app").update([&](Update& tx) {
      first = {tx.leaves().self(), tx.leaves().next_counter()};
      tx.counter(counter_key).add(amount);
      tx.set(counts_key).insert(number);
    });
  });
  if (!written) return;
  site_.tell(fmt::format("{} adds {} by {}", host.name(), amount, to_string(first)));
  if (made_.contains(first) && !has_damage_)
    oracle_.report("ids/dot-twice", fmt::format("{} makes {} again", host.name(), to_string(first)));
  made_.merge(*written);
}

void Counting::erase(Host& host) {
  host.call([](Replica& replica, Node& /*node*/) {
    static_cast<void>(replica.keyspace("app").update([](Update& tx) {
      tx.erase(counter_key);
      tx.erase(counts_key);
    }));
  });
  site_.tell(host.name() + " erases the counter");
}

void Counting::check_ids(Host& host, std::size_t ids_max) {
  const Version version =
      host.call([](Replica& replica, Node& /*node*/) { return replica.keyspace("app").version(); });
  if (version.entries().size() > ids_max)
    oracle_.report("ids/many", fmt::format("{} knows {} writers", host.name(), version.entries().size()));
}

void Counting::observe() {
  if (amounts_.empty() || has_damage_) return;
  for (Host* const host : site_.running()) check(*host);
}

void Counting::check(Host& host) {
  std::int64_t total = 0;
  std::int64_t wanted = 0;
  const auto look = [&](Reader& reader) {
    total = reader.counter(counter_key).total();
    for (std::size_t number = 0; number < amounts_.size(); ++number)
      if (reader.set(counts_key).contains(static_cast<std::int64_t>(number))) wanted += amounts_[number];
  };
  host.call([&](Replica& replica, Node& /*node*/) {
    if (replica.metrics().dots_reused > 0)
      oracle_.report("ids/dot-twice", host.name() + " has met two changes with one dot");
    const std::optional<Keyspace> app = replica.find_keyspace("app");
    if (!app || !app->read(look)) return;
    made_.merge(app->version());
    if (total != wanted)
      oracle_.report("ids/total", fmt::format("{} reads {} instead of {}", host.name(), total, wanted));
  });
}

void add_counting(Story& story, std::uint64_t seed) {
  Random random(seed ^ 0x1d5);
  if (random.chance(1, 2)) return;
  Story counting;
  if (random.chance(7, 8)) counting.push_back({"set", {"ids", "reuse"}});
  bool has_begun = false;
  for (const Step& step : story) {
    const bool ends = step.verb == "stop" || step.verb == "leave" || step.verb == "kill";
    if (ends && random.chance(2, 3)) counting.push_back({"count", {step.words.front()}});
    for (std::size_t left = has_begun && random.chance(1, 5) ? 1 + random.below(3) : 0; left > 0; --left)
      add_instance(counting, random);
    counting.push_back(step);
    if (step.verb == "write" || step.verb == "await")
      counting.push_back({random.chance(1, 6) ? "uncount" : "count", {step.words.front()}});
    has_begun = (has_begun || step.verb == "settle") && step.verb != "calm";
  }
  story = std::move(counting);
}

}  // namespace syncline::lives
