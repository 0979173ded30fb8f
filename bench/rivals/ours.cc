// Plays a script of workloads.py on Syncline, as rivals.rs does on the other libraries.
//
//   rivals_driver syncline|alone SCRIPT FOLDER
//
// `syncline` is a Replica in memory with default options. `alone` is the types outside a keyspace.
// It prints a line for each row, and writes all that it reads into FOLDER/reads.
#include <malloc.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "crdt/crdt.h"
#include "store/open/peer_link.h"
#include "store/store.h"

namespace syncline::bench {
namespace {

using namespace std::chrono_literals;

// script.py has the same order.
// clang-format off
enum class Op {
  open, close, link, cut, join, sync, save, load, start, stop, zero, memory, flush, change,
  count, add, remove, set, erase, put, edit, splice, insert, move,
  total, has, get, json, str, length, items, item, scan,
  watch, gather, durable, parallel,
};
// clang-format on
constexpr char end_of_field = '\x1f';
constexpr char end_of_step = '\x1e';

struct Step {
  Op op;
  std::size_t a;
  std::size_t b;
  std::string_view key;
  std::string_view text;
};
using Steps = std::span<const Step>;

std::size_t wire_bytes = 0;  // What all replicas have sent since the row began.

[[noreturn]] void give_up(const std::string& reason) {
  std::fprintf(stderr, "rivals_driver: %s\n", reason.c_str());
  std::_Exit(1);
}

template <class T>
T must(Result<T> result) {
  if (!result) give_up(to_string(result.error()));
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

std::string read_file(const std::string& path) {
  std::string bytes(std::filesystem::file_size(path), 0);
  std::ifstream(path).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  return bytes;
}

void add_line(std::string& out, std::string_view line) {
  out += line;
  out += '\n';
}

// Carries the frames between two replicas. They are in sync when the constructor returns.
class Connection {
 public:
  Connection(Replica& a, Replica& b, const SessionSetup& options)
      : a_(PeerLink::open(a, options, [this] { woken_[0] = true; })),
        b_(PeerLink::open(b, options, [this] { woken_[1] = true; })) {
    exchange();
    for (int round = 0; !a_->in_sync() || !b_->in_sync(); ++round) {
      if (round > 1'000) give_up("a sync doesn't end");
      if (round > 2) std::this_thread::sleep_for(10ms);
      PeerLink::of(*a_).tick_now();
      PeerLink::of(*b_).tick_now();
      run_timers();
      exchange();
    }
  }

  // Delivers the last change, and all that the sides answer.
  void push() {
    if (++pushes_ % 1'024 == 0) run_timers();
    exchange();
  }

 private:
  void run_timers() {
    a_->run();
    b_->run();
    woken_ = {true, true};
  }

  void exchange() {
    while (woken_[0] || woken_[1]) {
      carry(0, *a_, *b_);
      carry(1, *b_, *a_);
    }
  }

  void carry(std::size_t side, Replica::Link& from, Replica::Link& to) {
    for (bool has_more = std::exchange(woken_[side], false); has_more;) {
      const auto frame = from.send(has_more);
      if (!frame) return;
      wire_bytes += frame->size();
      bool has_answer = false;
      must(to.receive(*frame, has_answer));
      woken_[1 - side] = woken_[1 - side] || has_answer;
    }
  }

  std::array<bool, 2> woken_{true, true};
  std::size_t pushes_ = 0;
  std::unique_ptr<Replica::Link> a_;
  std::unique_ptr<Replica::Link> b_;
};

// A replica with one keyspace. It is in memory, unless it is loaded from a file.
class InKeyspace {
 public:
  explicit InKeyspace(const std::string& path = {}) : replica_(must(Replica::open({.path = path}))) {}

  void link(InKeyspace& other) {
    links_.push_back(std::make_shared<Connection>(replica_, other.replica_, SessionSetup{.relay = false}));
    other.links_.push_back(links_.back());
  }
  void cut() { links_.clear(); }
  void sync(InKeyspace& other) { const Connection once(replica_, other.replica_, {.pass_grace = 0ms}); }
  void join(InKeyspace& other) { sync(other); }

  std::size_t save(const std::string& path) {
    must(replica_.backup(path));
    const std::size_t size = std::filesystem::file_size(path);
    const InKeyspace first(path);  // The first opening gives a copy its identity, which isn't part of a load.
    return size;
  }

  void watch() {
    watch_ = space_.watch("", [](const EventBatch&) {});
  }
  // The first add is an ordinary update, and starts the replica's thread.
  void gather() { gathered_.emplace(space_, "c"); }

  void change(Steps steps) {
    if (gathered_) {
      for (std::size_t i = 0; i < steps.size(); ++i) must(gathered_->add(1));
      return must(gathered_->flush());
    }
    must(space_.update([steps](Update& tx) {
      for (const Step& step : steps) write(tx, step);
    }));
    for (const auto& each : links_) each->push();
  }

  void read(const Step& step, std::string& out) const {
    switch (step.op) {
      case Op::total:
        out += std::to_string(must(counter_.total()));
        break;
      case Op::has:
        out += must(set_.contains(step.key)) ? '1' : '0';
        break;
      case Op::get:
        if (const auto value = must(map_.find(step.key))) out += *value->text();
        break;
      case Op::json:
        out += must(space_.doc(step.key).json()).value();
        break;
      case Op::scan:
        scan(out);
        break;
      case Op::str:
        out += must(text_.str());
        break;
      case Op::length:
        out += std::to_string(must(text_.size()));
        break;
      case Op::items:
        for (const Value& value : must(list_.values())) out += *value.text();
        break;
      case Op::item:
        for (const ListItem& item : must(list_.items(step.b, 1))) out += *item.value.text();
        break;
      default:
        give_up("the script has a write outside a change");
    }
  }

 private:
  static void write(Update& tx, const Step& step) {
    switch (step.op) {
      case Op::count:
        tx.counter("c").add(1);
        break;
      case Op::add:
        tx.set("s").insert(step.key);
        break;
      case Op::remove:
        tx.set("s").erase(step.key);
        break;
      case Op::set:
        tx.map("m").set(step.key, step.text);
        break;
      case Op::erase:
        tx.map("m").erase(step.key);
        break;
      case Op::put:
        tx.doc(step.key).put(step.text);
        break;
      case Op::edit:
        tx.doc(step.key).at("/items").set(step.a);
        break;
      case Op::splice:
        tx.text("t").splice(step.a, step.b, step.text);
        break;
      case Op::insert:
        tx.list("l").insert(step.a, step.text);
        break;
      case Op::move:
        tx.list("l").move(step.a, step.b);
        break;
      default:
        give_up("the script has a change with a step that is no write");
    }
  }

  // A script fills either the map or the records.
  void scan(std::string& out) const {
    must(map_.for_each("", [&out](std::string_view, const Value& value) {
      add_line(out, *value.text());
      return true;
    }));
    must(space_.read([&out](Reader& reader) {
      for (auto& [key, record] : reader.docs({.prefix = "order"})) add_line(out, *record.json());
    }));
  }

  Replica replica_;
  Keyspace space_ = replica_.keyspace("k");
  CounterView counter_ = space_.counter("c");
  SetView set_ = space_.set("s");
  MapView map_ = space_.map("m");
  TextView text_ = space_.text("t");
  ListView list_ = space_.list("l");
  std::vector<std::shared_ptr<Connection>> links_;
  Subscription watch_;
  std::optional<GatheredCounter> gathered_;
};

using StringSet = OrSet<std::string>;
using StringMap = LwwMap<std::string>;

// The one type that a script uses, outside a keyspace. Peers get its deltas or its state as bytes.
template <class T>
class Alone {
 public:
  explicit Alone(const std::string& path = {}) {
    static std::mt19937_64 random;
    const std::array bits{random(), random()};
    static_assert(sizeof bits == sizeof actor_);
    std::memcpy(static_cast<void*>(&actor_), bits.data(), sizeof actor_);
    if (!path.empty()) state_ = must(T::from_bytes(read_file(path)));
  }

  void link(Alone& other) {
    links_.push_back(&other);
    other.links_.push_back(this);
  }
  void cut() { links_.clear(); }
  void sync(Alone& other) {
    const std::string ours = state_.to_bytes();
    const std::string theirs = other.state_.to_bytes();
    other.state_.merge(received(ours));
    state_.merge(received(theirs));
  }
  static void watch() { give_up("a type that is used alone has no watchers"); }
  static void gather() {}
  void join(Alone& other) { state_ = received(other.state_.to_bytes()); }

  std::size_t save(const std::string& path) {
    std::ofstream(path) << state_.to_bytes();
    return std::filesystem::file_size(path);
  }

  void change(Steps steps) {
    T delta = write(state_, steps.front());
    for (const Step& step : steps.subspan(1)) {
      if (links_.empty()) {
        (void)write(state_, step);
      } else {
        delta.merge(write(state_, step));
      }
    }
    if (links_.empty()) return;
    const std::string bytes = delta.to_bytes();
    for (Alone* peer : links_) peer->state_.merge(received(bytes));
  }

  void read(const Step& step, std::string& out) const { show(state_, step, out); }

 private:
  static T received(const std::string& bytes) {
    wire_bytes += bytes.size();
    return must(T::from_bytes(bytes));
  }

  PnCounter write(PnCounter& counter, const Step&) { return must(counter.add(actor_, 1)); }
  StringSet write(StringSet& set, const Step& step) {
    if (step.op == Op::add) return set.insert(actor_, std::string(step.key));
    return set.erase(actor_, std::string(step.key));
  }
  StringMap write(StringMap& map, const Step& step) {
    if (step.op == Op::set) return map.set(actor_, ++now_, step.key, std::string(step.text));
    return map.erase(actor_, step.key);
  }
  Text write(Text& text, const Step& step) { return must(text.splice(actor_, step.a, step.b, step.text)); }

  static void show(const PnCounter& counter, const Step&, std::string& out) {
    out += std::to_string(counter.total());
  }
  static void show(const StringSet& set, const Step& step, std::string& out) {
    out += set.contains(std::string(step.key)) ? '1' : '0';
  }
  static void show(const StringMap& map, const Step& step, std::string& out) {
    if (step.op == Op::get) {
      out += map.find(step.key).value_or("");
      return;
    }
    map.for_each("", [&out](std::string_view, const std::string& value) {
      add_line(out, value);
      return true;
    });
  }
  static void show(const Text& text, const Step& step, std::string& out) {
    out += step.op == Op::str ? text.str() : std::to_string(text.size());
  }

  T state_;
  ActorId actor_;
  std::uint64_t now_ = std::uint64_t{1'767'225'600'000} << 16;  // A timestamp of the usual length.
  std::vector<Alone*> links_;
};

long long nanoseconds(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * 1'000'000'000LL + time.tv_nsec;
}

long long allocated_bytes() {
  const auto info = mallinfo2();
  const std::size_t bytes = info.hblkhd + info.uordblks;
  return static_cast<long long>(bytes);
}

// Callgrind writes its counts at each call.
extern "C" [[gnu::noinline]] void row_boundary() { asm volatile(""); }

// Measures the rows, and prints a line for each. It allocates nothing, so it adds to no row of memory.
class Meter {
 public:
  void start() {
    wire_bytes = 0;
    moment_ = nanoseconds(CLOCK_MONOTONIC);
    used_ = nanoseconds(CLOCK_PROCESS_CPUTIME_ID);
    row_boundary();
  }
  // The last column is for `perf report --time`, after `perf record -k mono`.
  void stop(std::string_view row, bool is_elapsed) const {
    row_boundary();
    const long long used =
        is_elapsed ? nanoseconds(CLOCK_MONOTONIC) - moment_ : nanoseconds(CLOCK_PROCESS_CPUTIME_ID) - used_;
    std::printf("%.*s\t%lld\t%zu\t%.6f,%.6f\n", static_cast<int>(row.size()), row.data(), used, wire_bytes,
                static_cast<double>(moment_) / 1e9, static_cast<double>(nanoseconds(CLOCK_MONOTONIC)) / 1e9);
  }

  void zero_memory() { allocated_ = allocated_bytes(); }
  void print_memory(std::string_view row) const { print_size(row, allocated_bytes() - allocated_); }
  static void print_size(std::string_view row, long long bytes) {
    std::printf("%.*s\t%lld\n", static_cast<int>(row.size()), row.data(), bytes);
  }

 private:
  long long moment_ = 0;
  long long used_ = 0;
  long long allocated_ = 0;
};

template <class Library>
void read_in_two(const Library& replica, Steps steps, std::string& out) {
  const auto read = [&replica](Steps some, std::string& to) {
    for (const Step& step : some) {
      replica.read(step, to);
      to += end_of_step;
    }
  };
  std::string more;
  std::thread second([&] { read(steps.subspan(steps.size() / 2), more); });
  read(steps.first(steps.size() / 2), out);
  second.join();
  out += more;
}

template <class Library>
[[noreturn]] void play(Steps steps, const std::string& folder) {
  std::array<std::optional<Library>, 16> replicas;
  std::string out(8 << 20, 1);  // Touched now, so that reads pay no page faults for it.
  out.clear();
  std::ofstream reads(folder + "/reads");
  const std::string saved = folder + "/saved";
  Meter meter;
  for (std::size_t at = 0; at < steps.size();) {
    const Step& step = steps[at++];
    auto& replica = replicas[step.a];
    switch (step.op) {
      case Op::open:
        replica.emplace();
        break;
      case Op::close:
        replica.reset();
        break;
      case Op::link:
        replica->link(*replicas[step.b]);
        break;
      case Op::cut:
        for (auto& each : replicas)
          if (each) each->cut();
        break;
      case Op::join:
        replica.emplace().join(*replicas[step.b]);
        break;
      case Op::sync:
        replica->sync(*replicas[step.b]);
        break;
      case Op::save:
        Meter::print_size(step.key, static_cast<long long>(replica->save(saved)));
        break;
      case Op::load:
      case Op::durable:
        replica.emplace(saved);
        break;
      case Op::start:
        meter.start();
        break;
      case Op::stop:
        meter.stop(step.key, step.b > 0);
        break;
      case Op::zero:
        meter.zero_memory();
        break;
      case Op::memory:
        meter.print_memory(step.key);
        break;
      case Op::flush:
        reads << out << std::flush;
        out.clear();
        break;
      case Op::watch:
        replica->watch();
        break;
      case Op::gather:
        replica->gather();
        break;
      case Op::parallel:
        read_in_two(*replica, steps.subspan(at, step.b), out);
        at += step.b;
        break;
      case Op::change:
        replica->change(steps.subspan(at, step.b));
        at += step.b;
        break;
      default:
        replica->read(step, out);
        out += end_of_step;
    }
  }
  std::_Exit(0);  // Destroying the replicas would only take time.
}

// The steps point into `script`.
std::vector<Step> steps_of(std::string_view script) {
  const auto field = [&script](char end) {
    const std::string_view first = script.substr(0, script.find(end));
    script.remove_prefix(first.size() + 1);
    return first;
  };
  const auto number = [&field] {
    const std::string_view digits = field(end_of_field);
    std::size_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  };
  std::vector<Step> steps;
  steps.reserve(static_cast<std::size_t>(std::ranges::count(script, end_of_step)));
  while (!script.empty())
    steps.push_back({static_cast<Op>(number()), number(), number(), field(end_of_field), field(end_of_step)});
  return steps;
}

[[noreturn]] void play_file(std::string_view library, const std::string& path, const std::string& folder) {
  const std::string script = read_file(path);
  const std::vector<Step> steps = steps_of(script);
  if (library != "alone") play<InKeyspace>(steps, folder);
  const Op first_write = std::ranges::find(steps, Op::change, &Step::op)[1].op;
  if (first_write == Op::count) play<Alone<PnCounter>>(steps, folder);
  if (first_write == Op::add) play<Alone<StringSet>>(steps, folder);
  if (first_write == Op::set) play<Alone<StringMap>>(steps, folder);
  play<Alone<Text>>(steps, folder);
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  if (argc != 4) syncline::bench::give_up("the arguments are syncline|alone SCRIPT FOLDER");
  static std::array<char, 1'024> line;  // Otherwise the first row would allocate a buffer.
  std::setvbuf(stdout, line.data(), _IOLBF, line.size());
  syncline::bench::play_file(argv[1], argv[2], argv[3]);
}
