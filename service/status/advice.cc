#include "service/status/advice.h"

#include <absl/strings/str_replace.h>
#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <string_view>
#include <variant>

#include "net/names/users.h"
#include "sync/engine.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

// Returns the name as one word of a shell command. Peers choose names, and operators paste commands.
std::string shell_word(std::string_view name, const char* placeholder = "KEYSPACE") {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("/-_.:@~+%[]").find(c) != std::string_view::npos;
  };
  if (name.empty() || name.starts_with('-') || !std::ranges::all_of(name, is_plain)) return placeholder;
  const bool needs_quotes = name.starts_with('~') || name.find_first_of("[]") != std::string_view::npos;
  return needs_quotes ? fmt::format("'{}'", name) : std::string(name);
}

// Replaces the placeholders of commands by the names that the finding has.
std::string with_names(std::string advice, const Finding& finding, bool names_keyspace) {
  using enum Finding::Code;
  const auto fill = [&](const std::string& before, const char* placeholder, std::string_view name) {
    absl::StrReplaceAll({{before + placeholder, before + shell_word(name, placeholder)}}, &advice);
  };
  const Finding::Code code = finding.code;
  const std::string_view subject = finding.subject;
  if (code == hub_away || code == hub_indirect || code == seed_missing) fill("forget ", "ADDRESS", subject);
  if (code == member_away || code == members_missing) fill("remove ", "ID", subject);
  if (code == grants_outdated) fill("KEYSPACE ", "USER", subject);
  if (code == deletion_held) fill("delete-user ", "USER", subject);
  if (code == work_refused || code == changes_lost || code == peer_differs || code == peer_stalled) {
    fill("adopt ", "NAME", subject);
    if (subject.starts_with(user_prefix)) fill("KEYSPACE ", "USER", subject.substr(user_prefix.size()));
  }
  if (names_keyspace) fill(" ", "KEYSPACE", finding.keyspace);
  return advice;
}

// `was_dialled` says that this daemon dialled the peer.
const char* advice_for_link(LinkFault fault, bool was_dialled) {
  switch (fault) {
    case LinkFault::wrong_cluster:
      return "Give both daemons the same --cluster, and if they have certificates, from the authority of "
             "that "
             "cluster. A folder with data stays with its first cluster.";
    case LinkFault::answers_http:
      return "This is the peer's --http. Use the address of its --listen, usually port 7946.";
    case LinkFault::asks_http:
      return "A client calls the port for peers. Give it the address of --http.";
    case LinkFault::not_http:
      return "A URL needs the port of the hub's --http, and wss:// if that has a certificate.";
    case LinkFault::one_side_encrypts:
      return "Only one of the daemons encrypts. Give both the same --secret, or certificates of one "
             "authority.";
    case LinkFault::needs_keys:
      return "Give all daemons the same --secret, or certificates of one authority.";
    case LinkFault::other_secret:
      return "The daemons have different secrets, or only one has a secret. Copy one file to both, pass it "
             "as "
             "--secret, and restart or reload them.";
    case LinkFault::no_secret:
      return "The peer has certificates instead of a secret, or this is its --http. Give both daemons the "
             "same "
             "--secret or certificates, and use the address of its --listen.";
    case LinkFault::certificate_expired:
      return "Renew the peer's certificate with syncline-keys, and run there: syncline reload. If it is new, "
             "check "
             "the clocks.";
    case LinkFault::own_certificate_expired:
      return "Renew this daemon's certificate with syncline-keys, and run: syncline reload. If it is new, "
             "check "
             "the clocks.";
    case LinkFault::certificate_early:
      return "Set the clocks of both machines, for example by NTP.";
    case LinkFault::other_authority:
      return "The certificate is from another authority. Give both daemons the same --authority, and "
             "certificates "
             "that syncline-keys made with it.";
    case LinkFault::wrong_host:
      return "The hub's certificate doesn't list this host. Use the name that it was made for.";
    case LinkFault::certificate_missing:
      return "One daemon demands a certificate, and the other has none. Give both certificates of one "
             "authority, "
             "or give the hub --tokens for devices with a token.";
    case LinkFault::certificate_invalid:
      return "Give both daemons valid certificates of one authority. syncline-keys show FILE describes one.";
    case LinkFault::no_access:
      return "Give the device access in the hub's --policy, and run there: syncline reload";
    case LinkFault::bad_token:
      return "The hub doesn't accept the device's token. Make one with syncline-keys token, add its line to "
             "the "
             "hub's --tokens, and run there: syncline reload";
    case LinkFault::refused_by_peer:
      return "Run on the peer: syncline doctor";
    case LinkFault::other_protocol:
      return "The peer speaks another version of the protocol. Upgrade the older daemon.";
    case LinkFault::malformed:
      return "The peer isn't a Syncline daemon, or its data was damaged. Check the address. If that is "
             "right, run on the peer: syncline doctor";
    case LinkFault::no_greeting:
      return "A program listens there, but doesn't answer. If it is the peer, it is frozen or overloaded. If "
             "the peer has never answered there, use the address of its --listen.";
    case LinkFault::unknown_name:
    case LinkFault::unresolved:
      return "Check the spelling of the host's name, and the name service of this machine.";
    case LinkFault::nobody_listens:
      return "Nothing listens at this address. Start the peer, or check its --listen, which is loopback by "
             "default. If it is gone for good, take it out of each --join, and run: syncline forget ADDRESS";
    case LinkFault::ended:
      return "If the peer runs, read its log, and check that the address is its --listen, not its --http. If "
             "it is gone for good, take it out of each --join, and run: syncline forget ADDRESS";
    case LinkFault::none:
    case LinkFault::other:
    case LinkFault::silent:
      break;
  }
  return was_dialled
             ? "Check that the peer runs and that its port is open. If it is gone for good, run: syncline "
               "forget ADDRESS"
             : "Compare its cluster and its keys with those here.";
}

// A hub's device may be a browser or a phone, which has no shell.
enum class Reading : std::uint8_t { on_hub, on_device };

std::string advice_for_refusal(Obstacle obstacle, Reading reading) {
  const auto set_aside = [reading](const char* deed, const char* command) {
    return reading == Reading::on_device
               ? fmt::format(" To set the changes aside instead, run here: syncline {} KEYSPACE", command)
               : fmt::format(" To set the changes aside instead, the app on the device must {}.", deed);
  };
  const std::string start_over = set_aside("start over in the keyspace", "start-over");
  const std::string drop = set_aside("drop the keyspace", "drop");
  const std::string grant =
      "Give its user a role that may write: syncline grant KEYSPACE USER ROLE. Or give the device write "
      "access in the "
      "hub's policy, and run there: syncline reload.";
  switch (obstacle) {
    case Obstacle::read_only:
      return grant + start_over;
    case Obstacle::forbidden:
      return "If the rule is wrong, correct it on each hub, and run there: syncline reload. Otherwise the "
             "device sets the change aside at its next allowed edit.";
    case Obstacle::needs_judged:
      return "Upgrade the device, and open its replica with the keyspace's prefix in the option judged." +
             start_over;
    case Obstacle::needs_login:
      return "Put a new token into the file that the device's --token-file names.";
    case Obstacle::no_access:
      return grant + drop;
    case Obstacle::not_held:
      return "Add the keyspace to a hub's --keyspaces, or run there: syncline fetch KEYSPACE." + drop;
    case Obstacle::hub_lost_data:
    case Obstacle::log_lost:
    case Obstacle::foreign_actor:
      return "If no other hub has the data and you trust the device, run on the hub: syncline adopt NAME "
             "KEYSPACE." +
             start_over;
    default:
      return fmt::format("The changes wait on the device: {}.", remedy_of(obstacle));
  }
}

// No hub adopts decisions from a device. A recovery comes first, because the device then keeps them.
constexpr const char* advice_for_lost_decisions =
    "Connect the hub that has them. If it is lost, run syncline recover KEYSPACE on one hub, and each device "
    "sets them aside. If the voters can still decide, the device must drop the keyspace instead, or run "
    "there "
    "if it is a daemon: syncline rejoin KEYSPACE";

std::string advice_for_lost_changes(const Finding& finding) {
  if (finding.keyspace == members_keyspace)
    return "With a device that you trust, run: syncline adopt NAME syncline.members. Then check: syncline "
           "members";
  if (is_agreed(finding.keyspace)) return advice_for_lost_decisions;
  const bool only_reads = finding.cause == Finding::Cause(Obstacle::read_only);
  return (only_reads ? "The device may only read, so give it write access before you adopt it. " : "") +
         advice_for_refusal(Obstacle::hub_lost_data, Reading::on_hub);
}

// Returns null unless the finding comes from a keyspace that doesn't match its digest.
const char* advice_for_unsound(const Finding& finding) {
  using enum Finding::Code;
  if (finding.cause != Finding::Cause(Errc::damaged)) return nullptr;
  if (finding.code == changes_lost || finding.code == peer_differs || finding.code == peer_stalled ||
      finding.code == work_refused)
    return "The data here is damaged, so keep the peer's data. If it is a device that you trust, run: "
           "syncline adopt NAME KEYSPACE";
  if (finding.code != values_damaged) return nullptr;
  if (is_agreed(finding.keyspace) || has_votes(finding.keyspace))
    return "syncline scrub names them. Connect another hub, or restore a backup.";
  return "syncline scrub names them. Connect a hub that has the data, or use syncline adopt with a device "
         "that "
         "has it. Otherwise restore a backup, or keep what is left: syncline give-up KEYSPACE";
}

std::string advice_for_files(FileObstacle obstacle, const std::string& remedy) {
  switch (obstacle) {
    case FileObstacle::wrong_hash:
      return "Run syncline scrub on the sender, and attach the file again.";
    case FileObstacle::disk_full:
      return "Make room on the receiver's disk, or lower its --files-free-mib.";
    case FileObstacle::too_large:
      return "Raise --files-size-mib on the hubs, or remove the reference.";
    case FileObstacle::keyspace_quota:
      return "Raise --files-keyspace-mib on the hubs, or remove the references to other files.";
    case FileObstacle::daily_quota:
      return "Wait for a day, or raise --files-daily-mib on the hubs.";
    case FileObstacle::storage:
      return "Check the hub's folder or bucket. There, syncline doctor names the error.";
    default:
      return remedy;
  }
}

// Returns null if the advice depends on more than the code, or if the library's remedy will do.
const char* advice_for_code(Finding::Code code) {
  using enum Finding::Code;
  switch (code) {
    case disk_full:
      return "Make room on the disk, or erase keys or drop a keyspace at this daemon. Reads still work.";
    case disk_failed:
      return "Check the disk, and then restart the daemon. Reads still work.";
    case disk_low:
      return "Make room, or the daemon will refuse new data. The store reuses the room of erased data, and "
             "syncline purge returns that room to the disk.";
    case store_removed:
      return "Save the data with syncline backup before you restart the daemon. If its socket is gone too, "
             "use "
             "syncline export --url for each keyspace.";
    case store_overwritten:
      return "Try syncline backup before you stop the daemon. Then restore that backup, or else the copy, "
             "into an "
             "empty folder.";
    case commits_lost:
      return "Check the disk. Peers bring back what they had received. Then end this report: syncline "
             "give-up "
             "--commits";
    case pages_damaged:
      return "Save the rest with syncline backup, and restore that on a sound disk. If that fails, restore "
             "an "
             "older backup, or start with an empty data folder. Peers bring the data back.";
    case scrub_failed:
      return "Check the disk, and run syncline scrub. If it fails again, restore a backup.";
    case seed_missing:
      return "Start that hub, and its data will be merged. If it is gone for good, run: syncline forget "
             "ADDRESS";
    case cut_off:
      return "Check the network. If the others are gone for good, start new hubs, or run: syncline forget "
             "ADDRESS";
    case peer_stalled:
      return "Check the link, and the disks at both ends. A daemon names its trouble in syncline doctor, and "
             "an "
             "app in the state of its delivery.";
    case peer_differs:
      return "Run syncline scrub here, and on the peer if it is a daemon. Keep both until then, because "
             "either "
             "may have the only good copy.";
    case grants_undecidable:
      return "If most voters are lost for good or were restored, run on one hub: syncline recover-grants";
    case grants_outdated:
      return "If this hub's disk went back to a snapshot, stop the daemon and run: syncline restored "
             "--declare. If "
             "the device is wrong, or that restore is finished, run: syncline restored --done";
    case eviction_stuck:
      return "Make room on the disk, or with syncline set-aside and syncline dismiss.";
    case deletion_held:
      return "Finish the restore, and then repeat: syncline delete-user USER";
    case files_no_room:
      return "Make room on the disk, or lower --files-free-mib.";
    case files_damaged:
      return "Connect a peer that has them, or attach their copies from a backup: syncline file attach "
             "KEYSPACE FILE";
    case files_lost:
      return "Their writers send them when they connect. After a restore, also restore the files of the "
             "backup. "
             "To list them, run: syncline file list KEYSPACE";
    case files_awaited:
      return "Their writers send them when they connect. To list them, run: syncline file list KEYSPACE";
    case member_away:
    case members_missing:
      return "Start what is away. If a member is gone for good or has a new data folder, run: syncline "
             "members "
             "remove ID. Then add its successor with: syncline members add ID";
    case credentials_expire:
      return "Make a new one with syncline-keys, and run: syncline reload";
    case expiry_needs_members:
      return "Add each hub with syncline members add ID. Start hubs that are replaced with --ephemeral "
             "instead.";
    case expiry_late:
      return "Check that they run, with the same rules and a correct clock. If one is gone for good, use "
             "syncline "
             "members remove ID.";
    default:
      return nullptr;
  }
}

std::string advice_by_cause(const Finding& finding) {
  using enum Finding::Code;
  if (const auto* const fault = std::get_if<LinkFault>(&finding.cause)) {
    if (finding.code != stranger_refused) return advice_for_link(*fault, true);
    return std::string("Ignore this unless it is one of your machines. ") + advice_for_link(*fault, false);
  }
  if (const auto* const obstacle = std::get_if<FileObstacle>(&finding.cause))
    return advice_for_files(*obstacle, finding.remedy);
  const auto* const obstacle = std::get_if<Obstacle>(&finding.cause);
  if (obstacle == nullptr || (finding.code == sync_hindered && *obstacle != Obstacle::needs_login))
    return finding.remedy;
  if (*obstacle == Obstacle::hub_lost_data && is_agreed(finding.keyspace)) return advice_for_lost_decisions;
  return advice_for_refusal(*obstacle, finding.code == work_refused ? Reading::on_hub : Reading::on_device);
}

std::string advice_for_missing_voters(const Finding& finding, bool is_device) {
  const std::string word = shell_word(finding.subject);
  const bool needs_recovery = finding.level == Finding::Level::error && !is_device;
  const std::string end =
      needs_recovery
          ? ". If most are lost for good or were restored, run on one hub: syncline recover " + word
          : ".";
  if (finding.code == Finding::Code::voters_silent)
    return "A voter's daemon runs, but doesn't vote. Run there: syncline doctor" + end;
  if (finding.cause != Finding::Cause(Errc::no_peer))
    return "Start the voters that are away, or check the links to them" + end;
  const std::string unknown = "No known hub has the store of a missing voter. ";
  if (needs_recovery) return unknown + "Connect the voters that still exist" + end;
  return unknown +
         fmt::format(
             "If it is a device or only stopped, connect it. If it has a new disk or was restored, get "
             "the id of each hub with `syncline voters {0}`, and run on a voter: syncline voters {0} "
             "ID ID ID",
             word);
}

std::string advice_for_joining(const Finding& finding) {
  const auto* const fault = std::get_if<LinkFault>(&finding.cause);
  const std::string way_out =
      "If no data exists anywhere, or this hub has all that is left, run: syncline bootstrap";
  if (fault != nullptr) return fmt::format("{} {}", advice_for_link(*fault, true), way_out);
  return absl::StrReplaceAll(
      finding.remedy,
      {{"If no data exists anywhere, or this hub has all that is left, bootstrap it.", way_out}});
}

std::string advice_with_placeholders(const Finding& finding, bool is_device) {
  using enum Finding::Code;
  if (const char* const advice = advice_for_unsound(finding)) return advice;
  if (finding.code == expiry_late && finding.cause == Finding::Cause(Errc::no_peer))
    return advice_for_code(cut_off);
  if (finding.code == expiry_late && !finding.store.empty()) return finding.remedy;
  if (finding.code == grants_outdated && finding.cause == Finding::Cause(Errc::denied))
    return "If this user shall have the keyspace, run: syncline grant KEYSPACE USER ROLE. Otherwise "
           "repeat the removal or the deletion.";
  if (finding.code == cut_off && is_device) return finding.remedy;
  if (finding.code == disk_failed && finding.cause == Finding::Cause(Errc::damaged)) return finding.remedy;
  if (const char* const advice = advice_for_code(finding.code)) return advice;
  const std::string word = shell_word(finding.subject);
  switch (finding.code) {
    case values_damaged:
      return std::string("Check the disk; syncline scrub names the data. ") +
             (has_votes(finding.keyspace) ? "Connect another hub, or restore a backup."
              : is_agreed(finding.keyspace)
                  ? "Connect another hub, or a second daemon that you start from a backup. If that repairs "
                    "nothing, take its older copy: syncline drop KEYSPACE --last-copy, and then: syncline "
                    "fetch KEYSPACE"
                  : "A device can only help if it has write access. "
                    "Adopt a device that differs, or connect a hub or device that has the data, such as a "
                    "second daemon that you start from a backup. If none does, run: syncline give-up "
                    "KEYSPACE");
    case joining:
      return advice_for_joining(finding);
    case changes_lost:
      return advice_for_lost_changes(finding);
    case pass_failed:
      return finding.cause == Finding::Cause(Errc::limit)
                 ? "Split the keyspace, or leave it out with --keyspaces."
                 : finding.remedy;
    case keyspace_unheld:
      return is_device
                 ? "Changes wait on this device. Start a hub of the group that replicates these names, or "
                   "add a prefix of them to --keyspaces on two hubs. Check the spelling, and the policy of "
                   "the hubs."
                 : "Start a hub of the group that replicates these names, or add a prefix of them to "
                   "--keyspaces on two hubs. A browser gets only the keyspaces of the hub whose URL it "
                   "opens.";
    case keyspaces_declined:
      return "Drop keyspaces that are no longer needed, or split them among groups of hubs with --keyspaces.";
    case voters_missing:
    case voters_silent:
      return advice_for_missing_voters(finding, is_device);
    case voters_undecided:
      return is_device
                 ? "Run `syncline doctor` on the hubs. If they can write, run here: syncline rejoin " + word
                 : "Run on each voter: syncline doctor";
    case vote_lost:
      return fmt::format(
          "The other voters name a hub again within seconds. If they don't, get its new id with `syncline "
          "voters {0}`, and name all voters on another one. If no majority is left "
          "and these files are the newest, stop the daemon and run: syncline vouch {0}",
          word);
    case votes_stranded:
      return "If a hub was lost for good, run: syncline rejoin " + word;
    case founded_twice:
      return "Choose the data to keep. On each daemon with the other data, run: syncline rejoin " + word;
    case grants_few_voters:
      return fmt::format(
          "Add a third hub, unless there is one. Get the id of each hub with `syncline voters {0}`, and run "
          "on a "
          "voter: syncline voters {0} ID ID ID",
          word);
    case grants_missing:
      return fmt::format(
          "Connect it to the other hubs. A limited hub needs a line of the policy with carry in {0}. In a "
          "new "
          "cluster, run once: syncline voters {0} --found",
          word);
    case member_unknown:
      return "Start it. If the id is wrong, run: syncline members remove " + word;
    default:
      return advice_by_cause(finding);
  }
}

}  // namespace

std::string advice_for(const Finding& finding, bool is_device, bool names_keyspace) {
  return with_names(advice_with_placeholders(finding, is_device), finding, names_keyspace);
}

}  // namespace syncline::service
