#include "tests/sim/delivery/bad_days.h"

#include <algorithm>
#include <array>

#include "sync/tuning.h"
#include "tests/sim/delivery/audit.h"

namespace syncline::sim {
namespace {

constexpr int bad_steps = 60;
constexpr int remedies_max = 6;                  // One reason can hide another.
constexpr Micros delivery_bound = 600 * second;  // For all data over the narrowest link, with its breaks.
constexpr Micros steady_time = 5 * second;

Fleet::Options draw_fleet(Rng& rng) {
  Fleet::Options options{.seed = rng.next(), .hubs = rng.one_in(3) ? 2U : 1U};
  if (rng.one_in(2)) options.faults.set(Fault::cut, 300).set(Fault::loss, 100).set(Fault::partition, 20);
  options.engine.log_bytes_max = rng.one_in(2) ? 2'048 : 65'536;
  options.engine.log_unsent_bytes_max = rng.one_in(2) ? 16'384 : 131'072;
  tune(options.engine).has_one_hub = options.hubs == 1 && rng.one_in(2);
  return options;
}

}  // namespace

BadDays::BadDays(std::uint64_t seed) : rng_(seed), fleet_(draw_fleet(rng_)) {
  // On a narrow link, this takes several connections, and its largest chunk takes longer than any timeout.
  for (int page = 0; page < 24; ++page) {
    const auto put = [&](Update& update) { update.reg(std::to_string(page)).set(noise(rng_, 2'500)); };
    shop(0).update(put).value();
  }
  for (int devices = 0; devices < 3; ++devices) add_device();
}

std::string BadDays::play() {
  for (int step = 0; step < bad_steps; ++step) {
    if (rng_.one_in(6)) {
      trouble_hub(static_cast<Host>(rng_.below(fleet_.hubs())));
    } else {
      trouble_device(devices_[static_cast<std::size_t>(rng_.below(devices_.size()))]);
    }
    fleet_.network().disturb();
    fleet_.run_for(rng_.below(rng_.one_in(4) ? 10 * second : second / 2));
  }
  if (rng_.one_in(4)) restore(0);  // No later write then shows what the hub has lost.
  const std::string complaint = recover();
  const std::string& finding = fleet_.finding().empty() ? complaint : fleet_.finding();
  return finding.empty() ? "" : finding + "\nwith " + std::to_string(fleet_.hubs()) + " hubs, after" + story_;
}

// ---- the bad days ----

void BadDays::add_device() {
  std::optional<NarrowLink> narrow;
  if (rng_.one_in(3)) narrow = {.delay = rng_.below(second), .lifetime = rng_.one_in(2) ? 20 * second : 0};
  const Host device = devices_.emplace_back(fleet_.add_device(narrow));
  note(device, !narrow ? "is new" : narrow->lifetime == 0 ? "has a narrow link" : "has a breaking link");
  if (rng_.one_in(3)) {
    note(device, "works long before its first connection");
    for (int saves = 0; saves < 40; ++saves) write(device, 1'000);
  } else {
    shop(device);
    fleet_.set_online(device, true);
  }
}

// Returns whether the change was saved. An update that fails has told its caller.
bool BadDays::write(Host host, std::size_t drawing_bytes) {
  const std::string key = "sale/" + std::to_string(++writes_);
  const auto saved = shop(host).update([&](Update& update) {
    update.reg(key).set(true);
    update.reg("drawing").set(noise(rng_, drawing_bytes));
  });
  if (saved) saved_[host].push_back(key);
  return saved.has_value();
}

void BadDays::trouble_device(Host device) {
  constexpr std::array rights = {"loses access", "may read", "may write", "may carry"};
  switch (rng_.below(20)) {
    case 0:
    case 1:
      fleet_.set_online(device, false);
      return note(device, "goes offline");
    case 2:
    case 3:
    case 4:
      fleet_.set_online(device, true);
      return note(device, "goes online");
    case 5:
    case 6:
      fleet_.set_access(device, rng_.one_in(3) ? Access::write : static_cast<Access>(rng_.below(4)));
      return note(device, rights.at(static_cast<std::size_t>(fleet_.access(device))));
    case 7:
      fleet_.restart(device);
      shop(device);
      return note(device, "crashes");
    case 8:
      if (!rng_.one_in(3)) return;
      fleet_.disk(device).leave_room(rng_.below(20'000));
      return note(device, "has a small disk");
    case 9:
      if (!rng_.one_in(2)) return;
      fleet_.set_online(device, false);
      std::erase(devices_, device);
      note(device, "never returns");
      return add_device();
    default:
      if (write(device, static_cast<std::size_t>(rng_.below(1'500))))
        note(device, "saves " + saved_[device].back());
  }
}

void BadDays::trouble_hub(Host hub) {
  switch (rng_.below(10)) {
    case 0:
    case 1:
    case 2:
      backups_[hub] = fleet_.disk(hub);
      return note(hub, "is backed up");
    case 3:
      return restore(hub);
    case 4:
      if (!rng_.one_in(2)) return;
      fleet_.restart(hub, SmallDisk());
      has_lost_data_ = true;
      return note(hub, "is wiped");
    case 5:
      fleet_.restart(hub);
      return note(hub, "crashes");
    case 6:
      if (!rng_.one_in(3)) return;
      fleet_.disk(hub).leave_room(rng_.below(10'000));
      return note(hub, "has a small disk");
    default:
      if (write(hub, 100)) note(hub, "writes");
  }
}

void BadDays::restore(Host hub) {
  if (!backups_.contains(hub)) return;
  fleet_.restart(hub, backups_[hub]);
  has_lost_data_ = true;
  note(hub, "is restored");
}

void BadDays::note(Host host, const std::string& what) {
  story_ += " [" + std::to_string(fleet_.now() / second) + " s: " + std::to_string(host) + " " + what + "]";
}

// ---- afterwards ----

// Rights, narrow links and small disks stay until a device or a hub names them.
std::string BadDays::recover() {
  fleet_.heal();
  for (const Host device : devices_) {
    if (fleet_.set_online(device, true)) continue;
    fleet_.disk(device).make_room();
    fleet_.run_for(steady_time);
    if (!fleet_.set_online(device, true)) return std::to_string(device) + " can't take its name";
  }
  if (std::string complaint = apply_remedies(); !complaint.empty()) return complaint;

  // Life goes on. New work may still build on changes that the hubs have lost.
  for (Host host = 0; host < fleet_.size(); ++host) fleet_.disk(host).make_room();
  for (const Host device : devices_) {
    fleet_.set_access(device, Access::write);
    if (!fleet_.run_until([&] { return write(device, 10); }, delivery_bound))
      return std::to_string(device) + " can't write any more";
    note(device, "goes on");
  }
  const std::string complaint = apply_remedies();
  return complaint.empty() ? await(&BadDays::why_unequal) : complaint;
}

std::string BadDays::apply_remedies() {
  for (int round = 0; round < remedies_max; ++round) {
    if (std::string complaint = await(&BadDays::why_unexplained); !complaint.empty()) return complaint;
    bool has_acted = false;
    for (const Host device : devices_) {
      const std::optional<Obstacle> obstacle = shop(device).delivery().obstacle;
      has_acted = has_acted || obstacle || lacks_room(device);
      if (lacks_room(device)) {
        fleet_.disk(device).make_room();
      } else if (const auto done = obstacle ? remedy(device, *obstacle) : Result<void>(); !done) {
        return "the remedy for " + std::to_string(device) + " failed: " + to_string(done.error());
      }
    }
    if (!has_acted) break;
    const auto is_clear = [&](Host device) { return !shop(device).delivery().obstacle; };
    fleet_.run_until([&] { return std::all_of(devices_.begin(), devices_.end(), is_clear); },
                     delivery_bound / 4);
  }
  for (const Host device : devices_)
    if (const auto key = missing_of(device))
      return "no remedy brings " + *key + " of " + std::to_string(device) + ": " +
             delivery_json(shop(device).delivery());
  return {};
}

std::string BadDays::await(std::string (BadDays::*complaint)(Host)) {
  std::string last;
  Micros calm_since = fleet_.now();
  const auto is_steady = [&] {
    for (const Host device : devices_) {
      const std::string found = (this->*complaint)(device);
      if (found.empty()) continue;
      last =
          "device " + std::to_string(device) + ": " + found + ": " + delivery_json(shop(device).delivery());
      calm_since = fleet_.now();
    }
    return fleet_.now() - calm_since >= steady_time;
  };
  return fleet_.run_until(is_steady, delivery_bound) ? "" : last;
}

std::string BadDays::why_unexplained(Host device) {
  if (lacks_room(device)) return {};
  const Delivery delivery = shop(device).delivery();
  const std::optional<std::string> missing = missing_of(device);
  if (delivery.state != Delivery::State::refused) {
    if (missing && !(is_blind(device) && delivery.obstacle))
      return *missing + " is at no hub, and isn't refused";
    if (delivery.waiting > 0) return "work waits for no reason";
    return delivery.loaded || delivery.obstacle ? audit(fleet_, device, "shop")
                                                : "the first sync doesn't come";
  }
  for (Host hub = 0; hub < fleet_.hubs(); ++hub) {
    for (const RefusedWork& work : fleet_.replica(hub).refused_work())
      if (work.device == Fleet::name_of(device) && work.obstacle == delivery.obstacle) return {};
  }
  return "no hub names the same reason";
}

std::string BadDays::why_unequal(Host device) {
  if (!is_equal_to_hubs(fleet_, device, "shop")) return "its data isn't that of the hubs";
  return why_unexplained(device);
}

std::optional<std::string> BadDays::missing_of(Host device) {
  const std::vector<SetAside> aside = fleet_.replica(device).set_aside().value();
  for (const std::string& key : saved_[device]) {
    bool is_kept = std::any_of(aside.begin(), aside.end(), [&](const SetAside& item) {
      return item.values.find('"' + key + "\":true") != std::string::npos;
    });
    for (Host hub = 0; hub < fleet_.hubs() && !is_kept; ++hub) {
      const std::optional<Keyspace> copy = fleet_.replica(hub).find_keyspace("shop");
      is_kept = copy && copy->reg(key).value().value().has_value();
    }
    if (!is_kept) return key;
  }
  return std::nullopt;
}

// Returns whether the device says that its own disk is full. No hub can know that.
bool BadDays::lacks_room(Host device) {
  if (!fleet_.disk(device).is_small()) return false;
  if (shop(device).delivery().obstacle == Obstacle::store_stopped) return true;
  const std::optional<PassProgress> progress = shop(device).delivery().progress;
  return progress && progress->problem && progress->problem->code == Errc::disk_full;
}

// A device without access can't learn that a hub has lost what it acknowledged, so it must get access first.
bool BadDays::is_blind(Host device) const { return has_lost_data_ && fleet_.access(device) == Access::none; }

Result<void> BadDays::remedy(Host device, Obstacle obstacle) {
  remedied_.insert(obstacle);
  note(device, "gets a remedy for " + std::string(cause_of(obstacle)));
  const bool has_more = shop(device).delivery().waiting > 0 || obstacle == Obstacle::hub_lost_data;
  const bool gives_up = has_more && !is_blind(device) && rng_.one_in(3);
  if (obstacle == Obstacle::hub_cannot_write) {
    for (Host hub = 0; hub < fleet_.hubs(); ++hub) fleet_.disk(hub).make_room();
  } else if (gives_up) {
    note(device, "starts over");
    const auto given_up = fleet_.replica(device).start_over("shop");
    if (!given_up && given_up.error().code != Errc::disk_full) return tl::unexpected(given_up.error());
    if (!given_up) fleet_.disk(device).make_room();
  } else if (obstacle == Obstacle::read_only || obstacle == Obstacle::no_access ||
             obstacle == Obstacle::not_held || fleet_.access(device) == Access::read) {
    fleet_.set_access(device, Access::write);  // Only a writer makes a hub create the keyspace.
  } else {
    fleet_.adopt(device, "shop");
  }
  return {};
}

}  // namespace syncline::sim
