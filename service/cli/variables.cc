#include "service/cli/variables.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "service/config/config_table.h"
#include "service/data/refusal.h"

#ifdef __APPLE__
extern char** environ;
#endif

namespace syncline::service {
namespace {

constexpr std::string_view variable_prefix = "SYNCLINE_";

// Kubernetes makes such variables for each Service, like SYNCLINE_HTTP_PORT for "syncline-http".
bool is_of_kubernetes(const std::string& name) {
  return absl::StrContains(name + "_", "_PORT_") || name.ends_with("_SERVICE_HOST");
}

bool has_a_meaning(const std::string& name) {
  return name == "SYNCLINE_TOKEN" || is_of_kubernetes(name) ||
         std::ranges::any_of(all_options(), [&](const Option& each) { return each.variable() == name; });
}

bool is_near_variable(const std::string& typed, const std::string& meant) {
  constexpr std::size_t long_name_letters = 6;
  const bool is_long = meant.size() >= variable_prefix.size() + long_name_letters;
  const auto has_suffix = [&](const char* suffix) {
    return typed == meant + suffix || meant == typed + suffix;
  };
  return typing_distance(typed, meant) <= (is_long ? 2U : 1U) ||
         (!is_long && typing_distance(typed, meant) == 2 && std::ranges::is_permutation(typed, meant)) ||
         has_suffix("_FILE") || has_suffix("_DIR") || has_suffix("_PATH") || has_suffix("_MIB");
}

}  // namespace

std::string variable_of(const Option& option) {
  const char* const set = std::getenv(option.variable().c_str());
  return set == nullptr ? "" : set;
}

bool means_on(const std::string& value) { return value == "1" || value == "true"; }

void check_switch(const Option& option) {
  const std::string value = variable_of(option);
  if (!option.value.empty() || value.empty() || means_on(value) || value == "0" || value == "false") return;
  throw invalid(fmt::format("{} is \"{}\": set it to 1 or true, or to 0 or false", option.variable(), value));
}

void refuse_misspelt_variables(const CommandLine& line) {
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = std::min(text.find('='), text.size());
    const std::string name(text.substr(0, equals));
    const std::string_view value = text.substr(std::min(equals + 1, text.size()));
    const std::string upper = absl::AsciiStrToUpper(name);
    if (value.empty() || !upper.starts_with("SYNCLINE") || has_a_meaning(name)) continue;
    const Option* meant = nullptr;
    bool is_passed_on = false;  // As in a script with --data "$SYNCLINE_DATA_DIR".
    for (const Option* const option : line.command().options()) {
      if (!is_near_variable(upper, option->variable())) continue;
      is_passed_on = is_passed_on || line.option(option->name) == value;
      if (meant == nullptr ||
          typing_distance(upper, option->variable()) < typing_distance(upper, meant->variable()))
        meant = option;
    }
    if (meant != nullptr && !is_passed_on)
      throw invalid(
          fmt::format("there is no variable {}: write {}, or else unset it", name, meant->variable()));
  }
}

}  // namespace syncline::service
