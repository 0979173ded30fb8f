#include "service/status/wording.h"

#include <absl/strings/str_replace.h>

#include <utility>
#include <vector>

namespace syncline::service {

std::string for_operator(std::string_view message) {
  // A test finds each message of the library that has a C++ name and no entry here.
  static const std::vector<std::pair<absl::string_view, absl::string_view>> phrases = {
      {"set NodeOptions::security here, too", "give this daemon --secret or certificates, too"},
      {"set NodeOptions::security there, too", "give it --secret or certificates, too"},
      {"(handshake failure)", "(handshake failure: the secrets probably differ)"},
      {"configure security, or set insecure_plaintext", "give the daemon --secret or certificates"},
      {"security needs ", "the daemon needs "},
      {"set attach, and neither listen nor join", "use --attach, and neither --listen nor --join"},
      {"or call bootstrap() on", "or run syncline bootstrap on"},
      {"or force the backup", "or add --force"},
      {"Set reuse_ids on", "Set --reuse-ids on"},
      {"clear `tokens`", "leave out --tokens"},
      {"call Replica::use_order() on this replica before it writes", "name that system in the configuration"},
      {"call use_order() instead", "name the system of its order in the configuration instead"},
      {"call use_order() first", "name the system of its order in the configuration"},
      {"call agree() or catch_up()", "write to it, or read it without --fresh"},
      {"call set_voters() on one", "run syncline voters on a voter"},
      {"call set_voters() on another voter", "run syncline voters on another voter"},
      {"only set_voters() changes", "only syncline voters changes"},
      {", Replica::set_voters)", ")"},
      {" or Replica::vouch", ""},
      {"call voter_id() on its replica", "get its id with syncline voters on its daemon"},
      {"call Replica::rejoin() or run", "run"},
      {"call Replica::found() once", "run syncline voters KEYSPACE --found once"},
      {"with Replica::found()", "with syncline voters KEYSPACE --found"},
      {"with Replica::add_member()", "with syncline members add ID"},
      {"by Replica::add_member() and remove_member()", "by syncline members"},
      {"Replica::dismiss()", "syncline dismiss"},
      {"members() returns the list", "syncline members shows the list"},
      {"use member_id() of that replica", "syncline members shows it on that daemon"},
      {"scrub both, or force it,", "run syncline scrub on both, or add --force,"},
      {"with take_over() or POST", "with POST"},
      {"call hold() again", "hold the key again"},
      {"only Keyspace::agree() writes", "only the voters write"},
      {"use Keyspace::agree()", "make an ordinary write, on which the voters decide"},
      {"EngineOptions::begun_by_name", "its daily number of new writers and keyspaces"},
      {"as many keyspaces as a replica can hold: drop one",
       "as many keyspaces as a daemon can hold: drop one, or divide them among hubs with --keyspaces"},
      {"EngineOptions::staged_bytes_max: raise it", "a daemon can receive: split the keyspace"}};
  return absl::StrReplaceAll(absl::string_view(message.data(), message.size()), phrases);
}

}  // namespace syncline::service
