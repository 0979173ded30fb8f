#include "service/api/seeding.h"

#include <algorithm>

#include "sync/names/seed_id.h"
#include "sync/seed.h"

namespace syncline::service {
namespace {

// Throws a Refusal if the seed is new and the caller may bring no more today. Each one costs an id for ever.
void check_seed_quota(const Call& call, const std::string& keyspace, const Version& version,
                      absl::FunctionRef<void(Update&)> write) {
  if (call.caller.may(Access::carry, keyspace)) return;
  const auto is_of_seed = [](const Version::Entry& entry) { return has_seed_mark(entry.first); };
  const auto seeds =
      static_cast<std::size_t>(std::count_if(version.entries().begin(), version.entries().end(), is_of_seed));
  const std::string& name = call.caller.proof.name;
  if (call.daemon.quotas.allows_seed(name, keyspace, seeds, call.daemon.replica.now().monotonic)) return;
  const Seed seed = or_refuse(Seed::make(keyspace, {}, [&](Transaction& transaction) {
    Update update(transaction);
    write(update);
  }));
  if (!version.includes(seed.version()))
    throw Refusal(429, "limit", "'" + name + "' has written too many different seeds: try again tomorrow");
}

}  // namespace

bool is_seed_request(const Call& call, const Operations& operations) {
  const auto value = call.request.parameter("seed");
  if (!value) return false;
  if (!value->empty() && *value != "true") throw invalid("the parameter seed takes no value");
  if (call.has("once") || !call.request.header("idempotency-key").empty())
    throw invalid("a seed takes no once, because it is always safe to repeat");
  if (operations.has_conditions())
    throw invalid("a seed takes no expect, because it is written against an empty keyspace");
  return true;
}

Result<Version> write_seed(const Call& call, Keyspace& keyspace, absl::FunctionRef<void(Update&)> write,
                           bool& is_repeated) {
  const Version before = keyspace.version();
  check_seed_quota(call, keyspace.name(), before, write);
  Result<Version> written = keyspace.seed(write);
  is_repeated = written && !written->empty() && before.includes(*written);
  return written;
}

}  // namespace syncline::service
