// Keeps the next user of a store from reading or sending the data of the former one.
//
// Internal to store/. Use it under the replica's lock. The caller saves the engine's facts.
#pragma once

#include <cstdint>
#include <string_view>

#include "sync/engine.h"

namespace syncline {

// Notes the store's user, if this name is that of a user. Fails with `denied` if the store has had another
// user, and still has data or items that are set aside.
Result<void> note_user(Engine& engine, std::string_view name);

// Fails with `denied` if this set-aside item belongs to another user than the present one.
Result<void> check_item_user(Engine& engine, std::uint64_t id);

}  // namespace syncline
