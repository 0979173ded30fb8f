// Starts the library's bridges from their settings. Only connector.cc knows which of them were built.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "service/bridges/credentials.h"
#include "service/status/findings.h"
#include "store/order.h"
#include "store/replica.h"

namespace syncline::service {

using BridgeCounts = std::map<std::string, std::uint64_t>;

struct FlowHealth {
  bool has_worked = false;     // It has reached its system since it started.
  std::optional<Error> error;  // With `closed`, it has ended.
  BridgeCounts counts;
  std::optional<std::chrono::milliseconds> age;  // Of the copy of a mirror.
  BridgeCounts levels{};                         // Unlike counts, these may fall.
  std::string activity{};                        // What it does at present, such as its first copy.
  std::vector<Remark> remarks{};
  std::uint64_t pulse = 0;  // See BridgeReport.
};

// A mirror, an export or an import, which works until it is destroyed.
class Flow {
 public:
  virtual ~Flow() = default;
  virtual FlowHealth health() const = 0;
};

// Neither waits for the system. They fail with `unsupported` if the bridge wasn't built.
Result<std::unique_ptr<Flow>> start_flow(Replica& replica, const BridgeSettings& bridge,
                                         const Credentials& credentials);
Result<std::shared_ptr<Order>> open_order(const BridgeSettings& bridge, const Credentials& credentials);
// Fails as those would if the bridge needs `insecure-plaintext`. Connects to nothing.
Result<void> check_encryption(const BridgeSettings& bridge, const Credentials& credentials);

// Like the functions of PostgresBridge. They fail with `unsupported` if it wasn't built.
Result<std::vector<std::string>> judged_prefixes_of(const PostgresOptions& options);
Result<std::string> postgres_setup_sql(const PostgresOptions& options);
Result<std::vector<PostgresProblem>> check_postgres(const BridgeSettings& bridge,
                                                    const Credentials& credentials);
Result<std::vector<PostgresProblem>> postgres_warnings(const BridgeSettings& bridge,
                                                       const Credentials& credentials);
Result<std::string> reject_in_postgres(const BridgeSettings& bridge, const Credentials& credentials,
                                       const std::string& id);

// Fails if librdkafka refuses the property. The error continues a sentence that begins with the name.
Result<void> check_property(const std::string& name, const std::string& value);
// Returns the age of a mirror's copy on any replica, or nothing if it is unknown.
std::optional<std::chrono::milliseconds> age_of_copy(Replica& replica, const std::string& keyspace);

}  // namespace syncline::service
