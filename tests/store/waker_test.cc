#include "store/core/links/waker.h"

#include <gtest/gtest.h>

#include <future>
#include <stdexcept>

namespace syncline {
namespace {

class WakerTest : public ::testing::Test {
 protected:
  ReplicaMutex mutex;
  ReplicaLog log{[this](LogLevel, std::string_view text, const auto& fields) {
    lines.push_back(std::string(text) + ": " + fields.at(0).second);
  }};
  std::vector<std::string> lines;
  int calls = 0;
};

TEST_F(WakerTest, TheLinkHearsOnceUntilItRests) {
  Waker waker([this] { ++calls; });
  auto lock = mutex.lock();
  waker.call(lock, log);
  waker.call(lock, log);
  EXPECT_EQ(calls, 1);
  waker.rest();
  waker.call(lock, log);
  EXPECT_EQ(calls, 2);
}

TEST_F(WakerTest, ACallFromInsideRunsAfterwardsAndNotWithin) {
  int depth = 0;
  Waker* self = nullptr;
  Waker waker([&] {
    EXPECT_EQ(++depth, 1);
    if (++calls == 1) {
      auto inner = mutex.lock();
      self->rest();
      self->call(inner, log);
    }
    --depth;
  });
  self = &waker;
  auto lock = mutex.lock();
  waker.call(lock, log);
  EXPECT_EQ(calls, 2);
}

TEST_F(WakerTest, EndWaitsForTheThreadThatRunsIt) {
  std::promise<void> running, ending;
  bool returned = false;
  Waker waker([&] {
    running.set_value();
    ending.get_future().wait();
    returned = true;
  });
  std::thread caller([&] {
    auto lock = mutex.lock();
    waker.call(lock, log);
  });
  running.get_future().wait();
  auto lock = mutex.lock();
  ending.set_value();
  waker.end(lock);
  EXPECT_TRUE(returned);
  waker.rest();
  waker.call(lock, log);  // A second call would throw, because the promise is used up.
  lock.unlock();
  caller.join();
}

TEST_F(WakerTest, WhatItThrowsIsLogged) {
  Waker waker([] { throw std::runtime_error("oh"); });
  auto lock = mutex.lock();
  waker.call(lock, log);
  log.write(lock);
  EXPECT_EQ(lines, std::vector<std::string>{"a link's wake threw: oh"});
}

}  // namespace
}  // namespace syncline
