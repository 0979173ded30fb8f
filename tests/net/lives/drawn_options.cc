#include "tests/net/lives/drawn_options.h"

#include <algorithm>
#include <functional>
#include <stdexcept>
#include <type_traits>
#include <utility>
#include <vector>

#include "net/peers/tuning.h"
#include "tests/support/random.h"

namespace syncline::lives {
namespace {

enum class Takers : std::uint8_t { all, hubs, devices };

struct OptionRow {
  using Setter = std::function<void(Host::Plan&, const std::string& value, const std::string& own_address)>;

  std::string name;
  Takers takers;
  std::vector<std::string> values;  // Without any, only a subject of the author sets it.
  Setter set;
  std::size_t weight = 1;  // Readiness depends more on some options.

  bool is_for(Kind kind) const { return takers == Takers::all || (takers == Takers::hubs) == kind.is_hub; }
};

template <class T>
void read_word(const std::string& word, T& field) {
  if constexpr (std::is_same_v<T, bool>) {
    field = word == "on";
  } else if constexpr (std::is_integral_v<T>) {
    field = std::stoul(word);
  } else {
    field = duration_of(word);
  }
}

template <class T>
OptionRow::Setter field(T NodeOptions::*member) {
  return [member](Host::Plan& plan, const std::string& value, auto&) { read_word(value, plan.node.*member); };
}

template <class T>
OptionRow::Setter field(T NodeTuning::*member) {
  return [member](Host::Plan& plan, const std::string& value, auto&) {
    read_word(value, tune(plan.node).*member);
  };
}

template <class T>
OptionRow::Setter field(T ReplicaOptions::*member) {
  return
      [member](Host::Plan& plan, const std::string& value, auto&) { read_word(value, plan.replica.*member); };
}

void set_hold(Host::Plan& plan, const std::string& value, const std::string& /*own_address*/) {
  plan.replica.hold.clear();
  if (value != "nothing") plan.replica.hold.push_back(value == "all" ? "" : value);
}

void set_bootstrap_after(Host::Plan& plan, const std::string& value, const std::string& /*own_address*/) {
  plan.node.bootstrap_after.reset();
  if (value != "unset")
    plan.node.bootstrap_after = value == "never" ? NodeOptions::never : duration_of(value);
}

// Site sets the options in the order of their names, so `dead_after` has its value.
void set_tick_interval(Host::Plan& plan, const std::string& value, const std::string& /*own_address*/) {
  plan.node.tick_interval = duration_of(value);
  plan.node.dead_after = std::max(plan.node.dead_after, 2 * plan.node.tick_interval);
}

const std::vector<OptionRow>& option_rows() {
  using enum Takers;
  using N = NodeOptions;
  using R = ReplicaOptions;
  static const std::vector<OptionRow> rows = {
      {"cluster", hubs, {}, [](auto& plan, auto& value, auto&) { plan.node.cluster = value; }},
      {"join", hubs, {}, [](auto& plan, auto&, auto&) { plan.node.join = {unknown_name}; }},
      {"listen", hubs, {"own"}, [](auto& plan, auto&, auto& address) { plan.node.listen = address; }},
      {"advertise", hubs, {"own"}, [](auto& plan, auto&, auto& address) { plan.node.advertise = address; }},
      {"hold", hubs, {"nothing", "nothing", "tenant/", "tenant/", "app"}, set_hold, 8},
      {"bootstrap_after", hubs, {"unset", "never", "30s", "30s", "90s"}, set_bootstrap_after, 4},
      {"idle_interval", devices, {"5s", "30s", "50s"}, field(&N::idle_interval), 8},
      {"push_interval", devices, {"250ms", "1s"}, field(&N::push_interval)},
      {"rebalance_interval", devices, {"0s", "10s"}, field(&N::rebalance_interval)},
      {"watch_nodes", devices, {"on"}, field(&N::watch_nodes)},
      {"tick_interval", all, {"2s", "4s", "12s"}, set_tick_interval, 2},
      {"dead_after", all, {"8s", "25s"}, field(&N::dead_after), 2},
      {"handshake_timeout", all, {"2s", "8s"}, field(&N::handshake_timeout)},
      {"backoff_min", all, {"20ms", "500ms"}, field(&N::backoff_min)},
      {"backoff_max", all, {"3s", "30s"}, field(&N::backoff_max)},
      {"resolve_timeout", all, {"8s"}, field(&N::resolve_timeout)},
      {"forget_after", all, {"90s"}, field(&N::forget_after)},
      {"failures_max", all, {"3"}, field(&NodeTuning::failures_max)},
      {"write_queue_bytes_max", all, {"4096"}, field(&NodeTuning::write_queue_bytes_max)},
      {"read_bytes_per_second_min", all, {"0"}, field(&N::read_bytes_per_second_min)},
      {"devices_max", hubs, {"16"}, field(&N::devices_max)},
      {"device_bytes_per_second", hubs, {"50000"}, field(&N::device_bytes_per_second)},
      {"device_changes_per_second", hubs, {"10"}, field(&N::device_changes_per_second)},
      {"peers_max", all, {"16"}, field(&N::peers_max)},
      {"handshakes_max", hubs, {"16"}, field(&N::handshakes_max)},
      {"dials_max", all, {"8"}, field(&NodeTuning::dials_max)},
      {"reuse_ids", all, {"on", "off"}, field(&N::reuse_ids)},
      {"durability",
       all,
       {"relaxed"},
       [](auto& plan, auto&, auto&) { plan.replica.durability = Durability::relaxed; }},
      {"memory_bytes", all, {"4194304"}, field(&R::memory_bytes)},
      {"commit_window", all, {"20ms"}, field(&R::commit_window)},
      {"scrub_period", all, {"0s", "1h"}, field(&R::scrub_period)},
      {"hold_max", hubs, {"16"}, field(&R::hold_max)},
      {"collect_leaves", all, {"0"}, field(&R::collect_leaves)},
      {"events_max", all, {"16"}, field(&R::events_max)}};
  return rows;
}

// Returns the machines of the story, each with the kind of its first start.
std::map<std::string, Kind> machines_of(const Story& story) {
  std::map<std::string, Kind> kinds;
  for (const Step& step : story)
    if (step.verb == "start") kinds.try_emplace(step.words.at(0), Kind::named(step.words.at(1)));
  return kinds;
}

}  // namespace

void draw_options(Story& story, std::uint64_t seed) {
  Random random(seed ^ 0x0971'0a5U);
  const std::map<std::string, Kind> machines = machines_of(story);
  const bool is_profiled = setting(story, "profile", "none") != "none";  // Most of its users change nothing.
  Story options;
  for (const OptionRow& row : option_rows()) {
    const std::size_t rarity = is_profiled && row.takers != Takers::devices ? 64 : 16;
    if (row.values.empty() || !random.chance(row.weight, rarity)) continue;
    // A device's own keyspace needs a hub that holds it.
    if (row.name == "hold" && std::ranges::count(story, "order", &Step::verb) > 0) continue;
    const auto any_value = [&] { return row.values[random.below(row.values.size())]; };
    const bool is_shared = random.chance(1, 2);
    const std::string shared = any_value();
    for (const auto& [name, kind] : machines)
      if (row.is_for(kind) && (is_shared || random.chance(1, 2)))
        options.push_back({"option", {name, row.name, is_shared ? shared : any_value()}});
  }
  // A name with both families would list an address at which the hub doesn't listen.
  if (setting(story, "families", "ipv4") == "both")
    std::erase_if(options, [](const Step& step) { return step.words.at(1) == "listen"; });
  story.insert(story.begin(), options.begin(), options.end());
}

void apply_option(const std::string& name, const std::string& value, const std::string& own_address,
                  Kind kind, Host::Plan& plan) {
  const auto row = std::ranges::find(option_rows(), name, &OptionRow::name);
  if (row == option_rows().end())
    throw std::invalid_argument("a story can't set the option \"" + name + "\"");
  if (row->is_for(kind)) row->set(plan, value, own_address);
}

std::chrono::milliseconds lag_of(const NodeOptions& options) {
  const NodeOptions usual;
  const auto excess = [&](std::chrono::milliseconds NodeOptions::*member) {
    return std::max(options.*member - usual.*member, std::chrono::milliseconds(0));
  };
  return options.idle_interval + excess(&NodeOptions::dead_after) + excess(&NodeOptions::backoff_max) +
         2 * excess(&NodeOptions::handshake_timeout) + 5 * excess(&NodeOptions::tick_interval);
}

std::set<std::string> drawn_options() {
  std::set<std::string> names;
  for (const OptionRow& row : option_rows()) names.insert(row.name);
  return names;
}

std::map<std::string, std::string> excused_options() {
  const std::string by_kind = "The kind of the machine decides it.";
  const std::string by_links = "The setting `links` decides it.";
  const std::string for_urls = "It concerns only URLs, and the daemon's HTTP server doesn't run here.";
  const std::string for_threads = "It only chooses the thread. tests/lifetime varies that.";
  return {{"attach", by_kind},
          {"ephemeral", by_kind},
          {"path", by_kind},
          {"security", by_links},
          {"insecure_plaintext", by_links},
          {"proxy", for_urls},
          {"check_hub", for_urls},
          {"choose_proxy", for_urls},
          {"loop", for_threads},
          {"host_runs", for_threads},
          {"executor", for_threads},
          {"seed", "The node draws it from the world's random numbers."},
          {"clock", "The step `clock` sets the machine's."},
          {"tags", "The step `tag` sets them."},
          {"on_peer", "The oracle uses it."},
          {"log", "The oracle uses it."},
          {"on_node", "It only reports. registry_test.cc checks its events."},
          {"files", "Each machine has a folder. tests/net/attachments varies the limits."},
          {"keyspaces", "It leaves data out on purpose. Lives do that with `hold`."},
          {"session", "The simulator in tests/sim varies it."},
          {"engine", "The simulator in tests/sim varies it."},
          {"store", "The simulator in tests/sim uses it, with faults."},
          {"give_rights", "No life has a bounded counter."},
          {"judged", "It needs PostgreSQL."},
          {"async_calls_max", "No life makes such a call."}};
}

}  // namespace syncline::lives
