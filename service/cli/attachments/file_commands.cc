// The commands for attached files.
#include "service/attachments/file_words.h"
#include "service/attachments/media_types.h"
#include "service/cli/attachments/file_client.h"
#include "service/cli/new_file.h"
#include "service/cli/pages.h"

namespace syncline::service {
namespace {

milliseconds transfer_patience(const CommandLine& line) {
  return parse_duration("--timeout", line.option("timeout", "30s"));
}

int change_file(const CommandLine& line, Client::Method method, const char* path) {
  return show(line,
              Client(line).ask({method, path, {{"keyspace", line.argument(0)}, {"file", line.argument(1)}}}));
}

Table table_of_files(const Json& files) {
  Table table = {{"STATE", "SIZE", "COPIES", "REFERENCE"}};
  for (const Json& file : files) {
    std::string state = file.at("state");
    const bool moves = state == "unsent" || state == "fetching";
    if (file.at("obstacle").is_string()) state.append(": ").append(file.value("obstacle", ""));
    if (file.at("pinned")) state += ", pinned";
    table.push_back(
        {state,
         moves ? file_progress_text(file.at("bytes_done"), file.at("size")) : file_size_text(file.at("size")),
         file.at("copies").dump(), file.value("reference", "")});
  }
  return table;
}

}  // namespace

int run_file_attach(const CommandLine& line) {
  const milliseconds patience = transfer_patience(line);
  const std::string path = line.argument(1);
  FileClient client(line);
  const std::string reference =
      client.attach(line.argument(0), path, line.option("type", type_of_path(path)));
  Json answer = {{"file", reference}};
  try {
    if (line.has("uploaded"))
      client.await_upload(or_refuse(FileReference::parse(reference)).in(line.argument(0)), patience);
  } catch (const Failure& failure) {
    answer.update(failure_json(failure));
    tell(fmt::format("the daemon keeps the file, but no hub has it yet: {}", failure.what()));
  }
  show(line, answer, printable(reference) + "\n");
  return answer.contains("error") ? uncertain : done;
}

int run_file_fetch(const CommandLine& line) {
  const FileId file = or_refuse(FileReference::parse(line.argument(1))).in(line.argument(0));
  const std::string path = line.argument(2);
  if (path == "-" && (line.has("json") || ::isatty(STDOUT_FILENO) != 0))
    throw invalid("the bytes of a file suit neither a terminal nor --json: name a file, or use a pipe");
  std::optional<NewFile> copy;
  if (!path.empty() && path != "-") copy.emplace(path);
  FileClient client(line);
  const Json status = client.fetch(file, transfer_patience(line));
  if (path.empty()) return show(line, status);
  client.read(file, [&](std::string_view bytes) {
    if (copy) return copy->write(bytes);
    if (std::fwrite(bytes.data(), 1, bytes.size(), stdout) != bytes.size())
      throw Failure(failed, "storage", "the output can't be written");
  });
  if (copy) copy->finish();
  return show(line, status);
}

int run_file_list(const CommandLine& line) {
  return show_pages(line,
                    {Client::Method::get, "/v1/files", {{"keyspace", line.argument(0)}, {"limit", "1000"}}},
                    "files", table_of_files);
}

int run_file_copy(const CommandLine& line) {
  FileClient(line).fetch(or_refuse(FileReference::parse(line.argument(1))).in(line.argument(0)),
                         transfer_patience(line));
  const Fields query = {
      {"from", line.argument(0)}, {"file", line.argument(1)}, {"keyspace", line.argument(2)}};
  return show(line,
              Client(line).ask({Client::Method::post, "/v1/files/copy", query, "", whole_key_patience}));
}

int run_file_pin(const CommandLine& line) { return change_file(line, Client::Method::post, "/v1/files/pin"); }
int run_file_unpin(const CommandLine& line) {
  return change_file(line, Client::Method::remove, "/v1/files/pin");
}
int run_file_evict(const CommandLine& line) {
  return change_file(line, Client::Method::post, "/v1/files/evict");
}

}  // namespace syncline::service
