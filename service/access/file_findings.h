// Tells operators what is suspicious about the policy, the tokens and the certificates in use.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "service/access/gate.h"
#include "service/status/findings.h"

namespace syncline::service {

// Returns nothing to a caller with an ordinary token, because the lines name other devices and keyspaces.
inline std::vector<Remark> file_findings(std::vector<std::string> warnings, const std::string& reload_failure,
                                         const Caller& caller) {
  std::vector<Remark> findings;
  if (!caller.is_operator && caller.proof.rules.is_limited()) return findings;
  if (!reload_failure.empty())
    findings.push_back({LogLevel::error,
                        "The last reload has failed, so the old files are still in use: " + reload_failure,
                        "Correct the file, and run syncline reload."});
  for (std::string& warning : warnings)
    findings.push_back({LogLevel::warning, std::move(warning), "Correct the file, and run syncline reload."});
  return findings;
}

}  // namespace syncline::service
