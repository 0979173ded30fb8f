// One live query: its last result, and the function that hears of changes.
//
// Internal to query/. Any thread may call it.
#pragma once

#include <atomic>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "query/guard.h"
#include "query/rows.h"
#include "store/watch/companion.h"

namespace syncline::querying {

class LiveQuery {
 public:
  using Notify = std::function<void(const RowChanges&)>;

  // `query` must have its SQL. The host must outlive all calls but end().
  LiveQuery(const CompanionHost& host, Query query, Notify notify)
      : host_(host), query_(std::move(query)), notify_(std::move(notify)) {}

  QueryView view() const {
    return {query_.sql, &query_.parameters, &query_.named, query_.keyspace ? &*query_.keyspace : nullptr};
  }
  // Returns whether the first call has returned.
  bool has_begun() const { return has_begun_; }
  bool has_ended() const { return has_ended_; }

  // Calls the function if this is the first result, or if it differs from the last one. An error ends the
  // live query.
  void deliver(Result<Rows> rows) {
    const std::lock_guard lock(calling_);
    if (has_ended_) return;
    RowChanges changes = rows ? changes_between(*result_, *rows) : RowChanges();
    if (rows && has_begun_ && changes.empty()) return;
    if (rows) {
      result_ = std::make_shared<const Rows>(std::move(*rows));
    } else {
      changes.error = std::move(rows.error());
      has_ended_ = true;
    }
    changes.result = result_;
    changes.is_first = !has_begun_;
    // The function may end the live query, so it must not be destroyed by that.
    Notify notify = std::exchange(notify_, nullptr);
    call(notify, changes);
    if (!has_ended_) notify_ = std::move(notify);
    has_begun_ = true;
  }

  // Makes no further call. Waits for a call on another thread.
  void end() {
    has_ended_ = true;
    const std::lock_guard lock(calling_);
    notify_ = nullptr;
  }

 private:
  void call(const Notify& notify, const RowChanges& changes) const {
    try {
      notify(changes);
    } catch (const std::exception& thrown) {
      host_.log(LogLevel::error, "a watcher threw", thrown.what());
    } catch (...) {
      host_.log(LogLevel::error, "a watcher threw", "an unknown exception");
    }
  }

  const CompanionHost& host_;
  const Query query_;
  std::atomic<bool> has_begun_ = false;
  std::atomic<bool> has_ended_ = false;

  std::recursive_mutex calling_;  // Guards the fields below.
  Notify notify_;
  std::shared_ptr<const Rows> result_ = std::make_shared<const Rows>();
};

}  // namespace syncline::querying
