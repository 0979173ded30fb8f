// The story of eight shops that count page views, visitors and response times for a day. Two of them are
// offline until the evening. Headquarters still gets the right figures for all shops together.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "demos/stories/meeting.h"

namespace {

using stories::check;
using stories::must;
using syncline::Distribution;
using syncline::Histogram;
using syncline::Keyspace;
using syncline::Uniques;
using syncline::Update;

constexpr int hours = 24;
constexpr int views_per_hour = 1'500;  // In each shop.
constexpr int views_per_update = 100;
constexpr std::array shops{"Antwerp", "Bruges", "Ghent", "Hasselt", "Leuven", "Liege", "Mons", "Namur"};
constexpr std::array pages{"home", "search", "product", "cart", "payment"};

bool is_offline_all_day(std::size_t shop) { return shop == 1 || shop == 2; }

// A shop, or headquarters.
struct Office {
  syncline::Replica replica = stories::open();
  Keyspace statistics = replica.keyspace("statistics");
};

struct PageView {
  std::string page;
  std::int64_t visitor = 0;
  double milliseconds = 0;  // How long the page took.
};

// What really happened. The story compares the figures of headquarters with it.
struct Truth {
  std::map<std::string, std::int64_t> views;
  std::set<std::int64_t> visitors;
  std::array<std::set<std::int64_t>, shops.size()> visitors_of;
  std::vector<double> times;
};

// Invents page views. Some pages and some visitors are more frequent than others.
class Visitors {
 public:
  PageView next() {
    const double visitor = share() * share() * 60'000;
    const double page = share() * share() * static_cast<double>(pages.size());
    const double slow = share() + share() + share() + share() - 2;
    return {pages[static_cast<std::size_t>(page)], static_cast<std::int64_t>(visitor),
            20 * std::exp(1.5 * slow)};
  }

 private:
  double share() { return static_cast<double>(random_() >> 11) * 0x1p-53; }

  std::mt19937_64 random_{1};
};

// Counts page views. This is all that a shop has to do.
void count(Keyspace& shop, const std::vector<PageView>& views) {
  must(shop.update([&](Update& tx) {
    Distribution times;
    for (const PageView& view : views) {
      tx.counter("views/" + view.page).add(1);
      tx.at<Uniques>("visitors").add(view.visitor);
      times.add(view.milliseconds);
    }
    tx.at<Histogram>("response times").add(times);
  }));
}

void open_for_an_hour(Keyspace& shop, std::size_t number, Visitors& visitors, Truth& truth) {
  for (int done = 0; done < views_per_hour; done += views_per_update) {
    std::vector<PageView> views(views_per_update);
    for (PageView& view : views) {
      view = visitors.next();
      ++truth.views[view.page];
      truth.visitors.insert(view.visitor);
      truth.visitors_of[number].insert(view.visitor);
      truth.times.push_back(view.milliseconds);
    }
    count(shop, views);
  }
}

std::string with_commas(std::int64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t at = text.size(); at > 3;) text.insert(at -= 3, ",");
  return text;
}

// Prints a line of the table. Returns whether the figure is as close to the truth as allowed.
bool compare(const std::string& what, double told, double truth, double percent_allowed, const char* unit) {
  const auto shown = [unit](double number) {
    char text[32];
    std::snprintf(text, sizeof text, "%.1f", number);
    return *unit == '\0' ? with_commas(std::llround(number)) : text + std::string(unit);
  };
  const double off = 100 * std::abs(told - truth) / truth;
  char allowed[32] = "exact";
  if (percent_allowed > 0) std::snprintf(allowed, sizeof allowed, "%g %%", percent_allowed);
  std::printf("  %-34s %12s %12s %9.2f %% %9s\n", what.c_str(), shown(told).c_str(), shown(truth).c_str(),
              off, allowed);
  return off <= percent_allowed;
}

// Compares the figures of headquarters with the truth.
void tell_figures(const Keyspace& office, Truth& truth) {
  std::printf("\n  %-34s %12s %12s %11s %9s\n", "", "headquarters", "truth", "error", "allowed");
  bool exact = true;
  for (const char* page : pages)
    exact = compare("views of the page \"" + std::string(page) + "\"",
                    static_cast<double>(must(office.counter("views/" + std::string(page)).total())),
                    static_cast<double>(truth.views[page]), 0, "") &&
            exact;
  const bool visitors =
      compare("different visitors", static_cast<double>(must(office.at<Uniques>("visitors").count())),
              static_cast<double>(truth.visitors.size()), 3, "");
  std::sort(truth.times.begin(), truth.times.end());
  const Distribution times = must(office.at<Histogram>("response times").distribution());
  bool quantiles = true;
  for (const int percent : {50, 90, 99}) {
    const double q = percent / 100.0;
    const double right =
        truth.times[static_cast<std::size_t>(q * static_cast<double>(truth.times.size() - 1))];
    quantiles = compare(std::to_string(percent) + " % of pages took less than", times.quantile(q).value_or(0),
                        right, 1, " ms") &&
                quantiles;
  }
  std::printf("\n");
  check(exact, "page views are exact");
  check(visitors, "visitors are within 3 %, though each shop only stores a summary of at most 13 kB");
  check(quantiles, "response times are within 1 %");
}

// Lets all shops serve visitors for a day. Returns how many bytes they exchanged with headquarters.
std::uint64_t spend_a_day(std::vector<Office>& all, Office& headquarters, Truth& truth) {
  Visitors visitors;
  std::uint64_t bytes = 0;
  for (int hour = 0; hour < hours; ++hour) {
    for (std::size_t shop = 0; shop < shops.size(); ++shop) {
      open_for_an_hour(all[shop].statistics, shop, visitors, truth);
      if (!is_offline_all_day(shop)) bytes += stories::meet(all[shop].replica, headquarters.replica);
    }
  }
  return bytes;
}

}  // namespace

int main(int argc, char** argv) {
  stories::take_no_arguments(argc, argv,
                             "Eight shops count page views, visitors and response times. Two are offline all "
                             "day. In the evening, headquarters knows the figures of all shops together.");
  Office headquarters;
  std::vector<Office> all(shops.size());
  std::printf("Eight shops count page views, visitors and response times for %d hours.\n", hours);
  std::printf("Six of them talk to headquarters once an hour. %s and %s are offline all day.\n", shops[1],
              shops[2]);
  Truth truth;
  std::uint64_t bytes = spend_a_day(all, headquarters, truth);

  const auto views = static_cast<std::int64_t>(truth.times.size());
  const std::int64_t known = must(headquarters.statistics.at<Histogram>("response times").count());
  std::printf("In the evening, headquarters knows %s of %s page views.\n", with_commas(known).c_str(),
              with_commas(views).c_str());
  std::printf("Then %s and %s connect, and every shop talks to headquarters once more.\n", shops[1],
              shops[2]);
  for (int round = 0; round < 2; ++round) {  // In the second round, all shops get what came late.
    for (Office& shop : all) bytes += stories::meet(shop.replica, headquarters.replica);
  }

  tell_figures(headquarters.statistics, truth);
  check(std::all_of(all.begin(), all.end(),
                    [digests = headquarters.statistics.digests()](const Office& shop) {
                      return shop.statistics.digests() == digests;
                    }),
        "all eight shops and headquarters have equal data");
  std::size_t sum = 0;
  for (const auto& of_shop : truth.visitors_of) sum += of_shop.size();
  std::printf("\nMany people visit several shops: adding up the visitors of each shop would give %s.\n",
              with_commas(static_cast<std::int64_t>(sum)).c_str());
  std::printf("All replicas together exchanged %.1f MB, or %.0f bytes for each page view.\n",
              static_cast<double>(bytes) / 1e6, static_cast<double>(bytes) / static_cast<double>(views));
  return stories::outcome();
}
