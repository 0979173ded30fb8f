// `syncline serve`: runs a Service until a signal ends it.
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <thread>

#include "net/peers/check_options.h"
#include "service/access/peer_port.h"
#include "service/bridges/connector.h"
#include "service/bridges/idle_options.h"
#include "service/cli/attachments/file_options.h"
#include "service/cli/daemon_log.h"
#include "service/cli/login_options.h"
#include "service/cli/output.h"
#include "service/cli/serve_options.h"
#include "service/daemon/restore_note.h"
#include "store/disk/file/damage/copy_check.h"
#include "store/disk/file/restore_mark.h"

namespace syncline::service {
namespace {

// After this time the daemon ends without the calls that still run. All writes are on disk anyway.
constexpr std::chrono::seconds stopping_time{5};

// Tells systemd of a new state, as sd_notify(3) describes it.
void notify_systemd(std::string_view state) {
  const char* const set = std::getenv("NOTIFY_SOCKET");
  const std::string_view path = set == nullptr ? "" : set;
  sockaddr_un address{.sun_family = AF_UNIX};
  if (path.empty() || path.size() >= sizeof address.sun_path) return;
  path.copy(address.sun_path, path.size());
  if (path.starts_with('@')) address.sun_path[0] = '\0';
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM, 0);
  ::sendto(socket, state.data(), state.size(), 0, reinterpret_cast<const sockaddr*>(&address),
           static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size()));
  ::close(socket);
}

// Each reader and each peer takes a file descriptor, and the usual limit is 1,024.
void allow_many_files() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

// The check of a copied store may take longer than systemd waits for a start, and than an operator waits for
// a stop. The next start repeats an interrupted check.
void follow_check(const DaemonLog& log, const DaemonLog::Fields& fields) {
  notify_systemd(
      fmt::format("EXTEND_TIMEOUT_USEC=3600000000\nSTATUS=Checking the store: {} %", fields.front().second));
  sigset_t pending;
  ::sigpending(&pending);
  if (sigismember(&pending, SIGINT) != 1 && sigismember(&pending, SIGTERM) != 1) return;
  log(LogLevel::info, "stopping");
  ::_exit(done);
}

Replica open_replica(const CommandLine& line, const DaemonLog& log) {
  ReplicaOptions options = replica_options_of(line);
  options.log = [log](LogLevel level, std::string_view text, const DaemonLog::Fields& fields) {
    log(level, text, fields);
    if (text == copy_check_progress) follow_check(log, fields);
  };
  const std::string folder = line.option("data", default_folder);
  ::umask(0027);
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) {
    throw with_config_lines(line, {Errc::invalid_argument, fmt::format("the data folder {} can't be made: {}",
                                                                       folder, error.message())});
  }
  // The store may open there, but the daemon needs a new socket.
  if (::faccessat(AT_FDCWD, folder.c_str(), R_OK | W_OK | X_OK, AT_EACCESS) != 0 && errno == EACCES)
    throw Refusal(
        Errc::storage,
        fmt::format("{} can't be used, because its owner or its permissions keep this user out: give the "
                    "data folder and all its files to the daemon's user, for example with chown -R",
                    folder));
  if (line.command().run == run_serve) options.files = prepare_file_options(line);
  // The opening removes the mark, and a kill must not lose the report.
  const RestoreNote note(folder);
  if (RestoreMark(options.path).exists()) note.begin({StoreOrigin::Verdict::declared});
  const std::string store = options.path;
  auto opened = Replica::open(std::move(options));
  if (!opened && opened.error().code == Errc::damaged)
    opened.error().detail += fmt::format(
        "; restore a backup, or start with an empty data folder if peers have the data. To save the intact "
        "keys: syncline export KEYSPACE --from-backup {}",
        store);
  Replica replica = or_refuse(std::move(opened));
  // Only this opening can tell, and the start may still fail.
  const StoreOrigin origin = replica.health().origin;
  if (origin.begins_restore()) note.begin(origin);
  if (origin.evidence == StoreOrigin::Evidence::emptied)
    log(LogLevel::warning,
        "the store of this data folder was missing or empty, so the daemon begins without data");
  return replica;
}

std::unique_ptr<Service> start_service(const CommandLine& line, Replica& replica, ServiceOptions options) {
  auto service = Service::start(replica, std::move(options));
  if (service) return std::move(*service);
  if (service.error().code == Errc::network)
    service.error().detail += "; check the addresses, or choose other ports with --listen and --http";
  if (service.error().code == Errc::wrong_cluster)
    service.error().detail += ": pass that name as --cluster, or use another --data";
  throw with_config_lines(line, service.error());
}

// The daemon would start, but without these bridges.
void refuse_unencrypted_bridges(const BridgesSettings& settings) {
  std::string faults;
  for (const BridgeSettings& bridge : settings.bridges)
    if (const auto safe = check_encryption(bridge, or_refuse(Credentials::read(bridge))); !safe)
      faults += fmt::format("{}the bridge \"{}\" won't start, because {}", faults.empty() ? "" : "; also, ",
                            bridge.name, safe.error().detail);
  if (!faults.empty()) throw invalid(faults);
}

void print_how_to_connect(const std::string& url, const std::string& cluster) {
  fmt::print(R"(
This hub is for development: each program and local page can log in as any user.
Connect from a page on localhost:

  const hub = '{}', user = 'ada';
  const token = async () => (await (await fetch(`${{hub}}/v1/dev/token?user=${{user}}`)).json()).token;
  const db = await open('app', {{ hub, user, token{} }});

)",
             url, cluster == "default" ? "" : ", cluster: " + printable(json_text(cluster)));
}

}  // namespace

int run_serve(const CommandLine& line) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int each : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&signals, each);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);  // Before any thread starts, so that only sigwait() gets them.
  ::signal(SIGPIPE, SIG_IGN);
  allow_many_files();

  const DaemonLog log(line);
  ServiceOptions options = service_options_of(line);
  for (const std::string& warning : check_file_options(line)) log(LogLevel::warning, warning);
  options.on_reload = [log, config = line.config()] {
    if (config.file_has_changed())
      log(LogLevel::warning, "the configuration has changed, and takes effect only after a restart",
          {{"file", config.file()}});
  };
  static std::atomic<bool> was_asked_to_leave = false;
  static std::atomic<int> status = done;
  options.on_leave = [] {
    was_asked_to_leave = true;
    ::kill(::getpid(), SIGTERM);
  };
  options.on_left = [log, has_lasting_hub = line.has("has-lasting-hub")](const Result<void>& sent) {
    if (!sent)
      log(LogLevel::warning, "changes may end with this data folder", {{"detail", sent.error().detail}});
    // The last hub of a cluster has no peer, which is no failure unless the data must last.
    status = sent || (sent.error().code == Errc::no_peer && !has_lasting_hub) ? done : uncertain;
  };
  for (const std::string& note : line.overruled()) log(LogLevel::info, note);
  for (const std::string& warning : login_warnings_of(line)) log(LogLevel::warning, warning);
  for (const std::string& warning : warnings_of_idle_options(options.bridges))
    log(LogLevel::warning, warning);
  // The replica's lock also keeps a second daemon away from the socket in this folder.
  Replica replica = open_replica(line, log);
  auto service = start_service(line, replica, options);
  const std::string address = service->node().address();
  log(LogLevel::info, "serving",
      {{"url", service->url()}, {"data", options.folder}, {"version", SYNCLINE_VERSION}});
  fmt::print("ready: dashboard and API on {} with data in {}{}\n", service->url(), printable(options.folder),
             address.empty() ? "" : ", peers join " + address);
  if (options.dev) print_how_to_connect(service->url(), options.node.cluster);
  std::fflush(stdout);
  notify_systemd("READY=1");
  notify_systemd("STATUS=");  // Removes the progress of a check.

  for (int got = 0; ::sigwait(&signals, &got) == 0 && got == SIGHUP;) {
    const Result<void> reloaded = service->reload();
    reloaded ? log(LogLevel::info, "reloaded")
             : log(LogLevel::error, "can't reload", {{"reason", reloaded.error().detail}});
  }
  log(LogLevel::info, "stopping");
  notify_systemd("STOPPING=1");
  const bool leaves = was_asked_to_leave || options.node.ephemeral;
  if (leaves) status = uncertain;
  std::thread([leaves] {
    std::this_thread::sleep_for(leaves ? stopping_time + Service::leaving_time : stopping_time);
    ::_exit(status);
  }).detach();
  service.reset();
  return status;
}

// This is no option of `serve`, because an option could stay on until an old backup is restored.
int run_vouch(const CommandLine& line) {
  const std::string folder = line.option("data", default_folder);
  if (!std::filesystem::exists(folder + "/replica.db"))
    throw invalid("there is no store in " + folder + ": check --data");
  or_refuse(open_replica(line, DaemonLog(line)).vouch(line.argument(0)));
  return show(line, Json::object());
}

int run_config_check(const CommandLine& line) {
  const std::string& file = line.config().file();
  const auto is_given = [&](const Option* each) { return each->name != "json" && line.has(each->name); };
  if (file.empty() && std::ranges::none_of(line.command().options(), is_given))
    throw invalid("name the file to check, or pass the flags of serve: syncline config check FILE");
  static_cast<void>(DaemonLog(line));
  replica_options_of(line);
  const std::vector<std::string> of_files = check_file_options(line);
  const ServiceOptions options = service_options_of(line);
  auto warnings = Service::check(options);
  if (!warnings) throw with_config_lines(line, warnings.error());
  refuse_unencrypted_bridges(options.bridges);
  warnings->insert(warnings->end(), of_files.begin(), of_files.end());
  for (std::string& each : login_warnings_of(line)) warnings->push_back(std::move(each));
  for (std::string& each : warnings_of_idle_options(options.bridges)) warnings->push_back(std::move(each));
  std::string text;
  for (const std::string& note : line.overruled()) text += "info: " + printable(note) + "\n";
  if (takes_no_peers(options))
    text +=
        "info: with tokens and no secret, this daemon opens no port for peers, and doesn't start if its "
        "store knows another hub\n";
  // Such a hub has begun its cluster by itself under 0.8, and wouldn't do so again.
  const std::string store = options.folder + "/replica.db";
  NodeOptions node = options.node;
  if (!options.logins.providers.empty()) node.security.jwt.issuer = options.logins.providers.front().issuer;
  if (needs_bootstrap(node) && std::filesystem::exists(store) && !std::filesystem::exists(store + "-joined"))
    text +=
        "info: without bootstrap-after, this hub isn't ready while its store is empty. If the whole cluster "
        "is new or empty, run once: syncline bootstrap\n";
  for (const std::string& warning : *warnings) text += "warning: " + printable(warning) + "\n";
  return show(line,
              {{"file", file}, {"valid", true}, {"overruled", line.overruled()}, {"warnings", *warnings}},
              text + (file.empty() ? "The configuration" : printable(file)) + " is valid.\n");
}

}  // namespace syncline::service
