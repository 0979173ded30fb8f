#include "tests/net/lives/host.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <stdexcept>
#include <utility>

#include "net/admission/entrance.h"
#include "net/peers/relay_switch.h"
#include "sync/names/keyspace_prefixes.h"

namespace syncline::lives {

Kind Kind::named(const std::string& name) {
  if (name == "lasting") return {.is_hub = true, .has_file = true};
  if (name == "memory") return {.is_hub = true};
  if (name == "ephemeral") return {.is_hub = true, .is_ephemeral = true};
  if (name == "ephemeral-file") return {.is_hub = true, .has_file = true, .is_ephemeral = true};
  if (name == "device") return {.has_file = true};
  if (name == "memory-device") return {};
  if (name == "ephemeral-device") return {.is_ephemeral = true};
  throw std::invalid_argument("\"" + name + "\" is no kind of machine");
}

Host::Host(virt::World& world, std::string name, std::string folder, bool prints_log)
    : world_(world),
      name_(std::move(name)),
      folder_(std::move(folder)),
      prints_log_(prints_log),
      machine_(world.add_machine()) {}

bool Host::wants(const std::string& keyspace) const {
  const auto covers = [&](const std::string& prefix) { return keyspace.starts_with(prefix); };
  return std::ranges::count(plan_.keyspaces, keyspace) > 0 || std::ranges::any_of(plan_.replica.hold, covers);
}

bool Host::is_of_other_group(const Host& other) const {
  const KeyspacePrefixes ours(plan_.replica.hold);
  const KeyspacePrefixes theirs(other.plan_.replica.hold);
  return ours.is_narrow() && theirs.is_narrow() && !ours.overlaps(theirs);
}

bool Host::has_only_part_for(const Host& other) const {
  const auto is_wanted = [this](const std::string& name) { return wants(name); };
  const auto is_held = [this](const std::string& prefix) { return wants(prefix + "any"); };
  return !std::ranges::all_of(other.plan_.keyspaces, is_wanted) ||
         !std::ranges::all_of(other.plan_.replica.hold, is_held);
}

void Host::wipe() {
  kill();
  std::filesystem::remove_all(folder_);
  store_.clear();
}

Result<void> Host::start(Plan plan) {
  std::filesystem::create_directories(folder_);
  machine_.set_up(true);
  process_ = &world_.start_process(machine_);
  app_ = new App();
  log_.clear();
  plan_ = plan;
  Result<void> opened = world_.as(*process_, [&] { return open(std::move(plan)); });
  state_ = State::running;
  if (!opened) close();
  return opened;
}

Result<void> Host::open(Plan plan) {
  plan.replica.path = kind().has_file ? database() : "";
  plan.replica.files.folder = files();
  plan.replica.files.limits.disk_free_bytes_min = 0;
  plan.replica.log = [this](LogLevel level, std::string_view text, const auto& fields) {
    log(level, text, fields);
  };
  auto replica = Replica::open(std::move(plan.replica));
  if (!replica) return tl::unexpected(replica.error());
  app_->replica = std::move(*replica);
  store_ = app_->replica->member_id();
  for (const std::string& name : plan.keyspaces) app_->replica->keyspace(name);
  if (!plan.expiry_rules.empty()) app_->expiry = Expiry::start(*app_->replica, plan.expiry_rules).value();
  set_relays_enabled(plan.chooses_relays);
  // A lasting hub then takes writes before its first sync, as one does that wrote before its node started.
  auto node = Entrance::start_node(*app_->replica, std::move(plan.node));
  if (!node) return tl::unexpected(node.error());
  app_->node = std::move(*node);
  return {};
}

void Host::await_calls() const {
  while (calls_ > 0) world_.pass_time(Micros(10));
}

void Host::close() {
  if (!is_on()) return;
  thaw();
  begin_stop();
  await_calls();
  world_.as(*process_, [this] { delete app_; });
  kill();
}

void Host::kill() {
  if (!is_on()) return;
  begin_stop();
  await_calls();
  state_ = State::off;
  app_ = nullptr;
  world_.kill(*process_, folder_);
  if (!kind().is_lasting()) return wipe();
  if (!std::filesystem::exists(database())) store_.clear();
}

void Host::freeze() {
  if (!runs()) return;
  state_ = State::frozen;
  await_calls();
  world_.freeze(*process_);
}

void Host::thaw() {
  if (state_ != State::frozen) return;
  state_ = State::running;
  world_.thaw(*process_);
}

bool Host::is_ready() {
  return call([](Replica& replica, Node& /*node*/) { return replica.check_ready().has_value(); });
}

std::vector<Finding> Host::findings() {
  return call([](Replica& replica, Node& /*node*/) { return replica.findings(); });
}

std::vector<std::string> Host::linked_stores() {
  std::vector<std::string> stores;
  for (const PeerState& peer : call([](Replica& /*replica*/, Node& node) { return node.peers(); }))
    if (peer.state == PeerState::State::connected) stores.push_back(peer.store);
  return stores;
}

std::vector<std::string> Host::reached_stores() {
  std::vector<std::string> stores = linked_stores();
  if (!plan_.chooses_relays) return stores;
  for (const NodeInfo& each : call([](Replica& /*replica*/, Node& node) { return node.nodes(); }))
    if (each.is_hub() && each.store != store_) stores.push_back(each.store);
  return stores;
}

void Host::log(LogLevel level, std::string_view text,
               const std::vector<std::pair<std::string, std::string>>& fields) {
  if (level == LogLevel::debug) return;
  if (level == LogLevel::error) ++errors_;
  log_.append(text).append("\n");
  if (!prints_log_) return;
  fmt::print("{:9.3f}     {}: {}", std::chrono::duration<double>(world_.age()).count(), name_, text);
  for (const auto& [field, value] : fields) fmt::print(" {}={}", field, value);
  fmt::print("\n");
}

}  // namespace syncline::lives
