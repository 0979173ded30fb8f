#include "net/peers/relay_switch.h"

#include <atomic>

namespace syncline {
namespace {

std::atomic<bool> relays_enabled = true;

}  // namespace

void set_relays_enabled(bool is_enabled) { relays_enabled = is_enabled; }

bool are_relays_enabled() { return relays_enabled; }

}  // namespace syncline
