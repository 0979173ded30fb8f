// The commands by which operators look after a cluster.
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "service/cli/output.h"
#include "store/system/publishing.h"

namespace syncline::service {
namespace {

constexpr std::chrono::hours whole_store_patience{24};

// A file that gets its name only when it is complete and on disk. Only its owner can read it.
class NewFile {
 public:
  explicit NewFile(std::string path) : path_(std::move(path)), file_(os::File::open_unnamed(path_, 0600)) {
    if (::access(path_.c_str(), F_OK) == 0) throw invalid(path_ + " exists already: choose another name");
    if (!file_) check(file_.error());
  }

  void write(std::string_view bytes) {
    check(file_->write_at(size_, bytes));
    size_ += std::ssize(bytes);
  }
  // Signals wait meanwhile, because some file systems need a copy under another name.
  void finish() {
    sigset_t all, before;
    sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, &before);
    const std::error_code error = os::publish(*file_, path_);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    check(error);
  }

 private:
  void check(std::error_code error) const {
    if (!error) return;
    const char* const remedy =
        error == std::errc::no_space_on_device ? ": make room, or choose another disk" : "";
    throw Refusal(Errc::storage, fmt::format("{} can't be written: {}{}", path_, error.message(), remedy));
  }

  const std::string path_;
  const os::OrError<os::File> file_;
  std::int64_t size_ = 0;
};

}  // namespace

int run_join(const CommandLine& line) {
  const Json answer =
      Client(line).ask({Client::Method::post, "/v1/join", {{"address", with_port(line.argument(0))}}});
  return show(line, answer, "The daemon dials this address now; syncline status shows how it goes.\n");
}

int run_forget(const CommandLine& line) {
  return show(line, Client(line).ask(
                        {Client::Method::remove, "/v1/join", {{"address", with_port(line.argument(0))}}}));
}

int run_members(const CommandLine& line) {
  Client::Ask ask{Client::Method::get, "/v1/members"};
  if (const std::string verb = line.argument(0); !verb.empty()) {
    if ((verb != "add" && verb != "remove") || line.argument(1).empty())
      throw invalid("members takes add ID or remove ID");
    ask = {Client::Method::post, "/v1/members", {{verb, line.argument(1)}, {"label", line.argument(2)}}};
  }
  const Json answer = Client(line).ask(ask);
  Table table = {{"MEMBER", "ANSWERED", "LABEL"}};
  for (const Json& member : answer.at("members"))
    table.push_back(
        {member.value("id", ""), member.at("answered") ? "yes" : "never", member.value("label", "")});
  return show(line, answer,
              table_text(table) + "The id of this store is " + answer.value("self", "") + ".\n");
}

int run_voters(const CommandLine& line) {
  Fields query = with_options({{"keyspace", line.argument(0)}}, line, {"found", "timeout"});
  for (std::size_t i = 1; i < line.arguments().size(); ++i) append_item(query["set"], line.argument(i));
  const Json answer = Client(line).ask({Client::Method::post, "/v1/voters", query});
  if (line.has("found") && answer.at("voters").empty())
    return show(line, answer, "The keyspace is founded. Its bridge keeps the order, so it has no voters.\n");
  std::string text = "VOTER\n";
  for (const Json& voter : answer.at("voters")) text += voter.get<std::string>() + "\n";
  return show(line, answer, text + "The voter id of this daemon is " + answer.value("self", "") + ".\n");
}

int run_rejoin(const CommandLine& line) {
  const Json answer =
      Client(line).ask({Client::Method::post, "/v1/rejoin", {{"keyspace", line.argument(0)}}});
  return show(line, answer,
              "The daemon gets the keyspace from its peers now. It gave up this data, and keeps no copy:\n" +
                  shown_json(answer.at("given_up")) + "\n");
}

int run_backup(const CommandLine& line) {
  NewFile file(line.argument(0));
  std::size_t size = 0;
  const bool shows_progress = ::isatty(STDERR_FILENO) != 0;
  if (shows_progress) fmt::print(stderr, "The daemon copies its store...\n");
  Client(line).stream(
      {.method = Client::Method::post, .path = "/v1/backup", .patience = whole_store_patience},
      [&](std::string_view bytes) {
        file.write(bytes);
        size += bytes.size();
        if (shows_progress && size % 1'000'000 < bytes.size())
          fmt::print(stderr, "{} MB\r", size / 1'000'000);
      });
  file.finish();
  return show(line, {{"bytes", size}},
              fmt::format("Wrote {} kB to {}.\n", size / 1000, printable(line.argument(0))));
}

int run_purge(const CommandLine& line) {
  if (::isatty(STDERR_FILENO) != 0) fmt::print(stderr, "The daemon writes its whole store anew...\n");
  const Json answer = Client(line).ask(
      {.method = Client::Method::post, .path = "/v1/purge", .patience = whole_store_patience});
  if (answer.contains("hidden_kept")) {
    show(line, answer,
         fmt::format("Purged this store, except for {} edits inside erased documents or elements, where it "
                     "can't write: purge a hub, let this daemon sync, and purge again.\n",
                     answer["hidden_kept"].dump()));
    return answer_is_no;
  }
  const auto kept = answer.at("changes_kept").get<std::uint64_t>();
  show(line, answer,
       kept == 0
           ? "Purged this store. Peers and older backups keep their own copies.\n"
           : fmt::format("Purged this store, except for {} changes that wait for a hub: connect it, and "
                         "purge again.\n",
                         kept));
  return kept == 0 ? done : answer_is_no;
}

int run_scrub(const CommandLine& line) {
  if (::isatty(STDERR_FILENO) != 0) fmt::print(stderr, "The daemon reads its whole store...\n");
  const Json health = Client(line).ask(
      {.method = Client::Method::post, .path = "/v1/scrub", .patience = whole_store_patience});
  const bool is_sound = health.at("damaged_pages") == 0 && health.at("quarantined") == 0;
  show(line, health,
       fmt::format("Checked {} kB: {}.\n", health.at("bytes").get<std::uint64_t>() / 1000,
                   is_sound ? "no damage" : "there is damage, see syncline doctor"));
  return is_sound ? done : answer_is_no;
}

int run_adopt(const CommandLine& line) {
  const Json answer = Client(line).ask(
      {Client::Method::post, "/v1/adopt", {{"names", line.argument(0)}, {"keyspace", line.argument(1)}}});
  return show(line, answer,
              "For an hour, each of these devices may once bring all it has. The daemon logs each one.\n");
}

int run_hand_over(const CommandLine& line) {
  const Json answer = Client(line).ask({Client::Method::post, "/v1/hand-over",
                                        with_options({{"prefix", line.argument(0)}}, line, {"timeout"})});
  const auto dropped = answer.at("dropped").get<std::size_t>();
  return show(line, answer,
              fmt::format("Handed over and dropped {} keyspace{}.\n", dropped, dropped == 1 ? "" : "s"));
}

int run_reload(const CommandLine& line) {
  return show(line, Client(line).ask({Client::Method::post, "/v1/reload"}));
}

}  // namespace syncline::service
