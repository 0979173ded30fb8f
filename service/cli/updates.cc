#include "service/cli/updates.h"

#include <unistd.h>

#include <array>
#include <cstdio>
#include <thread>
#include <utility>

#include "net/text/saved_text.h"
#include "service/cli/output.h"
#include "service/data/exact_json.h"

namespace syncline::service {
namespace {

std::string read_standard_input(const std::string& what) {
  if (::isatty(STDIN_FILENO) != 0)
    fmt::print(stderr, "syncline: reading {} from the terminal; Ctrl-D ends it\n", what);
  std::string bytes;
  std::array<char, 16'384> part{};
  while (const std::size_t size = std::fread(part.data(), 1, part.size(), stdin)) {
    if (bytes.size() + size > saved_bytes_max)
      throw Refusal(Errc::too_large, fmt::format("the input has more than {} MiB", saved_bytes_max >> 20));
    bytes.append(part.data(), size);
  }
  if (std::ferror(stdin) != 0) throw invalid("standard input can't be read");
  return bytes;
}

}  // namespace

std::string read_input(const std::string& what, const std::string& file) {
  return file == "-" ? read_standard_input(what) : or_refuse(read_saved("the " + what, file));
}

Json read_json_input(const std::string& file) {
  const std::string bytes = read_input("JSON", file);
  try {
    return parse_exact(or_refuse(decode_saved_json(bytes)));
  } catch (const Refusal& refusal) {
    throw Refusal(refusal.status, refusal.error,
                  fmt::format("{}: {}", file == "-" ? "standard input" : file, refusal.what()));
  }
}

Json send_update(Client& client, const CommandLine& line, std::string operations, milliseconds patience) {
  const Fields query =
      with_options({{"keyspace", line.argument(0)}}, line, {"once", "confirm", "timeout", "seed"});
  const Client::Ask ask{Client::Method::post, "/v1/update", query, std::move(operations), patience};
  for (int tries = 1;; ++tries) {
    try {
      return client.ask(ask);
    } catch (const Failure& failure) {  // After `limit`, nothing has changed, and a quota soon allows more.
      if (failure.error != "limit" || tries == 20) throw;
    }
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

int show_write(const CommandLine& line, const Json& answer) {
  const Json differing = answer.value("reads_as", Json::object());
  for (const auto& key : differing.items())
    fmt::print(stderr,
               "syncline: warning: {} reads as {:.200}. In a set or a map, an array is a sorted set, and "
               "empty arrays and objects vanish. To keep the JSON as it is, pass --type document.\n",
               printable(json_text(key.key())), printable(json_text(key.value())));
  if (!answer.value("saved", true))
    fmt::print(stderr, "syncline: warning: {}\n", printable(answer.value("warning", "")));
  std::string text = answer.at("repeated") ? "This write was made before.\n" : "";
  if (answer.contains("held_by") && line.option("confirm").starts_with("hubs:"))
    text += fmt::format("{} of {} other hubs have it.\n", answer["held_by"].dump(), answer["of"].dump());
  else if (answer.contains("held_by"))
    text += fmt::format("{} of {} members have it on disk.\n", answer["held_by"].dump(), answer["of"].dump());
  const int status = show(line, answer, text);
  // An edited place has changed, although the other edits were written.
  return answer.value("saved", true) ? status : answer_is_no;
}

int write_one(const CommandLine& line, const char* object, Json operation) {
  operation[object] = member_name(line.argument(1));
  if (line.has("type") && !operation.contains("document")) operation["type"] = line.option("type");
  Json operations = Json::array({operation});
  if (line.has("if-absent")) operations.push_back({{"expect", operation[object]}, {"tag", nullptr}});
  Client client(line);
  return show_write(line, send_update(client, line, json_text(operations)));
}

}  // namespace syncline::service
