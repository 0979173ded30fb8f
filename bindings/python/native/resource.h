// Owns the handles of syncline.h, and frees each only when that can neither crash nor deadlock.
//
// The GIL guards everything here.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <unordered_set>
#include <utility>
#include <vector>

#include "bindings/python/native/interpreter.h"

namespace syncline::python {

// A closing replica frees its handles in this order. A lease needs the nodes for its release.
enum class Kind {
  update,
  subscription,
  lease,
  expiry,
  draft,
  tables,
  link,
  node,
  keyspace,
  replica,
  history,
  queue
};

class Resource : public std::enable_shared_from_this<Resource> {
 public:
  using Shared = std::shared_ptr<Resource>;

  // `replica` is null for a replica itself, a history and a queue. The messages of a subscription or link go
  // to `queue`. A handle whose replica is closing is closed at once.
  static Shared adopt(Kind kind, void* handle, Shared replica, Shared queue = nullptr) {
    Shared made(new Resource(kind, handle, std::move(replica), std::move(queue)));
    if (kind == Kind::replica) all().replicas.insert(made);
    if (kind == Kind::update) made->note_update_began();
    if (made->queue_) made->queue_->enter();
    if (!made->replica_) return made;
    made->replica_->children_.insert(made);
    if (made->replica_->state_ != State::open) made->close();
    return made;
  }

  Kind kind() const { return kind_; }
  void* handle() const { return handle_; }
  Shared replica() { return kind_ == Kind::replica ? shared_from_this() : replica_; }
  bool is_inherited() const { return forks_ != all().forks; }
  bool is_open() const { return state_ == State::open && !is_inherited(); }
  bool is_freed() const { return state_ == State::freed || is_inherited(); }
  // Notes that the replica uses SQLite, for its data or for attached files.
  void note_file() { (replica_ ? *replica_ : *this).has_file_ = true; }

  // Bracket a call that uses the handle without the GIL.
  void enter() {
    ++users_;
    if (replica_) ++replica_->users_;
  }
  void leave() {
    --users_;
    if (replica_) --replica_->users_;
  }

  // Refuses further calls, and lets free_due() free the handle. A replica also closes all that it has.
  void close() {
    if (!is_open()) return;
    state_ = State::closing;
    if (queue_) sl_queue_end(static_cast<sl_queue*>(queue_->handle_));
    std::vector<Shared> children(children_.begin(), children_.end());
    std::sort(children.begin(), children.end(), [](auto& a, auto& b) { return a->kind_ < b->kind_; });
    for (const Shared& child : children) child->close();
    if (!is_borrowed_) all().closing.push_back(shared_from_this());
  }
  // Notes that the update belongs to a writer, and so ends only by give_up().
  void note_borrowed() {
    is_borrowed_ = true;
    std::erase(all().closing, shared_from_this());
  }
  // Returns the handle, which the caller must end now.
  void* give_up() {
    const Shared self = shared_from_this();
    state_ = State::freed;
    if (kind_ == Kind::update) std::erase(all().updates, this);
    if (replica_) replica_->children_.erase(self);
    if (kind_ == Kind::replica) all().replicas.erase(self);
    return handle_;
  }

  // Frees the closed handles that nothing uses any more. May release the GIL.
  static void free_due() {
    std::vector<Shared>& closing = all().closing;
    while (!closing.empty() && !all().has_stopped) {
      const auto due =
          std::find_if(closing.begin(), closing.end(), [](auto& each) { return each->is_due(); });
      if (due == closing.end()) return;
      const Shared next = std::move(*due);
      closing.erase(due);
      next->free();
    }
  }
  static bool has_update_on_this_thread() {
    const auto is_ours = [](Resource* each) { return each->thread_ == PyThread_get_thread_ident(); };
    return std::any_of(all().updates.begin(), all().updates.end(), is_ours);
  }
  static std::vector<Shared> replicas() { return {all().replicas.begin(), all().replicas.end()}; }
  // Frees nothing from now on, because the interpreter exits.
  static void stop_freeing() { all().has_stopped = true; }

  struct Inheritance {
    bool has_sqlite = false;
    bool has_node = false;
  };
  // Forgets all handles in a child process. Returns what the parent had open.
  static Inheritance forget_all() {
    Inheritance found;
    for (const Shared& replica : all().replicas) {
      found.has_sqlite |= replica->has_file_;
      for (const Shared& child : replica->children_) {
        found.has_sqlite |= child->kind_ == Kind::tables;
        found.has_node |= child->kind_ == Kind::node;
      }
    }
    all() = {.forks = all().forks + 1};
    return found;
  }

 private:
  // open -> closing -> freeing -> freed. An update may also go from open to freed.
  enum class State { open, closing, freeing, freed };
  struct Process {
    unsigned forks = 0;
    bool has_stopped = false;
    std::unordered_set<Shared> replicas{};
    std::vector<Resource*> updates{};  // Each holds the lock of its replica.
    std::vector<Shared> closing{};
  };
  using Clock = std::chrono::steady_clock;
  // After so long, the release of a lease goes on in the background.
  static constexpr std::chrono::seconds release_patience{2};

  static Process& all() {
    static auto* const process = new Process;  // Other threads may run while the process exits.
    return *process;
  }
  Resource(Kind kind, void* handle, Shared replica, Shared queue)
      : kind_(kind), handle_(handle), replica_(std::move(replica)), queue_(std::move(queue)) {}

  void note_update_began() {
    thread_ = PyThread_get_thread_ident();
    all().updates.push_back(this);
  }

  // Most handles take the replica's lock when they are freed. A garbage collector must not wait for that.
  bool is_due() const {
    if (users_ > 0 || !children_.empty()) return false;
    if (kind_ == Kind::update || kind_ == Kind::history || kind_ == Kind::queue) return true;
    const auto is_in_the_way = [this](Resource* update) { return update->replica_ == replica_; };
    return !has_update_on_this_thread() &&
           std::none_of(all().updates.begin(), all().updates.end(), is_in_the_way);
  }

  void free() {
    state_ = State::freeing;
    without_gil([this] { free_handle(); });
    give_up();
    if (queue_) queue_->leave();
  }

  void free_handle() const {
    switch (kind_) {
      case Kind::update:
        return sl_rollback(static_cast<sl_update*>(handle_));
      case Kind::subscription:
        return sl_unwatch(static_cast<sl_subscription*>(handle_));
      case Kind::lease: {
        Clock::time_point end = Clock::now() + release_patience;
        sl_interrupt_with([](void* at) -> int { return Clock::now() > *static_cast<Clock::time_point*>(at); },
                          &end);
        sl_release(static_cast<sl_lease*>(handle_));
        return sl_interrupt_with(nullptr, nullptr);
      }
      case Kind::expiry:
        return sl_expiry_stop(static_cast<sl_expiry*>(handle_));
      case Kind::draft:
        return sl_draft_free(static_cast<sl_draft*>(handle_));
      case Kind::tables:
        return sl_tables_close(static_cast<sl_tables*>(handle_));
      case Kind::link:
        return sl_disconnect(static_cast<sl_link*>(handle_));
      case Kind::node:
        return sl_node_stop(static_cast<sl_node*>(handle_));
      case Kind::keyspace:
        return sl_keyspace_free(static_cast<sl_keyspace*>(handle_));
      case Kind::replica:
        return sl_close(static_cast<sl_replica*>(handle_));
      case Kind::history:
        return sl_history_free(static_cast<sl_history*>(handle_));
      case Kind::queue:
        return sl_queue_free(static_cast<sl_queue*>(handle_));
    }
  }

  const Kind kind_;
  void* const handle_;
  const Shared replica_;
  const Shared queue_;
  const unsigned forks_ = all().forks;
  State state_ = State::open;
  int users_ = 0;  // A replica also counts the calls on its children.
  std::unordered_set<Shared> children_;
  unsigned long thread_ = 0;  // The thread that began an update.
  bool is_borrowed_ = false;
  bool has_file_ = false;
};

}  // namespace syncline::python
