// The C functions for voters and leases.
#include <absl/strings/escaping.h>

#include <future>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/slices.h"
#include "store/system/thread.h"

using namespace syncline;
using namespace syncline::bindings;

namespace {

std::vector<ActorId> parse_voters(sl_text text) {
  constexpr const char* expected = "a JSON array of ids from sl_voters()";
  const Json ids = parse(text);
  if (!ids.is_array()) refuse_text(text, expected);
  std::vector<ActorId> voters;
  for (const Json& id : ids) {
    const std::string digits = id.is_string() ? id.get<std::string>() : "";
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // Older Abseils lack the successor.
    const auto voter = ActorId::from(absl::HexStringToBytes(digits));
#pragma GCC diagnostic pop
    if (!voter || to_string(*voter) != digits) refuse_text(text, expected);
    voters.push_back(*voter);
  }
  return voters;
}

}  // namespace

sl_code sl_found(sl_replica* replica, sl_text keyspace) {
  return call([&] { take(unwrap(replica).found(view(keyspace))); });
}

sl_code sl_voters(sl_replica* replica, sl_text keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    const ActorId self = take(unwrap(replica).voter_id(view(keyspace)));
    Json voters = Json::array();
    for (const ActorId& voter : unwrap(replica).voters(view(keyspace))) voters.push_back(to_string(voter));
    out = copy_out(dump({{"self", to_string(self)}, {"voters", voters}}));
  });
}

sl_code sl_set_voters(sl_replica* replica, sl_text keyspace, sl_text ids, uint32_t timeout_ms) {
  return call_and_wait([&] {
    take(
        unwrap(replica).set_voters(view(keyspace), parse_voters(ids), std::chrono::milliseconds(timeout_ms)));
  });
}

sl_code sl_hold(sl_keyspace* keyspace, sl_text key, sl_text value, uint32_t ttl_ms, uint32_t timeout_ms,
                sl_lease** lease) {
  return call_and_wait([&] {
    sl_lease*& out = required(lease, "lease");
    const std::chrono::milliseconds ttl(ttl_ms);
    const std::chrono::milliseconds timeout(timeout_ms);
    out = new sl_lease{take(unwrap(keyspace).hold(name_view(key), parse_value(value), ttl, timeout))};
  });
}

sl_code sl_fence(sl_lease* lease, uint64_t* fence) {
  return call([&] {
    const Lease& held = required(lease, "lease").lease;
    if (!held.valid()) throw Error{Errc::aborted, "the lease is lost: release it, and hold the key again"};
    required(fence, "fence") = held.fence();
  });
}

void sl_release(sl_lease* lease) {
  std::unique_ptr<sl_lease> owned(lease);
  if (!owned || !can_be_interrupted()) return;
  // The release first waits for a renewal on the lease's own thread, which this thread can't interrupt.
  catch_errors([&] {
    const auto release =
        std::make_shared<std::packaged_task<void()>>([moved = std::move(owned)]() mutable { moved.reset(); });
    const std::future<void> released = release->get_future();
    take(os::Thread::start("sl-release", [release] { (*release)(); })).detach();
    interruptibly([&] {
      static_cast<void>(wait_in_slices(std::chrono::milliseconds(UINT32_MAX),
                                       [&](std::chrono::milliseconds slice) -> Result<void> {
                                         if (released.wait_for(slice) == std::future_status::ready) return {};
                                         return failure(Errc::timeout, "the lease isn't released yet");
                                       }));
    });
  });
}
