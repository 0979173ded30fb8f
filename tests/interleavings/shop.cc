#include "tests/interleavings/shop.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "store/core/access/read_pacers.h"
#include "store/core/keyspaces/open_update.h"

namespace syncline::interleavings {
namespace {

using namespace std::chrono_literals;

constexpr int fields = 70;  // So many reads make an update pause.
constexpr int peer_fields = 5;
constexpr std::int64_t aborted = -7;

virt::Fiber* in_function = nullptr;

void step() { virt::Scheduler::get().step(); }

std::int64_t number_of(const std::optional<Value>& value) { return value ? *value->integer() : 0; }

// Checks one side of the shop, and returns the number of its last update.
std::int64_t check_side(Reader& reader, const std::string& side, int its_fields) {
  const std::int64_t number = reader.counter(side + "/count").total();
  int seen = 0;
  reader.map(side + "/fields").for_each("", [&](std::string_view, const Value& value) {
    step();
    expect(number_of(value) == number, "a read sees half an update");
    return ++seen > 0;
  });
  expect(seen == (number > 0 ? its_fields : 0), "a read misses fields");
  expect(std::ssize(reader.text(side + "/text").str()) == number, "a text doesn't match its counter");
  return number;
}

std::int64_t write_side(Update& tx, const std::string& side, int its_fields, bool aborts) {
  const std::int64_t number = tx.counter(side + "/count").total() + 1;
  tx.text(side + "/text").insert(0, aborts ? "!" : "x");
  for (int i = 0; i < its_fields; ++i) {
    const std::string field = std::to_string(i);
    expect(number_of(tx.map(side + "/fields").find(field)) == number - 1, "an update reads an old value");
    tx.map(side + "/fields").set(field, aborts ? aborted : number);
    step();
  }
  tx.counter(side + "/count").add(1);
  if (aborts) tx.abort();
  return number;
}

}  // namespace

AppFunction::AppFunction() : outer_(std::exchange(in_function, virt::Scheduler::get().self())) {
  expect(outer_ == nullptr || outer_ == in_function, "two functions of the app overlap");
  step();
}

AppFunction::~AppFunction() { in_function = outer_; }

Shop::Shop(Replica& replica, Replica& peer, bool is_large)
    : here_(replica.keyspace("shop")),
      at_peer_(peer.keyspace("shop")),
      dropped_(replica.keyspace("cart")),
      hits_(replica.keyspace("stats"), "hits", 1ms) {
  succeeds(here_.update([is_large](Update& tx) {
    tx.set("flags").insert("open");
    for (std::size_t i = 0; is_large && i <= brief_steps_max; ++i) tx.set("large").insert(i);
  }));
  update();
}

// ---- updates ----

std::int64_t Shop::write(Update& tx, bool aborts) {
  const AppFunction function;
  const std::int64_t number = write_side(tx, "own", fields, aborts);
  expect(number > returned_, "an update misses an earlier one");
  if (!aborts) written_ = number;
  return number;
}

void Shop::note_update(const Result<Version>& done, std::int64_t number) {
  if (succeeds(done)) returned_ = std::max(returned_, number);
}

void Shop::update() {
  std::int64_t number = 0;
  const auto done = here_.update([&](Update& tx) { number = write(tx, false); });
  note_update(done, number);
}

void Shop::abort_update() {
  expect(!here_.update([&](Update& tx) { write(tx, true); }), "an aborted update succeeds");
}

void Shop::update_in_steps() {
  auto open = OpenUpdate::begin(here_, std::nullopt);
  if (!succeeds(open)) return;
  Update tx(open->transaction());
  const std::int64_t number = write(tx, false);
  note_update(open->commit(), number);
}

void Shop::update_async() {
  std::int64_t number = 0;
  const auto done = std::make_shared<std::promise<Result<Version>>>();
  here_.update_async([&](Update& tx) { number = write(tx, false); },
                     [done](Result<Version> result) { done->set_value(std::move(result)); });
  const Result<Version> result = done->get_future().get();
  note_update(result, number);
}

void Shop::update_at_peer() {
  std::int64_t number = 0;
  const auto version =
      at_peer_.update([&](Update& tx) { number = write_side(tx, "peer", peer_fields, false); });
  if (succeeds(here_.wait_for(version.value(), 10min))) arrived_ = std::max(arrived_, number);
}

// ---- functions of the app that read ----

void Shop::read() {
  succeeds(here_.read([own = returned_, peer = arrived_](Reader& reader) {
    const AppFunction function;
    const Version version = reader.version();
    expect(check_side(reader, "own", fields) >= own, "a read misses an update that has returned");
    expect(check_side(reader, "peer", peer_fields) >= peer, "a read misses a change that has arrived");
    expect(reader.version() == version, "the version changes during a read");
  }));
}

void Shop::loop() {
  std::optional<AppFunction> function;
  std::int64_t first = 0;
  int seen = 0;
  succeeds(here_.map("own/fields").for_each("", [&, least = returned_](std::string_view, const Value& value) {
    if (seen == 0) function.emplace(), first = number_of(value);
    step();
    expect(number_of(value) == first && first >= least, "a loop sees half an update, or an old one");
    if (++seen == fields) function.reset();
    return true;
  }));
  expect(!function, "a loop misses fields");
}

void Shop::wait_until() {
  const auto has_next = [next = returned_ + 1](Reader& reader) {
    const AppFunction function;
    return check_side(reader, "own", fields) >= next;
  };
  if (const auto met = here_.wait_until(has_next, 5ms); !met && met.error().code != Errc::timeout)
    succeeds(met);
}

// ---- reads through views ----

void Shop::read_fields() {
  // In a file, so many answers from the cache let the next reads run without the lock.
  for (int i = 0; i < 34; ++i)
    if (const auto is_open = here_.set("flags").contains("open"); succeeds(is_open))
      expect(*is_open, "an element is missing");
  std::int64_t least = 0;
  for (int i = 0; i < 6; ++i) {
    least = std::max(least, returned_);
    const auto found = here_.map("own/fields").find(std::to_string(i % 3));
    if (!succeeds(found)) return;
    expect(number_of(*found) >= least, "a field is old, or from an aborted update");
    least = number_of(*found);
  }
  read_pair();
}

// Has a step in its middle, which a read through a view lacks.
void Shop::read_pair() {
  std::int64_t first = 0, last = 0;
  const std::int64_t least = returned_;
  const auto done = detail::read_repeatable(here_, [&](Reader& reader) {
    first = number_of(reader.map("own/fields").find("0"));
    step();
    last = number_of(reader.map("own/fields").find("2"));
  });
  if (succeeds(done)) expect(first == last && first >= least, "a view sees half an update, or an old one");
}

void Shop::read_text() {
  const std::int64_t least = returned_;
  if (const auto text = here_.text("own/text").str(); succeeds(text))
    expect(
        std::ssize(*text) >= least && std::ssize(*text) <= written_ && text->find('!') == std::string::npos,
        "a text is old, or from an update that hasn't ended");
}

void Shop::export_all() {
  const std::int64_t least = returned_;
  const auto json = here_.to_json();
  if (!succeeds(json)) return;
  const auto number_after = [&](const std::string& name) {
    return std::stoll(json->substr(json->find_first_of("-0123456789", json->find(name) + name.size())));
  };
  const std::int64_t number = number_after("\"own/count\"");
  expect(number >= least && number_after("\"69\"") == number, "an export has half an update, or an old one");
}

// ---- other handles ----

void Shop::watch() {
  const auto mirror = std::make_shared<std::map<std::string, std::int64_t>>();
  const auto begin = [&](Reader& reader) {
    const AppFunction function;
    reader.map("own/fields").for_each("", [&](std::string_view field, const Value& value) {
      return mirror->emplace(field, number_of(value)).second;
    });
  };
  const auto follow = [mirror](const EventBatch& batch) {
    for (const Event& event : batch.events)
      expect(std::exchange(mirror->at(event.element), number_of(event.after)) == number_of(event.before),
             "a watcher misses an event");
    expect(mirror->at("0") == mirror->at("69"), "a watcher sees half an update");
  };
  if (const auto watching = here_.read_and_watch("own/fields", begin, follow); succeeds(watching))
    virt::Scheduler::get().pass_time(20ms);
}

void Shop::add_gathered() {
  ++adding_;
  if (succeeds(hits_.add(1))) ++added_;
}

void Shop::read_gathered() {
  const std::int64_t least = added_;
  if (const auto total = hits_.total(); succeeds(total))
    expect(least <= *total && *total <= adding_, "a gathered total misses an add, or counts one twice");
}

void Shop::read_dropped() {
  const auto size = dropped_.set("items").size();
  expect(size ? *size == 0 || *size == 20 : size.error().code == Errc::closed, "a read sees half a drop");
}

// ---- calls on the replica itself ----

void Shop::back_up(Replica& replica, const std::string& path) const {
  const std::int64_t least = returned_, added = added_;
  succeeds(replica.backup_with(path, {.force = true}));
  auto copy = Replica::open({.path = path, .durability = Durability::relaxed});
  succeeds(copy);
  succeeds(copy->keyspace("shop").read([least](Reader& reader) {
    expect(check_side(reader, "own", fields) >= least, "a backup misses an update");
  }));
  expect(copy->keyspace("stats").counter("hits").total().value() >= added, "a backup misses an add");
}

void Shop::fill_and_drop(Replica& replica) {
  const std::lock_guard only_one(dropping_);
  succeeds(replica.keyspace("cart").update([](Update& tx) {
    const AppFunction function;
    for (int i = 0; i < 20; ++i) tx.set("items").insert(i);
  }));
  succeeds(replica.drop_keyspace("cart"));
}

void Shop::check_end(Replica& replica) const {
  succeeds(replica.keyspace("shop").read([&](Reader& reader) {
    expect(check_side(reader, "own", fields) == returned_, "an update is lost, or one that failed is there");
    expect(check_side(reader, "peer", peer_fields) >= arrived_, "a peer's change is lost");
  }));
  const Keyspace stats = replica.keyspace("stats");
  expect(GatheredCounter(stats, "hits").total() == added_, "an add is lost, or one that failed is there");
}

}  // namespace syncline::interleavings
