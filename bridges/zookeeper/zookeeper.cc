#include "bridges/zookeeper/zookeeper.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "bridges/mirror/mirror_runner.h"
#include "bridges/plaintext.h"
#include "bridges/secrets.h"
#include "bridges/zookeeper/session.h"

namespace syncline {
namespace {

using bridges::MirroredKey;
using bridges::MirrorRunner;
using zookeeper::Session;

// ZooKeeper's own nodes. A mirror of "/" leaves them out.
constexpr std::string_view system_path = "/zookeeper";

std::string child_of(const std::string& path, const std::string& name) {
  return path == "/" ? "/" + name : path + "/" + name;
}

// The nodes under a path, as the mirror has read them.
class Tree {
 public:
  Tree(Session& session, std::string root) : session_(session), root_(std::move(root)) {}

  // Reads nodes again, and all nodes below them that are new. Fails with `denied` if the root is forbidden.
  Result<void> update(const std::set<std::string>& paths) {
    for (const std::string& path : paths) {
      // Any other node is gone or forbidden with its parent, or is read when its parent lists it.
      if (path != root_ && !nodes_.contains(path) && !forbidden_.contains(path)) continue;
      if (auto done = read(path); !done) return done;
    }
    return {};
  }

  // Returns the nodes that aren't what they were. ZooKeeper tells nothing when an ACL changes, and may tell
  // nothing more about a node that it forbids.
  Result<std::set<std::string>> outdated() {
    std::vector<std::string> paths(forbidden_.begin(), forbidden_.end());
    for (const auto& [path, entry] : nodes_) paths.push_back(path);
    const auto stamps = session_.stamps(paths);
    if (!stamps) return tl::unexpected(stamps.error());
    std::set<std::string> changed;
    for (std::size_t i = 0; i < paths.size(); ++i) {
      const auto known = nodes_.find(paths[i]);
      if (known == nodes_.end() ? (*stamps)[i].has_value() : (*stamps)[i] != known->second.stamp)
        changed.insert(paths[i]);
    }
    if (nodes_.empty()) changed.insert(root_);
    return changed;
  }

  std::vector<MirroredKey> keys() const {
    std::vector<MirroredKey> keys;
    for (const auto& [path, entry] : nodes_) keys.push_back({path, entry.data, entry.stamp.data});
    return keys;
  }
  // Returns the newest transaction that any node has shown.
  std::int64_t newest() const { return newest_; }
  // Returns the nodes that their parents list, but that the session may not read.
  const std::set<std::string>& forbidden() const { return forbidden_; }
  // Returns whether a path is that of a forbidden node, or below one.
  bool hides(std::string path) const {
    for (; path.starts_with('/'); path.erase(path.rfind('/')))
      if (forbidden_.contains(path)) return true;
    return false;
  }

 private:
  Result<void> read(const std::string& path) {
    if (path == system_path) return {};
    auto found = path == root_ ? session_.read_or_await(path) : session_.read(path);
    if (!found && (path == root_ || found.error().code != Errc::denied)) return tl::unexpected(found.error());
    if (!found || !*found) {
      forget(path);
      if (!found) forbidden_.insert(path);
      return {};
    }
    forbidden_.erase(path);
    zookeeper::Node& node = nodes_[path];
    const std::vector<std::string> before = std::exchange(node, std::move(**found)).children;
    newest_ = std::max({newest_, node.stamp.data, node.stamp.children});
    std::sort(node.children.begin(), node.children.end());
    for (const std::string& name : before)
      if (!std::binary_search(node.children.begin(), node.children.end(), name)) forget(child_of(path, name));
    for (const std::string& name : node.children) {
      const std::string child = child_of(path, name);
      if (nodes_.contains(child) || forbidden_.contains(child)) continue;
      if (auto done = read(child); !done) return done;
    }
    return {};
  }

  // Forgets a node and those below it.
  void forget(const std::string& path) {
    forbidden_.erase(path);
    const auto gone = nodes_.extract(path);
    if (!gone) return;
    for (const std::string& name : gone.mapped().children) forget(child_of(path, name));
  }

  Session& session_;
  const std::string root_;
  std::map<std::string, zookeeper::Node> nodes_;  // Their children are sorted.
  std::set<std::string> forbidden_;
  std::int64_t newest_ = 0;
};

// Copies all nodes of one session, then those that change.
class TreeFollower {
 public:
  TreeFollower(const ZooKeeperOptions& options, MirrorRunner& runner, Session& session)
      : options_(options),
        runner_(runner),
        session_(session),
        tree_(session, options.path),
        source_("zookeeper " + options.path),
        period_(bridges::usable_check_period(options.check_period)) {}

  // Goes on until something fails.
  Error follow() {
    using Clock = std::chrono::steady_clock;
    // A server that is behind would take the copy back in time.
    Result<void> done = session_.catch_up(options_.path);
    if (done) done = tree_.update({options_.path});
    if (done) done = is_partial() ? copy_part() : runner_.replace(source_, tree_.newest(), tree_.keys());
    for (auto checked_at = Clock::now(); done;) {
      const auto left =
          period_ - std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - checked_at);
      if (left.count() > 0) {
        done = copy_changes(left);
      } else {
        done = check();
        checked_at = Clock::now();
      }
    }
    return done.error();
  }

 private:
  Result<void> copy_changes(std::chrono::milliseconds time) {
    const auto changed = session_.wait_for_changes(time);
    if (!changed) return tl::unexpected(changed.error());
    if (changed->empty()) return {};
    if (auto updated = tree_.update(*changed); !updated) return updated;
    return is_partial() ? copy_part() : runner_.update_to(source_, tree_.newest(), tree_.keys());
  }

  // Compares all nodes with the tree, and the tree with the keyspace.
  Result<void> check() {
    if (auto caught_up = session_.catch_up(options_.path); !caught_up) return caught_up;
    const auto changed = tree_.outdated();
    if (!changed) return tl::unexpected(changed.error());
    if (auto updated = tree_.update(*changed); !updated) return updated;
    if (is_partial()) return copy_part();
    const std::vector<MirroredKey> keys = tree_.keys();
    const auto is_equal = runner_.copy().equals(keys);
    if (!is_equal) return tl::unexpected(is_equal.error());
    return *is_equal ? runner_.keep(source_, tree_.newest())
                     : runner_.update_to(source_, tree_.newest(), keys);
  }

  bool is_partial() const { return !tree_.forbidden().empty() && !options_.skip_forbidden; }

  Result<void> copy_part() {
    const std::vector<MirroredKey> keys = tree_.keys();
    auto gone = runner_.copy().missing_in(keys);
    if (!gone) return tl::unexpected(gone.error());
    std::erase_if(*gone, [this](const std::string& path) { return tree_.hides(path); });
    Error why{Errc::denied, "ZooKeeper at " + bridges::shown_address(options_.servers) +
                                ": the ACL forbids " + std::to_string(tree_.forbidden().size()) +
                                " of the nodes, such as " + *tree_.forbidden().begin() +
                                ": allow `user` to read them, or set skip_forbidden"};
    return runner_.update_part(source_, keys, *gone, std::move(why), period_);
  }

  const ZooKeeperOptions& options_;
  MirrorRunner& runner_;
  Session& session_;
  Tree tree_;
  const std::string source_;
  const std::chrono::milliseconds period_;
};

Error follow_zookeeper(const ZooKeeperOptions& options, MirrorRunner& runner) {
  const auto session = Session::open(
      options, [&runner] { return runner.stopping(); }, options.session_timeout);
  return session ? TreeFollower(options, runner, **session).follow() : session.error();
}

}  // namespace

struct ZooKeeperMirror::Impl final : bridges::MirrorRunner {
  Impl(const SharedReplica& its_replica, ZooKeeperOptions its_options)
      : MirrorRunner(its_replica, its_options.keyspace, its_options.retry_max, its_options.confirm),
        options(std::move(its_options)) {}

  Error follow() override { return follow_zookeeper(options, *this); }

  const ZooKeeperOptions options;
};

Result<ZooKeeperMirror> ZooKeeperMirror::start(Replica& replica, ZooKeeperOptions options) {
  if (options.servers.empty())
    return failure(Errc::invalid_argument, "a mirror of ZooKeeper needs `servers`");
  if (!options.path.starts_with('/') || (options.path.size() > 1 && options.path.ends_with('/')))
    return failure(Errc::invalid_argument,
                   "a path of ZooKeeper starts with / and doesn't end with it, unlike " + options.path);
  if (const auto checked = zookeeper::check_login(options); !checked) return tl::unexpected(checked.error());
  if (const auto safe = bridges::check_encrypted_zookeeper(options.servers, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  auto impl = Dependent::launch<Impl>(SharedReplica(replica), std::move(options));
  if (!impl) return tl::unexpected(impl.error());
  return ZooKeeperMirror(std::move(*impl));
}

ZooKeeperMirror::ZooKeeperMirror(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
ZooKeeperMirror::ZooKeeperMirror(ZooKeeperMirror&&) noexcept = default;
ZooKeeperMirror& ZooKeeperMirror::operator=(ZooKeeperMirror&&) noexcept = default;
ZooKeeperMirror::~ZooKeeperMirror() = default;

MirrorStatus ZooKeeperMirror::status() const { return Impl::status_of(impl_.get()); }

}  // namespace syncline
