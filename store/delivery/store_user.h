// Keeps one user's changes from being sent under the name of another, if both use one store in turn.
//
// Internal to store/. Use it under the replica's lock. The caller saves the engine's facts.
#pragma once

#include <cstdint>
#include <string_view>

#include "sync/engine.h"

namespace syncline {

// Notes the name under which the store writes from now on. The items that are set aside stay with the former
// user. Unsent changes would move to the new name, so they make this fail with `denied`.
Result<void> note_user(Engine& engine, std::string_view name);

// Fails with `denied` if this set-aside item belongs to another user than the present one.
Result<void> check_item_user(Engine& engine, std::uint64_t id);

}  // namespace syncline
