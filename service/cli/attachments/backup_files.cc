#include "service/cli/attachments/backup_files.h"

#include <sys/stat.h>

#include <exception>
#include <filesystem>
#include <fstream>

#include "service/cli/attachments/file_client.h"
#include "service/cli/commands.h"
#include "service/cli/new_file.h"
#include "service/cli/pages.h"
#include "store/disk/file/backup_reader.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/state/sha256.h"

namespace syncline::service {
namespace {

constexpr std::uint64_t named_missing_files_max = 20;
constexpr int storage_failures_max = 5;  // In a row. Then the whole storage counts as failed.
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

bool is_intact_copy(const std::filesystem::path& path, const FileId& file) {
  std::error_code error;
  if (std::filesystem::file_size(path, error) != file.size) return false;
  const auto hash = Sha256::begin();
  std::string block(std::size_t{1} << 16, '\0');
  for (std::ifstream copy(path, std::ios::binary); copy;) {
    copy.read(block.data(), std::ssize(block));
    hash->add({block.data(), static_cast<std::size_t>(copy.gcount())});
  }
  return hash->finish() == file.hash;
}

// A backup may have such a name beside it, too, but only a store that has run has these files.
bool is_default_folder_of_store(const std::filesystem::path& folder) {
  constexpr std::string_view ending = "-files";
  std::error_code error;
  const std::string real = std::filesystem::weakly_canonical(folder / "files.db", error).parent_path();
  if (!real.ends_with(ending)) return false;
  const std::string store = real.substr(0, real.size() - ending.size());
  return std::filesystem::is_regular_file(store, error) &&
         (std::filesystem::exists(real + "/files.db", error) ||
          std::filesystem::exists(store + "-id", error));
}

// A folder outside the default place names itself in its file `owner`.
bool is_folder_in_use(const CommandLine& line, const std::filesystem::path& folder) {
  std::string named;
  std::getline(std::ifstream(folder / "owner"), named);
  std::error_code error;
  return is_default_folder_of_store(folder) || std::filesystem::equivalent(folder, named, error) ||
         std::filesystem::equivalent(folder, line.option("data", default_folder) + "/replica.db-files",
                                     error);
}

// Returns false if the folder has the file already.
bool add_to_backup(FileClient& client, const FileId& file, const std::filesystem::path& path) {
  std::error_code error;
  if (is_intact_copy(path, file)) return false;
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

// Damage may only show while the daemon sends a file, and then breaks the answer off. The second try gets the
// copy of a peer, or the reason.
bool add_with_second_try(FileClient& client, const FileId& file, const std::filesystem::path& path) {
  try {
    return add_to_backup(client, file, path);
  } catch (const Failure& failure) {
    if (!failure.is_unreachable() && failure.error != "damaged") throw;
    return add_to_backup(client, file, path);
  }
}

// If damage hides references, returns all files that the daemon has in the backup's keyspaces.
std::vector<FileId> files_for_backup(const CommandLine& line) {
  const Replica backup = or_refuse(open_backup(line.argument(0)));
  Result<std::vector<FileId>> referenced = backup.files().referenced();
  if (referenced || referenced.error().code != Errc::damaged) return or_refuse(std::move(referenced));
  std::vector<FileId> all;
  for (const std::string& keyspace : backup.keyspaces()) {
    if (!has_delivery(keyspace)) continue;
    for_each_page(line, {Client::Method::get, "/v1/files", {{"keyspace", keyspace}}}, [&](const Json& page) {
      for (const auto& each : page.at("files").items())
        all.push_back(or_refuse(FileReference::parse(each.key())).in(keyspace));
    });
  }
  return all;
}

BackedUpFiles add_referenced_files(const CommandLine& line, const std::filesystem::path& folder) {
  FileClient client(line);
  BackedUpFiles counts;
  std::exception_ptr storage_failure;
  int failures_in_row = 0;
  for (const FileId& file : files_for_backup(line)) {
    try {
      ++(add_with_second_try(client, file, folder / storage_name(file)) ? counts.added : counts.present);
      failures_in_row = 0;
    } catch (const Failure& failure) {
      const bool is_of_storage = failure.is_unreachable() || failure.error == "storage";
      // These would hold up each other file, too.
      if (failure.error == "no_hub" || (is_of_storage && ++failures_in_row == storage_failures_max)) throw;
      if (is_of_storage) storage_failure = std::current_exception();
      if (++counts.missing <= named_missing_files_max)
        tell(fmt::format("the backup lacks {} of \"{}\": {}", hash_text(file.hash), file.keyspace,
                         failure.what()));
    }
  }
  if (storage_failure) std::rethrow_exception(storage_failure);
  return counts;
}

}  // namespace

BackedUpFiles back_up_with_files(const CommandLine& line, absl::FunctionRef<void()> copy_store) {
  if (line.option("files").empty()) throw invalid("--files needs the name of a folder");
  const std::filesystem::path folder = std::filesystem::absolute(line.option("files"));
  if (is_folder_in_use(line, folder))
    throw invalid(folder.string() + " is where a daemon keeps its files: name another folder for --files");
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
    const Json counts = status.value("files", Json::object());
    std::uint64_t sum = 0;
    for (const char* const state : {"files", "fetching", "missing"})
      sum += counts.value(state, std::uint64_t{0});
    return sum;
  } catch (const std::exception&) {
    const auto referenced =
        open_backup(line.argument(0)).and_then([](const Replica& copy) { return copy.files().referenced(); });
    return referenced ? referenced->size() : 0;  // The command reports a damaged backup anyway.
  }
}

}  // namespace syncline::service
