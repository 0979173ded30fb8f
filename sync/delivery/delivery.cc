#include "sync/delivery.h"

#include <cstddef>
#include <iterator>

namespace syncline {
namespace {

struct ObstacleWords {
  std::string_view cause;
  std::string_view reason;
  std::string_view remedy;
};

// In the order of the enum.
constexpr ObstacleWords obstacle_words[] = {
    {"not_accepted", "the hub got the changes several times, and didn't store them",
     "read the hub's log, or start over on the device"},
    {"read_only", "the hub lets the device only read",
     "give the device write access, or start over on the device"},
    {"no_access", "the hub gives the device no access",
     "give the device access, or drop the keyspace on the device"},
    {"not_held", "the hub doesn't replicate the keyspace",
     "let a hub replicate or fetch the keyspace, or drop it on the device"},
    {"hub_lost_data", "the hub lacks earlier changes that the device has",
     "connect the hub that has them, adopt the device on the hub, or start over on the device"},
    {"log_lost", "the hub lacks changes that the device's log no longer has",
     "adopt the device on the hub, or start over on the device"},
    {"quota", "the hub has reached a limit for new keyspaces or writers",
     "raise the hub's limit, wait a day if it is the limit for one name, or drop the keyspace on the device"},
    {"foreign_actor", "the device wrote changes under another name",
     "adopt the device on the hub, or start over on the device"},
    {"hub_cannot_write", "the hub can't store the changes", "make room on the hub's disk, or repair it"},
    {"hub_too_old", "the hub is too old to accept a seed", "upgrade the hub"},
    {"forbidden", "the hub's rules forbid a change",
     "correct the rules, the user's role or the value, or go on editing on the device"},
    {"needs_judged", "the hub judges the keyspace's edits, and the device lacks the option judged",
     "start over on the device, and open its replica with the keyspace's prefix in the option judged"},
    {"store_stopped", "the device's own store takes no writes",
     "make room on the device if it is full, or else close the database and open it again"},
    {"needs_login", "the device's token is missing, refused, expired or about to expire",
     "log in again, and give the device the new token"},
    {"damaged", "the device's own copy is damaged",
     "connect a hub, which repairs the copy, or start over on the device"},
    {"stalled", "the device and its hubs differ, and come no closer",
     "check the link and the hub's health, or start over on the device"},
};

const ObstacleWords& words_about(Obstacle obstacle) {
  const std::size_t place = static_cast<std::size_t>(obstacle) - 1;
  return obstacle_words[place < std::size(obstacle_words) ? place : 0];
}

}  // namespace

std::string_view cause_of(Obstacle obstacle) { return words_about(obstacle).cause; }
std::string_view reason_of(Obstacle obstacle) { return words_about(obstacle).reason; }
std::string_view remedy_of(Obstacle obstacle) { return words_about(obstacle).remedy; }

std::optional<Obstacle> obstacle_from(std::uint64_t number) {
  if (number == 0) return std::nullopt;
  return number <= std::size(obstacle_words) ? static_cast<Obstacle>(number) : Obstacle::not_accepted;
}

std::string_view to_string(Delivery::State state) {
  constexpr std::string_view names[] = {"refused", "unavailable", "offline", "loading", "sending", "synced"};
  return names[static_cast<std::size_t>(state)];
}

}  // namespace syncline
