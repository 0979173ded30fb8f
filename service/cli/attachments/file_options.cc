#include "service/cli/attachments/file_options.h"

#include <absl/strings/numbers.h>

#include <filesystem>
#include <fstream>
#include <random>

#include "bridges/http_environment.h"
#include "bridges/s3/s3.h"
#include "service/cli/commands.h"
#include "service/cli/new_file.h"
#include "service/cli/serve_options.h"
#include "service/data/duration.h"
#include "store/system/files.h"

namespace syncline::service {
namespace {

FileLimits file_limits_of(const CommandLine& line) {
  FileLimits limits;
  const auto read = [&](const char* option, std::uint64_t& bytes) {
    if (!line.has(option)) return;
    std::uint32_t mebibytes = 0;
    if (!absl::SimpleAtoi(line.option(option), &mebibytes))
      throw line.wrong(option,
                       fmt::format("takes a number from 0 to {}, not {}", UINT32_MAX, line.option(option)));
    bytes = std::uint64_t{mebibytes} << 20;
  };
  read("files-size-mib", limits.file_bytes_max);
  read("files-keyspace-mib", limits.keyspace_bytes_max);
  read("files-daily-mib", limits.daily_bytes_max);
  read("files-cache-mib", limits.cache_bytes_max);
  read("files-free-mib", limits.disk_free_bytes_min);
  if (line.has("files-keep"))
    limits.keep_unreferenced = parse_duration("--files-keep", line.option("files-keep"));
  if (limits.keep_unreferenced < std::chrono::hours(1))
    throw line.wrong("files-keep",
                     "takes at least 1h, because a file is attached before a value refers to it");
  if (line.has("s3-url") && limits.file_bytes_max > S3Options::file_bytes_max)
    throw line.wrong("files-size-mib", "takes at most 5120 with a bucket");
  return limits;
}

// Returns null if the options name no bucket.
std::shared_ptr<FileStorage> bucket_of(const CommandLine& line, [[maybe_unused]] const std::string& owner) {
  for (const char* const option :
       {"s3-prefix", "s3-credentials", "s3-region", "s3-authority", "s3-insecure-plaintext"})
    if (line.has(option) && !line.has("s3-url")) throw line.wrong(option, "needs --s3-url");
  if (!line.has("s3-url")) return nullptr;
  if (!line.values("attach").empty()) throw line.wrong("s3-url", "is for hubs, but --attach makes a device");
  if (!line.has("s3-prefix")) throw line.wrong("s3-url", "needs --s3-prefix, with another one for each hub");
  if (!line.has("s3-credentials")) throw line.wrong("s3-url", "needs --s3-credentials");
#if SYNCLINE_WITH_S3
  auto bucket = open_s3_storage({.url = line.option("s3-url"),
                                 .prefix = line.option("s3-prefix"),
                                 .owner = owner,
                                 .credentials_file = line.option("s3-credentials"),
                                 .region = line.option("s3-region", S3Options().region),
                                 .authority_file = line.option("s3-authority"),
                                 .insecure_plaintext = line.has("s3-insecure-plaintext")});
  if (!bucket) throw with_config_lines(line, bucket.error());
  return *std::move(bucket);
#else
  throw line.wrong("s3-url", "needs a daemon that was built with -DSYNCLINE_S3=ON");
#endif
}

// Returns a text that a file keeps when it is renamed, and that its copies lack.
std::string birthmark_of(const std::string& path) {
  const os::FileFacts facts = os::facts_of(path).value_or(os::FileFacts());
  return facts.born ? fmt::format("t{}", facts.born->count()) : fmt::format("i{}", facts.inode);
}

// The file has a random name, and its own birthmark. A copy of the data folder gets another name, or it would
// delete the objects of the original. The id of the store wouldn't do, because it also changes with a move.
std::string bucket_owner_in(const std::string& path) {
  if (!std::filesystem::exists(path)) {
    std::random_device random;
    NewFile file(path);
    file.write(fmt::format("{:08x}{:08x}{:08x}{:08x}\n", random(), random(), random(), random()));
    file.finish();
  }
  std::string owner, noted;
  std::ifstream(path) >> owner >> noted;
  if (owner.empty())
    throw invalid(
        path + " is empty or can't be read: it needs the text of the object named owner under --s3-prefix");
  const std::string mark = birthmark_of(path);
  if (noted.empty()) std::ofstream(path, std::ios::app) << ' ' << mark << '\n';
  return noted.empty() || noted == mark ? owner : fmt::format("{}-{}", owner, mark);
}

}  // namespace

std::vector<std::string> check_file_options(const CommandLine& line) {
  file_limits_of(line);
  bucket_of(line, "unused");
  if (line.has("s3-insecure-plaintext") || !bridges::is_plain_and_remote(line.option("s3-url"))) return {};
  return {
      "the bucket stays unused, because it isn't on this machine and isn't encrypted: use https://, or set "
      "s3-insecure-plaintext"};
}

FileOptions prepare_file_options(const CommandLine& line) {
  const std::string owner_file = line.option("data", default_folder) + "/bucket-owner";
  return {.folder = line.option("files-folder"),
          .storage = line.has("s3-url") ? bucket_of(line, bucket_owner_in(owner_file)) : nullptr,
          .limits = file_limits_of(line)};
}

}  // namespace syncline::service
