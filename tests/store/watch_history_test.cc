// Random changes of all types: their events must add up to what is read.
#include <filesystem>
#include <set>

#include "crdt/reading.h"
#include "store/disk/leaf_group.h"
#include "tests/store/watch_fixture.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

// The values of a keyspace, by the path of their object and their element.
using Places = std::map<std::pair<std::string, std::string>, Value>;

std::string path_of(const std::string& key, Type type, const std::vector<std::string>& path) {
  std::string all = key + type_name(type);
  for (const std::string& name : path) all += "/" + name;
  return all;
}

// Follows the contents of a keyspace through events alone. Each event must start with the value at which the
// last one ended. Only replayed ones don't say with what they start.
class Mirror {
 public:
  Mirror() = default;
  explicit Mirror(Places places) : places_(std::move(places)) {}

  void take(const EventBatch& batch) {
    EXPECT_FALSE(batch.events.empty());
    for (const Event& event : batch.events) {
      const std::pair place(path_of(event.key, event.type, event.path), event.element);
      const auto known = places_.find(place);
      if (batch.replayed) {
        EXPECT_FALSE(event.before);
      } else {
        EXPECT_EQ(event.before, known == places_.end() ? std::nullopt : std::optional(known->second))
            << place.first;
        EXPECT_NE(event.before, event.after) << place.first;
      }
      if (event.after) {
        places_[place] = *event.after;
      } else if (event.element.empty()) {  // Nothing is left of the object.
        std::erase_if(places_, [&](const auto& each) { return each.first.first == place.first; });
      } else {
        places_.erase(place);
      }
    }
  }
  // Returns everything that exists.
  const Places& there() const { return places_; }

 private:
  Places places_;
};

// Reads an object and everything under it.
void read_object(Reader& reader, Place place, Type type, const std::string& key,
                 const std::vector<std::string>& path, Places& out) {
  const std::string object = path_of(key, type, path);
  if (shape_of(type) == Shape::scalar) {
    if (const auto value = scalar_reading(reader, place, type)) out[{object, {}}] = *value;
  } else if (shape_of(type) != Shape::children) {
    for_each_shown(reader, place, type, [&](std::string_view element, const Value& value) {
      out[{object, shape_of(type) == Shape::fields ? std::string(element) : value.to_bytes()}] = value;
      return true;
    });
  } else {
    std::vector<std::pair<std::string, Type>> children;
    for_each_child(reader, place, type, {}, [&](std::string_view name, Type child) {
      children.emplace_back(name, child);
      return true;
    });
    for (const auto& [name, child] : children) {
      out[{object, name}] = Value(true);
      std::vector<std::string> below = path;
      below.push_back(name);
      const std::string child_place = child_path(place, type, name);
      read_object(reader, Place::at(child_place), child, key, below, out);
    }
  }
}

Places read_all(Reader& reader) {
  Places all;
  for_each_group(reader, {}, [&](const LeafGroup& group) {
    const std::string place = Place(group.key).path();
    read_object(reader, Place::at(place), group.type, group.key, {}, all);
    return true;
  });
  return all;
}

// Writes to types that don't nest, each under its own key.
void write_plain(Update& tx, Random& random) {
  const auto number = static_cast<std::int64_t>(random.below(3));
  switch (random.below(10)) {
    case 0:
      tx.at<LwwRegister<Value>>("lww").set(number);
      break;
    case 1:
      tx.at<MvRegister<Value>>("mv").set(number);
      break;
    case 2:
      tx.at<MaxRegister<Value>>("max").set(number);
      break;
    case 3:
      tx.at<MinRegister<Value>>("min").set(number);
      break;
    case 4:
      if (random.chance(1, 2)) {
        tx.at<DwFlag>("dw").enable();
      } else {
        tx.at<DwFlag>("dw").disable();
      }
      break;
    case 5:
      tx.at<GMap>("g").at<GSet<Value>>("set").insert(number);
      break;
    case 6:
      tx.at<RwSet<Value>>("rw").insert(number);
      break;
    case 7:
      tx.at<RwSet<Value>>("rw").erase(number);
      break;
    case 8:
      tx.at<BoundedCounter>("bounded").add(number + 1);
      break;
    default:
      tx.at<GCounter>("g counter").add(number);
  }
}

void write_one(Update& tx, Random& random) {
  if (random.chance(1, 3)) return write_plain(tx, random);
  const std::string key = "m" + std::to_string(random.below(2));  // Must outlive its writer.
  auto map = tx.at<OrMap>(key);
  const std::string name(1, static_cast<char>('a' + random.below(2)));
  const auto number = static_cast<std::int64_t>(random.below(3));
  switch (random.below(8)) {
    case 0:
      map.at<PnCounter>(name).add(number);
      break;
    case 1:
      map.at<OrSet<Value>>(name).insert(number);
      break;
    case 2:
      map.at<OrSet<Value>>(name).erase(number);
      break;
    case 3:
      map.at<OrMap>(name).at<MvRegister<Value>>("deep").set(number);
      break;
    case 4:
      map.erase(name);
      break;
    case 5:
      tx.map("f").set(name, number);
      break;
    case 6:
      map.at<EwFlag>(name).enable();
      break;
    default:
      tx.erase(random.chance(1, 2) ? "m0" : "f");
  }
}

void write_something(Keyspace& keyspace, Random& random) {
  must(keyspace.update([&](Update& tx) {
    tx.leaves().allow_several_types();
    for (std::size_t i = random.below(3) + 1; i > 0; --i) write_one(tx, random);
  }));
}

// Syncs by changes, with several in a frame, and by passes. A watcher of every step must know the same as a
// watcher of the final result.
TEST_F(WatchTest, EventsAddUpToWhatIsRead) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Random random(seed);
    Replica left = open_replica(clock, 10 * seed + 3);
    Replica right = open_replica(clock, 10 * seed + 4);
    Keyspace one = left.keyspace("shop");
    Keyspace two = right.keyspace("shop");
    Mirror mirror;
    const auto sub = one.watch("", [&](const EventBatch& batch) { mirror.take(batch); });
    for (int meeting = 0; meeting < 5; ++meeting) {
      // The other side fetches these.
      for (std::size_t i = random.below(4); i > 0; --i) write_something(two, random);
      Wire wire(clock, left, right);
      ASSERT_TRUE(wire.sync());
      for (std::size_t i = random.below(6); i > 0; --i)
        write_something(random.chance(1, 3) ? one : two, random);
      ASSERT_TRUE(wire.sync());
    }
    Replica late = open_replica(clock, 10 * seed + 5);
    Mirror outcome;
    Keyspace lates = late.keyspace("shop");
    const auto all = lates.watch("", [&](const EventBatch& batch) { outcome.take(batch); });
    Wire wire(clock, left, late);
    ASSERT_TRUE(wire.sync());
    EXPECT_EQ(mirror.there(), outcome.there()) << "seed " << seed;
    if (HasFailure()) return;
  }
}

// A watcher of a replica in a file, which now and then stops and then goes on from a version that it saw.
class Resuming {
 public:
  explicit Resuming(Keyspace keyspace) : keyspace_(std::move(keyspace)) { go_on(0); }

  void stop() { watch_.reset(); }
  // Watches again from the given one of the versions that it saw, as if it had handled nothing since.
  void go_on(std::size_t at) {
    Mirror mirror = seen_.empty() ? Mirror() : seen_[at].second;
    const Version since = seen_.empty() ? Version() : seen_[at].first;
    seen_ = {{since, mirror}};
    auto watch = keyspace_.watch("", since, [this](const EventBatch& batch) {
      replayed += batch.replayed ? 1 : 0;
      Mirror next = seen_.back().second;
      next.take(batch);
      seen_.emplace_back(batch.version, std::move(next));
    });
    if (watch) {
      watch_ = std::move(*watch);
      return;
    }
    // A pass can bring removals of which the log doesn't know the place.
    EXPECT_EQ(watch.error().code, Errc::version_too_old);
    ++too_old;
    Places places;
    Version now;
    watch_ = must(keyspace_.read_and_watch(
        "", [&](Reader& reader) { places = read_all(reader), now = reader.version(); },
        [this](const EventBatch& batch) {
          Mirror next = seen_.back().second;
          next.take(batch);
          seen_.emplace_back(batch.version, std::move(next));
        }));
    seen_ = {{now, Mirror(std::move(places))}};
  }
  void reopen(Keyspace keyspace) { keyspace_ = std::move(keyspace); }

  std::size_t versions() const { return seen_.size(); }
  const Places& there() const { return seen_.back().second.there(); }
  Places read() {
    Places all;
    must(keyspace_.read([&](Reader& reader) { all = read_all(reader); }));
    return all;
  }

  int replayed = 0;
  int too_old = 0;

 private:
  Keyspace keyspace_;
  std::vector<std::pair<Version, Mirror>> seen_;  // What it knew at each version.
  Subscription watch_;
};

TEST_F(WatchTest, AWatcherThatGoesOnMissesNothingAndGetsNothingTwice) {
  int replayed = 0;
  int too_old = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Random random(seed);
    const Folder folder;
    const auto open = [&](std::uint64_t run) {
      ReplicaOptions options;
      options.path = folder / "watched.db";
      options.durability = Durability::relaxed;
      return std::make_unique<Replica>(open_replica(clock, 1'000 * seed + run, std::move(options)));
    };
    auto watched = open(0);
    Replica others[] = {open_replica(clock, 1'000 * seed + 500), open_replica(clock, 1'000 * seed + 600)};
    Resuming watcher(watched->keyspace("shop"));
    for (std::uint64_t step = 1; step <= 40; ++step) {
      Replica& other = others[random.below(2)];
      switch (random.below(8)) {
        case 0:
          watcher.stop();
          break;
        case 1:
          watcher.stop();
          watcher.go_on(random.below(watcher.versions()));
          break;
        case 2: {
          watcher.stop();
          watched.reset();
          watched = open(step);
          watcher.reopen(watched->keyspace("shop"));
          break;
        }
        case 3:
          ASSERT_TRUE(Wire(clock, *watched, other).sync());
          break;
        default:
          Keyspace keyspace = (random.chance(1, 2) ? *watched : other).keyspace("shop");
          write_something(keyspace, random);
      }
    }
    watcher.stop();
    watcher.go_on(watcher.versions() - 1);
    EXPECT_EQ(watcher.there(), watcher.read()) << "seed " << seed;
    watcher.stop();
    replayed += watcher.replayed;
    too_old += watcher.too_old;
    if (HasFailure()) return;
  }
  EXPECT_GT(replayed, 20);
  EXPECT_LT(too_old, replayed / 4);
}

// Replicas that come and go, and a list of all their changes, which tells what each answer must be.
class ResumeSearch {
 public:
  ResumeSearch(TestClock& clock, std::uint64_t seed) : clock_(clock), random_(seed), id_(1'000 * seed) {
    for (std::size_t at = 0; at < replicas_.size(); ++at) renew(at);
  }

  void step() {
    const std::size_t at = random_.below(replicas_.size());
    const std::size_t act = random_.below(20);
    if (act < 9) write(at, act == 0);
    if (act >= 9 && act < 14) meet(at, (at + 1 + random_.below(2)) % replicas_.size());
    if (act == 14) must(replicas_[at]->trim_memory());
    if (act == 15) renew(at), meet(at, (at + 1) % replicas_.size());
    if (act == 16) open_file();
    if (act == 17 && !shop(0).version().empty()) must(replicas_[0]->backup(backup_ = new_path()));
    if (act == 18 && !backup_.empty()) restore();
    seen_.push_back(shop(at).version());
    for (int i = 0; i < 3; ++i) check(at, seen_[random_.below(seen_.size())]);
  }

  std::map<std::string, int> counts;

 private:
  struct Written {
    Dot dot;
    std::string key;
    bool erases;
    bool is_from_file;
    bool is_unknown = false;
    bool was_undone = false;  // By a restore of the file.
  };

  Keyspace shop(std::size_t at) { return replicas_[at]->keyspace("shop"); }
  std::string new_path() { return folder_ / (std::to_string(id_ += 4) + ".db"); }

  void open_file() {
    replicas_[0].reset();
    replicas_[0] = open_replica(clock_, id_ += 4, {.path = path_, .durability = Durability::relaxed});
  }

  // The first replica has a file, the second a short log, and the third little memory.
  void renew(std::size_t at) {
    if (at == 0) return path_ = new_path(), open_file();
    ReplicaOptions options;
    if (at == 1) options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = 500;
    if (at == 2) options.memory_bytes = 1 << 20;
    replicas_[at] = open_replica(clock_, id_ += 4, std::move(options));
  }

  void restore() {
    const std::uint64_t repairs = shop(0).repairs();
    std::filesystem::copy_file(backup_, path_ = new_path());
    open_file();
    EXPECT_NE(shop(0).repairs(), repairs);
    // A backup has no log, so the restored store must take its changes for erasures.
    for (Written& each : written_) {
      const bool is_kept = shop(0).version().contains(each.dot);
      each.is_unknown = each.is_unknown || is_kept;
      each.was_undone = each.is_from_file && !is_kept;
    }
  }

  void meet(std::size_t one, std::size_t other) {
    shop(one), shop(other);
    EXPECT_TRUE(Wire(clock_, *replicas_[one], *replicas_[other]).sync());
  }

  void write(std::size_t at, bool erases) {
    const std::string key = std::to_string(random_.below(4));
    const std::string value(random_.chance(1, 4) ? 50'000 : 1, 'x');
    const Version before = shop(at).version();
    const Version after = must(shop(at).update([&](Update& tx) {
      if (erases) tx.erase(key);
      if (!erases) tx.reg(key).set(value);
    }));
    if (before.includes(after)) return;
    written_.push_back(
        {{after.entries().front().first, after.entries().front().second}, key, erases, at == 0});
  }

  void check(std::size_t at, const Version& since) {
    Keyspace keyspace = shop(at);
    const Version here = keyspace.version();
    std::set<std::string> changed;
    bool has_erasure = false, has_unknown = false, has_undone = false;
    for (const Written& each : written_) {
      if (at == 0 && each.was_undone && since.contains(each.dot) && !here.contains(each.dot))
        has_undone = true;
      if (!here.contains(each.dot) || since.contains(each.dot)) continue;
      changed.insert(each.key);
      has_erasure = has_erasure || each.erases;
      has_unknown = has_unknown || each.is_unknown;
    }
    const auto keys = keyspace.changes_since(since);
    const bool is_ahead = !here.includes(since);
    if (!keys) {
      EXPECT_EQ(keys.error().code, Errc::version_too_old);
      EXPECT_TRUE((has_erasure || has_unknown || has_undone) && !since.empty()) << to_string(keys.error());
    } else if (!since.empty() || !has_erasure) {
      EXPECT_THAT(*keys, testing::ElementsAreArray(changed));
    }
    const bool is_logged = keyspace.logged_changes_since(since).has_value();
    ++counts[!keys         ? "refused"
             : is_ahead    ? "ahead"
             : is_logged   ? "logged"
             : has_erasure ? "both"
                           : "scanned"];

    std::vector<std::string> told;
    bool is_snapshot = false;
    const auto watch = must(keyspace.watch_or_snapshot("", since, [&](const EventBatch& batch) {
      is_snapshot = batch.is_snapshot;
      for (const Event& event : batch.events) told.push_back(event.key);
    }));
    await_watchers(keyspace);
    EXPECT_EQ(is_snapshot, !keys || is_ahead);
    EXPECT_EQ(told, is_snapshot ? must(keyspace.changes_since({})) : *keys);
  }

  TestClock& clock_;
  Random random_;
  std::uint64_t id_;
  const Folder folder_;
  std::string path_, backup_;
  std::array<std::optional<Replica>, 3> replicas_;
  std::vector<Written> written_;
  std::vector<Version> seen_;
};

TEST_F(WatchTest, OnlyAnErasureOrARestoreKeepsAReplicaFromTellingWhatChanged) {
  std::map<std::string, int> counts;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ResumeSearch search(clock, seed);
    for (int step = 0; step < 60; ++step) {
      search.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
    }
    for (const auto& [kind, count] : search.counts) counts[kind] += count;
  }
  for (const char* const kind : {"refused", "ahead", "logged", "scanned", "both"})
    EXPECT_GT(counts[kind], 5) << kind;
}

}  // namespace
}  // namespace syncline
