#include "tests/net/lives/site.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "net/profile.h"
#include "tests/net/lives/choice.h"
#include "tests/net/lives/drawn_options.h"

namespace syncline::lives {
namespace {

constexpr const char* name_of_all_hubs = "peers.test";
constexpr const char* balancer_ip = "10.9.9.9";
constexpr const char* port_suffix = ":7946";

std::string pod_name(const std::string& host) { return host + ".pods.test"; }

}  // namespace

Site::Site(const Story& story, std::string folder, bool prints_log)
    : world_(std::stoull(setting(story, "seed", "1"))),
      folder_(std::move(folder)),
      prints_log_(prints_log),
      seeds_(choice<Seeds>(setting(story, "join", "name"), {{"name", Seeds::name},
                                                            {"addresses", Seeds::addresses},
                                                            {"pods", Seeds::pods},
                                                            {"balancer", Seeds::balancer}})),
      profile_(choice<Profile>(setting(story, "profile", "none"), {{"none", Profile::none},
                                                                   {"instances", Profile::instances},
                                                                   {"lasting-hubs", Profile::lasting_hubs}})),
      takes_defaults_(setting(story, "options", "own") == "defaults"),
      has_expiry_(setting(story, "expiry", "off") == "on"),
      watches_nodes_(setting(story, "nodes", "own") == "watched"),
      reuses_ids_(setting(story, "ids", "fresh") == "reuse"),
      records_max_(std::stoul(setting(story, "records", "9999"))),
      keyring_(choice<Keyring::Links>(setting(story, "links", "plain"),
                                      {{"plain", Keyring::Links::plain},
                                       {"secret", Keyring::Links::secret},
                                       {"certificates", Keyring::Links::certificates}}),
               folder_) {
  using enum virt::Family;
  const std::string families = setting(story, "families", "ipv4");
  families_ = choice<std::vector<virt::Family>>(families, {{"ipv4", {ipv4}},
                                                           {"ipv6", {ipv6}},
                                                           {"both", {ipv6, ipv4}},
                                                           {"dead-ipv6", {ipv6, ipv4}},
                                                           {"dead-ipv4", {ipv4, ipv6}}});
  if (families.starts_with("dead")) world_.network().set_dead_family(families_.front());
  if (const std::string after = setting(story, "bootstrap", "unset"); after != "unset")
    bootstrap_after_ = after == "never" ? NodeOptions::never : duration_of(after);
  world_.network().set_delay(duration_of(setting(story, "delay", "1ms")));
}

void Site::tell(const std::string& line) const {
  if (prints_log_) fmt::print("{:9.3f} {}\n", std::chrono::duration<double>(world_.age()).count(), line);
}

Host& Site::host(const std::string& name) {
  return hosts_.try_emplace(name, world_, name, folder_ + "/" + name, prints_log_).first->second;
}

std::vector<Host*> Site::hosts() {
  std::vector<Host*> all;
  all.reserve(hosts_.size());
  for (auto& [name, each] : hosts_) all.push_back(&each);
  return all;
}

std::vector<Host*> Site::running() {
  std::vector<Host*> all = hosts();
  std::erase_if(all, [](const Host* each) { return !each->runs(); });
  return all;
}

std::vector<Host*> Site::running_hubs() {
  std::vector<Host*> all = running();
  std::erase_if(all, [](const Host* each) { return !each->kind().is_hub; });
  return all;
}

Host* Site::host_at(const std::string& address) {
  for (Host* const each : hosts()) {
    const virt::Machine& machine = each->machine();
    for (const std::string& name :
         {machine.ip(), "[" + machine.ip(virt::Family::ipv6) + "]", pod_name(each->name())})
      if (address == name + port_suffix) return each;
  }
  return nullptr;
}

std::string Site::address_of(const Host& host) const {
  const std::string& ip = host.machine().ip(families_.back());
  return (families_.back() == virt::Family::ipv6 ? "[" + ip + "]" : ip) + port_suffix;
}

bool Site::names_in_join(const Host& host, const Host& hub) const {
  const std::string entry = seeds_ == Seeds::pods ? pod_name(hub.name()) + port_suffix : address_of(hub);
  return std::ranges::count(host.plan().node.join, entry) > 0;
}

bool Site::can_link(const Host& one, const Host& other) {
  const virt::Network& network = world_.network();
  return one.runs() && other.runs() && one.plan().node.cluster == other.plan().node.cluster &&
         network.reaches(one.machine(), other.machine()) && network.reaches(other.machine(), one.machine()) &&
         (keyring_.admits(one, other) || keyring_.admits(other, one));
}

std::vector<std::string> Site::seeds_for(const Host& host) {
  if (seeds_ == Seeds::name) return {std::string(name_of_all_hubs) + port_suffix};
  if (seeds_ == Seeds::balancer) return {std::string(balancer_ip) + port_suffix};
  std::vector<std::string> existing;
  if (seeds_ == Seeds::pods) {
    for (const char* const pod : {"a", "b", "c"}) existing.push_back(pod_name(pod) + port_suffix);
    return existing;
  }
  std::vector<std::string> former;
  for (const Host* const other : hosts())
    if (other != &host && other->kind().is_hub)
      (other->store().empty() ? former : existing).push_back(address_of(*other));
  if (existing.empty()) existing = former;
  if (existing.empty() && !host.kind().is_hub) existing = {address_of(this->host("a"))};
  return existing;
}

bool Site::correct_names(const Host& host) {
  auto& options = options_[host.name()];
  return options.erase("cluster") + options.erase("join") > 0;
}

Host::Plan Site::plan_for(const Host& host) {
  Host::Plan plan = usual_plan_for(host);
  for (const auto& [name, value] : options_[host.name()])
    apply_option(name, value, address_of(host), host.kind(), plan);
  lag_ = std::max(lag_, lag_of(plan.node));
  return plan;
}

Host::Plan Site::profile_for(const Host& host) {
  const ServiceProfile profile{.cluster = Keyring::cluster,
                               .has_lasting_hub = profile_ == Profile::lasting_hubs};
  const ProfileOptions options =
      host.kind().is_ephemeral ? instance_options(profile) : lasting_hub_options(profile, host.database());
  return {.replica = options.replica, .node = options.node};
}

Host::Plan Site::usual_plan_for(const Host& host) {
  Host::Plan plan{.node = {.cluster = Keyring::cluster,
                           .ephemeral = host.kind().is_ephemeral,
                           .bootstrap_after = bootstrap_after_,
                           .reuse_ids = reuses_ids_}};
  if (host.kind().is_hub && !takes_defaults_) plan.replica.hold = {""};
  if (host.kind().is_hub && profile_ != Profile::none) plan = profile_for(host);
  plan.node.security = keyring_.issue(host);
  plan.node.insecure_plaintext = keyring_.links() == Keyring::Links::plain;
  if (!takes_defaults_) plan.node.forget_after = forget_after;
  plan.node.watch_nodes = watches_nodes_;
  (host.kind().is_hub ? plan.node.join : plan.node.attach) = seeds_for(host);
  if (!host.kind().is_hub) return plan;
  plan.node.listen =
      std::string(families_ == std::vector{virt::Family::ipv4} ? "0.0.0.0" : "[::]") + port_suffix;
  if (seeds_ == Seeds::balancer) plan.node.advertise = address_of(host);
  plan.chooses_relays = !starts_outsiders_;
  if (is_upgraded_) plan.keyspaces.emplace_back("flags");
  if (has_expiry_)
    plan.expiry_rules =
        R"({"app": {"expire": {"session/*": {"at": "/until"}, "revoked/{time}/*": {"after": "1s"}}}})";
  return plan;
}

void Site::publish_names(const Host* starting) {
  std::vector<std::string> all;
  std::vector<virt::Machine*> machines;
  for (const Host* const each : hosts()) {
    std::vector<std::string> own;
    if (each->kind().is_hub && (each->is_on() || each == starting)) {
      for (const virt::Family family : families_) own.push_back(each->machine().ip(family));
      machines.push_back(&each->machine());
    }
    world_.names().set_own_name(each->machine(), pod_name(each->name()));
    all.insert(all.end(), own.begin(), own.end());
    world_.names().set_records(pod_name(each->name()), own);
  }
  all.resize(std::min(all.size(), records_max_));
  world_.names().set_records(name_of_all_hubs, all);
  world_.network().set_balancer(balancer_ip, machines);
}

void Site::reload_all() {
  if (keyring_.links() == Keyring::Links::plain) return;
  for (Host* const each : running()) {
    keyring_.issue(*each);
    each->call([](Replica& /*replica*/, Node& node) { SYNCLINE_ASSERT(node.reload()); });
  }
}

}  // namespace syncline::lives
