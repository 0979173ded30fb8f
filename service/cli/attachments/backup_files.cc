#include "service/cli/attachments/backup_files.h"

#include <sys/stat.h>

#include <filesystem>

#include "service/cli/attachments/file_client.h"
#include "service/cli/new_file.h"
#include "service/cli/output.h"
#include "store/file/backup_reader.h"

namespace syncline::service {
namespace {

constexpr std::uint64_t named_missing_files_max = 20;
constexpr std::chrono::seconds backup_fetch_patience{30};

// Like `mkdir -p`, but the folders survive a power failure, and only their owner can open them.
void make_lasting_folder(const std::filesystem::path& folder) {
  std::error_code error;
  if (std::filesystem::is_directory(folder, error)) return;
  make_lasting_folder(folder.parent_path());
  const int cause = ::mkdir(folder.c_str(), 0700) == 0 ? 0 : errno;
  if (std::filesystem::is_directory(folder, error)) {
    const auto parent = os::File::open(folder.parent_path(), os::File::Use::read);
    if (parent) static_cast<void>(parent->sync());  // Not all file systems can sync a folder.
    return;
  }
  throw Refusal(Errc::storage, fmt::format("the folder {} can't be made: {}", folder.string(),
                                           std::generic_category().message(cause)));
}

// Returns false if the folder has the file already.
bool add_to_backup(FileClient& client, const FileId& file, const std::filesystem::path& path) {
  std::error_code error;
  if (std::filesystem::file_size(path, error) == file.size) return false;
  // Any writer can claim a wrong size. Once the daemon has confirmed this one, a copy with another is
  // damaged.
  client.fetch(file, backup_fetch_patience);
  std::filesystem::remove(path, error);
  make_lasting_folder(path.parent_path());
  NewFile copy(path);
  client.read(file, [&](std::string_view bytes) { copy.write(bytes); });
  copy.finish();
  return true;
}

BackedUpFiles add_referenced_files(const CommandLine& line, const std::filesystem::path& folder) {
  const std::vector<FileId> files = or_refuse(or_refuse(open_backup(line.argument(0))).files().referenced());
  FileClient client(line);
  BackedUpFiles counts;
  for (const FileId& file : files) {
    try {
      ++(add_to_backup(client, file, folder / storage_name(file)) ? counts.added : counts.present);
    } catch (const Failure& failure) {
      // These would hold up each other file, too.
      if (failure.is_unreachable() || failure.error == "storage" || failure.error == "no_hub") throw;
      if (++counts.missing <= named_missing_files_max)
        tell(fmt::format("the backup lacks {} of \"{}\": {}", hash_text(file.hash), file.keyspace,
                         failure.what()));
    }
  }
  return counts;
}

}  // namespace

BackedUpFiles back_up_with_files(const CommandLine& line, absl::FunctionRef<void()> copy_store) {
  if (line.option("files").empty()) throw invalid("--files needs the name of a folder");
  const std::filesystem::path folder = std::filesystem::absolute(line.option("files"));
  BackedUpFiles counts;
  Client(line).while_open({Client::Method::post, "/v1/files/pause-deletion"}, [&] {
    make_lasting_folder(folder);
    copy_store();
    try {
      counts = add_referenced_files(line, folder);
    } catch (const std::exception&) {
      const Failure failure = current_failure();
      throw Failure(
          uncertain, failure.error,
          fmt::format("{} is written, but not all of its files ({}): back up again with the same --files",
                      line.argument(0), failure.what()));
    }
  });
  return counts;
}

std::uint64_t count_files_of_daemon(const CommandLine& line) {
  try {
    const Json status = Client(line).ask({Client::Method::get, "/v1/status", {{"brief", ""}}});
    return status.value("files", Json::object()).value("files", std::uint64_t{0});
  } catch (const std::exception&) {
    return 0;  // The backup is complete, even if the daemon is older or has stopped since.
  }
}

}  // namespace syncline::service
