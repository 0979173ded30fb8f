#include "tests/sim/delivery/team_days.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "store/grants.h"
#include "sync/grants/peer_roles.h"
#include "sync/rules/rules_file.h"
#include "tests/sim/delivery/audit.h"

namespace syncline::sim {
namespace {

std::shared_ptr<const RulesFile> board_rules(int title_max) {
  return RulesFile::parse(R"({"board": {
    "roles": {"owner": "manage", "editor": "write", "guest": "write", "viewer": "read"},
    "keys": {
      "comment/{user}/*": {"write": ["editor", "guest"]},
      "card/*": {"write": ["editor"], "schema": {"properties": {"title": {"maxLength": )" +
                          std::to_string(title_max) + "}}}}}}}")
      .value();
}

// Returns whether the hub lacks a change that both the device and the other hub have.
bool lags_behind(Fleet& fleet, Fleet::Host hub, Fleet::Host device) {
  if (fleet.hubs() == 1) return false;
  const auto version_at = [&](Fleet::Host host) {
    const auto board = fleet.replica(host).find_keyspace("board");
    return board ? board->version() : Version();
  };
  const Version here = version_at(hub), other = version_at(1 - hub), kept = version_at(device);
  return std::ranges::any_of(kept.entries(), [&](const Version::Entry& last) {
    return here.counter(last.first) < std::min(last.second, other.counter(last.first));
  });
}

}  // namespace

TeamDays::TeamDays(std::uint64_t seed) : rng_(seed), fleet_(draw_options()) {
  board(0).update([](Update& update) { update.reg("name").set("Plans"); }).value();
  for (int i = 0; i < 3; ++i) {
    const auto narrow = rng_.one_in(4) ? std::optional(NarrowLink{.lifetime = 20 * second}) : std::nullopt;
    const Host device = devices_.emplace_back(fleet_.add_device(narrow));
    if (narrow) note(device, "has a breaking link");
    give_role(device, "editor");
    board(device);
  }
  for (Host hub = 0; hub < fleet_.hubs(); ++hub) inform(hub);
  for (const Host device : devices_) fleet_.set_online(device, !rng_.one_in(4));
}

std::string TeamDays::play() {
  for (int step = 0; step < 60; ++step) {
    if (rng_.one_in(4)) {
      trouble_hub(static_cast<Host>(rng_.below(fleet_.hubs())));
    } else {
      trouble_device(devices_[static_cast<std::size_t>(rng_.below(devices_.size()))]);
    }
    fleet_.network().disturb();
    fleet_.run_for(rng_.below(rng_.one_in(4) ? 10 * second : second / 4));
  }
  const std::string complaint = recover();
  const std::string& finding = fleet_.finding().empty() ? complaint : fleet_.finding();
  return finding.empty() ? "" : finding + "\nwith " + std::to_string(fleet_.hubs()) + " hubs, after" + story_;
}

// ---- for the fleet ----

Fleet::Options TeamDays::draw_options() {
  Fleet::Options options{.seed = rng_.next(), .hubs = rng_.one_in(2) ? 2U : 1U};
  if (rng_.one_in(2)) options.faults.set(Fault::cut, 300).set(Fault::partition, 20);
  // The second limit is also that of the work that is set aside.
  if (rng_.one_in(4)) options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = 1'500;
  options.on_start = [this](Host host, Replica& replica) { open_files(host, replica); };
  options.on_event = [this](Host host) { do_file_jobs(host); };
  options.on_login = [this](Host hub, Host device, AccessRules& rules) { add_terms(hub, device, rules); };
  options.on_warning = [this](Host host, std::string_view text) {
    if (text.ends_with("dismiss some of it first")) told_to_dismiss_.insert(host);
  };
  return options;
}

void TeamDays::open_files(Host host, Replica& replica) {
  file_hosts_.insert_or_assign(host, FileHost(replica, files_[host].load()));
}

void TeamDays::do_file_jobs(Host host) {
  file_hosts_.at(host).with([&](FileExchange& exchange, Time now) {
    while (const auto job = exchange.poll_job()) exchange.handle_result(files_[host].run(*job), now);
    files_[host].save(exchange.take_records());
  });
}

void TeamDays::add_terms(Host hub, Host device, AccessRules& rules) {
  static const auto strict = board_rules(5), lenient = board_rules(100);
  const Terms& terms = known_.at(hub);
  const Grant& grant = terms.grants.at(device);
  rules.set_roles(std::make_shared<PeerRoles>(Fleet::name_of(device), std::vector{grant}));
  rules.write_terms() = WriteTerms(terms.has_short_titles ? strict : lenient, Fleet::name_of(device));
  rules.write_terms().set_role(grant.keyspace, grant.role.empty() ? "none" : grant.role);
  if (grant.access != Access::read || !lags_behind(fleet_, hub, device)) return;

  // A demoted device keeps its copy for such a hub, and advises starting over. Its user does so much later.
  // Every other reader must start over by itself.
  note(device, "meets a lagging hub as a reader");
  fleet_.schedule().after(600 * second, [this, device] {
    const auto kept = fleet_.replica(device).find_keyspace("board");
    if (!kept || kept->delivery().obstacle != Obstacle::read_only) return;
    note(device, fleet_.replica(device).start_over("board") ? "starts over" : "fails to start over");
    fleet_.settle(device);
  });
}

// ---- the bad days ----

void TeamDays::trouble_device(Host device) {
  switch (rng_.below(12)) {
    case 0:
      fleet_.set_online(device, false);
      return note(device, "goes offline");
    case 1:
    case 2:
      fleet_.set_online(device, true);
      return note(device, "goes online");
    case 3:
    case 4:
      return give_role(device, rng_.pick(std::array{"editor", "editor", "guest", "viewer", ""}));
    case 5:
      fleet_.restart(device);
      return note(device, "crashes");
    default:
      return write(device);
  }
}

void TeamDays::trouble_hub(Host hub) {
  switch (rng_.below(10)) {
    case 0:
      decided_.has_short_titles = !decided_.has_short_titles;
      note(hub, decided_.has_short_titles ? "demands short titles" : "allows long titles");
      return inform(hub);
    case 1:
      fleet_.restart(hub);
      return note(hub, "crashes");
    case 2:
      files_[hub].is_full = !files_[hub].is_full;
      return note(hub, files_[hub].is_full ? "has no room for files" : "has room");
    case 3:
      backups_[hub] = {fleet_.disk(hub), files_[hub], known_[hub]};
      return note(hub, "is backed up");
    case 4:
      return restore(hub);
    default:
      return inform(hub);
  }
}

void TeamDays::write(Host device) {
  const std::string number = std::to_string(++count_);
  const std::string author = rng_.one_in(5) ? "another" : Fleet::name_of(device);
  const std::string key = rng_.one_in(2) ? "card/" + number : "comment/" + author + "/" + number;
  if (key.starts_with("comment/another")) usurped_.push_back(key);

  const std::string bytes = noise(rng_, static_cast<std::size_t>(rng_.between(100, 20'000)));
  const FileReference photo{Sha256::of(bytes), bytes.size(), "image/png"};
  const std::string title = rng_.one_in(2) ? "Short" : "Rather long";
  const std::string json = R"({"title":")" + title + R"(","photo":")" + photo.text() + "\"}";
  const auto saved = board(device).update([&](Update& update) { update.doc(key).put(json); });
  if (!saved) {
    if (saved.error().code == Errc::denied) outcomes_.insert(Outcome::write_denied);
    return;
  }
  files_[device].partials[number] = bytes;
  file_hosts_.at(device).with([&](FileExchange& exchange, Time now) {
    exchange.attach(photo.in("board"), photo.type, number, {}, now).value();
  });
  do_file_jobs(device);
  saved_[device].push_back({key, photo});
  note(device, "saves " + key + " as " + title);
}

void TeamDays::give_role(Host device, const std::string& role) {
  const Access access = role.empty() ? Access::none : role == "viewer" ? Access::read : Access::write;
  decided_.grants[device] = {.keyspace = "board", .role = role, .access = access, .serial = ++count_};
  note(device, role.empty() ? "is removed" : "becomes " + role);
}

void TeamDays::inform(Host hub) {
  Terms before = std::exchange(known_[hub], decided_);
  for (const Host device : devices_)
    if (before.has_short_titles != decided_.has_short_titles ||
        before.grants[device] != decided_.grants[device])
      fleet_.network().drop(device);
  note(hub, "catches up");
}

// The other hub must have all that this one loses, because a removed member can't bring it again.
void TeamDays::restore(Host hub) {
  if (fleet_.hubs() == 1 || !backups_.contains(hub)) return;
  const Host other = 1 - hub;
  const auto is_at_other = [&](const auto& file) { return files_[other].files.contains(file.first); };
  if (!board(other).version().includes(board(hub).version()) ||
      !std::all_of(files_[hub].files.begin(), files_[hub].files.end(), is_at_other))
    return;
  files_[hub] = backups_[hub].files;
  known_[hub] = backups_[hub].terms;
  fleet_.restart(hub, backups_[hub].disk);
  note(hub, "is restored");
}

void TeamDays::note(Host host, const std::string& what) {
  story_ += " [" + std::to_string(fleet_.now() / second) + " s: " + std::to_string(host) + " " + what + "]";
}

// ---- afterwards ----

std::string TeamDays::recover() {
  fleet_.heal();
  for (Host hub = 0; hub < fleet_.hubs(); ++hub) {
    files_[hub].is_full = false;
    inform(hub);
  }
  for (const Host device : devices_) fleet_.set_online(device, true);
  std::string complaint;
  const auto is_settled = [&] {
    for (const Host device : std::exchange(told_to_dismiss_, {})) dismiss_all(device);
    for (const Host device : devices_) start_over_if_forbidden(device);
    return std::all_of(devices_.begin(), devices_.end(), [&](Host device) {
      const std::string found = why_unsettled(device);
      complaint = "device " + std::to_string(device) + ": " + found;
      return found.empty();
    });
  };
  if (!fleet_.run_until(is_settled, 900 * second)) return complaint;
  const auto taken =
      std::find_if(usurped_.begin(), usurped_.end(), [&](auto& key) { return hubs_have(key); });
  return taken == usurped_.end() ? "" : "the hubs took " + *taken;
}

// Acts only once the device and a hub name the same rule.
void TeamDays::start_over_if_forbidden(Host device) {
  const Delivery delivery = board(device).delivery();
  if (delivery.obstacle != Obstacle::forbidden || delivery.rule.empty()) return;
  for (Host hub = 0; hub < fleet_.hubs(); ++hub) {
    for (const RefusedWork& work : fleet_.replica(hub).refused_work()) {
      if (work.device != Fleet::name_of(device) || work.rule != delivery.rule) continue;
      const auto started = fleet_.replica(device).start_over("board");
      if (!started && started.error().code == Errc::limit) return dismiss_all(device);
      started.value();
      outcomes_.insert(Outcome::work_forbidden);
      return note(device, "starts over");
    }
  }
}

// The user gives this work up, as the error of a full list advises.
void TeamDays::dismiss_all(Host device) {
  const std::vector<SetAside> aside = fleet_.replica(device).set_aside().value();
  for (const SetAside& item : aside) {
    if (!fleet_.replica(device).dismiss(item.id)) return note(device, "fails to dismiss work");
    std::erase_if(saved_[device], [&](const Work& work) {
      return item.values.find('"' + work.key + '"') != std::string::npos ||
             std::ranges::count(item.files, work.photo.text()) > 0;
    });
  }
  note(device, "dismisses work");
}

std::string TeamDays::why_unsettled(Host device) {
  const Grant& grant = decided_.grants.at(device);
  if (Grants(fleet_.replica(device)).entries() != std::vector{grant}) return "it doesn't know its role";
  if (grant.evicts()) {
    if (fleet_.replica(device).find_keyspace("board")) return "it was removed, and keeps its copy";
    outcomes_.insert(Outcome::copy_evicted);
  } else {
    const Delivery delivery = board(device).delivery();
    if (delivery.state != Delivery::State::synced) return "it isn't synced: " + delivery_json(delivery);
    if (!is_equal_to_hubs(fleet_, device, "board")) return "its data isn't that of the hubs";
    if (std::string found = audit(fleet_, device, "board"); !found.empty()) return found;
  }
  for (const Work& work : saved_[device])
    if (const std::string found = why_lost(device, work); !found.empty()) return work.key + found;
  return {};
}

std::string TeamDays::why_lost(Host device, const Work& work) {
  bool is_key_aside = false, is_photo_aside = false;
  const std::vector<SetAside> aside = fleet_.replica(device).set_aside().value();
  for (const SetAside& item : aside) {
    is_key_aside |= item.values.find('"' + work.key + '"') != std::string::npos;
    is_photo_aside |= std::ranges::count(item.files, work.photo.text()) > 0;
  }
  const bool has_arrived = hubs_have(work.key);
  if (!has_arrived && !is_key_aside) return " is neither at the hubs nor set aside";

  const FileId photo = work.photo.in("board");
  Host copies = 0;
  for (Host hub = 0; hub < fleet_.hubs(); ++hub) copies += files_[hub].files.contains(photo) ? 1U : 0U;
  if (copies > 0) {
    outcomes_.insert(Outcome::photo_arrived);
    return has_arrived && copies < fleet_.hubs() ? " has its photo at only one hub" : "";
  }
  if (!files_[device].files.contains(photo)) return " has lost its photo";
  if (is_photo_aside) {
    outcomes_.insert(Outcome::photo_set_aside);
    return {};
  }
  AttachmentState state{};
  file_hosts_.at(device).with([&](FileExchange& exchange, Time) { state = exchange.status(photo).state; });
  const bool is_explained =
      state == AttachmentState::refused && decided_.grants.at(device).access < Access::write;
  return is_explained ? "" : std::string(" has a photo that stays ") + name(state);
}

bool TeamDays::hubs_have(const std::string& key) {
  for (Host hub = 0; hub < fleet_.hubs(); ++hub)
    if (board(hub).doc(key).exists().value()) return true;
  return false;
}

}  // namespace syncline::sim
