#include "store/system/publishing.h"

#include <algorithm>

namespace syncline::os {
namespace {

std::error_code copy_to_new_file(const File& file, const std::string& path) {
  constexpr std::int64_t block_bytes = 1 << 20;
  const auto facts = file.facts();
  if (!facts) return std::make_error_code(std::errc::io_error);
  const auto copy = File::open(path, File::Use::create_new, facts->rights);
  if (!copy) return copy.error();
  std::string block;
  for (std::int64_t at = 0; at < facts->size; at += block_bytes) {
    block.resize(static_cast<std::size_t>(std::min(block_bytes, facts->size - at)));
    if (!file.read_at(at, block)) return std::make_error_code(std::errc::io_error);
    if (const auto error = copy->write_at(at, block)) return error;
  }
  return copy->sync();
}

std::error_code publish_copy(const File& file, const std::string& path) {
  if (exists(path)) return std::make_error_code(std::errc::file_exists);
  const std::string part = path + ".part";
  static_cast<void>(remove_file(part));
  std::error_code error = copy_to_new_file(file, part);
  if (!error) error = rename_file(part, path);
  if (error) static_cast<void>(remove_file(part));
  return error;
}

}  // namespace

std::error_code publish(const File& file, const std::string& path) {
  std::error_code error = file.sync();
  if (!error && file.link_to(path)) error = publish_copy(file, path);
  if (error) return error;
  error = Folder::around(path).sync();
  if (error == std::errc::permission_denied) return {};  // Only a reader of the folder can sync it.
  if (error) static_cast<void>(remove_file(path));
  return error;
}

}  // namespace syncline::os
