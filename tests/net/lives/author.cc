// Each story draws a few subjects, and takes its steps only from these. So steps that need each other meet
// far more often than if all stories drew from all steps.
//
// No expression draws twice, because compilers evaluate arguments in different orders.
#include "tests/net/lives/author.h"

#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <utility>

#include "tests/net/lives/alarms.h"
#include "tests/net/lives/counting.h"
#include "tests/net/lives/drawn_options.h"
#include "tests/net/lives/fleet.h"
#include "tests/net/lives/load.h"
#include "tests/net/lives/registry.h"
#include "tests/net/lives/spread.h"
#include "tests/support/random.h"

namespace syncline::lives {
namespace {

class Author {
 public:
  Author(std::uint64_t seed, bool takes_defaults) : random_(seed), takes_defaults_(takes_defaults) {
    add("set", {"seed", std::to_string(seed)});
  }

  Story write() {
    takes_defaults_ ? choose_everyday_subjects() : choose_subjects();
    set_up();
    open();
    for (std::size_t left = 4 + random_.below(8); left > 0; --left) {
      const std::size_t before = story_.size();
      (this->*pick(subjects_))();
      if (story_.size() == before) continue;
      const bool is_weak = std::ranges::any_of(std::span(story_).subspan(before), weakens_copies);
      pause();
      if (is_weak && random_.chance(1, 3)) give_up();
    }
    if (random_.chance(1, 2)) add("wait", {"32s"});
    if (random_.chance(1, has(&Author::damage) ? 2 : 8)) start_device();
    add("calm");
    return story_;
  }

 private:
  using Words = std::vector<std::string>;
  using Subject = void (Author::*)();
  struct Actor {
    std::string kind;
    bool is_on = true;

    bool is_hub() const { return kind.find("device") == std::string::npos; }
    bool is_lasting() const { return kind == "lasting" || kind == "device"; }
  };
  static constexpr std::size_t running_max = 6;

  // ---- the frame ----

  void choose_subjects() {
    const std::vector<Subject> all = {
        &Author::deploy,      &Author::deploy,      &Author::scale,      &Author::crash,
        &Author::replace,     &Author::split,       &Author::split,      &Author::freeze,
        &Author::retire,      &Author::retire,      &Author::confuse,    &Author::rekey,
        &Author::set_clock,   &Author::count,       &Author::vote,       &Author::use_files,
        &Author::save,        &Author::damage,      &Author::restrict,   &Author::upgrade,
        &Author::load_slowly, &Author::fall_behind, &Author::lose_names, &Author::mistype,
        &Author::lose_hubs};
    for (std::size_t left = 1 + random_.below(3); left > 0; --left) subjects_.push_back(pick(all));
    // The first of each pair shows its faults mostly together with the second.
    const std::vector<std::pair<Subject, Subject>> pairs = {
        {&Author::set_clock, &Author::split},  {&Author::split, &Author::deploy},
        {&Author::use_files, &Author::retire}, {&Author::damage, &Author::retire},
        {&Author::restrict, &Author::retire},  {&Author::freeze, &Author::deploy}};
    for (const auto& [first, second] : pairs)
      if (has(first) && random_.chance(1, 2)) subjects_.push_back(second);
    subjects_.push_back(&Author::use);
  }
  void choose_everyday_subjects() {
    const std::vector<Subject> all = {
        &Author::deploy,  &Author::redeploy, &Author::redeploy, &Author::deliver, &Author::deliver,
        &Author::scale,   &Author::crash,    &Author::replace,  &Author::split,   &Author::freeze,
        &Author::confuse, &Author::save,     &Author::lose_hubs};
    for (std::size_t left = 1 + random_.below(3); left > 0; --left) subjects_.push_back(pick(all));
    subjects_.push_back(&Author::use);
  }
  bool has(Subject subject) const { return std::ranges::count(subjects_, subject) > 0; }

  void set_up() {
    // A handshake of TLS costs as much as minutes of a link, so few other stories use it.
    std::string links = random_.chance(1, 12) ? any({"secret", "certificates"}) : "plain";
    if (has(&Author::damage) && random_.chance(1, 4)) links = "certificates";
    if (has(&Author::deliver) && random_.chance(1, 4)) links = "certificates";
    if (has(&Author::rekey)) links = "secret";
    if (has(&Author::restrict)) links = "certificates";
    set("links", links, "plain");
    set("join", join_ = any({"name", "name", "name", "name", "addresses", "addresses", "pods", "balancer"}),
        "name");
    if (join_ != "balancer" && random_.chance(1, 6))
      add("set", {"families", any({"ipv6", "both", "dead-ipv4", "dead-ipv6"})});
    set("delay", any({"1ms", "1ms", "10ms", "80ms"}), "1ms");
    set("writes", any({"single", "single", "single", "steady"}), "single");
    if (has(&Author::set_clock)) set("expiry", "on", "off");
    const std::vector<Words> fleets = {{"ephemeral"},
                                       {"ephemeral", "ephemeral", "lasting"},
                                       {"lasting"},
                                       {"lasting", "lasting", "ephemeral", "memory", "ephemeral-file"}};
    const bool needs_disks = has(&Author::vote) || has(&Author::damage) || has(&Author::save);
    if (takes_defaults_) add("set", {"options", "defaults"});
    if (random_.chance(1, takes_defaults_ ? 3 : 2)) {
      hub_kinds_ = fleets[needs_disks ? 1 + random_.below(2) : random_.below(2)];
      return add("set", {"profile", hub_kinds_.size() == 1 && !needs_disks ? "instances" : "lasting-hubs"});
    }
    if (takes_defaults_) {
      hub_kinds_ = pick(std::vector<Words>{{"lasting"}, {"memory"}, {"lasting", "memory"}});
      return;
    }
    hub_kinds_ = fleets[needs_disks ? 2 + random_.below(2) : random_.below(4)];
    set("bootstrap", any({"unset", "30s", "30s", "never"}), "unset");
  }

  void open() {
    const std::string links = setting(story_, "links", "plain");
    std::size_t hubs = 1 + random_.below(links == "plain" && !has(&Author::damage) ? 3 : 2);
    if (has(&Author::split) || has(&Author::set_clock)) hubs += 2;
    if (join_ == "pods") hubs = 3;
    for (std::size_t i = 0; i < hubs; ++i) start_hub();
    const bool needs_device =
        has(&Author::deliver) || has(&Author::restrict) || has(&Author::damage) || has(&Author::lose_hubs);
    if (needs_device || random_.chance(1, 3)) start_device();
    if ((setting(story_, "bootstrap", "unset") != "unset" || setting(story_, "profile", "none") != "none") &&
        random_.chance(9, 10)) {
      add("wait", {"100ms"});
      on(hub(), "bootstrap");
    }
    add("settle");
    if (has(&Author::count)) on(hub(), "members");
    if (has(&Author::vote)) on(hub(), "voters");
    on(running(), has(&Author::use_files) ? "attach" : "write");
    if (has(&Author::set_clock)) expire();
    add("wait", {"1s"});
  }

  void pause() {
    if (random_.chance(1, 3)) return;
    add("wait", {any({"5ms", "100ms", "100ms", "1s", "1s", "1s", "3s", "3s", "6s", "13s", "13s", "32s"})});
  }

  // A proof matters most if a copy goes just after another one has become doubtful.
  static bool weakens_copies(const Step& step) {
    const Words verbs = {"lose",       "stop",       "freeze",        "isolate",      "start-over",
                         "lose-files", "lose-write", "lose-database", "damage-value", "overwrite"};
    return std::ranges::count(verbs, step.verb) > 0;
  }

  void give_up() {
    const std::string name = random_.chance(1, 2) ? device() : running();
    const std::string verb = any({"leave", "leave", "discard", "start-over"});
    verb == "leave" ? end(name, verb) : on(name, verb);
  }

  // ---- the subjects ----

  void use() {
    if (random_.chance(1, 5)) return static_cast<void>(start_device());
    const std::string name = running();
    on(name, "write");
    if (random_.chance(1, 3)) on(name, "sync");
  }

  void deploy() {
    std::string old = random_.chance(1, 2) ? first_hub() : hub();
    // A hub behind a cut fails its probes, so it is replaced sooner.
    if (!far_side_.empty() && actors_[far_side_.back()].is_hub() && random_.chance(1, 2))
      old = far_side_.back();
    const bool stops_first = random_.chance(1, 3);
    if (stops_first) end(old, "stop");
    const std::string fresh = start_hub(old);
    if (random_.chance(3, 4)) on(fresh, "await");
    if (!stops_first) end(old, any({"stop", "stop", "leave"}));
  }

  // The old hub has a keyspace that the app opens only at its first use.
  void redeploy() {
    const std::string old = first_hub();
    on(old, "serve-tenant");
    const std::string fresh = start_hub(old);
    on(fresh, "await");
    on(fresh, "sync");
    end(old, any({"stop", "shut-down", "shut-down"}));
  }

  void deliver() {
    const std::string name = random_.chance(3, 4) ? device() : running();
    on(name, "deliver", any({"order", "tenant", "file", "file"}));
  }

  void scale() {
    if (random_.chance(1, 3)) return static_cast<void>(start_hub());
    if (random_.chance(1, 3)) return end(running(), "stop");
    for (std::string name = first_hub(); !name.empty(); name = first_hub()) end(name, "stop");
    pause();
    if (const std::string name = device(); random_.chance(1, 2)) {
      const std::string verb = any({"stop", "stop", "discard", "start-over", "drop"});
      verb == "stop" ? end(name, verb) : on(name, verb);
    }
    const std::string first = off();
    if (random_.chance(1, 2)) on(first, "wipe");
    first.empty() || random_.chance(1, 3) ? static_cast<void>(start_hub()) : resume(first);
  }

  void crash() {
    if (random_.chance(1, 2) && !off().empty()) return resume(off());
    const std::string name = running();
    end(name, any({"kill", "kill", "wipe", "lose"}));
  }

  void replace() {
    const std::string old = random_.chance(1, 2) ? first_hub() : hub();
    end(old, any({"lose", "lose", "kill"}));
    on(start_hub(old), "await");
  }

  void split() {
    const std::string one = hub();
    const std::string other = running();
    const std::size_t way = random_.below(8);
    if (way == 0) {
      add("heal");
      far_side_.clear();
    } else if (way <= 2 && one != other && !one.empty()) {
      add(way == 1 ? "cut" : "mute", random_.chance(1, 2) ? Words{one, other} : Words{other, one});
    } else if (!other.empty() && (far_side_.empty() || way == 3)) {
      on(other, "isolate");
      far_side_.push_back(other);
      if (random_.chance(1, 2)) add("wait", {"13s"});
    }
  }

  void freeze() {
    const std::string name = running();
    on(name, "freeze");
    pause();
    if (random_.chance(1, 2)) on(name, "thaw");
  }

  void retire() {
    const std::string one = running();
    const std::string other = hub();
    const std::size_t way = random_.below(8);
    if (way == 0) return on(other, "hand-over");
    if (way == 1) return on(off(), "forget");
    if (way >= 6) return end(one, "discard");
    if (way == 2 && one != other && !other.empty()) {
      add(any({"stop", "leave"}), {one, other});
      actors_[one].is_on = actors_[other].is_on = false;
    } else {
      end(one, "leave");
    }
  }

  void confuse() {
    const std::string name = random_.chance(2, 3) ? next_name() : running();
    if (!name.empty()) add("dns", {name, any({"slow", "partial", "partial", "stale", "absent", "right"})});
    if (name == next_name()) random_.chance(3, 4) ? start_hub() : start_device();
  }

  // The new version has a further keyspace, and its first hub is far away.
  void upgrade() {
    add("upgrade");
    const std::string first = start_hub();
    for (const char* const verb : {"await", "flag", "serve-tenant"}) on(first, verb);
    on(first, "distance", "30ms");
    on(start_hub(), "await");
  }

  void load_slowly() {
    on(hub(), "fill");
    const std::string name = next_name();
    on(name, "throttle", "2000");
    random_.chance(5, 6) ? start_hub() : start_device();
    for (std::size_t left = 1 + random_.below(2); left > 0; --left) {
      add("wait", {any({"13s", "32s", "45s"})});
      on(name, "reset");
    }
    pause();
    on(name, "throttle", "0");
  }

  void fall_behind() {
    const std::string ahead = hub();
    for (const std::string& other : hubs())
      if (other != ahead) add("cut", {ahead, other});
    on(ahead, "write");
    on(ahead, "distance", "30ms");
    on(random_.chance(3, 4) ? start_hub() : start_device(), "await");
    add("heal");
    far_side_.clear();
  }

  void lose_names() {
    std::string name = next_name();
    const bool replaces_founder = join_ == "pods" && random_.chance(1, 2);
    if (replaces_founder) end(name = "a", "wipe");
    on(name, "outage", any({"failing", "failing", "masked"}));
    replaces_founder ? resume(name) : static_cast<void>(start_hub());
    add("wait", {any({"6s", "32s", "45s"})});
    on(name, "outage", "over");
    on(name, "await");
  }

  // A certificate names its cluster, so such a hub wouldn't start.
  void mistype() {
    const std::string name = next_name();
    if (name.empty()) return;
    const bool has_certificate = setting(story_, "links", "plain") == "certificates";
    add("option", {name, has_certificate || random_.chance(1, 4) ? "join" : "cluster", "wrong"});
    on(start_hub(), "await");
    on(name, "correct");
  }

  // Only the devices have the data then.
  void lose_hubs() {
    add("wait", {"6s"});
    for (std::string name = first_hub(); !name.empty(); name = first_hub()) end(name, "lose");
    on(start_hub(), "await");
  }

  void rekey() {
    add(any({"rotate-secret", "replace-secret"}));
    for (std::size_t left = random_.below(4); left > 0; --left) start_hub();
  }

  void expire() {
    const std::string name = hub();
    for (const char* const verb : {"revoke", "log-in"}) on(name, verb);
  }

  void set_clock() {
    if (random_.chance(1, 4)) return expire();
    // Machines behind one cut often share a host, and so its clock.
    const bool shares_host = has(&Author::split) && random_.chance(1, 2);
    const std::string lead = any({"1h", "1h", "1h", "-1h", "0s"});
    for (std::size_t left = shares_host ? 2 : 1; left > 0; --left) {
      const std::string name = hub();
      if (name.empty()) return;
      add("clock", {name, lead});
      if (shares_host) on(name, "isolate");
    }
  }

  void count() {
    const std::size_t way = random_.below(4);
    if (way == 0) return on(hub(), "members");
    if (way <= 2) return on(running(), "confirm");
    const std::string name = hub();
    end(name, "stop");
    on(name, "forget");
  }

  void vote() {
    const std::string name = hub();
    on(name, any({"voters", "move", "move", "restart"}));
  }

  void use_files() {
    const std::string name = running();
    on(name, any({"attach", "attach", "lose-files"}));
    if (random_.chance(1, 3)) on(device(), "evict");
  }

  void save() {
    if (random_.chance(1, 5)) return on(start_hub(), any({"back-up", "force-backup"}));
    const std::string name = hub();
    on(name, any({"back-up", "back-up", "restore"}));
  }

  void damage() {
    const std::string name = random_.chance(3, 4) ? hub() : running();
    const std::string verb = any({"lose-database", "lose-write", "lose-write", "damage-value", "start-over"});
    on(verb == "start-over" ? device() : name, verb);
    if (verb != "lose-write" || random_.chance(1, 2)) return;
    on(name, "overwrite");
    add("wait", {"3s"});
  }

  void restrict() {
    const std::string name = device();
    const std::size_t way = random_.below(6);
    if (way == 0) return add("policy", {"write"});
    if (way == 1) {
      on(name, "order");
      return on(name, "sync-strictly");
    }
    if (way == 2) return on(name, any({"start-over", "drop"}));
    on(name, "isolate");
    on(name, "write");
    add("policy", {"read"});
    add("heal");
    pause();
    if (random_.chance(1, 2)) on(name, "start-over");
  }

  // ---- machines ----

  std::string next_name() const {
    return actors_.size() < 26 ? std::string(1, static_cast<char>('a' + actors_.size())) : std::string();
  }

  // Returns nothing if there are too many.
  std::string start(const std::string& kind, const std::string& neighbour) {
    std::string name = next_name();
    const auto is_on = [](const auto& each) { return each.second.is_on; };
    if (name.empty() || std::cmp_greater_equal(std::ranges::count_if(actors_, is_on), running_max)) return {};
    if (std::ranges::count(far_side_, neighbour) > 0) {
      on(name, "isolate");
      far_side_.push_back(name);
    }
    actors_[name] = {kind};
    add("start", {name, kind});
    if (takes_defaults_ && kind == "ephemeral") on(name, "ask-early");
    return name;
  }
  // The new hub is on the side of the one that it replaces.
  std::string start_hub(const std::string& replaced = {}) { return start(pick(hub_kinds_), replaced); }
  std::string start_device() {
    if (takes_defaults_) return start(any({"device", "device", "memory-device"}), {});
    return start(any({"device", "device", "ephemeral-device", "ephemeral-device", "memory-device"}), {});
  }

  void resume(const std::string& name) {
    add("start", {name, actors_[name].kind});
    actors_[name].is_on = true;
  }
  void end(const std::string& name, const std::string& verb) {
    on(name, verb);
    if (!name.empty()) actors_[name].is_on = false;
  }

  // These return nothing if no machine fits.
  Words names_of(const std::function<bool(const Actor&)>& fits) const {
    Words names;
    for (const auto& [name, actor] : actors_)
      if (fits(actor)) names.push_back(name);
    return names.empty() ? Words{""} : names;
  }
  Words hubs() const {
    return names_of([](const Actor& each) { return each.is_on && each.is_hub(); });
  }
  std::string hub() { return pick(hubs()); }
  std::string first_hub() const { return hubs().front(); }
  std::string device() {
    return pick(names_of([](const Actor& each) { return each.is_on && !each.is_hub(); }));
  }
  std::string running() {
    return pick(names_of([](const Actor& each) { return each.is_on; }));
  }
  std::string off() const {
    return names_of([](const Actor& each) { return !each.is_on && each.is_lasting(); }).front();
  }

  // ---- steps and chance ----

  void add(const std::string& verb, Words words = {}) { story_.push_back({verb, std::move(words)}); }
  void on(const std::string& name, const std::string& verb) {
    if (!name.empty()) add(verb, {name});
  }
  void on(const std::string& name, const std::string& verb, const std::string& word) {
    if (!name.empty()) add(verb, {name, word});
  }
  void set(const std::string& name, const std::string& value, const std::string& usual) {
    if (value != usual) add("set", {name, value});
  }
  template <class T>
  T pick(const std::vector<T>& all) {
    return all[random_.below(all.size())];
  }
  std::string any(const Words& words) { return pick(words); }

  Random random_;
  const bool takes_defaults_;
  Story story_;
  std::vector<Subject> subjects_;
  std::string join_;
  Words hub_kinds_;
  std::map<std::string, Actor> actors_;
  Words far_side_;
};

bool has_costly_steps(std::uint64_t seed) { return seed < 1'000'000 ? seed >= 100'000 : seed % 20 == 0; }
bool is_under_load(std::uint64_t seed) { return seed < 1'000'000 ? seed / 10'000 == 9 : seed % 100 == 10; }

}  // namespace

Story make_story(std::uint64_t seed) {
  if (seed >= first_fleet_seed && seed < 1'000'000'000) return make_fleet_story(seed);
  if (is_under_load(seed)) return make_load_story(seed);
  const bool takes_defaults = seed % 2 == 1;
  Story story = Author(seed, takes_defaults).write();
  if (takes_defaults) return story;
  if (has_costly_steps(seed)) {
    add_alarms(story, seed);
    add_spreading(story, seed);
    add_registry_steps(story, seed);
    add_counting(story, seed);
  }
  draw_options(story, seed);
  return story;
}

}  // namespace syncline::lives
