// Counts the instructions of reads and edits of each type, at one size and at ten times that.
//
//   costs_bench FOLDER [TYPE]
//   costs_bench FOLDER --large-map    counts a few calls on one large map instead, and checks their limits
//   costs_bench FOLDER --small-edits  does so for a counter's adds, gathered and to a peer
//
// Runs itself under Valgrind's Callgrind. Prints each count in six settings, and then the calls whose cost
// grows without need: more than twofold, or twentyfold if the call concerns the whole object.
#include <unistd.h>

#include <filesystem>
#include <map>
#include <thread>
#include <utility>

#include "bench/costs/counting.h"
#include "bench/costs/large_map.h"
#include "bench/costs/small_edits.h"
#include "bench/costs/subjects.h"
#include "bench/links.h"
#include "store/replica.h"

namespace syncline::bench {
namespace {

// Among others, the number of objects grows, and their size stays. With writers, their number grows, and
// each has made the first edit of the type, one after the other.
enum class Setting { watched, in_file, during_commit, among_others, writers, writers_in_commit };
const std::map<Setting, std::string_view> setting_names = {{Setting::watched, "with a watcher"},
                                                           {Setting::in_file, "in a file"},
                                                           {Setting::during_commit, "during a commit"},
                                                           {Setting::among_others, "among others"},
                                                           {Setting::writers, "by writers"},
                                                           {Setting::writers_in_commit, "writers, commit"}};

constexpr std::size_t small_size = 200;
constexpr std::size_t fixed_size = 40;  // If something else grows.
constexpr std::size_t parts_for_a_writer = 10;
constexpr std::size_t counted_calls = 8;

std::function<void()> during_next_sync;

bool has_writers(Setting setting) {
  return setting == Setting::writers || setting == Setting::writers_in_commit;
}
bool is_in_commit(Setting setting) {
  return setting == Setting::during_commit || setting == Setting::writers_in_commit;
}

// The objects of one type in one setting.
class Scene {
 public:
  Scene(const Subject& subject, Setting setting, std::size_t size)
      : subject_(subject),
        setting_(setting),
        objects_(setting == Setting::among_others ? size : 1),
        parts_(objects_ == 1 && !has_writers(setting) ? size : fixed_size),
        replica_(open(setting)) {
    for (std::size_t object = 0; object < objects_; ++object)
      update([&](Update& tx) {
        for (std::size_t i = 0; i < parts_; ++i) subject.grow(tx, std::to_string(object), i);
      });
    if (has_writers(setting)) add_writers(size / parts_for_a_writer);
    if (setting == Setting::watched) watch_ = keyspace_.watch("", [](const EventBatch&) {});
  }

  // Returns the mean of some calls. Others come first, which may build indexes and fill caches.
  template <class Target>
  double cost_of(const CountedCall<Target>& call) {
    const bool is_cached = std::is_same_v<Target, Reader> && setting_ == Setting::in_file;
    const std::size_t uncounted = is_cached && call.touches == Touches::part ? 2 * counted_calls : 2;
    for (std::size_t nth = 0; nth < uncounted + counted_calls; ++nth) {
      if (nth == uncounted) CALLGRIND_ZERO_STATS;
      run(call, std::to_string(calls_++ % objects_),
          2 + (is_cached ? nth % counted_calls : nth) * parts_ / 24);
    }
    return take_count() / counted_calls;
  }

 private:
  Replica open(Setting setting) const {
    static int files = 0;
    ReplicaOptions options;
    if (setting == Setting::in_file || is_in_commit(setting)) options.path = fmt::format("{}.db", ++files);
    options.host_runs = true;
    options.clock = [this] { return clock_.now(); };
    auto replica = Replica::open(std::move(options));
    require(replica.has_value(), "the replica opens");
    return std::move(*replica);
  }

  void add_writers(std::size_t writers) {
    for (std::size_t i = 0; i < writers; ++i) {
      Replica writer = open(Setting::writers);
      Keyspace theirs = writer.keyspace("costs");
      LinkPair links(replica_, writer, clock_);
      links.sync();
      const auto written = theirs.update([&](Update& tx) {
        subject_.edits.front().run(tx, "0", i % (parts_ / 2));
        tx.counter("commits").add(1);
      });
      require(written.has_value(), "no writer fails");
      links.sync();
    }
  }

  void update(absl::FunctionRef<void(Update&)> write) {
    if (const auto done = keyspace_.update(write); !done)
      require(false, "no update fails: " + done.error().detail);
  }
  void run(const CountedCall<Update>& edit, const std::string& key, std::size_t i) {
    count([&] { update([&](Update& tx) { edit.run(tx, key, i); }); });
  }
  void run(const CountedCall<Reader>& read, const std::string& key, std::size_t i) {
    const auto counted_read = [&] {
      count([&] {
        require(keyspace_.read([&](Reader& reader) { read.run(reader, key, i); }).has_value(),
                "no read fails");
      });
    };
    if (!is_in_commit(setting_)) return counted_read();
    during_next_sync = counted_read;
    update([&](Update& tx) {
      subject_.edits.front().run(tx, key, i);
      tx.counter("commits").add(1);  // The edit may change nothing.
    });
    require(!during_next_sync, "each commit syncs");
  }

  const Subject& subject_;
  Setting setting_;
  std::size_t objects_;
  std::size_t parts_;
  std::size_t calls_ = 0;
  ManualClock clock_;
  Replica replica_;
  Keyspace keyspace_ = replica_.keyspace("costs");
  Subscription watch_;
};

// Prints a line for each call. Returns the lines of those that grow without need.
std::string compare_sizes(const Subject& subject, Setting setting) {
  Scene small(subject, setting, small_size), large(subject, setting, 10 * small_size);
  std::string growing;
  const auto compare = [&](const auto& call, Touches touches) {
    const double few = small.cost_of(call), many = large.cost_of(call);
    const std::string line =
        fmt::format("{:<40} {:<16} {:>9.0f} {:>9.0f} {:>5.1f}\n", subject.name + ": " + call.name,
                    setting_names.at(setting), few, many, many / few);
    fmt::print("{}", line);
    if (has_writers(setting) && subject.writers == Touches::whole) touches = Touches::whole;
    if (many > few * (touches == Touches::whole && setting != Setting::among_others ? 20 : 2))
      growing += line;
  };
  CALLGRIND_START_INSTRUMENTATION;
  for (const auto& read : subject.reads) compare(read, read.touches);
  if (!is_in_commit(setting))  // An edit waits for the commit.
    for (const auto& edit : subject.edits)
      compare(edit, setting == Setting::watched ? subject.event : edit.touches);
  CALLGRIND_STOP_INSTRUMENTATION;
  return growing;
}

int count_all(std::string_view type) {
  fmt::print("{:<57} {:>9} {:>9} ratio\n", "instructions at the size", small_size, 10 * small_size);
  fmt::print("{:<57} {:>9} {:>9}\n", "or with so many writers", small_size / parts_for_a_writer,
             10 * small_size / parts_for_a_writer);
  std::string growing;
  for (const Subject& subject : all_subjects())
    for (const auto& [setting, name] : setting_names)
      if (type.empty() || type == subject.name) growing += compare_sizes(subject, setting);
  fmt::print("\nCosts that grow without need:\n{}", growing.empty() ? "none\n" : growing);
  return growing.empty() ? 0 : 1;
}

}  // namespace
}  // namespace syncline::bench

// These replace the C library's. A commit has released the lock when it calls them.
extern "C" [[gnu::visibility("default")]] int fsync(int /*file*/) {
  if (auto read = std::exchange(syncline::bench::during_next_sync, {})) std::thread(read).join();
  return 0;
}
extern "C" [[gnu::visibility("default")]] int fdatasync(int file) { return fsync(file); }

int main(int argc, char** argv) {
  using namespace syncline::bench;
  require(argc == 2 || argc == 3, "the arguments are a folder, and perhaps a type or an option");
  const auto folder = std::filesystem::absolute(argv[1]) / "costs_bench.tmp";
  if (RUNNING_ON_VALGRIND == 0) {
    std::filesystem::remove_all(folder);
    std::filesystem::create_directories(folder);
    const std::string output = "--callgrind-out-file=" + (folder / "counts").string();
    execlp("valgrind", "valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
           output.c_str(), argv[0], argv[1], argv[2], nullptr);
    require(false, "Valgrind is installed");
  }
  std::filesystem::current_path(folder);
  const std::string_view choice = argc == 3 ? argv[2] : "";
  if (choice == "--large-map") return count_large_map() ? 0 : 1;
  if (choice == "--small-edits") return count_small_edits() ? 0 : 1;
  return count_all(choice);
}
