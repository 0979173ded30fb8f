#include "store/system/thread_waits.h"

#include <map>
#include <memory>

#include "store/system/forks.h"

namespace syncline::os {

#ifdef __wasm__

ThreadWait::ThreadWait(const Occupant&) : is_circular_(true) {}
ThreadWait::~ThreadWait() = default;

#else

namespace {

struct WaitGraph {
  ProcessMark process;
  std::mutex mutex;
  std::map<std::thread::id, const Occupant*> awaited_by;  // Has no circle.
};

// The graph is never destroyed, because globals may end later. A forked child begins its own.
WaitGraph& wait_graph() {
  static std::atomic<WaitGraph*> current{nullptr};
  WaitGraph* graph = current;
  if (graph != nullptr && !graph->process.is_inherited()) return *graph;
  auto fresh = std::make_unique<WaitGraph>();
  return current.compare_exchange_strong(graph, fresh.get()) ? *fresh.release() : *graph;
}

}  // namespace

ThreadWait::ThreadWait(const Occupant& awaited) {
  const std::thread::id self = std::this_thread::get_id();
  WaitGraph& graph = wait_graph();
  const std::lock_guard lock(graph.mutex);
  std::thread::id last = awaited;
  while (graph.awaited_by.contains(last)) last = *graph.awaited_by.at(last);
  is_circular_ = last == self;
  if (!is_circular_) graph.awaited_by.emplace(self, &awaited);
}

ThreadWait::~ThreadWait() {
  WaitGraph& graph = wait_graph();
  const std::lock_guard lock(graph.mutex);
  graph.awaited_by.erase(std::this_thread::get_id());
}

#endif

}  // namespace syncline::os
