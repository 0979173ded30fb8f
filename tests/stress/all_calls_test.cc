// About twenty threads make all kinds of calls on one replica, while a linked hub writes. In the end, the
// replica closes under them. No read may be torn, stale or dirty, no add may be lost, and each call must end.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "query/query.h"
#include "tests/stress/bank.h"
#include "tests/stress/linked_pair.h"
#include "tests/support/lane.h"

namespace syncline::stress {
namespace {

using namespace std::chrono_literals;

// Exists while a function of the app runs under the replica's lock. No two may overlap, because an app may
// take the same mutex in both.
class AppFunction {
 public:
  explicit AppFunction(Tally& running) : running_(running) {
    EXPECT_EQ(running_.add(), 1) << "two functions of the app overlap";
  }
  ~AppFunction() { running_.add(-1); }
  AppFunction(const AppFunction&) = delete;
  AppFunction& operator=(const AppFunction&) = delete;

 private:
  Tally& running_;
};

class AllCalls : public LinkedPair {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(LinkedPair::SetUp());
    banks_ = replica().keyspace("banks");
    stats_ = replica().keyspace("stats");
    banks_on_hub_ = hub().keyspace("banks");
    watched("fill the hub", [this] {
      add_shares_of_former_writers();
      worked(banks_on_hub_->update([this](Update& update) { remote_.open(update); }));
    });
    ASSERT_NO_FATAL_FAILURE(link({"banks", "stats"}));
    watched("fill the replica",
            [this] { worked(banks_->update([this](Update& update) { local_.open(update); })); });
  }

  void add_writers() {
    for (int i = 0; i < 2; ++i)
      users().add("update", 3ms, [this](Random& random) { update_or_abort(random); });
    users().add("update_async", 20ms, [this](Random& random) { update_later(random); });
    users().add("update and confirm", 50ms, [this](Random& random) { update_and_confirm(random); });
    users().add("update the hub and wait for it", 8ms, [this](Random& random) { update_on_hub(random); });
    const GatheredCounter hits(*stats_, "hits", 5ms);
    for (int i = 0; i < 2; ++i)
      users().add("gather adds", 300us,
                  [this, hits = hits](Random& random) mutable { gather(hits, random); });
  }

  void add_readers() {
    for (int i = 0; i < 2; ++i) {
      users().add("count transfers", 300us, [this, seen = std::int64_t{0}](Random& random) mutable {
        seen = count_transfers(random, seen);
      });
      users().add("read one object", 150us, [this](Random& random) { read_one_object(random); });
    }
    users().add("read() of sizes", 2ms, [this](Random& random) { read_sizes(random); });
    users().add("read() of all", 40ms, [this](Random& random) {
      worked(banks_->read([&](Reader& reader) {
        const AppFunction function(functions_);
        any_bank(random).check_all(reader, random);
      }));
    });
    users().add("export", 30ms, [this](Random& random) { export_bank(random); });
    users().add("make other calls", 30ms, [this, since = banks_->version()](Random& random) mutable {
      make_other_call(random, since);
    });
    // Each step ends the watchers of the step before.
    users().add("watch", 300ms, [this, kept = std::shared_ptr<Watchers>()](Random& random) mutable {
      kept.reset();
      kept = watch(any_bank(random));
    });
  }

  void add_queries() {
    const std::string declaration = fmt::format(
        R"({{"keyspaces": "banks", "tables": {{"local": {{"prefix": "{}", "columns": ["balance", "debt"]}},
                                              "remote": {{"prefix": "{}", "columns": ["balance", "debt"]}}}}}})",
        local_.documents(), remote_.documents());
    auto opened = Tables::open(replica(), "accounts", declaration, {.time_max = unlimited});
    ASSERT_TRUE(worked(opened));
    tables_.emplace(std::move(*opened));
    watched("build the tables", [this] { worked(tables_->wait_built(unlimited)); });
    auto live =
        tables_->watch("SELECT sum(balance), max(balance) FROM remote", {}, [](const RowChanges& changes) {
          if (changes.error) return;
          EXPECT_EQ(number_of(changes.result->rows[0][0]), 0);
        });
    ASSERT_TRUE(worked(live));
    live_query_ = std::move(*live);
    users().add("query", 30ms, [this](Random& random) { query(random.chance(1, 2) ? "local" : "remote"); });
  }

  // The keyspace "passing" is either whole, or gone.
  void add_passing_keyspace() {
    const Keyspace passing = replica().keyspace("passing");
    users().add("use a keyspace that is dropped", 500us,
                [this, passing, lost = GatheredCounter(passing, "lost", 1ms)](Random&) mutable {
                  use_passing_keyspace(passing, lost);
                });
    operators().add("fill or drop a keyspace", 60ms, [this, is_filled = false](Random&) mutable {
      if (std::exchange(is_filled, !is_filled))
        return static_cast<void>(worked(replica().drop_keyspace("passing", {.last_copy = true})));
      worked(replica().keyspace("passing").update([](Update& update) {
        for (std::size_t i = 0; i < passing_elements; ++i)
          update.set("set").insert(static_cast<std::int64_t>(i));
        update.text("text").assign("tea");
      }));
    });
  }

  void add_upkeep() {
    operators().add("trim and report", 60ms, [this](Random&) { trim_and_report(); });
    operators().add("back up", 800ms, [this](Random& random) { back_up(random); });
    // A purge drops the logs, so the hub may need a state transfer. Purges in a row would keep it behind.
    operators().add("purge, or let the hub catch up", 1s, [this, has_purged = false](Random&) mutable {
      if (std::exchange(has_purged, !has_purged))
        return static_cast<void>(worked(banks_->confirm(banks_->version(), Quorum::hubs(1), unlimited)));
      worked(replica().purge());
      if (GetParam().is_file()) worked(replica().scrub());
    });
    if (GetParam().is_file())
      operators().add("convert", 1s, [this](Random&) { worked(replica().convert(7)); });
  }

  // Checks that the file has exactly the transfers that succeeded, and each add that did.
  void check_reopened_file() {
    auto reopened = Replica::open({.path = path()});
    ASSERT_TRUE(worked(reopened));
    Random random(1);
    worked(reopened->keyspace("banks").read([&](Reader& reader) {
      local_.check_all(reader, random);
      remote_.check_all(reader, random);
      EXPECT_EQ(reader.counter(local_.counter()).total(), transfers_.value());
    }));
    const std::int64_t hits = reopened->keyspace("stats").counter("hits").total().value_or(-1);
    EXPECT_GE(hits, hits_.value());
    EXPECT_LE(hits, hits_.value() + 2) << "only an add of each thread that fails in closing may still count";
  }

  std::int64_t transfers() const { return transfers_.value(); }

 private:
  // With so many shares, the replica keeps the sum of a counter in a cache.
  static constexpr std::int64_t former_writers = 17;
  static constexpr std::size_t passing_elements = 1'100;

  // A copy of the balances that only events keep current, and a watcher of the text.
  struct Watchers {
    std::map<std::string, std::int64_t> balances;
    std::int64_t sum = 0;
    Subscription of_balances;
    Subscription of_text;
  };

  const Bank& any_bank(Random& random) const { return random.chance(1, 2) ? local_ : remote_; }
  static int pairs_of_transfer(Random& random) { return random.chance(1, 20) ? 100 : 1; }

  void add_shares_of_former_writers() {
    for (std::int64_t i = 0; i < former_writers; ++i) {
      auto writer = Replica::open();
      ASSERT_TRUE(worked(writer));
      const auto version = writer->keyspace("banks").update(
          [](Update& update) { update.counter(Bank::all_transfers).add(1); });
      ASSERT_TRUE(worked(version));
      TwoLinks links{writer->connect({}, nullptr), hub().connect({}, nullptr)};
      while (!banks_on_hub_->version().includes(*version)) {
        ASSERT_TRUE(worked(links.settle()));
        links.run();
      }
    }
  }

  // ---- the steps of writers ----

  void update_or_abort(Random& random) {
    const bool aborts = random.chance(1, 10);
    const auto done = banks_->update([&](Update& update) {
      const AppFunction function(functions_);
      local_.transfer(update, random, pairs_of_transfer(random));
      if (aborts) update.abort();
    });
    if (!aborts && worked(done)) transfers_.add();
  }

  void update_later(Random& random) {
    if (queued_.value() > 3) return;
    queued_.add();
    const auto write = [this, seed = random.next()](Update& update) {
      const AppFunction function(functions_);
      Random own(seed);
      local_.transfer(update, own, 2);
    };
    banks_->update_async(write, [this](const Result<Version>& done) {
      if (worked(done)) transfers_.add();
      queued_.add(-1);
    });
  }

  void update_and_confirm(Random& random) {
    const auto version = banks_->update([&](Update& update) { local_.transfer(update, random, 1); });
    if (!worked(version)) return;
    transfers_.add();
    if (!worked(banks_->confirm(*version, Quorum::hubs(1), unlimited))) return;
    EXPECT_TRUE(banks_on_hub_->version().includes(*version)) << "the hub lacks a confirmed change";
  }

  void update_on_hub(Random& random) {
    Result<Version> version;
    for (int i = 0; i < 4; ++i)
      version = banks_on_hub_->update(
          [&](Update& update) { remote_.transfer(update, random, pairs_of_transfer(random)); });
    if (worked(version)) worked(banks_->wait_for(*version, unlimited));
  }

  void gather(GatheredCounter& counter, Random& random) {
    if (!worked(counter.add(1))) return;
    const std::int64_t added = hits_.add();
    const auto expect_all = [&](const Result<std::int64_t>& total) {
      if (!worked(total)) return;
      EXPECT_GE(*total, added) << "an add is missing";
    };
    if (random.chance(1, 64)) expect_all(counter.total());
    if (random.chance(1, 256) && worked(counter.flush())) expect_all(stats_->counter("hits").total());
    if (random.chance(1, 256))
      worked(stats_->update([&](Update& update) { expect_all(update.counter("hits").total()); }));
  }

  // ---- the steps of readers ----

  // Counts the local transfers by one of three objects. Returns the count.
  std::int64_t count_transfers(Random& random, std::int64_t seen_before) {
    const std::int64_t returned = transfers_.value();
    const std::size_t way = random.below(3);
    const Result<std::int64_t> count =
        way == 0   ? banks_->counter(local_.counter()).total()
        : way == 1 ? banks_->text(local_.text()).str().map(Bank::check_text)
                   : banks_->list(local_.list()).values().map([](const auto& all) -> std::int64_t {
                       return std::ssize(all);
                     });
    if (!worked(count)) return seen_before;
    EXPECT_GE(*count, returned) << "a stale read";
    EXPECT_GE(*count, seen_before) << "a read went back in time";
    return *count;
  }

  // Calls `check` with the value, unless the read has failed.
  template <class T, class Check>
  void check_value(const Result<T>& read, Check check, int line = __builtin_LINE()) const {
    if (worked(read, __FILE__, line)) check(*read);
  }

  void read_one_object(Random& random) {
    const Bank& bank = any_bank(random);
    const std::string account = Bank::name_of(random.below(Bank::accounts));
    const std::size_t note = random.below(Bank::notes);
    const std::int64_t returned = transfers_.value();
    switch (random.below(8)) {
      case 0:
        return check_value(banks_->counter(Bank::all_transfers).total(),
                           [&](std::int64_t total) { EXPECT_GE(total, former_writers + returned); });
      case 1:
        return check_value(banks_->text(bank.text()).spans(), [](const auto& spans) {
          for (const auto& span : spans) EXPECT_EQ(span.attribute, "bold");
        });
      case 2:
      case 3:
        return check_value(banks_->text(bank.note(note)).str(),
                           [&](const std::string& text) { EXPECT_EQ(text, Bank::name_of(note)); });
      case 4:
        return check_value(banks_->map(bank.balances()).find(account),
                           [](const auto& balance) { EXPECT_TRUE(balance.has_value()); });
      case 5:
        return check_value(banks_->map(bank.balances()).find("no " + account),
                           [](const auto& balance) { EXPECT_FALSE(balance.has_value()); });
      default:
        return check_value(banks_->doc(bank.documents() + account).json(),
                           [](const auto& json) { Bank::check_document(json.value_or("nothing")); });
    }
  }

  void read_sizes(Random& random) {
    worked(banks_->read([&](Reader& reader) {
      const AppFunction function(functions_);
      any_bank(random).check_sizes(reader);
      EXPECT_EQ(reader.counter(Bank::all_transfers).total(), former_writers +
                                                                 reader.counter(local_.counter()).total() +
                                                                 reader.counter(remote_.counter()).total());
    }));
  }

  void export_bank(Random& random) {
    const Bank& bank = any_bank(random);
    if (random.chance(1, 3))
      return check_value(banks_->map(bank.balances()).size(),
                         [](std::size_t size) { EXPECT_EQ(size, Bank::accounts); });
    check_value(banks_->to_json(random.chance(1, 2) ? bank.documents() : bank.prefix()), Bank::check_export);
  }

  // These calls are here for the sanitizer. Some may fail, for example after a purge.
  void make_other_call(Random& random, Version& since) {
    switch (random.below(8)) {
      case 0:
        static_cast<void>(banks_->changes_since(std::exchange(since, banks_->version())));
        break;
      case 1:
        worked(banks_->describe(local_.text()));
        break;
      case 2:
        worked(banks_->for_each_key(remote_.prefix(), [](std::string_view, Type) { return true; }));
        break;
      case 3:
        worked(banks_->flush());
        break;
      case 4:
        static_cast<void>(banks_->pending());
        static_cast<void>(banks_->delivery());
        worked(banks_->set_presence("here"));
        break;
      case 5:
        static_cast<void>(banks_->digests());
        static_cast<void>(banks_->durable(banks_->version()));
        static_cast<void>(banks_->repairs());
        break;
      case 6:
        static_cast<void>(banks_->collect());
        break;
      default:
        const std::int64_t returned = transfers_.value();
        worked(banks_->wait_until(
            [&](Reader& reader) { return reader.counter(local_.counter()).total() > returned; }, unlimited));
    }
  }

  std::shared_ptr<Watchers> watch(const Bank& bank) {
    auto watchers = std::make_shared<Watchers>();
    const auto look = [&](Reader& reader) {
      const AppFunction function(functions_);
      reader.map(bank.balances()).for_each("", [&](std::string_view account, const Value& balance) {
        watchers->sum += watchers->balances[std::string(account)] = number_of(balance);
        return true;
      });
    };
    const auto follow = [this, &bank, &copy = *watchers](const EventBatch& batch) {
      for (const Event& event : batch.events) {
        std::int64_t& balance = copy.balances[event.element];
        EXPECT_EQ(balance, number_of(event.before)) << "the watcher has missed an event";
        copy.sum += number_of(event.after) - std::exchange(balance, number_of(event.after));
      }
      EXPECT_EQ(copy.sum, 0) << "a batch has a part of a change";
      check_value(banks_->text(bank.text()).str(), Bank::check_text);
    };
    if (auto begun = banks_->read_and_watch(bank.balances(), look, follow); worked(begun))
      watchers->of_balances = std::move(*begun);
    watchers->of_text = banks_->watch(bank.text(), [](const EventBatch&) {});
    return watchers;
  }

  void query(const std::string& table) {
    const auto answer =
        tables_->query("SELECT sum(balance), count(*), max(abs(balance + debt)) FROM " + table);
    if (!worked(answer)) return;
    EXPECT_EQ(number_of(answer->rows[0][0]), 0);
    EXPECT_EQ(number_of(answer->rows[0][1]), static_cast<std::int64_t>(Bank::accounts));
    EXPECT_EQ(number_of(answer->rows[0][2]), 0);
  }

  void use_passing_keyspace(const Keyspace& passing, GatheredCounter& lost) const {
    const auto is_there = [this](const auto& result) {
      return (result || result.error().code != Errc::closed) && worked(result);
    };
    if (const auto size = passing.set("set").size(); is_there(size)) {
      EXPECT_TRUE(*size == 0 || *size == passing_elements) << *size;
    }
    if (const auto text = passing.text("text").str(); is_there(text)) {
      EXPECT_TRUE(text->empty() || *text == "tea") << *text;
    }
    is_there(passing.set("set").contains(7));
    is_there(lost.add(1));
  }

  // ---- the steps of operators ----

  void trim_and_report() {
    worked(replica().trim_memory());
    EXPECT_TRUE(replica().find_keyspace("banks").has_value());
    static_cast<void>(replica().summary());
    static_cast<void>(replica().findings());
    static_cast<void>(replica().metrics());
    static_cast<void>(replica().health());
    static_cast<void>(replica().now());
  }

  void back_up(Random& random) {
    const Folder folder;
    const std::int64_t returned = transfers_.value();
    const std::int64_t added = hits_.value();
    if (!worked(replica().backup_with(folder / "backup.db", {.force = true}))) return;
    auto copy = Replica::open({.path = folder / "backup.db", .durability = Durability::relaxed});
    if (!worked(copy)) return;
    worked(copy->keyspace("banks").read([&](Reader& reader) {
      any_bank(random).check_all(reader, random);
      EXPECT_GE(reader.counter(local_.counter()).total(), returned) << "the backup is stale";
    }));
    EXPECT_GE(copy->keyspace("stats").counter("hits").total().value_or(-1), added) << "the backup lacks adds";
  }

  const Bank local_{"local/"};    // The replica writes it.
  const Bank remote_{"remote/"};  // The hub writes it.
  Tally transfers_;               // The local transfers that have succeeded.
  Tally queued_;                  // The calls of update_async() that are open.
  Tally hits_;                    // The gathered adds that have succeeded.
  Tally functions_;               // The functions of the app that are running.
  std::optional<Keyspace> banks_;
  std::optional<Keyspace> banks_on_hub_;
  std::optional<Keyspace> stats_;
  std::optional<Tables> tables_;
  Subscription live_query_;
};

TEST_P(AllCalls, KeepTheirPromisesUntilTheReplicaCloses) {
  ASSERT_NO_FATAL_FAILURE(add_queries());
  add_writers();
  add_readers();
  add_passing_keyspace();
  add_upkeep();

  run_and_close(15s);

  EXPECT_GT(transfers(), 0);
  if (GetParam().is_file()) watched("reopen the file", [this] { check_reopened_file(); });
}

INSTANTIATE_TEST_SUITE_P(Stress, AllCalls, testing::ValuesIn(Storage::all()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace syncline::stress
