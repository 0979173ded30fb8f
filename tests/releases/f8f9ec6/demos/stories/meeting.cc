#include "demos/stories/meeting.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

namespace stories {
namespace {

using syncline::Replica;
using namespace std::chrono_literals;

bool all_held = true;
std::chrono::milliseconds passed{0};  // How long the clocks of all replicas have run.

// Moves all frames from one link to the other. Returns false if there were none.
bool carry(Replica::Link& from, Replica::Link& to) {
  bool any = false;
  while (const auto frame = from.send()) any = to.receive(*frame).has_value();
  return any;
}

}  // namespace

void take_no_arguments(int count, char** arguments, const char* about) {
  if (count < 2) return;
  const std::string_view first = arguments[1];
  if (count == 2 && (first == "--help" || first == "-h")) {
    std::printf("usage: %s\n%s\nIt takes no options. It ends with status 1 if a check fails.\n", arguments[0],
                about);
    std::exit(0);
  }
  std::fprintf(stderr, "%s: this program takes no options; try --help\n", arguments[1]);
  std::exit(2);
}

void give_up(const syncline::Error& error) {
  std::fprintf(stderr, "%s\n", to_string(error).c_str());
  std::exit(2);
}

Replica open() {
  syncline::ReplicaOptions options;
  options.clock = [] { return syncline::Time{1h + passed, std::chrono::hours(24 * 365 * 56) + passed}; };
  return must(Replica::open(std::move(options)));
}

std::uint64_t meet(Replica& a, Replica& b, const std::function<void()>& meanwhile) {
  const auto to_b = a.connect({}, {});
  const auto to_a = b.connect({}, {});
  const auto talk = [&] {
    while (carry(*to_b, *to_a) || carry(*to_a, *to_b)) continue;
    while (!to_b->in_sync() || !to_a->in_sync()) {
      // A replica waits a little before it asks for missing changes. So this moves the clock to the next
      // timer.
      const auto due = std::min(to_b->deadline(), to_a->deadline()) - a.now().monotonic;
      passed += std::clamp<std::chrono::milliseconds>(due, 1ms, 1s);
      to_b->run();
      to_a->run();
      while (carry(*to_b, *to_a) || carry(*to_a, *to_b)) continue;
    }
  };
  talk();
  if (meanwhile) {
    meanwhile();
    talk();
  }
  const auto metrics = to_b->metrics();
  return metrics.bytes_in + metrics.bytes_out;
}

void say(const char* text) { std::printf("%s\n", text); }

void check(bool holds, const char* what) {
  std::printf("  %s %s\n", holds ? "ok:" : "FAILED:", what);
  all_held = all_held && holds;
}

int outcome() { return all_held ? 0 : 1; }

}  // namespace stories
