// The C functions that reach the table of calls by name.
#include <fmt/core.h>

#include <memory>
#include <string>
#include <utility>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/message_queue.h"
#include "store/core/async/shared_replica.h"

using namespace syncline;
using namespace syncline::bindings;

namespace {

// Each message begins with its id, so that a reader can pass it on without parsing it.
class QueueListener final : public calls::Listener {
 public:
  explicit QueueListener(std::shared_ptr<MessageQueue> queue) : queue_(std::move(queue)) {}

  void handle_event(std::uint64_t id, std::string_view json) override {
    queue_->push_event(id, fmt::format(R"({{"id":{},"event":{}}})", id, json));
  }
  void handle_end(std::uint64_t id, const calls::Answer& answer) override {
    if (answer) return queue_->push_last(fmt::format(R"({{"id":{},"result":{}}})", id, *answer));
    const Error& error = answer.error();
    queue_->push_last(fmt::format(R"({{"id":{},"error":"{}","code":{},"detail":{}}})", id, name(error.code),
                                  static_cast<int>(code_of(error.code)), dump(error.detail)));
  }

 private:
  std::shared_ptr<MessageQueue> queue_;
};

const calls::CallSpec& spec_named(sl_text name) { return *take(calls::CallTable::all().find(view(name))); }

calls::Call checked_call(sl_replica* replica, const calls::CallSpec& spec, sl_text arguments) {
  calls::Target target = target_of(replica);
  if (auto why = SharedReplica(*target.replica).ended()) throw *std::move(why);
  Json given = arguments.size == 0 ? Json::object() : parse(arguments);
  if (spec.has(calls::Takes::node)) target.owner = replica->nodes.find(given, "node", target.node);
  if (spec.has(calls::Takes::tables)) target.owner = replica->tables.find(given, "tables", target.tables);
  return take(spec.check(std::move(given), std::move(target)));
}

}  // namespace

void syncline::bindings::subscribe(const calls::CallSpec& spec, const calls::Call& watch, sl_watcher notify,
                                   void* context, sl_subscription** subscription) {
  sl_subscription*& out = required(subscription, "subscription");
  required(notify, "notify");
  const auto emit = [notify, context](std::string_view json) { notify(context, {json.data(), json.size()}); };
  out = new sl_subscription{watch.owner(), take(spec.watch(watch, emit))};
}

sl_code sl_call(sl_replica* replica, sl_text name, sl_text arguments, sl_bytes* json) {
  return call_and_wait([&] {
    const calls::CallSpec& spec = spec_named(name);
    if (!spec.run)
      refuse(fmt::format("{} is a watch: begin it with sl_start() or sl_subscribe()", spec.name));
    const std::string answer = take(spec.run(checked_call(replica, spec, arguments)));
    if (json != nullptr) *json = copy_out(answer);
  });
}

sl_code sl_start(sl_replica* replica, sl_text name, sl_text arguments, sl_queue* queue, uint64_t* id) {
  return call([&] {
    uint64_t& out = required(id, "id");
    const auto listener = std::make_shared<QueueListener>(required(queue, "queue").messages);
    const calls::CallSpec& spec = spec_named(name);
    const calls::Call checked = checked_call(replica, spec, arguments);
    out = take(replica->open_calls->start(spec, checked, listener));
  });
}

void sl_cancel(sl_replica* replica, uint64_t id) {
  if (replica != nullptr) catch_errors([&] { replica->open_calls->cancel(id); });
}

sl_code sl_subscribe(sl_replica* replica, sl_text name, sl_text arguments, sl_watcher notify, void* context,
                     sl_subscription** subscription) {
  return call([&] {
    const calls::CallSpec& spec = spec_named(name);
    if (!spec.watch) refuse(fmt::format("{} is no watch: make it with sl_call() or sl_start()", spec.name));
    subscribe(spec, checked_call(replica, spec, arguments), notify, context, subscription);
  });
}

sl_code sl_calls(sl_bytes* json) {
  return catch_errors([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(calls::CallTable::all().description());
  });
}
