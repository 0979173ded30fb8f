#include "bridges/zookeeper/session.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "bridges/secrets.h"
#include "store/system/thread.h"

namespace syncline::zookeeper {
namespace {

// A node's data has less than a megabyte, unless the servers are set up in another way.
constexpr std::size_t first_buffer = 4'096;
// How many requests for stamps are on their way at a time.
constexpr std::size_t stamps_at_once = 256;

Stamp stamp_of(const Stat& stat) { return {stat.mzxid, stat.pzxid, stat.aversion}; }

}  // namespace

Result<void> check_login(const ZooKeeperOptions& options) {
  if (options.user.empty() && !options.password.empty())
    return failure(Errc::invalid_argument, "a `password` for ZooKeeper needs a `user`");
  if (options.user.find(':') != std::string::npos)
    return failure(Errc::invalid_argument,
                   "a `user` of ZooKeeper has no colon: put the password into `password`");
  return {};
}

Session::Session(const ZooKeeperOptions& options, std::function<bool()> stopping)
    : servers_(bridges::shown_address(options.servers)),
      user_(options.user),
      timeout_(options.session_timeout),
      stopping_(std::move(stopping)) {}

Result<std::unique_ptr<Session>> Session::open(const ZooKeeperOptions& options,
                                               std::function<bool()> stopping,
                                               std::chrono::milliseconds patience) {
  std::unique_ptr<Session> session(new Session(options, std::move(stopping)));
  // The client would send the credentials to the name server, as a part of the host's name.
  if (options.servers.find('@') < options.servers.find('/') ||
      options.servers.find("://") != std::string::npos)
    return syncline::failure(Errc::network,
                             "ZooKeeper at " + session->servers_ +
                                 ": `servers` takes only hosts and ports: set `user` and `password`");
  os::with_signals_blocked([&] {  // The client starts two threads.
    session->handle_ = zookeeper_init2(options.servers.c_str(), on_session,
                                       static_cast<int>(options.session_timeout.count()), nullptr,
                                       session.get(), 0, [](const char*) {});
  });
  if (session->handle_ == nullptr)
    return syncline::failure(Errc::network,
                             "ZooKeeper at " + session->servers_ + ": " + std::strerror(errno));
  // Otherwise the client resolves the names for each request, and stands still while that fails.
  zoo_set_servers_resolution_delay(session->handle_, -1);
  const auto connected =
      session->wait(patience, [](const News& news) { return news.state == State::connected; });
  if (!connected) return tl::unexpected(connected.error());
  if (options.user.empty()) return session;
  // The server takes the login before later requests. It accepts any password, but only the right one fits
  // an ACL.
  const std::string login = options.user + ":" + options.password;
  const int code = zoo_add_auth(session->handle_, "digest", login.data(), static_cast<int>(login.size()),
                                nullptr, nullptr);
  if (code != ZOK) return tl::unexpected(session->failure("logging in", code));
  return session;
}

Session::~Session() {
  // Ends the client's threads, so that nothing calls this object any more.
  if (handle_ != nullptr) zookeeper_close(handle_);
}

void Session::on_session(zhandle_t*, int type, int state, const char*, void* self) {
  if (type != ZOO_SESSION_EVENT) return;
  static_cast<Session*>(self)->news_.change([state](News& news) {
    if (state == ZOO_CONNECTED_STATE) {
      if (news.state == State::connecting) news.state = State::connected;
    } else if (news.state == State::connected || state == ZOO_EXPIRED_SESSION_STATE ||
               state == ZOO_AUTH_FAILED_STATE) {
      news.state = State::lost;
    }
  });
}

void Session::on_node(zhandle_t*, int type, int, const char* path, void* self) {
  if (type == ZOO_SESSION_EVENT) return;  // on_session() gets it, too.
  static_cast<Session*>(self)->news_.change([path](News& news) { news.changed.emplace(path); });
}

template <class Fn>
Result<void> Session::wait(std::chrono::milliseconds time, Fn&& enough) {
  const auto end = std::chrono::steady_clock::now() + time;
  for (;;) {
    // Short waits, so that they don't delay a stop.
    const bool has_news = news_.wait(std::chrono::milliseconds(100), [&](const News& news) {
      return news.state == State::lost || enough(news);
    });
    if (stopping_()) return syncline::failure(Errc::closed, "the bridge stops");
    if (has_news && news_.get().state != State::lost) return {};
    if (has_news) return tl::unexpected(failure("the connection", ZCONNECTIONLOSS));
    if (std::chrono::steady_clock::now() >= end) return tl::unexpected(failure("waiting", ZOPERATIONTIMEOUT));
  }
}

Result<std::optional<Node>> Session::read(const std::string& path) {
  Node node;
  int code = read_data(path, node, on_node);
  if (code == ZOK) code = read_children(path, node);
  if (code == ZOK) return std::optional(std::move(node));
  if (code == ZNONODE) return std::optional<Node>();
  return tl::unexpected(failure("reading " + path, code));
}

Result<std::optional<Node>> Session::read_or_await(const std::string& path) {
  for (;;) {
    auto found = read(path);
    if (!found || *found) return found;
    Stat stat{};
    // Without this check, a misspelt chroot would look like a missing node.
    if (zoo_exists(handle_, "/", 0, &stat) == ZNONODE)
      return tl::unexpected(failure("looking for the path at the end of `servers`", ZNONODE));
    const int code = zoo_wexists(handle_, path.c_str(), on_node, this, &stat);
    if (code == ZNONODE) return std::optional<Node>();
    if (code != ZOK) return tl::unexpected(failure("looking for " + path, code));
    // It was created meanwhile.
  }
}

int Session::read_data(const std::string& path, Node& node, watcher_fn watcher) {
  node.data.resize(first_buffer);
  for (;;) {
    Stat stat{};
    int size = static_cast<int>(node.data.size());
    const int code = zoo_wget(handle_, path.c_str(), watcher, this, node.data.data(), &size, &stat);
    if (code != ZOK) return code;
    const bool is_whole = static_cast<std::size_t>(stat.dataLength) <= node.data.size();
    // The size is -1 if there is no data.
    node.data.resize(static_cast<std::size_t>(is_whole ? std::max(size, 0) : stat.dataLength));
    node.stamp = stamp_of(stat);
    if (is_whole) return ZOK;
  }
}

int Session::read_children(const std::string& path, Node& node) {
  Stat stat{};
  String_vector children{};
  const int code = zoo_wget_children2(handle_, path.c_str(), on_node, this, &children, &stat);
  if (code != ZOK) return code;
  node.stamp.children = stat.pzxid;
  for (int i = 0; i < children.count; ++i) node.children.emplace_back(children.data[i]);
  deallocate_String_vector(&children);
  return ZOK;
}

Result<std::vector<std::optional<Stamp>>> Session::stamps(std::span<const std::string> paths) {
  // The answers come in the order of the requests.
  const auto answered = [](int code, const String_vector*, const Stat* stat, const void* self) {
    const_cast<Session*>(static_cast<const Session*>(self))->news_.change([&](News& news) {
      news.stamps.push_back(code == ZOK ? std::optional(stamp_of(*stat)) : std::nullopt);
    });
  };
  std::vector<std::optional<Stamp>> all;
  while (all.size() < paths.size()) {
    const auto some = paths.subspan(all.size(), std::min(stamps_at_once, paths.size() - all.size()));
    for (const std::string& path : some) {
      // Unlike zoo_aexists(), this needs the right to read in all versions of the server.
      const int code = zoo_aget_children2(handle_, path.c_str(), 0, answered, this);
      if (code != ZOK) return tl::unexpected(failure("comparing " + path, code));
    }
    const auto waited =
        wait(timeout_, [&some](const News& news) { return news.stamps.size() == some.size(); });
    if (!waited) return tl::unexpected(waited.error());
    news_.change([&all](News& news) {
      all.insert(all.end(), news.stamps.begin(), news.stamps.end());
      news.stamps.clear();
    });
  }
  return all;
}

Result<std::set<std::string>> Session::wait_for_changes(std::chrono::milliseconds time) {
  const auto waited = wait(time, [](const News& news) { return !news.changed.empty(); });
  std::set<std::string> changed;
  if (!waited && (waited.error().code == Errc::closed || news_.get().state == State::lost))
    return tl::unexpected(waited.error());
  news_.change([&changed](News& news) { changed = std::exchange(news.changed, {}); });
  return changed;
}

Result<void> Session::catch_up(const std::string& path) {
  const int before = news_.get().caught_up;
  const auto answered = [](int code, const char*, const void* self) {
    auto* const session = const_cast<Session*>(static_cast<const Session*>(self));
    session->news_.change([code](News& news) {
      ++news.caught_up;
      news.catch_up_code = code;
    });
  };
  const int code = zoo_async(handle_, path.c_str(), answered, this);
  if (code != ZOK) return tl::unexpected(failure("comparing " + path, code));
  auto waited = wait(timeout_, [before](const News& news) { return news.caught_up > before; });
  const int answer = news_.get().catch_up_code;
  if (waited && answer != ZOK) return tl::unexpected(failure("comparing " + path, answer));
  return waited;
}

Result<std::optional<std::string>> Session::newest_value(const std::string& path) {
  // A leader that has lost its majority still answers catch_up(). But a transaction needs a majority, even if
  // it changes nothing or fails, and this server has applied all earlier ones when it answers.
  zoo_op_t check;
  zoo_op_result_t result{};
  zoo_check_op_init(&check, path.c_str(), -1);
  const int code = zoo_multi(handle_, 1, &check, &result);
  if (code == ZNONODE) return std::optional<std::string>();
  if (code != ZOK) return tl::unexpected(failure("reading " + path, code));
  return value(path);
}

Result<std::optional<std::string>> Session::value(const std::string& path) {
  Node node;
  const int code = read_data(path, node, nullptr);
  if (code == ZNONODE) return std::optional<std::string>();
  if (code != ZOK) return tl::unexpected(failure("reading " + path, code));
  return std::optional(std::move(node.data));
}

Result<std::optional<std::string>> Session::create(const std::string& path, const std::string& after,
                                                   const std::string& data, const Acl& acl) {
  auto chosen = acl.empty() ? inherited_acl(path) : acl;
  if (!chosen) return tl::unexpected(chosen.error());
  std::vector<ACL> entries;
  for (AclEntry& entry : *chosen) entries.push_back({entry.rights, {entry.scheme.data(), entry.id.data()}});
  const ACL_vector list{static_cast<std::int32_t>(entries.size()), entries.data()};
  for (;;) {
    zoo_op_t steps[2];
    zoo_op_result_t results[2]{};
    int count = 0;
    if (!after.empty()) zoo_check_op_init(&steps[count++], after.c_str(), -1);
    const int last = count++;
    zoo_create_op_init(&steps[last], path.c_str(), data.data(), static_cast<int>(data.size()), &list, 0,
                       nullptr, 0);
    const int code = zoo_multi(handle_, count, steps, results);
    if (code == ZOK) return std::optional(data);
    if (code != ZNODEEXISTS && code != ZNONODE) return tl::unexpected(failure("creating " + path, code));
    if (results[last].err != ZNONODE) return value(path);
    const int above = create_above(path, list);
    if (above != ZOK) return tl::unexpected(failure("creating the nodes above " + path, above));
  }
}

Result<Acl> Session::inherited_acl(const std::string& path) {
  for (std::string above = path;;) {
    above.erase(std::max<std::size_t>(above.rfind('/'), 1));
    ACL_vector list{};
    Stat stat{};
    const int code = zoo_get_acl(handle_, above.c_str(), &list, &stat);
    if (code == ZNONODE && above != "/") continue;
    if (code != ZOK) {
      Error why = failure("reading the ACL of " + above, code);
      if (why.code != Errc::denied) why.code = Errc::no_peer;  // The value hasn't left.
      return tl::unexpected(std::move(why));
    }
    Acl acl;
    for (const ACL& entry : std::span(list.data, static_cast<std::size_t>(list.count)))
      acl.push_back({entry.id.scheme, entry.id.id, entry.perms});
    deallocate_ACL_vector(&list);
    return acl_below(acl, user_);
  }
}

int Session::create_above(const std::string& path, const ACL_vector& acl) {
  for (auto end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1)) {
    const std::string above = path.substr(0, end);
    // The server checks the right to create first, and the order needs none above its own nodes.
    Stat stat{};
    int code = zoo_exists(handle_, above.c_str(), 0, &stat);
    if (code == ZNOAUTH) continue;
    if (code == ZNONODE) code = zoo_create(handle_, above.c_str(), nullptr, -1, &acl, 0, nullptr, 0);
    if (code != ZOK && code != ZNODEEXISTS) return code;
  }
  return ZOK;
}

Result<void> Session::remove(const std::string& path) {
  const int code = zoo_delete(handle_, path.c_str(), -1);
  if (code == ZOK || code == ZNONODE) return {};
  return tl::unexpected(failure("removing " + path, code));
}

Error Session::failure(std::string_view what, int code) const {
  const std::string begin = "ZooKeeper at " + servers_ + ": " + std::string(what) + ": ";
  if (code == ZNOAUTH)
    return {Errc::denied,
            begin + "the ACL forbids it: " + (user_.empty() ? "set" : "check") + " `user` and `password`"};
  if (code == ZINVALIDACL) return {Errc::denied, begin + "the server refuses the new ACL: check `acl`"};
  return {Errc::network, begin + zerror(code)};
}

}  // namespace syncline::zookeeper
