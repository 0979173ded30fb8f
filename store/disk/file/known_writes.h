// The row that keeps KeyspaceHead::writes. Internal to store/.
//
// It is in the table `prints`, because release 0.6 skips it there, and deletes it with its keyspace. In
// `meta`, such rows would also fill more than the one page that LogMark reads.
#pragma once

#include <cstdint>
#include <string_view>

#include "store/disk/file/record_sums.h"

namespace syncline {

inline constexpr std::int64_t actor_of_known_writes = -1;

// A repair may use dots again. Release 0.6 leaves the row as it is then, so the checksum must fail.
inline std::int64_t known_writes_checksum(std::string_view writes, std::int64_t keyspace,
                                          std::int64_t repairs) {
  return record_checksum(writes, keyspace, actor_of_known_writes, repairs);
}

}  // namespace syncline
