// How a store distinguishes a crash from a copy or a restore. Tests each fact separately, and then searches
// through what people and crashes do to the files.
#include "store/disk/file/continuation.h"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sync/state/digest.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

constexpr std::uint64_t start = 77;

// Returns the files of a run that ended in state 5.
ContinuationFacts after_a_run() {
  const FileStamp first{1, 2, 3'000'001, 7};
  const FileStamp second{1, 4, 3'000'002, 8};
  return {ContinuationNote{9, start, 5, 5, 1, second}, {first, second}};
}

TEST(OnlyContinuation, IsAStoreWhoseFilesAreAsTheyWere_R_ID_1) {
  EXPECT_TRUE(is_only_continuation(after_a_run(), start, 5));
}

TEST(OnlyContinuation, IsAStoreThatDiedInACommitWhetherItWasWrittenOrNot_R_ID_1) {
  auto facts = after_a_run();
  facts.note->next = 6;
  EXPECT_TRUE(is_only_continuation(facts, start, 5));
  EXPECT_TRUE(is_only_continuation(facts, start, 6));
  EXPECT_FALSE(is_only_continuation(facts, start, 7));
}

TEST(OnlyContinuation, IsDeniedIfAnyFactDiffers_R_ID_2) {
  EXPECT_FALSE(is_only_continuation(after_a_run(), start, 4)) << "an older state";
  EXPECT_FALSE(is_only_continuation(after_a_run(), start + 1, 5)) << "the machine was restarted";
  const auto denied = [](auto change) {
    auto facts = after_a_run();
    change(facts);
    return !is_only_continuation(facts, start, 5);
  };
  EXPECT_TRUE(denied([](auto& facts) { facts.stamps[1]->changed += 1; })) << "the file was copied later";
  EXPECT_TRUE(denied([](auto& facts) { facts.stamps[1]->changed -= 1; })) << "the clock was set back";
  EXPECT_TRUE(denied([](auto& facts) { facts.stamps[1]->touched += 1; })) << "there was a later note";
  EXPECT_TRUE(denied([](auto& facts) { facts.stamps[1]->inode += 1; }));
  EXPECT_TRUE(denied([](auto& facts) { facts.stamps[1]->file_system += 1; }));
  EXPECT_TRUE(denied([](auto& facts) { facts.stamps[1].reset(); }));
  EXPECT_TRUE(denied([](auto& facts) { facts.note.reset(); }));
  EXPECT_TRUE(denied([](auto& facts) { facts.note->relies_on = 0; }));
  EXPECT_TRUE(denied([](auto& facts) { facts.note->relies_on = 2; }));
}

// FAT counts in steps of two seconds, so two changes can have the same time.
TEST(OnlyContinuation, IsDeniedOnFileSystemsWithCoarseTimes_R_ID_2) {
  auto facts = after_a_run();
  facts.stamps[1]->changed = facts.note->stamp.changed = 2'000'000'000;
  EXPECT_FALSE(is_only_continuation(facts, start, 5));
}

TEST(ContinuationNote, IsReadAsItWasWrittenOrNotAtAll) {
  const ContinuationNote note{1, 2, 3, ~std::uint64_t{0}, 1, {4, 5, -6, 7}};
  const std::string line = note.to_line();
  EXPECT_EQ(ContinuationNote::from_text(line), note);
  EXPECT_EQ(ContinuationNote::from_text(line + "open by process 1 on till"), note);
  EXPECT_EQ(ContinuationNote::from_text(line.substr(0, line.size() - 1)), std::nullopt);
  for (std::size_t i = 0; i + 1 < line.size(); ++i) {
    if (line[i] == ' ') continue;
    std::string damaged = line;
    damaged[i] = damaged[i] == '7' ? '8' : '7';
    EXPECT_EQ(ContinuationNote::from_text(damaged), std::nullopt) << i;
  }
}

// ---- side files that can't be written ----

struct Disk {
  std::string note;
  std::array<FileStamp, 2> stamps = {FileStamp{1, 1, 1, 1}, FileStamp{1, 2, 1, 1}};
  bool takes_notes = true;
  bool takes_touches = true;
};

class SidesOn final : public SideFiles {
 public:
  explicit SidesOn(Disk& disk) : disk_(disk) {}
  std::string read_note() override { return disk_.note; }
  bool write_note(std::string_view line) override {
    if (disk_.takes_notes) disk_.note = line;
    return disk_.takes_notes;
  }
  std::optional<FileStamp> stamp(std::size_t which) override { return disk_.stamps[which]; }
  bool touch(std::size_t which, std::uint64_t number) override {
    if (disk_.takes_touches) disk_.stamps[which].touched = static_cast<std::int64_t>(number);
    return disk_.takes_touches;
  }

 private:
  Disk& disk_;
};

TEST(Continuation, IsGivenUpForThisRunIfANoteCantBeWritten_R_ID_1) {
  Disk disk;
  Continuation first(std::make_unique<SidesOn>(disk), start);
  ASSERT_TRUE(first.begin(5));
  EXPECT_TRUE(Continuation(std::make_unique<SidesOn>(disk), start).is_proven(5));
  disk.takes_notes = false;
  EXPECT_TRUE(first.announce(6)) << "commits go on";
  disk.takes_notes = true;
  EXPECT_TRUE(first.confirm(6));
  for (const std::uint64_t state : {5U, 6U})
    EXPECT_FALSE(Continuation(std::make_unique<SidesOn>(disk), start).is_proven(state));
}

TEST(Continuation, RefusesACommitIfTheOldProofCantBeTakenBack_R_ID_2) {
  Disk disk;
  Continuation first(std::make_unique<SidesOn>(disk), start);
  ASSERT_TRUE(first.begin(5));
  disk.takes_notes = disk.takes_touches = false;
  const auto announced = first.announce(6);
  ASSERT_FALSE(announced);
  EXPECT_EQ(announced.error().code, Errc::storage);
}

// ---- the search ----

// A mistake in the proof. The search must find each of them.
enum class Broken { nothing, change_times, touching, confirming };

// The files of a store, and the process that has it open.
struct Head {
  int writer = 0;  // No writer yet.
  int counter = 0;
  int change = 0;  // Different after each change. Stands for the digests.
  std::uint64_t hash(int keyspace) const {
    const std::array<int, 4> all{keyspace, writer, counter, change};
    return hash_bytes({reinterpret_cast<const char*>(all.data()), sizeof all}, 0);
  }
};
using Content = std::array<Head, 2>;
struct Log {
  std::array<std::optional<Head>, 2> heads;
  bool folded = true;
};
struct Times {
  std::int64_t changed = 1;
  std::int64_t touched = 0;
};
struct Process {
  Continuation continuation;
  Content heads;
};
struct Place {
  Content database;
  Log log;
  std::string note;
  std::array<Times, 2> stamps;
  std::unique_ptr<Process> process;
  std::set<int> ids;  // Ids under which changes left this place.

  Content content() const {
    Content all = database;
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = log.heads[i].value_or(all[i]);
    return all;
  }
};

// One machine with a store in a folder, a backup of its files, and perhaps a copy of the folder that is in
// use, too. The store has two keyspaces, a database file, and a write-ahead log.
class World {
 public:
  explicit World(Broken broken) : broken_(broken) {}

  enum Op : int {
    // Commits to the first keyspace and syncs it. Starts the process if needed.
    commit_first,
    commit_second,     // Commits to the second keyspace.
    fold,              // Moves the log into the database file.
    kill_before_1,     // Kills the process during a commit, before its first write to the disk,
    kill_before_2,     // before its second one, and so on. Starting the process counts, too.
    kill_before_3,     //
    kill_before_4,     //
    kill_before_6,     //
    back_up,           // Copies all files.
    commit_elsewhere,  // Opens the copy in another folder and writes to it.
    put_back,          // Copies some files back in place; see put_back_files.
  };
  // Sets of files. 1 is the database, 2 the log, 4 the note, and 8 and 16 are the stamps.
  static constexpr std::array<int, 18> put_back_files = {1,  2,  3,  4,  5,  6,  7,  8,  16,
                                                         12, 20, 15, 23, 24, 28, 29, 30, 31};
  static constexpr int all_files = 31;
  static constexpr int ops = put_back + static_cast<int>(put_back_files.size());

  // Returns false if the step changes nothing.
  bool step(int op) {
    switch (op) {
      case commit_first:
      case commit_second:
        commit(here_, op == commit_first ? 0 : 1);
        return true;
      case fold:
        if (!here_.process || here_.log.folded) return false;
        here_.database = here_.content();
        here_.log.folded = true;
        return true;
      case kill_before_1:
      case kill_before_2:
      case kill_before_3:
      case kill_before_4:
      case kill_before_6:
        return commit_killed(op == kill_before_6 ? 5 : op - kill_before_1);
      case back_up:
        if (backup_) return false;
        copy(here_, backup_.emplace(), all_files);
        return true;
      case commit_elsewhere:
        if (!backup_) return false;
        if (!elsewhere_) copy(*backup_, elsewhere_.emplace(), all_files);
        commit(*elsewhere_, 0);
        return true;
      default:
        if (!backup_) return false;
        copy(*backup_, here_, put_back_files[static_cast<std::size_t>(op - put_back)]);
        ++put_back_;
        return true;
    }
  }

  // Returns whether peers have seen two changes with the same dot.
  bool reused() const { return reused_; }
  // Returns under how many ids changes left the first folder.
  std::size_t ids_here() const { return here_.ids.size(); }
  int times_put_back() const { return put_back_; }

 private:
  static constexpr int never = 1'000'000;
  // Inode numbers never change, as if each new file got the number of the old one.
  class Sides final : public SideFiles {
   public:
    Sides(World& world, Place& place) : world_(world), place_(place) {}
    std::string read_note() override { return place_.note; }
    bool write_note(std::string_view line) override {
      if (world_.writes()) place_.note = line;
      return true;
    }
    std::optional<FileStamp> stamp(std::size_t which) override {
      return FileStamp{1, which, place_.stamps[which].changed, place_.stamps[which].touched};
    }
    bool touch(std::size_t which, std::uint64_t number) override {
      if (world_.writes() && world_.broken_ != Broken::touching)
        place_.stamps[which] = {world_.tick(), static_cast<std::int64_t>(number)};
      return true;
    }

   private:
    World& world_;
    Place& place_;
  };

  // Counts a write to the disk. Returns false if the process was killed before it.
  bool writes() { return --writes_left_ >= 0; }
  std::int64_t tick() { return broken_ == Broken::change_times ? 1 : ++now_; }
  static std::uint64_t state_of(const Content& heads) { return heads[0].hash(0) + heads[1].hash(1); }

  // Copies keep the time that the store has set, like `cp -p`.
  void copy(const Place& from, Place& to, int files) {
    if ((files & 1) != 0) to.database = from.database;
    if ((files & 2) != 0) to.log = from.log;
    if ((files & 4) != 0) to.note = from.note;
    for (std::size_t i = 0; i < 2; ++i)
      if ((files & (8 << i)) != 0) to.stamps[i] = {tick(), from.stamps[i].touched};
  }

  void open(Place& place) {
    place.process = std::make_unique<Process>(
        Process{Continuation(std::make_unique<Sides>(*this, place), start), place.content()});
    Process& process = *place.process;
    if (!process.continuation.is_proven(state_of(process.heads))) {
      for (Head& head : process.heads) head.writer = 0;
      if (writes()) place.log = {{process.heads[0], process.heads[1]}, false};
    }
    ASSERT_TRUE(process.continuation.begin(state_of(process.heads)));
  }

  void commit(Place& place, std::size_t keyspace) {
    if (!place.process) open(place);
    Process& process = *place.process;
    Head& head = process.heads[keyspace];
    if (head.writer == 0) head = {++ids_, 0, 0};
    ++head.counter;
    head.change = ++changes_;
    ASSERT_TRUE(process.continuation.announce(state_of(process.heads)));
    if (writes()) {
      if (place.log.folded) place.log = {};
      place.log.folded = false;
      place.log.heads[keyspace] = head;
    }
    if (broken_ != Broken::confirming) {
      ASSERT_TRUE(process.continuation.confirm(state_of(process.heads)));
    }
    if (writes_left_ < 0) return;
    place.ids.insert(head.writer);
    const auto [seen, fresh] = seen_.try_emplace(std::pair(head.writer, head.counter), head.change);
    reused_ = reused_ || seen->second != head.change;
  }

  // Returns false if the commit was complete before the process could be killed.
  bool commit_killed(int writes) {
    writes_left_ = writes;
    commit(here_, 0);
    here_.process.reset();
    return std::exchange(writes_left_, never) < 0;
  }

  Broken broken_;
  Place here_;
  std::optional<Place> backup_, elsewhere_;
  std::map<std::pair<int, int>, int> seen_;  // The change of each dot.
  int writes_left_ = never;
  std::int64_t now_ = 1;
  int ids_ = 0;
  int changes_ = 0;
  int put_back_ = 0;
  bool reused_ = false;
};

// Tries all sequences of steps, the shortest first.
class Search {
 public:
  explicit Search(Broken broken) : broken_(broken) {}

  // Returns the first sequence of at most `depth` steps that uses a dot twice or draws an id without need.
  std::string run(int depth) {
    for (int length = 1; length <= depth; ++length)
      if (extend(length)) return text();
    return "none";
  }
  std::uint64_t traces() const { return traces_; }

 private:
  bool extend(int left) {
    for (int op = 0; op < World::ops; ++op) {
      trace_.push_back(op);
      World world(broken_);
      bool sensible = true;
      for (const int each : trace_) sensible = sensible && world.step(each);
      sensible = sensible && world.times_put_back() <= 1;
      if (sensible && left == 1) {
        ++traces_;
        const bool needless =
            broken_ == Broken::nothing && world.times_put_back() == 0 && world.ids_here() > 2;
        if (world.reused() || needless) return true;
      }
      if (sensible && left > 1 && extend(left - 1)) return true;
      trace_.pop_back();
    }
    return false;
  }
  std::string text() const {
    static const std::array<const char*, World::put_back> names = {
        "commit", "commit second", "fold",   "kill 1",  "kill 2",
        "kill 3", "kill 4",        "kill 6", "back up", "commit elsewhere"};
    std::string text;
    for (const int op : trace_) {
      text += text.empty() ? "" : ", ";
      if (op < World::put_back) {
        text += names[static_cast<std::size_t>(op)];
      } else {
        text += "put back " +
                std::to_string(World::put_back_files[static_cast<std::size_t>(op - World::put_back)]);
      }
    }
    return text;
  }

  Broken broken_;
  std::vector<int> trace_;
  std::uint64_t traces_ = 0;
};

TEST(ContinuationSearch, NoDotIsUsedTwiceAndNoIdIsDrawnWithoutNeed_R_ID_1) {
  Search search(Broken::nothing);
  const int depth = test_scale() == Scale::small ? 4 : test_scale() == Scale::full ? 5 : 7;
  EXPECT_EQ(search.run(depth), "none");
  EXPECT_GT(search.traces(), 5'000U);
}

// The log and the note of a backup match. Only the stamp shows that they are old.
TEST(ContinuationSearch, ALogAndANoteThatArePutBackProveNothing_R_ID_2) {
  World world(Broken::nothing);
  for (const int op : {World::commit_first, World::back_up, World::commit_first, World::kill_before_1})
    ASSERT_TRUE(world.step(op));
  ASSERT_TRUE(world.step(World::put_back + 5));  // Files 2 and 4.
  ASSERT_TRUE(world.step(World::commit_first));
  EXPECT_FALSE(world.reused());
  EXPECT_EQ(world.ids_here(), 2U);
}

// The store is copied. Then both the store and the copy are written.
TEST(ContinuationSearch, FindsTheCopyThatGoesOnIfChangeTimesAreIgnored) {
  EXPECT_EQ(Search(Broken::change_times).run(5), "commit, back up, commit, commit elsewhere");
}

TEST(ContinuationSearch, FindsTheOldFilesThatGoOnIfStampsArentTouched) {
  EXPECT_EQ(Search(Broken::touching).run(6), "commit, back up, commit, kill 1, put back 6, commit");
}

TEST(ContinuationSearch, FindsTheOldFilesThatGoOnIfCommitsArentConfirmed) {
  EXPECT_EQ(Search(Broken::confirming).run(6), "commit, back up, commit, kill 1, put back 6, commit");
}

}  // namespace
}  // namespace syncline
