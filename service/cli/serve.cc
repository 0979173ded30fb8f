// `syncline serve`: runs a Service until a signal ends it.
#include <absl/strings/numbers.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "net/peers/address.h"
#include "net/saved_text.h"
#include "net/web/web_address.h"
#include "service/access/gate.h"
#include "service/cli/output.h"
#include "service/service.h"

namespace syncline::service {
namespace {

// After this time the daemon ends without the calls that still wait for peers. All writes are on disk anyway.
constexpr std::chrono::seconds stopping_time{5};

void write_log(LogLevel level, std::string_view text,
               const std::vector<std::pair<std::string, std::string>>& fields = {}) {
  if (level == LogLevel::debug) return;
  std::string line = fmt::format("{}: {}",
                                 level == LogLevel::info      ? "info"
                                 : level == LogLevel::warning ? "warning"
                                                              : "error",
                                 text);
  for (const auto& [name, value] : fields) line += fmt::format(" {}={}", name, json_text(value));
  std::fputs((line + "\n").c_str(), stderr);
}

// Tells systemd of a new state, as sd_notify(3) describes it.
void notify_systemd(std::string_view state) {
  const char* const set = std::getenv("NOTIFY_SOCKET");
  const std::string_view path = set == nullptr ? "" : set;
  sockaddr_un address{.sun_family = AF_UNIX};
  if (path.empty() || path.size() >= sizeof address.sun_path) return;
  path.copy(address.sun_path, path.size());
  if (path.starts_with('@')) address.sun_path[0] = '\0';
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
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

NodeOptions node_options_of(const CommandLine& line) {
  NodeOptions node{.cluster = line.option("cluster", "default"),
                   .listen = line.option("listen", line.has("attach") ? "" : "127.0.0.1:7946"),
                   .advertise = line.option("advertise"),
                   .security = {.secret = line.option("secret"),
                                .authority = line.option("authority"),
                                .certificate = line.option("certificate"),
                                .key = line.option("key"),
                                .token = line.option("token-file"),
                                .tokens = line.option("tokens"),
                                .policy = line.option("policy"),
                                .jwt = {.keys = line.option("jwt-keys"),
                                        .issuer = line.option("jwt-issuer"),
                                        .audience = line.option("jwt-audience"),
                                        .access_claim = line.option("jwt-access-claim")},
                                .user = line.option("user")},
                   .proxy = line.option("proxy")};
  if (line.has("jwt-algorithms")) {
    if (!node.security.jwt.enabled()) throw invalid("--jwt-algorithms needs --jwt-keys");
    node.security.jwt.algorithms = line.list("jwt-algorithms");
  }
  if (line.has("user") && !line.has("token-file")) throw invalid("--user needs --token-file");
  for (const std::string& host : line.list("join")) node.join.push_back(with_port(host));
  for (const std::string& host : line.list("attach"))
    node.attach.push_back(is_url(host) ? host : with_port(host));
  for (const auto& addresses : {std::vector{node.listen}, node.join, node.attach}) {
    for (const std::string& text : addresses) {
      const auto address = parse_address(text);
      if (address && !is_this_machine(address->host) && !node.security.enabled())
        throw invalid(text +
                      " isn't loopback and there is no encryption: make a file with syncline-keys secret, "
                      "and pass it as --secret");
    }
  }
  return node;
}

// Reads the files of --tables. The name of a file, up to its first dot, names its tables.
std::map<std::string, Declaration> declarations_of(const CommandLine& line) {
  std::map<std::string, Declaration> declarations;
  for (const std::string& file : line.list("tables")) {
    std::string name = std::filesystem::path(file).filename();
    name.resize(std::min(name.find('.'), name.size()));
    const auto text = decode_saved_json(or_refuse(read_saved("the declaration of tables", file)));
    auto declaration = text ? Declaration::from_json(*text) : tl::unexpected(text.error());
    if (!declaration) throw Refusal(declaration.error().code, file + ": " + declaration.error().detail);
    if (!declarations.emplace(name, *std::move(declaration)).second)
      throw invalid(fmt::format("two files of --tables declare the tables \"{}\": rename {}", name, file));
  }
  return declarations;
}

milliseconds query_time_of(const CommandLine& line) {
  const milliseconds time = parse_duration("--query-timeout", line.option("query-timeout", "1s"));
  if (time.count() > 0 && time <= std::chrono::minutes(5)) return time;
  throw invalid("--query-timeout takes 1ms to 5m, not " + line.option("query-timeout"));
}

Replica open_replica(const CommandLine& line, const std::string& folder) {
  std::uint32_t mebibytes = 0;
  if (!absl::SimpleAtoi(line.option("memory-mib", "256"), &mebibytes) || mebibytes < 8)
    throw invalid("--memory-mib takes a number from 8 on, not " + line.option("memory-mib"));
  ::umask(0027);
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) throw invalid(fmt::format("the data folder {} can't be made: {}", folder, error.message()));
  return or_refuse(
      Replica::open({.path = folder + "/replica.db",
                     .memory_bytes = std::size_t{mebibytes} << 20,
                     .log = write_log,
                     .hold = line.has("keyspaces") ? line.list("keyspaces") : std::vector<std::string>{""}}));
}

std::unique_ptr<Service> start_service(Replica& replica, ServiceOptions options) {
  auto service = Service::start(replica, std::move(options));
  if (!service && service.error().detail.find("in use") != std::string::npos)
    service.error().detail += "; choose other ports with --listen and --http";
  if (!service && service.error().code == Errc::wrong_cluster)
    service.error().detail += ": pass that name as --cluster, or use another --data";
  return or_refuse(std::move(service));
}

}  // namespace

int run_serve(const CommandLine& line) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int each : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&signals, each);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);  // Before any thread starts, so that only sigwait() gets them.
  ::signal(SIGPIPE, SIG_IGN);
  allow_many_files();

  const ServiceOptions options{.node = node_options_of(line),
                               .http = line.option("http", "127.0.0.1:7947"),
                               .certificate = line.option("http-certificate"),
                               .key = line.option("http-key"),
                               .origins = line.list("allow-origin"),
                               .folder = line.option("data", default_folder),
                               .behind_proxy = line.has("behind-proxy"),
                               .tables = declarations_of(line),
                               .query_time_max = query_time_of(line),
                               .sql_for_users = line.has("sql-for-users")};
  // The replica's lock also keeps a second daemon away from the socket in this folder.
  Replica replica = open_replica(line, options.folder);
  const auto service = start_service(replica, options);
  const std::string address = service->node().address();
  fmt::print("ready: dashboard and API on {} with data in {}{}\n", service->url(), options.folder,
             address.empty() ? "" : ", peers join " + address);
  std::fflush(stdout);
  notify_systemd("READY=1");

  for (int got = 0; ::sigwait(&signals, &got) == 0 && got == SIGHUP;) {
    const Result<void> reloaded = service->reload();
    reloaded ? write_log(LogLevel::info, "reloaded")
             : write_log(LogLevel::error, "can't reload", {{"reason", reloaded.error().detail}});
  }
  notify_systemd("STOPPING=1");
  std::thread([] {
    std::this_thread::sleep_for(stopping_time);
    ::_exit(done);
  }).detach();
  return done;
}

// This is no option of `serve`, because an option could stay on until an old backup is restored.
int run_vouch(const CommandLine& line) {
  const std::string folder = line.option("data", default_folder);
  if (!std::filesystem::exists(folder + "/replica.db"))
    throw invalid("there is no store in " + folder + ": check --data");
  or_refuse(open_replica(line, folder).vouch(line.argument(0)));
  return done;
}

}  // namespace syncline::service
