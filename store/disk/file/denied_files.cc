#include "store/disk/file/denied_files.h"

#include <vector>

#include "fmt/core.h"
#include "store/system/files.h"

namespace syncline {
namespace {

std::optional<std::string> denial_of(const std::string& path) {
  if (!os::is_denied(path)) return std::nullopt;
  return fmt::format(
      "{} can't be used, because its owner or its permissions keep this user from reading or writing it: "
      "give "
      "the store's folder and all its files to the user of this program, for example with chown -R",
      path);
}

}  // namespace

std::string path_of_folder(const std::string& path) {
  const std::string folder = path.substr(0, path.size() - os::name_in_folder(path).size());
  return folder.empty() ? "." : folder;
}

// The store replaces its other files if it may write to the folder.
std::optional<std::string> denial_in_store(const std::string& path) {
  if (path == ":memory:") return std::nullopt;
  for (const std::string& each : {path_of_folder(path), path, path + "-wal", path + "-journal"})
    if (auto denied = denial_of(each)) return denied;
  return std::nullopt;
}

Error explain_if_denied(const std::string& path, Error error) {
  if (error.code == Errc::storage) error.detail = denial_in_store(path).value_or(error.detail);
  return error;
}

std::optional<std::string> denial_in_folder(const std::string& folder) {
  if (folder.empty()) return std::nullopt;
  if (auto denied = denial_of(folder)) return denied;
  const std::string inside = folder + "/";
  for (const std::string& name :
       os::Folder::around(inside + "any").names().value_or(std::vector<std::string>()))
    if (auto denied = name.starts_with('.') || name == "lost+found" ? std::nullopt : denial_of(inside + name))
      return denied;
  return std::nullopt;
}

}  // namespace syncline
