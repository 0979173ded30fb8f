// Whether a replica is ready and healthy; see docs/operate/health.md. features/node.h has the wait for peers.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "calls/table.h"
#include "store/replica.h"

namespace syncline::calls {

inline void add_health_calls(CallTable& table) {
  table.choice("FindingLevel", "How a finding bears on health. A replica with only notices is healthy.",
               Values::fixed, {"notice", "warning", "error"});
  std::vector<std::string_view> codes;
  for (int code = 0; code <= static_cast<int>(Finding::Code::rights_stranded); ++code)
    codes.push_back(to_string(static_cast<Finding::Code>(code)));
  table.choice("FindingCode", "The kind of a finding.", Values::growing, std::move(codes));
  table.record(
      "Finding", "Something that is wrong with a replica, or worth knowing.",
      {{"code", "FindingCode"},
       {"level", "FindingLevel"},
       {"subject", "string", "A peer, a member or a keyspace. It is empty for this replica as a whole."},
       {"what", "string", "What is wrong, for people. It may change."},
       {"remedy", "string", "What to do, for people. It may change."},
       {"keyspace", "string?", "Of several, this is the first."},
       {"store", "string?", "The id of the peer's store."},
       {"cause", "string?", "Tells apart the findings of some codes."}});

  table.answer({"findings", "Returns what is wrong now, and what is worth knowing.", {}, "[Finding]"},
               [](const Call& call) { return findings_json(call.replica().findings()); });
  table.answer(
      {"ready", "Returns whether this replica has its cluster's data, and takes writes.", {}, "bool"},
      [](const Call& call) { return Result<bool>(call.replica().check_ready().has_value()); });
  table.answer({"backup",
                "Copies the replica to a new file. Before its first sync or write, that needs `force`.",
                {{"path"}, {"force", Takes::flag, "false"}}},
               [](const Call& call) {
                 return call.replica().backup_with(call.text("path"), {.force = call.flag("force")});
               });
  table.answer(
      {"convert",
       "Packs the documents of an older file into the compact format 7.",
       {{"format", Takes::count}}},
      [](const Call& call) {
        return call.replica().convert(static_cast<int>(std::min<std::uint64_t>(call.count("format"), 1'000)));
      });
}

}  // namespace syncline::calls
