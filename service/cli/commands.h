// The commands, by the files that have them. Each returns the exit status, or throws a Refusal. Results go
// to standard output, and messages to standard error.
#pragma once

#include "service/cli/command_line.h"

namespace syncline::service {

// Where a daemon keeps its data unless --data says otherwise: when started by hand, and by systemd.
inline constexpr const char* default_folder = "syncline-data";
inline constexpr const char* system_folder = "/var/lib/syncline";

// The tables that a configuration file may have beside the options of `serve`.
inline const ConfigTable::Words config_sections = {"bridge", "election", "login"};

// The `json_note` of a command that streams.
inline constexpr std::string_view prints_lines =
    "--json prints lines: one JSON document for each event, and one for an error";

// Adds the usual port of peers to a host that has none.
inline std::string with_port(const std::string& host) {
  return host.find(':') == std::string::npos || host.ends_with(']') ? host + ":7946" : host;
}

// serve.cc
int run_serve(const CommandLine& line);
int run_vouch(const CommandLine& line);
int run_config_check(const CommandLine& line);
// data_commands.cc
int run_get(const CommandLine& line);
int run_list(const CommandLine& line);
int run_put(const CommandLine& line);
int run_add(const CommandLine& line);
int run_erase(const CommandLine& line);
int run_update(const CommandLine& line);
int run_export(const CommandLine& line);
// import.cc
int run_import(const CommandLine& line);
// document_commands.cc
int run_doc_get(const CommandLine& line);
int run_doc_put(const CommandLine& line);
int run_doc_set(const CommandLine& line);
int run_doc_seal(const CommandLine& line);
int run_doc_patch(const CommandLine& line);
int run_doc_list(const CommandLine& line);
int run_doc_conflicts(const CommandLine& line);
// attachments/file_commands.cc
int run_file_attach(const CommandLine& line);
int run_file_fetch(const CommandLine& line);
int run_file_list(const CommandLine& line);
int run_file_copy(const CommandLine& line);
int run_file_pin(const CommandLine& line);
int run_file_unpin(const CommandLine& line);
int run_file_evict(const CommandLine& line);
// rules_command.cc
int run_rules_check(const CommandLine& line);
// postgres_commands.cc
int run_postgres_setup(const CommandLine& line);
int run_postgres_check(const CommandLine& line);
int run_postgres_reject(const CommandLine& line);
// watch.cc
int run_watch(const CommandLine& line);
// query.cc
int run_query(const CommandLine& line);
// hold.cc
int run_hold(const CommandLine& line);
// status.cc
int run_status(const CommandLine& line);
int run_doctor(const CommandLine& line);
// operator_commands.cc
int run_join(const CommandLine& line);
int run_bootstrap(const CommandLine& line);
int run_forget(const CommandLine& line);
int run_leave(const CommandLine& line);
int run_last_copies(const CommandLine& line);
int run_members(const CommandLine& line);
int run_voters(const CommandLine& line);
int run_backup(const CommandLine& line);
int run_purge(const CommandLine& line);
int run_convert(const CommandLine& line);
int run_scrub(const CommandLine& line);
int run_rejoin(const CommandLine& line);
int run_adopt(const CommandLine& line);
int run_restored(const CommandLine& line);
int run_recover(const CommandLine& line);
int run_recover_grants(const CommandLine& line);
int run_hand_over(const CommandLine& line);
int run_reload(const CommandLine& line);
// keyspace_commands.cc
int run_keyspaces(const CommandLine& line);
int run_fetch(const CommandLine& line);
int run_drop(const CommandLine& line);
int run_erase_by(const CommandLine& line);
int run_start_over(const CommandLine& line);
int run_give_up(const CommandLine& line);
int run_delivery(const CommandLine& line);
int run_load(const CommandLine& line);
int run_set_aside(const CommandLine& line);
int run_restore_work(const CommandLine& line);
int run_dismiss(const CommandLine& line);
// edits/edit_commands.cc
int run_edits(const CommandLine& line);
int run_verdict(const CommandLine& line);
int run_rejections(const CommandLine& line);
int run_dismiss_rejection(const CommandLine& line);
// grants/grant_commands.cc
int run_grant(const CommandLine& line);
int run_grants(const CommandLine& line);
int run_invite(const CommandLine& line);
int run_accept(const CommandLine& line);
int run_invitations(const CommandLine& line);
int run_revoke_invitation(const CommandLine& line);
int run_delete_keyspace(const CommandLine& line);
int run_delete_user(const CommandLine& line);
// Returns the peers and keyspaces with the worst trouble, for a cluster whose whole status is too long.
std::string trouble_text(const CommandLine& line);
// manual.cc
int run_help(const CommandLine& line);
int run_manual(const CommandLine& line);
int run_completion(const CommandLine& line);
int run_version(const CommandLine& line);

}  // namespace syncline::service
