#include "tests/net/lives/spread.h"

#include <algorithm>
#include <string>
#include <vector>

#include "tests/support/random.h"

namespace syncline::lives {
namespace {

// Returns whether a name that the device resolves in time lists a hub that would take it.
bool can_find_hub(Site& site, Host& device) {
  using enum virt::NameServer::Answers;
  const virt::NameServer::Answers answers = site.world().names().answers(device.machine());
  return site.seeds() == Site::Seeds::name && (answers == right || answers == slow) &&
         std::ranges::any_of(site.running_hubs(), [&](const Host* hub) {
           return site.can_link(device, *hub) && site.keyring().admits(device, *hub) &&
                  site.keyring().admits(*hub, device);
         });
}

}  // namespace

void add_spreading(Story& story, std::uint64_t seed) {
  Random random(seed ^ 0xd1a1U);
  if (random.chance(1, 2)) return;
  std::vector<Step> hubs;
  for (const Step& step : story)
    if (step.verb == "start" && Kind::named(step.words.at(1)).is_hub) hubs.push_back(step);
  const Step& hub = hubs.at(random.below(hubs.size()));
  Story added;
  if (random.chance(1, 2)) added.push_back({"freeze", {hub.words[0]}});
  if (random.chance(1, 3)) added.push_back({"dns", {"y", "slow"}});
  added.push_back({"start", {"y", random.chance(1, 2) ? "device" : "ephemeral-device"}});
  added.push_back({"wait", {"3s"}});
  added.push_back({"start", {"z", hub.words[1]}});
  added.push_back({"spread"});
  story.insert(std::ranges::find(story, "calm", &Step::verb), added.begin(), added.end());
}

void watch_spreading(Site& site, Oracle& oracle) {
  using std::chrono::seconds;
  constexpr seconds finding_time{90};  // Each hub that hangs costs a handshake and a pause.
  constexpr seconds watching_time{60};
  const auto pass = [&](seconds time) {
    site.world().pass_time(time);
    oracle.observe();
  };
  for (seconds waited{0}; waited < finding_time; waited += seconds(10)) pass(seconds(10));
  std::vector<Host*> devices = site.running();
  std::erase_if(devices, [&](Host* each) { return each->kind().is_hub || !can_find_hub(site, *each); });
  for (seconds waited{0}; waited < watching_time; waited += seconds(2)) {
    for (Host* const device : devices)
      if (device->linked_stores().empty())
        oracle.report(waited.count() == 0 ? "dial/no-hub" : "dial/offline",
                      device->name() + " has no link, although its name lists a hub that it can reach");
    pass(seconds(2));
  }
  oracle.check_health();
}

}  // namespace syncline::lives
