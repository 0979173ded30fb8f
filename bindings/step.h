// Runs the C functions that take an update.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "bindings/syncline.h"
#include "bindings/type_checks.h"
#include "crdt/document/calls.h"
#include "store/core/operations/positions.h"
#include "sync/transaction.h"

namespace syncline::bindings {

// Work that is due if an update isn't committed. The destructor does it.
class FailureWork {
 public:
  FailureWork() = default;
  ~FailureWork() {
    for (const auto& work : works_) work();
  }
  FailureWork(const FailureWork&) = delete;
  FailureWork& operator=(const FailureWork&) = delete;

  void add(std::function<void()> work) { works_.push_back(std::move(work)); }
  // Drops the work, because the update was committed.
  void dismiss() { works_.clear(); }

 private:
  std::vector<std::function<void()>> works_;
};

class BegunUpdate;

}  // namespace syncline::bindings

struct sl_update {
  syncline::Transaction& transaction;
  syncline::operations::Positions positions{};            // Those of its replica.
  syncline::document::Integers integers{};                // Those of its replica.
  syncline::bindings::FailureWork* on_failure = nullptr;  // Null if the writer may run several times.
  syncline::bindings::BegunUpdate* begun = nullptr;       // Null unless it is from sl_begin().
  std::string id_member{};                                // From sl_doc_identified_by().
  std::string declared{};                                 // From sl_doc_declare(), for the next write.
  syncline::bindings::TypeChecks type_checks{};
};

namespace syncline::bindings {

// Runs one step of an update. Any error fails the whole update, so a writer that ignores codes can't commit a
// part of its change.
sl_code step(sl_update* update, absl::FunctionRef<void(Transaction&)> body);

}  // namespace syncline::bindings
