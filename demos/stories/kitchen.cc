// The story of a kitchen's screen: a live query shows the open orders, while a till writes them.
#include <syncline/query.h>

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "demos/stories/meeting.h"

namespace {

using stories::check;
using stories::must;
using stories::say;
using Dishes = std::vector<std::string>;

constexpr const char* declaration = R"({
  "keyspaces": "cafe",
  "tables": {"orders": {"prefix": "order/", "columns": ["dish", "due", "status"],
                        "indexes": [["status", "due"]]}}})";
constexpr const char* open_orders = "SELECT key, due, dish FROM orders WHERE status = ? ORDER BY due, key";

// Keeps the rows of a live query, and prints them after each change.
class Screen {
 public:
  // Runs on the tables' thread.
  void show(const syncline::RowChanges& changes) {
    if (changes.error) stories::give_up(*changes.error);
    const std::lock_guard lock(mutex_);
    std::printf("    %zu added, %zu changed, %zu removed\n", changes.added.size(), changes.changed.size(),
                changes.removed.size());
    dishes_.clear();
    for (const auto& row : changes.result->rows) {
      dishes_.push_back(to_string(row[2]));
      std::printf("    | %-8s | %s | %-8s |\n", to_string(row[0]).c_str(), to_string(row[1]).c_str(),
                  dishes_.back().c_str());
    }
    changed_.notify_all();
  }

  // Returns whether the screen comes to show these dishes.
  bool comes_to(const Dishes& dishes) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, std::chrono::minutes(1), [&] { return dishes_ == dishes; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  Dishes dishes_;
};

// Creates an order, or changes some of its fields. A save without a base keeps the other fields.
void write_order(syncline::Keyspace& cafe, const char* key, const char* fields) {
  must(cafe.update([&](syncline::Update& update) { update.doc(key).save(fields, std::nullopt); }));
}

}  // namespace

int main(int count, char** arguments) {
  stories::take_no_arguments(count, arguments,
                             "Shows a live table that changes while another replica writes.");
  syncline::Replica till = stories::open();
  syncline::Replica kitchen = stories::open();
  syncline::Keyspace at_till = till.keyspace("cafe");
  syncline::Keyspace in_kitchen = kitchen.keyspace("cafe");

  std::printf("The kitchen watches: %s\n", open_orders);
  syncline::Tables tables = must(syncline::Tables::open(kitchen, "screen", declaration));
  must(tables.wait_built(std::chrono::minutes(1)));
  Screen screen;
  const syncline::Subscription live = must(tables.watch(
      open_orders, {"open"}, [&](const syncline::RowChanges& changes) { screen.show(changes); }));

  say("The till takes two orders.");
  write_order(at_till, "order/1", R"({"dish":"soup","due":"12:30","status":"open"})");
  write_order(at_till, "order/2", R"({"dish":"salad","due":"12:10","status":"open"})");
  stories::meet(till, kitchen);
  check(screen.comes_to({"salad", "soup"}), "the screen shows both, the earlier one first");

  say("The guest with the soup is in a hurry.");
  write_order(at_till, "order/1", R"({"due":"12:05"})");
  stories::meet(till, kitchen);
  check(screen.comes_to({"soup", "salad"}), "the soup moves up");

  say("The network fails. The kitchen serves the soup, and the till takes a third order.");
  write_order(in_kitchen, "order/1", R"({"status":"served"})");
  write_order(at_till, "order/3", R"({"dish":"pancakes","due":"12:20","status":"open"})");
  check(screen.comes_to({"salad"}), "the screen works offline");

  say("The network is back.");
  stories::meet(till, kitchen);
  check(screen.comes_to({"salad", "pancakes"}), "the third order appears");
  return stories::outcome();
}
