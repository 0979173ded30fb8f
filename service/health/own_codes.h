// The codes of the findings that a daemon adds to those of the library. `make findings` turns their comments
// into docs/operate/findings.md.
#pragma once

#include <string_view>

namespace syncline::service::own_codes {

// ---- only in a daemon ----
// Error, warning or notice: A bridge to another system fails, runs on no hub, or has left data out. The
// subject is the bridge's name, and the text says what happened.
// Remedy: Follow the finding's advice. Most often, check that the bridge's servers run, and accept its login.
// The hub that runs the bridge knows most, so run `syncline doctor` there. See
// docs/bridges/daemon.md#watch-them.
constexpr std::string_view bridge = "bridge";
// Error, warning or notice: The hub can't get the keys of a login provider, or has refused logins in the last
// 10 minutes. Without any key, this is an error. Routine refusals are notices.
// Remedy: Check the provider's keys, and the way to them. For refused logins, the finding names the reason
// and what to change. See docs/users/login.md#when-logins-fail.
constexpr std::string_view logins = "logins";
// Warning: The hubs have different rules, or this daemon's rules aren't all in effect.
// Remedy: Give each hub the same file as `--rules`, and run `syncline reload` there. Changed rules for expiry
// need a restart. A secret alone names no writer, so write rules also need logins, tokens or certificates.
// See docs/users/rules.md#change-the-rules.
constexpr std::string_view rules = "rules";
// Error or warning: The policy, the tokens or the certificates have a suspicious entry, such as a line that
// grants nothing. If the last reload has failed, this is an error, and the old files are still in use.
// Remedy: Correct the file that the finding names, and run `syncline reload`. See
// docs/users/security.md#security-files.
constexpr std::string_view configuration = "configuration";
// Warning: One of the daemon's checks has had no evidence for too long, although it has found no fault. The
// subject names the check. `store` and `peers` need evidence within 1 minute, and `voters` within 7. A bridge
// has one to two minutes by default, `files` an hour, and `data` two days.
// Remedy: For `store` and `peers`, check the disk and the machine's load, and restart the daemon. For `data`,
// run `syncline scrub`. For a bridge, check its servers. For `voters` and `files`, run `syncline doctor` on
// the other hubs.
constexpr std::string_view unproven = "unproven";

}  // namespace syncline::service::own_codes
