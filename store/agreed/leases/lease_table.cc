#include "store/agreed/leases/lease_table.h"

#include "store/lease.h"

namespace syncline {

std::chrono::milliseconds ttl_in(const std::optional<Value>& entry) {
  const std::int64_t* const count = entry ? entry->integer() : nullptr;
  if (count == nullptr) return Lease::ttl_max;
  return std::chrono::milliseconds(
      std::clamp<std::int64_t>(*count, Lease::ttl_min.count(), Lease::ttl_max.count()));
}

std::vector<std::string> leased_keys(Reader& reader) {
  std::vector<std::string> keys;
  reader.map(leases_key).for_each({}, [&](std::string_view key, const Value&) {
    keys.emplace_back(key);
    return true;
  });
  return keys;
}

void take_key(Update& tx, std::string_view key, const Value& value, std::chrono::milliseconds ttl) {
  tx.reg(key).set(value);
  renew_key(tx, key, ttl);
}

void renew_key(Update& tx, std::string_view key, std::chrono::milliseconds ttl) {
  tx.map(leases_key).set(key, static_cast<std::int64_t>(ttl.count()));
}

void free_key(Update& tx, std::string_view key) {
  tx.reg(key).clear();
  tx.map(leases_key).erase(key);
}

Result<std::chrono::milliseconds> agree_timed(Keyspace& keyspace, absl::FunctionRef<void(Update&)> write,
                                              std::chrono::milliseconds timeout, const LeaseClock& clock) {
  std::chrono::milliseconds sent{0};
  const auto agreed = keyspace.agree(
      [&](Update& tx) {
        sent = clock();  // agree() may run this again. The last request is the one that takes effect.
        write(tx);
      },
      timeout);
  return agreed ? Result<std::chrono::milliseconds>(sent) : tl::unexpected(agreed.error());
}

}  // namespace syncline
