#include "service/status/wording.h"

#include <absl/strings/str_replace.h>

#include <utility>
#include <vector>

namespace syncline::service {
namespace {

struct LinkAdvice {
  std::string_view cause;  // A part of the error.
  const char* advice;
};

constexpr const char* other_secret =
    "The daemons have different secrets, or only one has a secret. Copy one file to both, pass it as "
    "--secret, "
    "and restart or reload them.";
constexpr const char* other_authority =
    "The certificate is from another authority. Give both daemons the same --authority, and certificates "
    "that "
    "syncline-keys made with it.";
constexpr const char* one_side_encrypts =
    "Only one of the daemons encrypts. Give both the same --secret, or certificates of one authority.";
constexpr const char* unlisted_token =
    "The hub doesn't accept the device's token. Make one with syncline-keys token, add its line to the hub's "
    "--tokens, and run there: syncline reload";
constexpr const char* missing_certificate =
    "One daemon demands a certificate, and the other has none. Give both certificates of one authority, or "
    "give "
    "the hub --tokens for devices with a token.";
constexpr const char* link_ended =
    "If the peer runs, read its log, and check that the address is its --listen, not its --http. If it is "
    "gone "
    "for good, run: syncline forget ADDRESS";

// The first entry that matches wins.
constexpr LinkAdvice link_advice[] = {
    {"wrong_cluster: ", "Give both daemons the same --cluster. A data folder stays with its first cluster."},
    {"certificate is for cluster",
     "Give both daemons the same --cluster, and certificates from the authority of that cluster."},
    {"the peer answers with HTTP",
     "This is the peer's --http. Use the address of its --listen, usually port 7946."},
    {"the peer asks for HTTP", "A client calls the port for peers. Give it the address of --http."},
    {"the answer isn't HTTP",
     "A URL needs the port of the hub's --http, and wss:// if that has a certificate."},
    {"the peer encrypts", one_side_encrypts},
    {"the peer doesn't encrypt", one_side_encrypts},
    {"links aren't encrypted", "Give all daemons the same --secret, or certificates of one authority."},
    {"have this node's secret", other_secret},
    {"(handshake failure)", other_secret},
    {"certificate has expired",
     "Renew the peer's certificate with syncline-keys, and run there: syncline reload. If it is new, check "
     "the "
     "clocks."},
    {"(certificate expired)",
     "Renew this daemon's certificate with syncline-keys, and run: syncline reload. If it is new, check the "
     "clocks."},
    {"certificate is not yet valid", "Set the clocks of both machines, for example by NTP."},
    {"(unknown CA)", other_authority},
    {"self-signed certificate", other_authority},
    {"unable to get local issuer", other_authority},
    {"certificate signature failure", other_authority},
    {"(decrypt error)", other_authority},
    {" mismatch", "The hub's certificate doesn't list this host. Use the name that it was made for."},
    {"did not return a certificate", missing_certificate},
    {"(certificate required)", missing_certificate},
    {"policy gives", "Give the device access in the hub's --policy, and run there: syncline reload"},
    {"token", unlisted_token},
    {"certificate",
     "Give both daemons valid certificates of one authority. syncline-keys show FILE describes one."},
    {"the peer refused this node", "Run on the peer: syncline doctor"},
    {"unsupported: ", "The peer speaks another version of the protocol. Upgrade the older daemon."},
    {"malformed: ",
     "The peer isn't a Syncline daemon, or its data was damaged on the way. Check the address."},
    {"no greeting within", "A program listens there, but not as a daemon does for peers. Check the address."},
    {"resolving: ", "Check the spelling of the host's name, and the name service of this machine."},
    {"wasn't resolved", "Check the name service of this machine."},
    {"connection refused",
     "Nothing listens at this address. Start the peer, or check its --listen, which is loopback by default. "
     "If "
     "it is gone for good, run: syncline forget ADDRESS"},
    {"connection reset", link_ended},
    {"closed by the peer", link_ended}};

}  // namespace

std::string for_operator(std::string_view message) {
  // A test finds each message of the library that has a C++ name and no entry here.
  static const std::vector<std::pair<absl::string_view, absl::string_view>> phrases = {
      {"set NodeOptions::security here, too", "give this daemon --secret or certificates, too"},
      {"set NodeOptions::security there, too", "give it --secret or certificates, too"},
      {"(handshake failure)", "(handshake failure: the secrets probably differ)"},
      {"configure security, or set insecure_plaintext", "give the daemon --secret or certificates"},
      {"security needs ", "the daemon needs "},
      {"set attach, and neither listen nor join", "use --attach, and neither --listen nor --join"},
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
      {"call hold() again", "hold the key again"},
      {"only Keyspace::agree() writes", "only the voters write"},
      {"use Keyspace::agree()", "make an ordinary write, on which the voters decide"},
      {"EngineOptions::begun_by_name", "its daily number of new writers and keyspaces"},
      {"EngineOptions::keyspaces_max keyspaces: drop one, or raise the limit",
       "as many keyspaces as a daemon can hold: drop one, or divide them among hubs with --keyspaces"},
      {"EngineOptions::staged_bytes_max: raise it", "a daemon can receive: split the keyspace"},
      {"raise SessionOptions::strangers_max", "the peer has too many writers, or is faulty"}};
  return absl::StrReplaceAll(absl::string_view(message.data(), message.size()), phrases);
}

const char* advice_for_link(std::string_view error, bool was_dialled) {
  const auto says = [&](std::string_view words) { return error.find(words) != std::string_view::npos; };
  // A listener with another secret refuses the handshake. This one has answered it with a certificate.
  if (was_dialled && says("have this node's secret"))
    return "The peer has certificates instead of a secret, or this is its --http. Give both daemons the same "
           "--secret or certificates, and use the address of its --listen.";
  for (const LinkAdvice& each : link_advice)
    if (says(each.cause)) return each.advice;
  return was_dialled ? "Check that the peer runs and that its port is open. If it is gone for good, run: "
                       "syncline forget ADDRESS"
                     : "Compare its cluster and its keys with those here.";
}

}  // namespace syncline::service
