#include "demos/pad/options.h"

#include <filesystem>

namespace pad {
namespace {

// Completes a port to an address on this machine.
void complete(std::string& address) {
  if (address.find(':') == std::string::npos) address = "127.0.0.1:" + address;
}

// Returns where the value of an option goes, or null if there is no such option.
std::string* value_of(Options& options, std::string_view name) {
  if (name == "--name") return &options.name;
  if (name == "--listen") return &options.node.listen;
  if (name == "--join") return &options.node.join.emplace_back();
  if (name == "--secret") return &options.node.security.secret;
  return nullptr;
}

}  // namespace

syncline::Result<Options> parse(const std::vector<std::string>& arguments) {
  const auto wrong = [](const std::string& why) {
    return syncline::failure(syncline::Errc::invalid_argument, why + "; try --help");
  };
  Options options;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "--help" || word == "-h") {
      options.help = true;
    } else if (word == "--print") {
      options.print = true;
    } else if (word == "--insecure-plaintext") {
      options.node.insecure_plaintext = true;
    } else if (std::string* const value = value_of(options, word)) {
      if (++i == arguments.size() || arguments[i].empty()) return wrong(word + " needs a value");
      *value = arguments[i];
    } else if (word.starts_with("-")) {
      return wrong("there is no option " + word);
    } else if (!options.path.empty()) {
      return wrong("there can be only one FILE, not both " + options.path + " and " + word);
    } else {
      options.path = word;
    }
  }
  if (options.path.empty() && !options.help) return wrong("FILE is missing");
  if (options.name.empty()) options.name = std::filesystem::path(options.path).stem().string();
  complete(options.node.listen);
  for (std::string& address : options.node.join) complete(address);
  return options;
}

}  // namespace pad
