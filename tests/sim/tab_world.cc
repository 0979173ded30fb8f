#include "tests/sim/tab_world.h"

#include <algorithm>

#include "sync/tuning.h"

namespace syncline::sim {

Meeting::Meeting(Web& web, Browser& browser, Replica& hub, bool checks_names)
    : web_(web), browser_(browser), ends_{browser.connect_hub(), serve_browser(hub, checks_names)} {}

bool Meeting::move(std::size_t frames_max) {
  for (bool has_moved = true; std::exchange(has_moved, false);) {
    for (std::size_t from = 0; from < 2 && frames_max > 0; ++from) {
      browser_.pump();
      browser_.save();
      const auto frame = ends_[from]->send();
      if (!frame) continue;
      has_moved = true;
      --frames_max;
      const auto taken = ends_[1 - from]->receive(*frame);
      if (!taken && taken.error().code != Errc::closed)
        web_.found("a link failed: " + to_string(taken.error()));
      if (!taken) return false;
    }
  }
  return true;
}

void Meeting::run() {
  for (const auto& end : ends_) end->run();
}

TabWorld::TabWorld(const Scene& scene)
    : checks_names_(scene.checks_names), loses_last_sync_(scene.loses_last_sync) {
  web_.clock = [this] { return now_; };
  hub_ = *Replica::open(web_.options());
  hub_->keyspace("shop");
  tune(web_.engine).has_one_hub = true;
  web_.engine.log_bytes_max = 1'024;  // The logs of keepers and tabs keep little but what they must.
  const auto start = [&](std::string disk) {
    Browser& started = *browsers_.emplace_back(std::make_unique<Browser>(web_, std::move(disk)));
    for (std::uint8_t tab = 0; tab < tabs; ++tab) started.open_tab(tab);
    settle(static_cast<Who>(browsers_.size() - 1));
  };
  start({});
  for (std::uint8_t tab = 0; tab < tabs; ++tab) take({Act::add, y, tab});
  settle(y);
  meet(y);
  for (const Step& step : scene.before_copy) take(step);
  if (scene.is_copied) start(browser(y).disk());
  for (const Step& step : scene.after_copy) take(step);
}

std::string TabWorld::describe(const Path& path) {
  static constexpr std::array acts = {" adds",          " clears",
                                      " sends",         " syncs",
                                      " reloads",       " gets a new keeper",
                                      " meets the hub", " begins to meet the hub"};
  std::string text;
  for (const Step& step : path) {
    text += std::string(text.empty() ? "" : "; ") + (step.who == y ? "Y" : "X");
    if (step.act < Act::take_over) text += std::to_string(step.tab);
    text += acts.at(static_cast<std::size_t>(step.act));
  }
  return text;
}

void TabWorld::pass(std::chrono::milliseconds time) {
  now_.monotonic += time;
  now_.wall += time;
}

void TabWorld::take(const Step& step) {
  Browser& acting = browser(step.who);
  std::uint64_t event = static_cast<std::uint64_t>(step.act) << 8 | step.tab;
  pass(std::chrono::milliseconds(1));  // Copies never write in the same millisecond.
  if (loses_last_sync_ && step.who == y && (step.act == Act::sync || step.act == Act::reload))
    stale_disk_ = acting.disk();
  switch (step.act) {
    case Act::add:
    case Act::clear:
      acting.write(step.tab, step.act == Act::add ? Ledger::Kind::addition : Ledger::Kind::clearing);
      break;
    case Act::send:
      acting.run_tab(step.tab);
      acting.hear(step.tab);
      break;
    case Act::sync:
      acting.settle(step.tab);
      break;
    case Act::reload:
      acting.run_tab(step.tab);
      acting.open_tab(step.tab);
      acting.settle(step.tab);
      break;
    case Act::take_over:
      stale_disk_ ? acting.replace_disk(*stale_disk_) : acting.take_over();
      break;
    case Act::meet:
    case Act::part: {
      constexpr std::size_t frames_until_first_push = 10;
      step.act == Act::meet ? meet(step.who)
                            : static_cast<void>(link(step.who).move(frames_until_first_push));
      event = mix(event, mix(histories_[step.who], histories_.back()));
      histories_.back() = event;
      break;
    }
  }
  histories_[step.who] = mix(histories_[step.who] + 1, event);
}

std::vector<TabWorld::Step> TabWorld::next_steps() const {
  std::vector<Step> steps{{Act::send}, {Act::reload}, {Act::take_over}, {Act::meet}, {Act::part}};
  for (std::uint8_t tab = 0; tab < tabs; ++tab)
    for (const Act act : {Act::add, Act::clear, Act::sync}) steps.push_back({act, y, tab});
  if (browsers_.size() > 1) steps.insert(steps.end(), {{Act::add, x, 1}, {Act::meet, x}});
  return steps;
}

std::pair<std::uint64_t, std::uint64_t> TabWorld::hash() const {
  return {mix(histories_[y], histories_[x] + 1), histories_.back()};
}

void TabWorld::meet(Who who) {
  constexpr int links_max = 3, steps_max = 40;
  for (int links = 0; links < links_max; ++links) {
    Meeting meeting = link(who);
    // Before a move, copies may rightly have equal versions and unequal states. The move ends that link.
    const auto divergences = [&] { return browser(who).keeper().metrics().divergence_detected; };
    const std::uint64_t before = divergences();
    for (int steps = 0; steps < steps_max && meeting.move(); ++steps) {
      if (divergences() > before) web_.found("a keeper needed a repair");
      const Keyspace kept = browser(who).keeper().keyspace("shop");
      if (kept.digests() == hub_->keyspace("shop").digests() && kept.pending() == 0) return;
      pass(std::chrono::milliseconds(100));
      meeting.run();
    }
  }
  web_.found("a keeper and the hub never agree");
}

void TabWorld::settle(Who who) {
  constexpr int steps_max = 40;
  for (int steps = 0; steps < steps_max; ++steps) {
    browser(who).settle();
    if (browser(who).is_settled()) return;
    pass(std::chrono::milliseconds(100));
  }
  web_.found("the tabs and their keeper never agree");
}

std::string TabWorld::verdict() {
  std::vector<Who> all{y};
  if (browsers_.size() > 1) all = {x, y, x};
  for (const Who who : all) settle(who), meet(who);
  // A keeper removes its share of an erased counter by a change of its own, even during the last meeting.
  // That changes no value, and takes one more round.
  const Keyspace at_hub = hub_->keyspace("shop");
  const auto is_ahead_or_behind = [&](Who who) {
    settle(who);
    const Keyspace kept = browser(who).keeper().keyspace("shop");
    if (kept.version() == at_hub.version()) return false;
    if (*kept.to_json() != *at_hub.to_json()) web_.found("a browser has other values than the hub");
    return true;
  };
  if (std::ranges::count_if(all, is_ahead_or_behind) > 0)
    for (const Who who : all) settle(who), meet(who);
  for (const Who who : all) {
    settle(who);
    if (browser(who).keeper().keyspace("shop").digests() != at_hub.digests())
      web_.found("a browser has other data than the hub");
  }
  if (hub_->metrics().dots_reused > 0) web_.found("a dot was used twice");
  if (browsers_.size() == 1 && web_.starts_over > 0) web_.found("a tab started over without a copy");
  web_.found(web_.ledger.verdict(hub_->keyspace("shop")));
  return web_.finding;
}

}  // namespace syncline::sim
