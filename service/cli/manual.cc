// The commands that explain the program: to people, to `man` and to shells.
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <vector>

#include "service/cli/commands.h"
#include "service/data/refusal.h"

namespace syncline::service {
namespace {

constexpr std::string_view purpose = "keep data in sync between machines, online or not";
constexpr std::string_view first_steps = R"(  syncline serve &
  syncline doc put shop order/7 '{"status":"open","lines":["tea"]}'
  syncline doc get shop order/7
)";
constexpr std::string_view exit_statuses = R"(  0  done
  1  no: the key is missing or has changed, a peer is behind, or doctor found something
  2  failed, and nothing changed
  3  a write may have taken effect: repeat it with its --once
)";
constexpr std::string_view environment =
    R"(Each option is also a variable, like SYNCLINE_DATA for --data. A switch takes 1 or 0.
Options of serve may also stand in the TOML file of --config, like memory-mib = 512.
Without --data, commands look for a daemon in ./syncline-data, then in /var/lib/syncline.
)";
constexpr std::string_view configuration =
    R"(The file has the options of serve without their dashes, like cluster = "shop", join = ["a", "b"] and
behind-proxy = true. A relative path starts at the folder of the file. Flags win against variables, and both
against the file. A reload reads secrets, certificates, tokens and the policy again. Any other change needs a
restart. The Debian package uses /etc/syncline/syncline.toml.
)";

// The sections of the help. A word such as "doc" stands for its whole group. The last section has those that
// are left.
struct HelpSection {
  std::string_view title;
  std::vector<std::string_view> commands;
};

std::vector<HelpSection> help_sections() {
  return {
      {"commands",
       {"serve", "status", "doctor", "doc get", "doc put", "doc set", "doc patch", "doc list", "doc conflicts",
        "watch", "query", "import", "backup", "help"}},
      {"keys of any type", {"get", "list", "put", "add", "erase", "update", "export", "hold"}},
      {"attached files", {"file"}},
      {"keyspaces", {"keyspaces", "fetch", "drop", "hand-over", "erase-by", "purge"}},
      {"the cluster", {"join", "forget", "bootstrap", "leave", "last-copies", "members", "voters"}},
      {"devices", {"delivery", "load", "set-aside", "restore-work", "dismiss", "start-over"}},
      {"users and roles",
       {"grant", "grants", "invite", "accept", "invitations", "uninvite", "delete-keyspace", "delete-user",
        "doc seal"}},
      {"PostgreSQL", {"postgres", "edits", "verdict", "rejections", "dismiss-rejection"}},
      {"the program and its configuration",
       {"config", "rules", "reload", "convert", "completion", "manual", "version"}},
      {"repairs and restores", {}}};
}

std::string roff(std::string_view text) {
  return absl::StrReplaceAll(std::string(text), {{"-", "\\-"}, {"'", "\\(aq"}});
}

std::string option_words(const Command& command) {
  std::string words;
  for (const Option* const option : command.options()) words += fmt::format("--{} ", option->name);
  return words + "--help";
}

// Returns the first word of each group of commands, with its commands.
std::map<std::string_view, std::vector<const Command*>> command_groups() {
  std::map<std::string_view, std::vector<const Command*>> groups;
  for (const Command& command : all_commands())
    if (const std::size_t gap = command.name.find(' '); gap != std::string_view::npos)
      groups[command.name.substr(0, gap)].push_back(&command);
  return groups;
}

bool is_one_word(const Command& command) { return command.name.find(' ') == std::string_view::npos; }

void print_summary(const Command& command) {
  fmt::print("  {:32} {}\n", fmt::format("{} {}", command.name, command.arguments), command.help);
}

void print_sections() {
  std::vector<const Command*> left;
  for (const Command& each : all_commands()) left.push_back(&each);
  const auto print_and_take = [&](const auto& is_meant) {
    for (const Command* const each : left)
      if (is_meant(each)) print_summary(*each);
    std::erase_if(left, is_meant);
  };
  for (const HelpSection& section : help_sections()) {
    fmt::print("\n{}\n", section.title);
    if (section.commands.empty()) print_and_take([](const Command*) { return true; });
    for (const std::string_view word : section.commands) {
      const bool is_command = std::ranges::count(all_commands(), word, &Command::name) > 0;
      print_and_take([&](const Command* each) {
        return is_command ? each->name == word : each->name.starts_with(fmt::format("{} ", word));
      });
    }
  }
}

// The script must work in bash 3.2, which macOS has.
void print_bash_completion() {
  std::string names, cases, with_values;
  for (const auto& [group, commands] : command_groups()) {
    std::string words;
    for (const Command* const each : commands)
      words += fmt::format("{} ", each->name.substr(group.size() + 1));
    names += fmt::format("{} ", group);
    cases += fmt::format("      {0}) words='{1}--help' group='{0} ' ;;\n", group, words);
  }
  for (const Command& command : all_commands()) {
    if (is_one_word(command)) names += fmt::format("{} ", command.name);
    cases += fmt::format("      '{}') words='{}'; break ;;\n", command.name, option_words(command));
  }
  for (const Option& option : all_options())
    if (!option.value.empty()) with_values += fmt::format("--{}|", option.name);
  fmt::print(R"(# Completes the commands and options of syncline in bash.
_syncline() {{
  local word group= words='{}--data --url'
  case $3 in {}--) return ;; esac
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    case $group$word in
{}    esac
  done
  COMPREPLY=($(compgen -W "$words" -- "$2"))
}}
complete -o default -F _syncline syncline
)",
             names, with_values, cases);
}

// Returns the text as it must stand between single quotes in a shell.
std::string in_quotes(std::string_view text) {
  return absl::StrReplaceAll(std::string(text), {{"'", R"('\'')"}});
}

void print_zsh_completion() {
  std::string names, groups, cases;
  for (const auto& [group, commands] : command_groups()) {
    std::string words;
    for (const Command* const each : commands)
      words += fmt::format("    '{}:{}'\n", each->name.substr(group.size() + 1), in_quotes(each->help));
    names += fmt::format("  '{0}:See syncline help {0}'\n", group);
    groups += fmt::format(R"(if [[ $state:$words[1] == argument:{0} ]]; then
  names=(
{1}  )
  if (( CURRENT == 2 )); then state=command; else words[1,2]=("{0} $words[2]"); (( CURRENT-- )); fi
fi
)",
                          group, words);
  }
  for (const Command& command : all_commands()) {
    if (is_one_word(command)) names += fmt::format("  '{}:{}'\n", command.name, in_quotes(command.help));
    cases += fmt::format("  *:'{}') _arguments", command.name);
    for (const Option* const option : command.options())
      cases += fmt::format(" '--{}[{}]{}'", option->name, in_quotes(option->help),
                           option->value.empty() ? "" : ":value:_files");
    cases += " '*:argument:_files' ;;\n";
  }
  fmt::print(R"(#compdef syncline
local state line curcontext=$curcontext
local -a names=(
{})
_arguments -C '--data:folder:_files' '--url:url:' '1:command:->command' '*::argument:->argument'
{}case $state:$words[1] in
  command:*) _describe command names ;;
{}esac
)",
             names, groups, cases);
}

}  // namespace

int run_help(const CommandLine& line) {
  if (line.arguments().empty()) {
    fmt::print("syncline: {}\n\n{}", purpose, first_steps);
    print_sections();
    fmt::print("\nexit status\n{}\n{}", exit_statuses, environment);
    return done;
  }
  const std::string name = absl::StrJoin(line.arguments(), " ");
  if (const auto group = commands_in_group(name); !group.empty()) {
    fmt::print("usage: syncline {} COMMAND\n\ncommands\n", name);
    for (const Command* const each : group) print_summary(*each);
    return done;
  }
  const Command& command = command_named(name);
  fmt::print("usage: syncline {} {}\n\n{}.\n\n", command.name, command.arguments, command.help);
  for (const Option* const each : command.options())
    fmt::print("  --{:24} {}\n", fmt::format("{} {}", each->name, each->value), each->help);
  if (!command.json_note.empty()) fmt::print("\n{}.\n", command.json_note);
  return done;
}

int run_manual(const CommandLine&) {
  fmt::print(".TH SYNCLINE 1 \"\" \"Syncline {}\"\n.nh\n.ad l\n.SH NAME\nsyncline \\- {}\n", SYNCLINE_VERSION,
             purpose);
  fmt::print(
      ".SH SYNOPSIS\n.B syncline\nCOMMAND [ARGUMENT...] [OPTION...]\n.SH DESCRIPTION\n"
      ".B syncline serve\nruns a daemon. The other commands talk to a daemon, over the socket in its data "
      "folder.\n.SH COMMANDS\n");
  for (const Command& each : all_commands())
    fmt::print(".TP\n\\fB{}\\fR {}\n{}.{}\n.br\nOptions: {}\n", each.name, roff(each.arguments),
               roff(each.help), each.json_note.empty() ? "" : "\n" + roff(each.json_note) + ".",
               roff(option_words(each)));
  fmt::print(".SH OPTIONS\n");
  for (const Option& each : all_options())
    fmt::print(".TP\n\\fB\\-\\-{}\\fR {}\n{}.\n", roff(each.name), each.value, roff(each.help));
  fmt::print(".SH CONFIGURATION FILE\n{}", roff(configuration));
  fmt::print(".SH ENVIRONMENT\n{}.SH EXIT STATUS\n.nf\n{}.fi\n.SH EXAMPLES\n.nf\n{}.fi\n", roff(environment),
             roff(exit_statuses), roff(first_steps));
  return done;
}

int run_completion(const CommandLine& line) {
  const std::string shell = line.argument(0);
  if (shell != "bash" && shell != "zsh") throw invalid("completion takes bash or zsh, not " + shell);
  shell == "bash" ? print_bash_completion() : print_zsh_completion();
  return done;
}

int run_version(const CommandLine&) {
  fmt::print("syncline {}\n", SYNCLINE_VERSION);
  return done;
}

}  // namespace syncline::service
