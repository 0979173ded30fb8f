#include "store/core/operations/sealing.h"

#include <cstdint>
#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/system/machine.h"
#include "store/update.h"

namespace syncline {

// The random part keeps two equal events apart.
Result<rules::SealedRecord> operations::new_sealed_record(std::string_view prefix, std::string_view json) {
  std::uint64_t bits = 0;
  if (const auto drawn = os::draw_random(&bits, sizeof bits); !drawn) return tl::unexpected(drawn.error());
  return rules::SealedRecord::of(fmt::format("{}{:016x}", prefix, bits), json);
}

std::string Update::seal(std::string_view prefix, std::string_view json) {
  auto record = operations::new_sealed_record(prefix, json);
  record ? record->write(transaction_) : fail(record.error());
  return failed() ? std::string() : std::move(record->key);
}

}  // namespace syncline
