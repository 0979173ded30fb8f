#include "tests/sim/browser.h"

#include <algorithm>
#include <set>
#include <variant>

#include "store/delivery/delivery_admin.h"
#include "store/open/peer_link.h"
#include "sync/tuning.h"

namespace syncline::sim {
namespace {

constexpr std::string_view welcome = "welcome";

template <class T>
T take_first(std::deque<T>& queue) {
  T first = std::move(queue.front());
  queue.pop_front();
  return first;
}

void run_if_due(Replica::Link& link, const Time& now) {
  if (link.deadline() <= now.monotonic) link.run();
}

class ServedEnd : public End {
 public:
  explicit ServedEnd(std::unique_ptr<Replica::Link> link) : link_(std::move(link)) {}
  Result<void> receive(std::string_view bytes) override { return link_->receive(bytes); }
  std::optional<std::string> send() override { return link_->send(); }
  void run() override { link_->run(); }
  std::chrono::milliseconds deadline() const override { return link_->deadline(); }

 private:
  std::unique_ptr<Replica::Link> link_;
};

}  // namespace

// ---- the ledger ----

Result<Version> Ledger::seed(Keyspace shop) {
  return shop.seed([](Update& update) { update.text("note").insert(0, welcome); });
}

std::string Ledger::check(const Keyspace& shop) {
  const std::size_t added = *shop.set("set").size();
  const std::int64_t counted = *shop.counter("counter").total();
  if (counted == static_cast<std::int64_t>(added)) return {};
  return "the counter is " + std::to_string(counted) + ", but the set has " + std::to_string(added);
}

Result<std::pair<std::int64_t, Version>> Ledger::write(Keyspace shop, Kind kind) {
  const auto number = static_cast<std::int64_t>(writes_.size());
  Write made{kind, kind == Kind::clearing ? *shop.set("set").elements() : std::vector<Value>()};
  auto version = shop.update([&](Update& update) {
    update.set("journal").insert(number);
    update.text("note").insert(1, "x");
    if (kind == Kind::addition) {
      update.set("set").insert(number);
      update.counter("counter").add(1);
    } else {
      update.set("set").clear();
      update.counter("counter").reset();
    }
  });
  if (!version) return tl::unexpected(version.error());
  writes_.push_back(std::move(made));
  return std::pair(number, std::move(*version));
}

std::string Ledger::verdict(const Keyspace& shop) const {
  std::set<Value> expected;
  std::size_t arrived = 0;
  for (std::size_t i = 0; i < writes_.size(); ++i) {
    const Value number(static_cast<std::int64_t>(i));
    if (!*shop.set("journal").contains(number)) {
      if (!writes_[i].is_excused) return "write " + std::to_string(i) + " is lost";
      continue;
    }
    ++arrived;
    if (writes_[i].kind == Kind::addition) expected.insert(number);
    for (const Value& cleared : writes_[i].cleared) expected.erase(cleared);
  }
  const std::vector<Value> elements = *shop.set("set").elements();
  if (std::set<Value>(elements.begin(), elements.end()) != expected) return "the set has wrong elements";
  const std::string note = *shop.text("note").str();
  if (note != "w" + std::string(arrived, 'x') + "elcome")
    return "the text is " + note + " after " + std::to_string(arrived) + " writes";
  return check(shop);
}

ReplicaOptions Web::options() {
  ReplicaOptions options;
  options.engine = engine;
  for (std::uint64_t& word : tune(options.engine).entropy) word = rng.next();
  options.clock = clock;
  options.host_runs = true;
  return options;
}

void Web::found(const std::string& what) {
  if (finding.empty()) finding = what;
}

// ---- the keeper ----

// The messages between one tab and one keeper, from the tab's greeting on.
struct Browser::Channel {
  struct Ended {};

  std::uint32_t slot = 0;
  std::deque<std::string> to_keeper;
  std::deque<std::variant<Loan, std::string, Ended>> to_tab;
  std::unique_ptr<Replica::Link> link;  // The keeper's end. Null until the keeper has heard the greeting.
};

struct Browser::Tab {
  explicit Tab(Replica opened) : front(std::move(opened)) {}

  Replica front;
  std::shared_ptr<Channel> channel;
  std::unique_ptr<Replica::Link> link;
  std::optional<Version> awaited;  // Of the first loan, or of the one that started over.
  std::vector<std::pair<std::int64_t, Version>> unsaved;
};

struct Browser::HubLink {
  std::unique_ptr<Replica::Link> link;
  std::deque<std::string> released;
};

class Browser::HubEnd : public End {
 public:
  HubEnd(Browser& browser, std::shared_ptr<HubLink> hub) : browser_(browser), hub_(std::move(hub)) {}
  Result<void> receive(std::string_view bytes) override { return hub_->link->receive(bytes); }
  std::optional<std::string> send() override {
    if (hub_->released.empty()) browser_.pump();
    return hub_->released.empty() ? std::nullopt : std::optional(take_first(hub_->released));
  }
  void run() override { hub_->link->run(); }
  std::chrono::milliseconds deadline() const override { return hub_->link->deadline(); }

 private:
  Browser& browser_;
  std::shared_ptr<HubLink> hub_;
};

Browser::Browser(Web& web, std::string disk) : web_(web), disk_(std::move(disk)) { take_over(); }
Browser::~Browser() = default;

void Browser::take_over() {
  unsaved_.clear();
  held_.clear();
  channels_.clear();
  keeper_.reset();
  auto journal = Journal::open(disk_, {.store_id = web_.rng.next()});
  SYNCLINE_ASSERT(journal.has_value());
  ReplicaOptions options = web_.options();
  options.store = journal_ = *journal;
  tune(options.engine).stores_pending = true;
  auto opened = Replica::open(std::move(options));
  SYNCLINE_ASSERT(opened.has_value());
  keeper_ = std::move(*opened);
  SYNCLINE_ASSERT(keeper_->write_as(Web::user).has_value());
  for (const auto& [slot, tab] : tabs_) greet(slot, *tab);
}

void Browser::replace_disk(std::string disk) {
  disk_ = std::move(disk);
  take_over();
}

void Browser::hear(std::uint32_t slot) {
  for (const auto& channel : channels_) {
    if (channel->slot != slot) continue;
    if (channel->link == nullptr) {
      channel->link = PeerLink::open(*keeper_, {.ack_delay = {}, .front = slot}, [] {});
      const auto loan = PeerLink::of(*channel->link).lend("shop");
      if (!loan) return web_.found("the keeper lends nothing: " + to_string(loan.error()));
      held_.emplace_back(
          [channel, bytes = loan->to_bytes()] { channel->to_tab.emplace_back(*Loan::from_bytes(bytes)); });
    }
    while (!channel->to_keeper.empty()) {
      const auto taken = channel->link->receive(take_first(channel->to_keeper));
      if (!taken && taken.error().code != Errc::closed)
        web_.found("the keeper refuses a tab: " + to_string(taken.error()));
    }
  }
  pump();
}

void Browser::pump() {
  const Time now = web_.clock();
  std::erase_if(channels_, [&](const std::shared_ptr<Channel>& channel) {
    if (channel->link == nullptr) return false;
    run_if_due(*channel->link, now);
    while (auto frame = channel->link->send())
      held_.emplace_back([channel, bytes = std::move(*frame)] { channel->to_tab.emplace_back(bytes); });
    if (!channel->link->error()) return false;
    held_.emplace_back([channel] { channel->to_tab.emplace_back(Channel::Ended()); });
    return true;
  });
  std::erase_if(hub_links_, [](const std::weak_ptr<HubLink>& hub) { return hub.expired(); });
  for (const std::weak_ptr<HubLink>& hub : hub_links_) {
    while (auto frame = hub.lock()->link->send()) {
      held_.emplace_back([hub, bytes = std::move(*frame)] {
        if (!hub.expired()) hub.lock()->released.push_back(bytes);
      });
    }
  }
  constexpr std::uint64_t entries_per_snapshot = 10;
  if (auto entry = journal_->take_entry()) {
    unsaved_.push_back(std::move(*entry));
    if (web_.rng.one_in(entries_per_snapshot)) unsaved_.push_back(*journal_->take_entry(true));
  }
  if (unsaved_.empty()) release();
}

void Browser::save() {
  for (const Journal::Entry& entry : std::exchange(unsaved_, {})) {
    if (entry.replaces) disk_.clear();
    disk_ += entry.bytes;
  }
  release();
}

void Browser::release() {
  messages_ += held_.size();
  for (const auto& send : std::exchange(held_, {})) send();
}

std::unique_ptr<End> Browser::connect_hub() {
  auto hub = std::make_shared<HubLink>();
  hub->link = keeper_->connect({.attached = true}, [] {});
  hub_links_.push_back(hub);
  return std::make_unique<HubEnd>(*this, std::move(hub));
}

std::unique_ptr<End> serve_browser(Replica& hub, bool checks_names) {
  auto link = hub.connect({}, [] {});
  if (checks_names)
    with_session(*link, &Session::limit_peer, AccessRules({{"shop", Access::write}}, Web::user));
  return std::make_unique<ServedEnd>(std::move(link));
}

// ---- tabs ----

void Browser::open_tab(std::uint32_t slot) {
  close_tab(slot);
  greet(slot, *(tabs_[slot] = std::make_unique<Tab>(*Replica::open(web_.options()))));
}

void Browser::close_tab(std::uint32_t slot) {
  if (const auto closed = tabs_.extract(slot)) excuse_unsaved(*closed.mapped());
}

void Browser::excuse_unsaved(Tab& tab) {
  for (const auto& [number, version] : std::exchange(tab.unsaved, {})) web_.ledger.excuse(number);
}

void Browser::greet(std::uint32_t slot, Tab& tab) {
  tab.link.reset();
  tab.link = tab.front.connect({.attached = true}, [] {});
  tab.channel = channels_.emplace_back(std::make_shared<Channel>());
  tab.channel->slot = slot;
  ++messages_;
}

void Browser::take_loan(Tab& tab, const Loan& loan) {
  const Result<bool> starts_over = DeliveryAdmin(tab.front).borrow("shop", loan);
  if (!starts_over) return web_.found("a tab can't borrow: " + to_string(starts_over.error()));
  if (*starts_over || !tab.awaited) tab.awaited = loan.version;
  if (!*starts_over) return;
  excuse_unsaved(tab);
  ++web_.starts_over;
}

void Browser::run_tab(std::uint32_t slot) {
  if (!tabs_.contains(slot)) return;
  Tab& tab = *tabs_[slot];
  while (!tab.channel->to_tab.empty()) {
    const auto message = take_first(tab.channel->to_tab);
    if (const auto* const loan = std::get_if<Loan>(&message)) {
      take_loan(tab, *loan);
    } else if (const auto* const frame = std::get_if<std::string>(&message)) {
      if (const auto taken = tab.link->receive(*frame); !taken)
        web_.found("a tab refuses its keeper: " + to_string(taken.error()));
    } else {
      greet(slot, tab);
    }
  }
  std::erase_if(tab.unsaved, [&](const auto& write) {
    return with_session(*tab.link, &Session::peer_has, "shop", write.second);
  });
  run_if_due(*tab.link, web_.clock());
  for (; auto frame = tab.link->send(); ++messages_) tab.channel->to_keeper.push_back(std::move(*frame));
  if (tab.front.metrics().dots_reused + tab.front.metrics().divergence_detected > 0)
    web_.found("a tab has other changes than its keeper");
}

std::optional<Keyspace> Browser::shop(std::uint32_t slot) {
  const auto tab = tabs_.find(slot);
  if (tab == tabs_.end() || !tab->second->awaited) return std::nullopt;
  Keyspace loaded = tab->second->front.keyspace("shop");
  return loaded.version().includes(*tab->second->awaited) ? std::optional(loaded) : std::nullopt;
}

void Browser::write(std::uint32_t slot, Ledger::Kind kind) {
  const auto loaded = shop(slot);
  if (!loaded) return;
  const auto seeded = Ledger::seed(*loaded);
  auto made = seeded ? web_.ledger.write(*loaded, kind) : tl::unexpected(seeded.error());
  if (!made) return web_.found("a tab can't write: " + to_string(made.error()));
  tabs_[slot]->unsaved.push_back(std::move(*made));
}

void Browser::settle(std::uint32_t slot) {
  for (std::optional<std::uint64_t> before; std::exchange(before, messages_) != messages_;) {
    run_tab(slot);
    hear(slot);
    save();
  }
}

void Browser::settle() {
  pump();
  save();
  for (std::optional<std::uint64_t> before; std::exchange(before, messages_) != messages_;)
    for (const auto& [slot, tab] : tabs_) settle(slot);
}

bool Browser::is_settled() {
  const DigestPair kept = keeper_->keyspace("shop").digests();
  return std::all_of(tabs_.begin(), tabs_.end(), [&](const auto& each) {
    const auto loaded = shop(each.first);
    return loaded && loaded->digests() == kept && each.second->unsaved.empty();
  });
}

}  // namespace syncline::sim
