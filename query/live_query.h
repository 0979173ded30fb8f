// One live query: its last result, and the function that hears of changes.
//
// Internal to query/. Any thread may call it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "query/context.h"
#include "query/guard.h"
#include "query/rows.h"
#include "store/core/dependents/callback_gate.h"

namespace syncline::querying {

class LiveQuery : public std::enable_shared_from_this<LiveQuery> {
 public:
  using Notify = std::function<void(const RowChanges&)>;

  // `query` must have its SQL.
  LiveQuery(std::shared_ptr<const Context> context, Query query, Notify notify)
      : context_(std::move(context)),
        query_(std::move(query)),
        notify_(std::make_shared<Notify>(std::move(notify))) {}

  QueryView view() const {
    return {query_.sql, &query_.parameters, &query_.named, query_.keyspace ? &*query_.keyspace : nullptr};
  }
  // Returns whether the first call has returned, or waits for the executor.
  bool has_begun() const { return has_begun_; }
  // Returns whether the query needs no further run.
  bool has_ended() const { return has_ended_; }
  // Returns whether its last call is over, too.
  bool is_over() const {
    const std::lock_guard lock(mutex_);
    return notify_ == nullptr;
  }

  // Calls the function if this is the first result, or if it differs from the last one. An error ends the
  // live query. Only the newest result waits for a slow executor.
  void deliver(Result<Rows> rows) {
    std::unique_lock lock(mutex_);
    if (has_ended_) return;
    const bool is_queued = news_.rows != nullptr;
    if (rows) {
      news_.rows = std::make_shared<const Rows>(std::move(*rows));
    } else {
      news_.error = std::move(rows.error());
      has_ended_ = true;
    }
    lock.unlock();
    if (is_queued) return;
    gate_->notify(what, [weak = weak_from_this()] {
      if (const auto live = weak.lock()) live->tell();
    });
    has_begun_ = true;
  }

  // Lets no further call begin.
  void mute() {
    has_ended_ = true;
    gate_->mute();
  }
  // Like mute(), and waits for a call on another thread.
  void end() {
    has_ended_ = true;
    gate_->end();
    std::shared_ptr<Notify> dropped;  // Its destructor runs without the lock.
    const std::lock_guard lock(mutex_);
    dropped.swap(notify_);
  }

 private:
  static constexpr const char* what = "a watcher";

  // What the function hasn't heard yet.
  struct News {
    std::shared_ptr<const Rows> rows{};
    std::optional<Error> error{};
  };

  void tell() {
    std::unique_lock lock(mutex_);
    const News news = std::exchange(news_, {});
    const std::shared_ptr<Notify> notify = notify_;  // The function may end the live query.
    lock.unlock();
    const auto call = [&](const RowChanges& changes) {
      if (!context_->is_muted) gate_->run(what, [&] { (*notify)(changes); });
    };
    if (news.rows) {
      RowChanges changes = told_ ? changes_between(*told_, *news.rows) : changes_between({}, *news.rows);
      changes.is_first = told_ == nullptr;
      if (changes.is_first || !changes.empty()) {
        changes.result = told_ = news.rows;
        call(changes);
      }
    }
    if (!news.error) return;
    call({.result = told_, .error = news.error});
    end();
  }

  const std::shared_ptr<const Context> context_;
  const Query query_;
  const std::shared_ptr<CallbackGate> gate_ = std::make_shared<CallbackGate>(context_->replica);
  std::atomic<bool> has_begun_ = false;
  std::atomic<bool> has_ended_ = false;
  std::shared_ptr<const Rows> told_;  // The result of the last call. Only tell() uses it.

  mutable std::mutex mutex_;  // Guards the fields below.
  std::shared_ptr<Notify> notify_;
  News news_;
};

}  // namespace syncline::querying
