// The commands and options of `syncline`. Parsing, help, the manual and completion all come from one table.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace syncline::service {

// The exit status, for scripts.
enum Exit : int {
  done = 0,
  answer_is_no = 1,  // Nothing changed.
  failed = 2,        // Nothing changed.
  uncertain = 3,     // The request may have taken effect.
};

struct Option {
  std::string_view name;   // Without the dashes.
  std::string_view value;  // A word for it, such as "FILE". Empty for a switch.
  std::string_view help;

  // Returns the environment variable that sets the option, such as SYNCLINE_DATA.
  std::string variable() const;
};

class CommandLine;

struct Command {
  std::string_view name;       // One word, or the word of a group and a second one, such as "doc get".
  std::string_view arguments;  // As the help shows them. Those in [] may be missing, and "..." allows more.
  std::string_view help;
  std::string option_names;  // With spaces between.
  int (*run)(const CommandLine&);

  std::vector<const Option*> options() const;
};

std::span<const Command> all_commands();
std::span<const Option> all_options();

class CommandLine {
 public:
  // Parses the words after the program's name. Takes missing options from the environment. Throws a Refusal.
  explicit CommandLine(std::span<const std::string> words);

  const Command& command() const { return *command_; }
  const std::vector<std::string>& arguments() const { return arguments_; }
  // Returns an argument, or an empty text if there are fewer.
  std::string argument(std::size_t at) const { return at < arguments_.size() ? arguments_[at] : ""; }
  bool has(std::string_view option) const { return options_.contains(option); }
  std::string option(std::string_view name, std::string otherwise = {}) const;
  // Returns the values of an option that may come several times, or with commas between.
  std::vector<std::string> list(std::string_view name) const;
  // Like list(), but for values that may contain commas.
  std::vector<std::string> values(std::string_view name) const {
    return has(name) ? options_.at(name) : std::vector<std::string>();
  }

 private:
  void read_words(std::span<const std::string> words);
  void check() const;

  const Command* command_ = nullptr;
  std::vector<std::string> arguments_;
  std::map<std::string_view, std::vector<std::string>> options_;
};

// Returns the commands whose names have this first word and a second one.
std::vector<const Command*> commands_in_group(std::string_view word);
// Returns the command with this name. Throws a Refusal.
const Command& command_named(std::string_view name);

}  // namespace syncline::service
