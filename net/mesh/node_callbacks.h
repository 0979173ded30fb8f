// Stands between a node and the application's functions. Catches their exceptions, gives notifications to the
// executor, and calls nothing after the node's end.
//
// Any thread may call it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/logins.h"
#include "net/mesh/node_watchers.h"
#include "net/node.h"
#include "store/core/dependents/callback_gate.h"

namespace syncline {

class NodeCallbacks {
 public:
  explicit NodeCallbacks(const SharedReplica& replica)
      : notices_(std::make_shared<CallbackGate>(replica)), hooks_(std::make_shared<CallbackGate>(replica)) {}

  // Replaces each function in the options. A hook that gives no answer denies.
  void guard(NodeOptions& options) const {
    Security& security = options.security;
    guard_notice("on_peer", options.on_peer);
    guard_notice("on_node", options.on_node);
    add_watchers(options.on_node);
    guard_notice("on_expiry", security.on_expiry);
    if (security.access) guard_access(security.access);
    if (security.check_token && security.check_token.target<JwtLogins>() == nullptr)
      guard_token_check(security.check_token);
    guard_question("the function check_hub", options.check_hub);
    guard_question("the function choose_proxy", options.choose_proxy);
  }
  // See Node::watch(). It gets the events of the `on_node` that guard() has set.
  Subscription watch(const SharedReplica& replica, NodeWatchers::Notify on_event) const {
    return watchers_->add(replica, std::move(on_event));
  }
  void run_posted(const std::function<void()>& work) const {
    hooks_->run("posted work", [&work] { work(); });
  }

  // See CallbackGate.
  void mute() const {
    notices_->mute();
    hooks_->mute();
  }
  void end() const {
    notices_->end();
    hooks_->end();
  }

 private:
  template <class Event>
  void guard_notice(const char* what, std::function<void(const Event&)>& function) const {
    if (!function) return;
    auto notify = std::make_shared<std::function<void(const Event&)>>(std::move(function));
    function = [gate = notices_, what, notify](const Event& event) {
      gate->notify(what, [notify, event] { (*notify)(event); });
    };
  }

  void add_watchers(NodeWatchers::Notify& on_node) const {
    on_node = [first = on_node, gate = notices_, watchers = watchers_](const NodeEvent& event) {
      if (first) first(event);
      watchers->notify(*gate, event);
    };
  }

  void guard_access(decltype(Security::access)& function) const {
    function = [gate = hooks_, ask = function](std::string_view name, std::string_view keyspace) {
      Access access = Access::none;
      gate->run("the function access", [&] { access = ask(name, keyspace); });
      return access;
    };
  }

  // Any stranger can cause an exception, and its text may quote the token. So it only counts as a refusal.
  void guard_token_check(decltype(Security::check_token)& function) const {
    function = [gate = hooks_, ask = function](std::string_view token) {
      Result<Login> login = failure(Errc::closed, "the node was stopped");
      gate->run("the function check_token", [&] {
        if (guarded([&] { login = ask(token); }))
          login = failure(Errc::denied, "the function check_token threw an exception");
      });
      return login;
    };
  }

  template <class Answer, class... Arguments>
  void guard_question(const char* what, std::function<Result<Answer>(Arguments...)>& function) const {
    if (!function) return;
    function = [gate = hooks_, what, ask = function](Arguments... arguments) {
      Result<Answer> answer = failure(Errc::closed, "the node was stopped");
      gate->run(what, [&] {
        if (const auto thrown = guarded([&] { answer = ask(arguments...); }))
          answer = failure(Errc::aborted, std::string(what) + " threw an exception: " + *thrown);
      });
      return answer;
    };
  }

  // There are two, so that the node's thread never waits for the executor.
  std::shared_ptr<CallbackGate> notices_;
  std::shared_ptr<CallbackGate> hooks_;
  std::shared_ptr<NodeWatchers> watchers_ = std::make_shared<NodeWatchers>();
};

}  // namespace syncline
