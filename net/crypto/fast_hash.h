// Hashes files with OpenSSL, which uses the processor's instructions for SHA-256. Internal to net/.
#pragma once

#include <memory>

#include "sync/state/sha256.h"

namespace syncline {

// A Sha256::Maker.
std::unique_ptr<Sha256> begin_fast_hash();

}  // namespace syncline
