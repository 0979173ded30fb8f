// Calls that wait for peers, which JavaScript polls. src/linked/waits.ts has the other side.
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "bindings/js/module/boundary.h"
#include "bindings/js/module/data/address.h"
#include "bindings/js/module/keyspace_handle.h"
#include "store/core/operations/rights.h"
#include "store/edits/edit_reading.h"
#include "store/edits/edits_json.h"

namespace syncline::web {

// A Polled of any type.
class WaitHandle {
 public:
  WaitHandle() = default;
  virtual ~WaitHandle() = default;
  WaitHandle(const WaitHandle&) = delete;
  WaitHandle& operator=(const WaitHandle&) = delete;
  WaitHandle(WaitHandle&&) = delete;
  WaitHandle& operator=(WaitHandle&&) = delete;

  // Returns 0 while the call is open. Afterwards returns 1 and answers its result, or fails.
  virtual int poll() = 0;
  [[nodiscard]] virtual std::chrono::milliseconds deadline() const = 0;
};

namespace {

template <class T>
class WaitFor final : public WaitHandle {
 public:
  explicit WaitFor(std::unique_ptr<Polled<T>> call) : call_(std::move(call)) {}

  int poll() override {
    const auto result = call_->poll();
    if (!result) return 0;
    if (!*result) return fail(result->error());
    if constexpr (std::is_same_v<T, Reached>) {
      Output& out = answer().begin_object();
      out.text("heldBy").number(static_cast<double>((*result)->held_by));
      out.text("of").number(static_cast<double>((*result)->of)).end();
    } else {
      answer().none();
    }
    return 1;
  }
  [[nodiscard]] std::chrono::milliseconds deadline() const override { return call_->deadline(); }

 private:
  std::unique_ptr<Polled<T>> call_;
};

// Waits for the rights that a request brings.
class WaitForRights final : public WaitHandle {
 public:
  WaitForRights(const Replica& replica, Result<operations::BoundedView> requested, std::int64_t amount,
                std::chrono::milliseconds timeout)
      : replica_(replica),
        counter_(std::move(requested)),
        amount_(amount),
        deadline_(replica.now().monotonic + timeout) {}

  int poll() override {
    if (!counter_) return fail(counter_.error());
    const Result<std::int64_t> available = counter_->available();
    if (!available) return fail(available.error());
    if (*available < amount_)
      return replica_.now().monotonic < deadline_ ? 0 : fail(operations::too_few_rights(*counter_, amount_));
    answer().none();
    return 1;
  }
  [[nodiscard]] std::chrono::milliseconds deadline() const override { return deadline_; }

 private:
  const Replica& replica_;
  Result<operations::BoundedView> counter_;
  std::int64_t amount_;
  std::chrono::milliseconds deadline_;
};

// Waits for the verdict on a change of this replica. Answers its rejection, or null.
class WaitForVerdict final : public WaitHandle {
 public:
  WaitForVerdict(const Replica& replica, Keyspace keyspace, const Dot& last,
                 std::chrono::milliseconds timeout)
      : replica_(replica),
        keyspace_(std::move(keyspace)),
        search_(last),
        deadline_(replica.now().monotonic + timeout) {}

  int poll() override {
    using State = VerdictSearch::State;
    State state = State::waiting;
    if (const auto read = keyspace_.read([&](Reader& reader) { state = search_.look(reader); }); !read)
      return fail(read.error());
    if (state == State::absent)
      return fail({Errc::aborted, "this device has given the change up, or lost it: see `setAside`"});
    if (state == State::waiting)
      return replica_.now().monotonic < deadline_
                 ? 0
                 : fail({Errc::timeout, "the edit wasn't judged in time, and still waits: ask again later"});
    const EditsJson json([](const Version&) { return std::string(); });
    answer().json(search_.rejection() ? json.of(*search_.rejection()) : "null");
    return 1;
  }
  [[nodiscard]] std::chrono::milliseconds deadline() const override { return deadline_; }

 private:
  const Replica& replica_;
  Keyspace keyspace_;
  VerdictSearch search_;
  std::chrono::milliseconds deadline_;
};

std::chrono::milliseconds as_timeout(double milliseconds) {
  constexpr double longest = 1e12;  // JavaScript may pass Infinity.
  return std::chrono::milliseconds(static_cast<std::int64_t>(std::min(milliseconds, longest)));
}

}  // namespace

// `members` is a count, or -1 for a majority, or -2 for all.
SYNCLINE_CALL(wait_confirm) WaitHandle* wait_confirm(KeyspaceHandle* handle, double timeout, int members) {
  const Quorum share = members == -1 ? Quorum::majority() : Quorum::all();
  const Quorum quorum = members < 0 ? share : Quorum::members(static_cast<std::size_t>(members));
  const Keyspace& keyspace = handle->keyspace();
  return new WaitFor<Reached>(keyspace.begin_confirm(keyspace.version(), quorum, as_timeout(timeout)));
}

SYNCLINE_CALL(wait_catch_up) WaitHandle* wait_catch_up(KeyspaceHandle* handle, double timeout) {
  return new WaitFor<void>(handle->keyspace().begin_catch_up(as_timeout(timeout)));
}

// Input: a keyspace, or an empty text for all.
SYNCLINE_CALL(keeper_catch_up) WaitHandle* keeper_catch_up(Replica* keeper, double timeout) {
  const std::string name(Input().bytes());
  return new WaitFor<void>(name.empty() ? keeper->begin_catch_up_all(as_timeout(timeout))
                                        : keeper->keyspace(name).begin_catch_up(as_timeout(timeout)));
}

// Each wait_poll() may run JavaScript's function. `handle` must exist then.
SYNCLINE_CALL(wait_agree) WaitHandle* wait_agree(KeyspaceHandle* handle, double timeout) {
  const auto write = [handle](Update& update) { handle->run_apart(update); };
  return new WaitFor<Version>(handle->keyspace().begin_agree(write, as_timeout(timeout)));
}

// Takes the Address of a bounded counter, and an amount. `replica` must exist at each wait_poll().
SYNCLINE_CALL(wait_rights)
WaitHandle* wait_rights(const Replica* replica, KeyspaceHandle* handle, Address::Kind kind, double timeout) {
  Input in;
  const operations::Path path = Address(in, kind).path();
  const std::int64_t amount = in.value().integer().value_or(0);
  return new WaitForRights(*replica, operations::request_rights(handle->keyspace(), path, amount), amount,
                           as_timeout(timeout));
}

// Takes the answer of edits_last(). `replica` must exist at each wait_poll().
SYNCLINE_CALL(wait_verdict)
WaitHandle* wait_verdict(const Replica* replica, KeyspaceHandle* handle, double timeout) {
  const Version version = Version::from_bytes(Input().bytes()).value_or(Version());
  SYNCLINE_ASSERT(!version.empty());
  const auto& [actor, counter] = version.entries().front();
  return new WaitForVerdict(*replica, handle->keyspace(), {actor, counter}, as_timeout(timeout));
}

SYNCLINE_CALL(wait_poll) int wait_poll(WaitHandle* wait) { return wait->poll(); }

// Returns in how many milliseconds the next wait_poll() is due.
SYNCLINE_CALL(wait_due_in) double wait_due_in(Replica* replica, WaitHandle* wait) {
  return static_cast<double>((wait->deadline() - replica->now().monotonic).count());
}

SYNCLINE_CALL(wait_close) void wait_close(WaitHandle* wait) { delete wait; }

}  // namespace syncline::web
