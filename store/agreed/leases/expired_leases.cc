#include "store/agreed/leases/expired_leases.h"

#include <vector>

#include "store/agreed/leases/lease_table.h"

namespace syncline {

void ExpiredLeases::free(Keyspace& keyspace, std::chrono::milliseconds timeout) {
  std::vector<std::string> expired;
  const auto read = keyspace.read([&](Reader& reader) {
    std::map<std::string, SeenTerm, std::less<>> seen;
    for (std::string& key : leased_keys(reader)) {
      SeenTerm& term = seen[key] = seen_[key];
      term.see(newest_renewal(reader, key), clock_());
      if (term.is_over(clock_())) expired.push_back(std::move(key));
    }
    seen_ = std::move(seen);  // Forgets keys that are free.
  });
  if (!read || expired.empty()) return;
  // The holder may have renewed its lease meanwhile.
  static_cast<void>(keyspace.agree(
      [&](Update& tx) {
        for (const std::string& key : expired) {
          SeenTerm& term = seen_[key];
          term.see(newest_renewal(tx, key), clock_());
          if (term.is_over(clock_())) free_key(tx, key);
        }
      },
      timeout));
}

}  // namespace syncline
