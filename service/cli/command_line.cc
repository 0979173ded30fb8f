#include "service/cli/command_line.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <fmt/core.h>

#include <algorithm>

#include "service/cli/commands.h"
#include "service/cli/variables.h"
#include "service/data/refusal.h"

namespace syncline::service {
namespace {

std::vector<std::string> split(std::string_view text, char mark) {
  return absl::StrSplit(std::string(text), mark, absl::SkipEmpty());
}

const Option& option_named(std::string_view name) {
  for (const Option& option : all_options())
    if (option.name == name) return option;
  throw invalid(fmt::format("there is no option --{}: see syncline help COMMAND", name));
}

// Returns what the file says about an option that it has, in the form of flags. A switch that is off has
// nothing.
std::optional<std::vector<std::string>> values_in(const ConfigTable& file, const Option& option) {
  using Values = std::vector<std::string>;
  const std::string_view name = option.name;
  if (option.value.empty()) return *file.flag(name) ? std::optional(Values{""}) : std::nullopt;
  if (name == "jwt-keys") return Values{*file.path_or_url(name)};
  if (option.value == "TEXT...") return file.whole_texts(name);
  if (option.value == "FILE" || option.value == "DIR") return Values{*file.path(name)};
  if (option.value == "FILE,...") return file.paths(name);
  if (option.value.ends_with(",...")) return file.texts(name);
  if (option.value == "NUMBER") return Values{std::to_string(*file.number(name, INT64_MIN, INT64_MAX))};
  if (option.value == "DURATION") file.duration(name);
  return Values{*file.text(name)};
}

}  // namespace

std::string Option::variable() const {
  std::string text = "SYNCLINE_" + absl::AsciiStrToUpper(std::string(name));
  std::replace(text.begin(), text.end(), '-', '_');
  return text;
}

std::vector<const Option*> Command::options() const {
  std::vector<const Option*> found;
  for (const std::string& each : split(option_names, ' ')) found.push_back(&option_named(each));
  return found;
}

std::vector<const Command*> commands_in_group(std::string_view word) {
  std::vector<const Command*> found;
  for (const Command& command : all_commands())
    if (command.name.starts_with(std::string(word) + " ")) found.push_back(&command);
  return found;
}

const Command& command_named(std::string_view name) {
  for (const Command& command : all_commands())
    if (command.name == name) return command;
  throw invalid(fmt::format("there is no command \"{}\": see syncline help", name));
}

CommandLine::CommandLine(std::span<const std::string> words) {
  read_words(words);
  if (command_ == nullptr) throw invalid("a command is missing: see syncline help");
  check();
  for (const Option* const option : command_->options()) {
    check_switch(*option);
    const std::string value = variable_of(*option);
    const bool counts = option->value.empty() ? means_on(value) : !value.empty();
    const bool is_overruled = option->name == "url" && has("data");
    if (counts && !is_overruled) options_.try_emplace(option->name, std::vector{value});
  }
}

void CommandLine::read_config() {
  const bool is_check = command_->run == run_config_check;
  const bool serves = is_check || command_->run == run_serve;
  const std::string file = is_check && !arguments_.empty() ? arguments_.front() : option("config");
  if (serves) refuse_misspelt_variables(*this);
  if (file.empty() || (!serves && (has("data") || has("url")))) return;
  config_ = ConfigTable::read(file);
  if (!serves) return take_from_file(option_named("data"));
  std::vector<const Option*> options = command_named("serve").options();
  std::erase(options, &option_named("config"));
  ConfigTable::Words known = config_sections;
  for (const Option* const each : options) known.push_back(each->name);
  config_.allow_only(known);
  for (const Option* const each : options) take_from_file(*each);
}

void CommandLine::take_from_file(const Option& option) {
  if (!config_.has(option.name)) return;
  auto values = values_in(config_, option);
  // A variable also wins if it turns a switch off.
  if (const bool has_variable = !variable_of(option).empty(); has(option.name) || has_variable) {
    overruled_.push_back(fmt::format("{}: {} is overruled by --{}{}", config_.place(option.name), option.name,
                                     option.name, has_variable ? " or " + option.variable() : ""));
  } else if (values) {
    options_[option.name] = std::move(*values);
    from_file_.insert(option.name);
  }
}

Refusal CommandLine::wrong(std::string_view option, const std::string& why) const {
  return is_from_file(option) ? config_.wrong(option, why) : invalid(fmt::format("--{} {}", option, why));
}

bool asks_for_json(std::span<const std::string> words) {
  const auto end = std::find(words.begin(), words.end(), "--");
  return std::find(words.begin(), end, "--json") != end || means_on(variable_of(option_named("json")));
}

void CommandLine::read_words(std::span<const std::string> words) {
  std::string group;  // The first word of a command with two.
  for (auto word = words.begin(); word != words.end(); ++word) {
    if (*word == "--") {
      arguments_.insert(arguments_.end(), word + 1, words.end());
      break;
    }
    if (*word == "--help" || *word == "-h" || *word == "--version") {
      arguments_.clear();
      options_.clear();
      if (command_ != nullptr && *word != "--version") arguments_.emplace_back(command_->name);
      if (command_ == nullptr && !group.empty() && *word != "--version") arguments_.push_back(group);
      command_ = &command_named(*word == "--version" ? "version" : "help");
      return;
    }
    if (word->starts_with("--")) {
      const std::size_t equals = word->find('=');
      const Option& option = option_named(word->substr(0, equals).substr(2));
      const bool has_value = equals != std::string::npos;
      if (option.value.empty() && has_value) throw invalid(fmt::format("--{} takes no value", option.name));
      if (!option.value.empty() && !has_value && ++word == words.end())
        throw invalid(fmt::format("--{} needs a value: {}", option.name, option.value));
      if (has(option.name) && !option.value.empty() && !option.value.ends_with("..."))
        overruled_.push_back(fmt::format("--{} is repeated, and only its last value counts", option.name));
      options_[option.name].push_back(has_value              ? word->substr(equals + 1)
                                      : option.value.empty() ? ""
                                                             : *word);
    } else if (command_ != nullptr) {
      arguments_.push_back(*word);
    } else if (group.empty() && !commands_in_group(*word).empty()) {
      group = *word;
    } else {
      command_ = &command_named(group.empty() ? *word : group + " " + *word);
    }
  }
  if (command_ == nullptr && !group.empty())
    throw invalid(fmt::format("{0} needs a second word: see syncline help {0}", group));
}

void CommandLine::check() const {
  const auto known = command_->options();
  for (const auto& [name, values] : options_) {
    if (std::find(known.begin(), known.end(), &option_named(name)) == known.end())
      throw invalid(fmt::format("{0} has no option --{1}: see syncline help {0}", command_->name, name));
  }
  const std::string_view shown = command_->arguments;
  auto needed = split(shown.substr(0, shown.find('[')), ' ');
  std::erase(needed, "--");
  const bool too_many =
      shown.find("...") == std::string_view::npos && arguments_.size() > split(shown, ' ').size();
  if (arguments_.size() < needed.size() || too_many)
    throw invalid(fmt::format("usage: syncline {} {}", command_->name, shown));
}

std::string CommandLine::option(std::string_view name, std::string otherwise) const {
  return has(name) && !options_.at(name).empty() ? options_.at(name).back() : std::move(otherwise);
}

std::vector<std::string> CommandLine::list(std::string_view name) const {
  std::vector<std::string> all;
  if (!has(name) || is_from_file(name)) return values(name);
  for (const std::string& value : options_.at(name))
    for (std::string& item : split(value, ',')) all.push_back(std::move(item));
  return all;
}

}  // namespace syncline::service
