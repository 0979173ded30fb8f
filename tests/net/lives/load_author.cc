// Draws the stories of load.h. The machine `a` has the narrow link.
//
// No expression draws twice, because compilers evaluate arguments in different orders.
#include <fmt/core.h>

#include "tests/net/lives/load.h"
#include "tests/support/random.h"

namespace syncline::lives {
namespace {

class LoadAuthor {
 public:
  explicit LoadAuthor(std::uint64_t seed) : random_(seed ^ 0x10ad'0000U) { add("set seed {}", seed); }

  Story write() {
    const std::size_t subject = random_.below(5);
    if (subject < 2) {
      have_outage();
    } else {
      subject < 4 ? overload() : stop_with_tenants();
    }
    return parse_story(text_ + "calm");
  }

 private:
  static constexpr std::size_t width = 100'000;

  // The writers leave room on the link.
  void have_outage() {
    const std::size_t writers = 1 + random_.below(4);
    start_hubs(writers, random_.chance(1, 4));
    const auto percent = pick<std::size_t>({45, 60, 70, 70});
    start_streams(writers, width * percent / 100, pick<std::size_t>({1'000'000, 4'000'000, 400'000'000}));
    add("wait 4s");
    const auto seconds = pick<int>({8, 15, 15, 25});
    random_.chance(2, 3) ? add("freeze a; wait {}s; thaw a", seconds)
                         : add("isolate a; wait {}s; heal; narrow a {}", seconds, width);
    add("catch-up a; watch 10s");
  }

  void overload() {
    const std::size_t writers = 1 + random_.below(3);
    start_hubs(writers, random_.chance(1, 4));
    const auto percent = pick<std::size_t>({120, 200, 200, 400});
    // Writers can outpace only a transfer that doesn't fit into the link's queues.
    const auto data_bytes = pick<std::size_t>({300'000, 800'000, 4'000'000});
    start_streams(writers, width * percent / 100, data_bytes);
    add("watch {}s", data_bytes > 1'000'000 ? 240 : 100);
  }

  // Over a narrow link, the answers of the peers come one by one.
  void stop_with_tenants() {
    start_hubs(1 + random_.below(2), false);
    add("narrow a 0; tenants b {}; wait 5s", pick<std::size_t>({1'000, 2'000, 3'000}));
    add("narrow a {}; stop-counting a", pick<std::size_t>({0, 1'000'000}));
  }

  void start_hubs(std::size_t others, bool is_first_lasting) {
    const bool has_lasting = is_first_lasting || random_.chance(1, 4);
    add("set profile {}; set delay {}", has_lasting ? "lasting-hubs" : "instances",
        pick<const char*>({"1ms", "1ms", "10ms", "80ms"}));
    add("start a {}", is_first_lasting ? "lasting" : "ephemeral");
    for (std::size_t i = 0; i < others; ++i)
      add("start {} {}", name_of(i), has_lasting && !is_first_lasting && i == 0 ? "lasting" : "ephemeral");
    add("wait 100ms; bootstrap {}; settle; write a; narrow a {}", is_first_lasting ? 'a' : 'b', width);
  }

  // The first writer may write as much as all others together.
  void start_streams(std::size_t writers, std::size_t bytes_per_second, std::size_t data_bytes) {
    const auto value_bytes = pick<std::size_t>({2'000, 4'000});
    const auto keyspaces = pick<std::size_t>({1, 1, 1, 20});
    const bool is_uneven = writers > 2 && random_.chance(1, 3);
    for (std::size_t i = 0; i < writers; ++i) {
      const std::size_t parts = !is_uneven ? writers : i == 0 ? 2 : 2 * (writers - 1);
      add("stream {} {} {} {} {}", name_of(i), bytes_per_second / parts,
          1 + data_bytes / value_bytes / keyspaces, value_bytes, keyspaces);
    }
  }

  static char name_of(std::size_t other) { return static_cast<char>('b' + other); }
  template <class... Words>
  void add(fmt::format_string<Words...> steps, Words&&... words) {
    text_ += fmt::format(steps, std::forward<Words>(words)...) + "; ";
  }
  template <class T>
  T pick(const std::vector<T>& all) {
    return all[random_.below(all.size())];
  }

  Random random_;
  std::string text_;
};

}  // namespace

Story make_load_story(std::uint64_t seed) { return LoadAuthor(seed).write(); }

}  // namespace syncline::lives
