// What concerns the whole process: exit(), fork() and signals.
#include <dlfcn.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

#include "net/keys.h"
#include "store/system/thread.h"
#include "tests/lifetime/parts.h"
#include "tests/support/folder.h"

namespace syncline::test {
namespace {

// A replica with all its parts, and an encrypted link to a hub.
struct WholeApp {
  explicit WholeApp(uv_loop_t* loop = nullptr) {
    const Folder folder;
    NodeOptions options = quick();
    options.security.secret = folder / "secret";
    std::ofstream(options.security.secret) << make_secret().value();
    std::filesystem::permissions(options.security.secret, std::filesystem::perms::owner_read);
    hub.start(options);
    options.join = {"localhost:" + std::to_string(hub.node->port())};
    options.loop = loop;
    own.start(options);
    const Version written = own.put("first", std::string(20'000, 'a'));
    EXPECT_TRUE(eventually([&] {
      if (loop != nullptr) uv_run(loop, UV_RUN_NOWAIT);
      return hub.has(written);
    }));
    EXPECT_TRUE(own.replica.found("agreed/registry"));
    lease = own.replica.keyspace("agreed/registry").hold("lock", "me", Lease::ttl_max, patience).value();
  }

  Peer hub;
  Peer own;
  Tables tables = open_tables(own.replica).value();
  Subscription live = tables.watch(all_keys, {}, [](const RowChanges&) {}).value();
  Expiry expiry = start_expiry(own.replica).value();
  std::optional<Lease> lease;
};

// It ends after each static and thread-local object that the library makes later.
struct Globals {
  ~Globals() {
    if (!app) return;
    const Version last = app->own.put("last", std::string(40'000, 'b'));
    app->own.node.reset();
    if (!app->hub.shop.wait_for(last, patience) || !make_secret()) std::_Exit(1);
  }

  std::optional<WholeApp> app;
} globals;

[[noreturn]] void exit_with_globals(uv_loop_t* loop) {
  globals.app.emplace(loop);
  std::exit(0);
}

TEST(Process, AGlobalNodeStillDeliversInExit) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(exit_with_globals(nullptr), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(exit_with_globals(uv_default_loop()), ::testing::ExitedWithCode(0), "");
}

// A check for leaks would report all that the child has inherited.
[[noreturn]] void exit_child(int status) {
  if (::dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace") != nullptr) std::_Exit(status);
  std::exit(status);
}

TEST(Process, InheritedPartsAreClosedAndLeaveTheParentAlone) {
  auto app = std::make_unique<WholeApp>();
  ASSERT_EQ(std::fflush(nullptr), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    const bool is_closed = outcome(app->own.node->wait_until_synced(patience)) == "closed" &&
                           outcome(app->tables.query(all_keys)) == "closed" &&
                           outcome(app->expiry.sweep()) == "closed" && !app->lease->valid();
    app->own.node->leave();
    app.reset();
    exit_child(is_closed ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(outcome(app->hub.shop.wait_for(app->own.put("later", "1"), patience)), "ok");
  EXPECT_EQ(outcome(app->tables.query(all_keys)), "ok");
}

TEST(Process, AChildDoesNotKeepThePortOfItsParent) {
  NodeOptions again = quick();
#ifdef __linux__
  again.listen = "127.0.79.61:0";  // No other test takes a port of this host.
#endif
  Peer parent(again);
  again.listen = parent.address();
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  char byte = 0;
  const pid_t child = ::fork();
  if (child == 0) {
    ::close(ends[0]);
    std::_Exit(::write(ends[1], &byte, 1) == 1 && ::read(ends[1], &byte, 1) == 0 ? 0 : 1);
  }
  ::close(ends[1]);
  EXPECT_EQ(::read(ends[0], &byte, 1), 1);
  parent.start(again);
  EXPECT_TRUE(parent.node);
  ::close(ends[0]);
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

#ifdef __linux__

// Returns the names of the threads that block SIGTERM.
std::set<std::string> threads_without_sigterm() {
  std::set<std::string> names;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    std::ifstream status(task.path() / "status");
    std::string thread;
    std::uint64_t blocked = 0;
    for (std::string word; status >> word;) {
      if (word == "Name:") status >> thread;
      if (word == "SigBlk:") status >> std::hex >> blocked;
    }
    if ((blocked >> (SIGTERM - 1)) % 2 == 1) names.insert(thread);
  }
  return names;
}

TEST(Process, ThreadsHaveNamesAndAStackAndTakeNoSignal) {
  WholeApp app;
  for (const char* const thread : {"sl-node", "sl-tables", "sl-expiry", "sl-lease"})
    EXPECT_TRUE(eventually([&] { return threads_without_sigterm().contains(thread); })) << thread;
  std::size_t stack_bytes = 0;
  app.own.node->post([&] {
    pthread_attr_t attributes;
    ::pthread_getattr_np(::pthread_self(), &attributes);
    ::pthread_attr_getstacksize(&attributes, &stack_bytes);
    ::pthread_attr_destroy(&attributes);
  });
  app.own.node->stop();
  EXPECT_GE(stack_bytes, os::Thread::stack_bytes);
}

#endif

}  // namespace
}  // namespace syncline::test
