// The data of the search of public calls, and what each call must see of it.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "store/gathered_counter.h"
#include "store/replica.h"
#include "tests/interleavings/search.h"
#include "tests/net/virtual/scheduler.h"

namespace syncline::interleavings {

// Exists while a function of the app runs. These functions may share a mutex, so no two may overlap.
class AppFunction {
 public:
  AppFunction();
  ~AppFunction();
  AppFunction(const AppFunction&) = delete;
  AppFunction& operator=(const AppFunction&) = delete;

 private:
  virt::Fiber* outer_;  // The replica may read the app's clock inside another function.
};

// A replica and its peer each count their updates. Each update writes its number into all fields of its
// side's map, and adds one to a counter and one letter to a text.
//
// Each call ends the search if it sees a half, old or aborted update, or fails without a reason.
class Shop {
 public:
  // Writes the first update. With `is_large`, some reads aren't brief.
  Shop(Replica& replica, Replica& peer, bool is_large);

  // ---- calls on handles, which may meet the closing of the replica ----
  void update();
  void abort_update();
  void update_in_steps();  // As the C interface does.
  void update_async();
  void update_at_peer();
  void read();
  void loop();
  void wait_until();
  void read_fields();
  void read_pair();
  void read_text();
  void export_all();
  void watch();
  void add_gathered();
  void read_gathered();
  void read_dropped();

  // ---- calls on the replica itself ----
  void back_up(Replica& replica, const std::string& path) const;
  void fill_and_drop(Replica& replica);

  // From now on, calls may fail with `closed`.
  void note_closing() { is_closing_ = true; }
  // Checks that the replica has exactly the updates and adds that have succeeded.
  void check_end(Replica& replica) const;

 private:
  template <class T>
  bool succeeds(const Result<T>& result) const {
    if (!result) expect(is_closing_ && result.error().code == Errc::closed, to_string(result.error()));
    return result.has_value();
  }
  // Returns the update's number.
  std::int64_t write(Update& tx, bool aborts);
  void note_update(const Result<Version>& done, std::int64_t number);

  Keyspace here_, at_peer_, dropped_;
  GatheredCounter hits_;
  std::int64_t written_ = 0;   // The number of the last update whose function has ended.
  std::int64_t returned_ = 0;  // The highest number of an update that has succeeded.
  std::int64_t arrived_ = 0;   // Like `returned_`, for the peer's updates that have arrived.
  std::int64_t added_ = 0;
  std::int64_t adding_ = 0;  // Also counts the adds that run, or have failed.
  bool is_closing_ = false;
  std::mutex dropping_;
};

}  // namespace syncline::interleavings
