// How the public classes point to their replica. Applications don't need it.
#pragma once

#include <memory>
#include <utility>

namespace syncline {

class Replica;
struct ReplicaState;

namespace detail {

// Is never null: a move copies it, so that an object still works after it was moved from.
class ReplicaHandle {
 public:
  // Whose callbacks the calls through this handle take. Those of the library are quick and wait for nothing.
  // They run at once, and never behind those of the app.
  enum class User { app, library };

  explicit ReplicaHandle(std::shared_ptr<ReplicaState> state, User user = User::app)
      : state_(std::move(state)), user_(user) {}
  ReplicaHandle(const ReplicaHandle&) = default;
  ReplicaHandle& operator=(const ReplicaHandle&) = default;
  ~ReplicaHandle() = default;

  // store/replica.h defines these two. Unless the user is the library, the Replica closes the state.
  static const ReplicaHandle& of(const Replica& replica);
  Replica replica() const;

  auto* operator->() const { return state_.get(); }
  auto* get() const { return state_.get(); }
  operator const std::shared_ptr<ReplicaState>&() const { return state_; }
  User user() const { return user_; }

 private:
  std::shared_ptr<ReplicaState> state_;
  User user_;
};

}  // namespace detail
}  // namespace syncline
