// Makes random calls, moves and destructions on two devices of a hub, from threads and from all callbacks.
//
// A seed fixes the choices, but not how the threads interleave. SYNCLINE_SEED repeats one seed.
#include <array>
#include <atomic>
#include <cstdlib>
#include <stdexcept>
#include <thread>
#include <vector>

#include "tests/lifetime/parts.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline::test {
namespace {

thread_local int callbacks_here = 0;

// What the callbacks of an object may still do. An end in a callback can't always wait for the others.
enum class Leave { to_begin, to_return, none };
using SharedLeave = std::shared_ptr<std::atomic<Leave>>;

SharedLeave new_leave() { return std::make_shared<std::atomic<Leave>>(Leave::to_begin); }

// The place of one object. Each use moves the object out, and back in.
template <class T>
class Shelf {
 public:
  // Ends the object that was there. `home` is a keyspace of the new object's replica.
  void put(T object, std::optional<Keyspace> home = std::nullopt, SharedLeave leave = new_leave()) {
    finish(swap({std::move(object), std::move(home), std::move(leave)}));
  }
  void put_if_made(Result<T> made, const Keyspace& home, SharedLeave leave = new_leave()) {
    if (made) put(std::move(*made), home, std::move(leave));
  }
  void use(const std::function<void(T&)>& call) {
    Item item = swap({});
    if (!item.object) return;
    call(*item.object);
    finish(swap(std::move(item)));
  }
  // Ends the object, perhaps inside an update of its replica. An update of another replica would hold a lock
  // that the object's callbacks take; see Subscription.
  void end(bool inside = false) {
    Item item = swap({});
    if (inside && item.home) static_cast<void>(item.home->update([&item](Update&) { item.object.reset(); }));
    finish(std::move(item));
  }

 private:
  struct Item {
    std::optional<T> object;
    std::optional<Keyspace> home;
    SharedLeave leave;
  };

  Item swap(Item item) {
    const std::lock_guard lock(mutex_);
    return std::exchange(item_, std::move(item));
  }
  static void finish(Item item) {
    item.object.reset();
    if (item.leave) *item.leave = callbacks_here > 0 ? Leave::to_return : Leave::none;
  }

  std::mutex mutex_;
  Item item_;
};

// One file, and all that is open on it.
struct Site {
  struct Facts {
    std::optional<Keyspace> shop;
    std::vector<std::string> acknowledged;
  };

  Facts facts() {
    const std::lock_guard lock(mutex);
    return known;
  }
  void note(const std::function<void(Facts&)>& change) {
    const std::lock_guard lock(mutex);
    change(known);
  }

  std::string path;
  std::mutex mutex;  // Guards `known`.
  Facts known;
  Shelf<Replica> replica;
  Shelf<Node> node;
  Shelf<Tables> tables;
  Shelf<Expiry> expiry;
  Shelf<Subscription> watch, live;
  Shelf<PendingCall> pending;
};

class RandomApp : public std::enable_shared_from_this<RandomApp> {
 public:
  RandomApp(std::uint64_t seed, const Folder& folder) : has_executor_(seed % 2 == 0), random_(seed) {
    sites_[0].path = folder / "a.db";
    sites_[1].path = folder / "b.db";
  }

  void run() {
    for (Site& site : sites_) ASSERT_TRUE(open(site));
    std::array<std::thread, 3> threads;
    for (std::thread& thread : threads)
      thread = std::thread([this] {
        while (steps_left_ > 0) step();
      });
    ASSERT_TRUE(queue_.run_until([this] { return steps_left_ <= 0 && running_steps_ == 0; }))
        << "a call hangs";
    for (std::thread& thread : threads) thread.join();

    for (Site& site : sites_)
      for (std::size_t part = 0; part < parts; ++part) end_part(site, part, false);
    EXPECT_TRUE(queue_.run_until([this] { return open_completions_ == 0; })) << "a completion never ran";
    for (Site& site : sites_) {
      EXPECT_TRUE(open(site));
      site.replica.end();
    }
    hub_.node.reset();
    queue_.run();
  }

  std::size_t writes() {
    return sites_[0].facts().acknowledged.size() + sites_[1].facts().acknowledged.size();
  }
  std::size_t callbacks() const { return callbacks_; }

 private:
  static constexpr std::size_t parts = 7;

  std::size_t below(std::size_t count) {
    const std::lock_guard lock(drawing_);
    return random_.below(count);
  }
  milliseconds some_timeout() { return below(2) == 0 ? milliseconds(below(5)) : 10 * patience; }

  void step() {
    using Step = void (RandomApp::*)(Site&);
    static constexpr std::array<Step, 8> steps = {
        &RandomApp::start_part, &RandomApp::start_part, &RandomApp::write,       &RandomApp::write,
        &RandomApp::wait,       &RandomApp::call_node,  &RandomApp::call_tables, &RandomApp::end_any};
    ++running_steps_;
    if (steps_left_-- > 0) (this->*steps[below(steps.size())])(sites_[below(2)]);
    --running_steps_;
  }

  // ---- callbacks ----

  void react(const std::atomic<Leave>& leave, bool is_notification) {
    EXPECT_EQ(leave, Leave::to_begin) << "a callback began after its end";
    EXPECT_TRUE(!has_executor_ || !is_notification || std::this_thread::get_id() == executor_thread_);
    ++callbacks_;
    if (++callbacks_here <= 2) step();
    --callbacks_here;
    EXPECT_NE(leave, Leave::none) << "an end didn't wait for its callback";
    if (below(8) == 0) throw std::runtime_error("a mistake of the app");
  }
  auto callback(const SharedLeave& leave, bool is_notification = true) {
    return [self = shared_from_this(), leave, is_notification](const auto&...) {
      self->react(*leave, is_notification);
    };
  }
  template <class T>
  Completion<T> completion(const std::function<void()>& on_success = [] {}) {
    ++open_completions_;
    return [self = shared_from_this(), on_success,
            runs = std::make_shared<std::atomic<int>>()](const Result<T>& result) {
      EXPECT_EQ(++*runs, 1);
      if (result) on_success();
      --self->open_completions_;
      self->react(*new_leave(), true);
    };
  }

  // ---- steps ----

  // Fails while the file is open.
  bool open(Site& site) {
    const std::vector<std::string> acknowledged = site.facts().acknowledged;
    ReplicaOptions options{.path = site.path};
    if (has_executor_) options.executor = queue_;
    auto replica = Replica::open(std::move(options));
    if (!replica) return false;
    Keyspace shop = replica->keyspace("shop");
    for (const std::string& key : acknowledged) EXPECT_EQ(shop.counter(key).total().value_or(-1), 1) << key;
    site.note([&](Site::Facts& facts) { facts.shop = shop; });
    site.replica.put(std::move(*replica), shop);
    return true;
  }

  void start_node(Site& site, Replica& replica) {
    const SharedLeave leave = new_leave();
    NodeOptions options = attached({hub_.address()});
    options.on_peer = callback(leave);
    options.on_node = callback(leave);
    auto node = Node::start(replica, std::move(options));
    ASSERT_EQ(outcome(node), "ok");
    site.node.put(std::move(*node), replica.keyspace("shop"), leave);
  }

  void start_part(Site& site) {
    if (!site.facts().shop->read([](Reader&) {})) open(site);
    site.replica.use([&](Replica& replica) {
      const SharedLeave leave = new_leave();
      Keyspace shop = replica.keyspace("shop");
      switch (below(4)) {
        case 0:
          return start_node(site, replica);
        case 1:
          return site.tables.put_if_made(open_tables(replica), shop);
        case 2:
          return site.expiry.put_if_made(start_expiry(replica), shop);
        default:
          return site.watch.put(shop.watch("", callback(leave)), shop, leave);
      }
    });
  }

  void write(Site& site) {
    const std::string key = std::to_string(++keys_);
    const auto acknowledge = [&site, key] {
      site.note([&](Site::Facts& facts) { facts.acknowledged.push_back(key); });
    };
    Keyspace shop = site.facts().shop.value();
    if (below(2) == 0) {
      const auto count = [key](Update& tx) { tx.counter(key).add(1); };
      return site.pending.put(shop.update_async(count, completion<Version>(acknowledge)));
    }
    const Result<Version> written = count_at(shop, key);
    if (written) return acknowledge();
    EXPECT_EQ(outcome(written), "closed");
  }

  void wait(Site& site) {
    if (below(2) == 0) return site.pending.use([](PendingCall& pending) { pending.cancel(); });
    const Version version = sites_[below(2)].facts().shop->version();
    site.pending.put(site.facts().shop->wait_for_async(version, some_timeout(), completion<void>()));
  }

  void call_node(Site& site) {
    site.node.use([&](Node& node) {
      switch (below(8)) {
        case 0:
          return node.stop();
        case 1:
          return static_cast<void>(node.peers({"shop"}));
        case 2:
          return static_cast<void>(node.metrics());
        case 3:
          return static_cast<void>(node.wait_until_synced(milliseconds(5)));
        case 4:
          return site.pending.put(node.wait_until_synced_async(some_timeout(), completion<void>()));
        default:
          return node.post(callback(new_leave(), false));
      }
    });
  }

  void call_tables(Site& site) {
    site.expiry.use([](Expiry& expiry) { EXPECT_EQ(expiry.sweep().value_or(0), 0U); });
    site.tables.use([&](Tables& tables) {
      const Site::Facts facts = site.facts();  // They are of the tables' replica, unless that is closed.
      const Result<Rows> rows = tables.query(all_keys);
      EXPECT_TRUE(!rows || rows->rows.size() >= facts.acknowledged.size());
      if (below(2) == 0) return site.pending.put(tables.wait_built_async(some_timeout(), completion<void>()));
      const SharedLeave leave = new_leave();
      site.live.put_if_made(tables.watch(all_keys, {}, callback(leave)), facts.shop.value(), leave);
    });
  }

  void end_any(Site& site) { end_part(site, below(parts), below(3) == 0); }

  static void end_part(Site& site, std::size_t part, bool inside) {
    switch (part) {
      case 0:
        return site.replica.end(inside);
      case 1:
        return site.node.end(inside);
      case 2:
        return site.tables.end(inside);
      case 3:
        return site.expiry.end(inside);
      case 4:
        return site.watch.end(inside);
      case 5:
        return site.live.end(inside);
      default:
        return site.pending.end(inside);
    }
  }

  Peer hub_{quick()};
  const bool has_executor_;
  const std::thread::id executor_thread_ = std::this_thread::get_id();
  const WorkQueue queue_;
  std::array<Site, 2> sites_;
  std::mutex drawing_;  // Guards `random_`.
  Random random_;
  std::atomic<int> steps_left_ = 400;
  std::atomic<int> running_steps_ = 0;
  std::atomic<int> open_completions_ = 0;
  std::atomic<std::size_t> keys_ = 0;
  std::atomic<std::size_t> callbacks_ = 0;
};

TEST(RandomCalls, LoseNoWriteAndCallNothingAfterItsEnd) {
  const char* const fixed = std::getenv("SYNCLINE_SEED");
  std::size_t writes = 0;
  std::size_t callbacks = 0;
  for (std::uint64_t round = 1; round <= depth(6, 40, 1'000) && !HasFailure(); ++round) {
    const std::uint64_t seed = fixed != nullptr ? std::stoull(fixed) : round;
    const Folder folder;
    const auto app = std::make_shared<RandomApp>(seed, folder);
    app->run();
    EXPECT_FALSE(HasFailure()) << "SYNCLINE_SEED=" << seed;
    writes += app->writes();
    callbacks += app->callbacks();
  }
  EXPECT_GT(writes, 50U);
  EXPECT_GT(callbacks, 50U);
}

}  // namespace
}  // namespace syncline::test
