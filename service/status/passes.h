// Says how far the keyspaces are that receive a peer's state, and what keeps them from it.
#pragma once

#include <string>
#include <vector>

#include "service/status/findings.h"
#include "sync/pass_progress.h"

namespace syncline::service {

// Returns "receiving", "merging", "moving", "interrupted" or "paused".
const char* stage_name(PassProgress::Stage stage);
// Returns one sentence, such as "Receiving orders: 1.2 GB, 31%, 48 MB/s".
std::string progress_text(const PassProgress& pass);
// Appends one finding if passes were dropped, however many they are.
void diagnose_passes(const std::vector<PassProgress>& passes, std::vector<Finding>& findings);

}  // namespace syncline::service
