#include "sync/replica/judged_keyspaces.h"

#include "crdt/sequence/utf8.h"
#include "fmt/core.h"
#include "wire/message.h"

namespace syncline {
namespace {

constexpr const char* writer_fact = "writer";

std::string unjudged_fact(std::string_view keyspace) { return std::string("unjudged/").append(keyspace); }

}  // namespace

Result<void> check_judged_prefixes(const std::vector<std::string>& prefixes) {
  for (const std::string& prefix : prefixes)
    if (!may_have_rules(prefix))
      return failure(Errc::invalid_argument,
                     fmt::format("\"{}\" can't be judged, because agreed keyspaces and those of Syncline "
                                 "take no edit records: remove it from the option judged",
                                 prefix));
  if (KeyspacePrefixes(prefixes).fit_message()) return {};
  return failure(Errc::invalid_argument,
                 fmt::format("the option judged has more than {} prefixes or {} bytes: use shorter prefixes",
                             held_prefixes_max, held_prefix_bytes_max));
}

void JudgedKeyspaces::name_writer(std::string_view name) {
  const bool is_needed = !prefixes_.empty() && sequence::measure(name).utf8 == name.size();
  told_.set(writer_fact, is_needed ? name : std::string_view());
}

std::string_view JudgedKeyspaces::writer() const { return told_.find(writer_fact); }

void JudgedKeyspaces::note_missing_option(std::string_view keyspace, bool is_missing) {
  told_.set(unjudged_fact(keyspace), is_missing ? "1" : "");
}

std::optional<Error> JudgedKeyspaces::missing_option(std::string_view keyspace) const {
  if (told_.find(unjudged_fact(keyspace)).empty()) return std::nullopt;
  return Error{
      Errc::denied,
      fmt::format("the hubs judge the edits of keyspace \"{}\", so this replica may only read it: {}",
                  keyspace,
                  covers(keyspace) ? "connect once, so that they learn of its option judged"
                                   : "open the replica with the option judged")};
}

}  // namespace syncline
