// The steps that the handlers of writes share. Each function throws a Refusal if the request doesn't fit.
#pragma once

#include <exception>
#include <optional>
#include <string>

#include "service/api/call.h"
#include "service/data/operations.h"

namespace syncline::service {

// Counts a write towards the caller's quota. Call it first, so that requests that fail count, too.
void admit(const Call& call);
// Returns a change that has only the conditions of If-Match and If-None-Match for this key.
Operations conditions_of(const Call& call, const std::string& key);

// The change of a request, to be made as its parameters `once`, `seed`, `confirm` and `timeout` say.
class CheckedWrite {
 public:
  // `call` must outlive it.
  CheckedWrite(const Call& call, Operations operations);

  // Returns whether run() may wait for data that this hub has left to others. Don't run_async() then.
  bool may_fetch() const { return may_fetch_; }
  // Makes the change, and waits for its commit.
  Result<Version> run();
  // Like run(), with a completion. Returns false if it needs run(), as for a new keyspace. Not for
  // seeds and agreed keyspaces.
  bool run_async(Completion<Version> done);
  // Returns the answer for the result of either. Waits for peers if the request has `confirm`.
  Response answer(const Result<Version>& written);

 private:
  void apply(Update& update);
  std::optional<Result<Version>> create_keyspace();
  Result<Version> attempt();
  void fetch();
  void check_saves();

  const Call& call_;
  Operations operations_;
  std::shared_ptr<const rules::WriteCheck> judge_ = call_.judge();
  std::optional<std::string> token_;
  std::optional<Quorum> quorum_;
  milliseconds timeout_;
  bool is_seed_;
  std::optional<Keyspace> keyspace_;  // Empty until a write has created it.
  bool may_fetch_;
  bool is_repeated_ = true;
  std::optional<Dot> first_dot_;  // The dot with which the change begins, unless it is empty.
  Json differing_;
  bool has_lost_ = false;      // A put with a base has lost to an erasure.
  std::exception_ptr thrown_;  // By apply(), within run_async().
};

}  // namespace syncline::service
