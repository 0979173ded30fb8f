#include "service/status/refusals.h"

#include <algorithm>
#include <map>
#include <string>

#include "fmt/core.h"

namespace syncline::service {
namespace {

constexpr std::size_t refusals_named_max = 20;

void count_further_refusals(std::size_t total, std::vector<Finding>& findings) {
  if (total <= refusals_named_max) return;
  findings.push_back({LogLevel::error, fmt::format("There are {} more refusals", total - refusals_named_max),
                      "To list them, run: syncline delivery"});
}

}  // namespace

// Commands have placeholders, because a device chooses the names, and operators paste commands into a shell.
std::string advice_for_refusal(Obstacle obstacle, Reading reading) {
  const auto set_aside = [reading](const char* deed, const char* command) {
    return reading == Reading::on_device
               ? fmt::format(" To set the work aside instead, run here: syncline {} KEYSPACE", command)
               : fmt::format(" To set the work aside instead, the app on the device must {}.", deed);
  };
  const std::string start_over = set_aside("start over in the keyspace", "start-over");
  const std::string drop = set_aside("drop the keyspace", "drop");
  const std::string grant =
      "Give its user a role that may write, with syncline grant. Or give the device write access in the "
      "hub's policy, and run there: syncline reload.";
  switch (obstacle) {
    case Obstacle::read_only:
      return grant + start_over;
    case Obstacle::forbidden:
      return std::string("If the rule is wrong, correct it on each hub, and run there: syncline reload.") +
             start_over;
    case Obstacle::needs_judged:
      return std::string(
                 "Upgrade the device, and open its replica with the keyspace's prefix in the option "
                 "judged.") +
             start_over;
    case Obstacle::needs_login:
      return "Put a new token into the file that the device's --token-file names.";
    case Obstacle::no_access:
      return grant + drop;
    case Obstacle::not_held:
      return std::string("Add the keyspace to a hub's --keyspaces, or run there: syncline fetch KEYSPACE.") +
             drop;
    case Obstacle::hub_lost_data:
    case Obstacle::log_lost:
    case Obstacle::foreign_actor:
      return std::string(
                 "If no other hub has the data and you trust the device, run on the hub: syncline adopt "
                 "NAME KEYSPACE.") +
             start_over;
    default:
      return fmt::format("The changes wait on the device: {}.", remedy_of(obstacle));
  }
}

std::string refusal_text(const Delivery& refused) {
  if (refused.waiting == 0)
    return fmt::format("This device has changes in \"{}\" that its hubs have lost", refused.keyspace);
  return fmt::format("The hub refuses changes of this device in \"{}\", because {}", refused.keyspace,
                     refused.rule.empty() ? reason_of(*refused.obstacle) : refused.rule);
}

std::string refusal_text(const RefusedWork& refused) {
  return fmt::format("This hub refuses changes of {}{}, because {}",
                     refused.device.empty() ? "a device without a name" : refused.device,
                     refused.keyspace.empty() ? "" : fmt::format(" in \"{}\"", refused.keyspace),
                     refused.rule.empty() ? reason_of(refused.obstacle) : refused.rule);
}

void diagnose_deliveries(std::span<const Delivery> refused, std::vector<Finding>& findings) {
  for (const Delivery& each : refused.first(std::min(refused.size(), refusals_named_max))) {
    findings.push_back({LogLevel::error, fmt::format("{} ({})", refusal_text(each), cause_of(*each.obstacle)),
                        advice_for_refusal(*each.obstacle, Reading::on_device)});
  }
  count_further_refusals(refused.size(), findings);
}

void diagnose_hindered(std::span<const Delivery> hindered, std::vector<Finding>& findings) {
  std::map<Obstacle, std::vector<std::string_view>> by_obstacle;
  for (const Delivery& each : hindered) by_obstacle[*each.obstacle].push_back(each.keyspace);
  for (const auto& [obstacle, names] : by_obstacle) {
    const std::string others = names.size() > 1 ? fmt::format(" and {} more", names.size() - 1) : "";
    findings.push_back({LogLevel::warning,
                        fmt::format("The sync of \"{}\"{} is hindered, because {} ({})", names.front(),
                                    others, reason_of(obstacle), cause_of(obstacle)),
                        obstacle == Obstacle::needs_login
                            ? advice_for_refusal(obstacle, Reading::on_device)
                            : fmt::format("To end that, {}.", remedy_of(obstacle))});
  }
}

void diagnose_refused_work(std::span<const RefusedWork> refused, std::vector<Finding>& findings) {
  for (const RefusedWork& each : refused.first(std::min(refused.size(), refusals_named_max))) {
    findings.push_back({LogLevel::error, fmt::format("{} ({})", refusal_text(each), cause_of(each.obstacle)),
                        advice_for_refusal(each.obstacle, Reading::on_hub)});
  }
  count_further_refusals(refused.size(), findings);
}

}  // namespace syncline::service
