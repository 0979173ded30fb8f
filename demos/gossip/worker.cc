#include "demos/gossip/worker.h"

#include <fmt/core.h>
#include <poll.h>
#include <signal.h>

#include <chrono>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "demos/gossip/dashboard.h"
#include "demos/gossip/messages.h"
#include "demos/system/system.h"

namespace gossip {
namespace {

using namespace std::chrono_literals;
using syncline::Keyspace;
using syncline::Node;
using syncline::Replica;
using syncline::Type;
using syncline::Version;

// How often to check what waits. Changes arrive on the node's thread, which doesn't wake us.
constexpr auto look_again = 5ms;
// Changes of others that arrive within this time share a commit.
constexpr auto commit_window = 10ms;

// The peer's log file. Any thread may write to it.
class Log {
 public:
  explicit Log(const std::string& path) : file_(path, std::ios::trunc) {}

  void write(syncline::LogLevel level, std::string_view text,
             const std::vector<std::pair<std::string, std::string>>& fields) {
    static constexpr const char* names[] = {"debug", "info", "warning", "error"};
    const auto since = std::chrono::steady_clock::now() - start_;
    std::string line = fmt::format("{:9.3f} {:7} {}", std::chrono::duration<double>(since).count(),
                                   names[static_cast<std::size_t>(level)], text);
    for (const auto& [name, value] : fields) line += fmt::format(" {}={}", name, printable(value));
    const std::lock_guard lock(mutex_);
    file_ << line << '\n' << std::flush;  // Writes the whole line at once, in case the peer is killed.
  }

 private:
  std::mutex mutex_;
  std::ofstream file_;
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

void write(syncline::Update& update, const Operation& operation, std::uint64_t timestamp) {
  switch (operation.kind) {
    case OperationKind::inc:
      update.counter(operation.key).add(operation.by);
      break;
    case OperationKind::add:
      update.set(operation.key).insert(operation.value);
      break;
    case OperationKind::rem:
      update.set(operation.key).erase(operation.value);
      break;
    case OperationKind::put:
      if (operation.field) {
        update.map(operation.key).set_at(timestamp, *operation.field, operation.value);
      } else {
        update.reg(operation.key).set_at(timestamp, operation.value);
      }
      break;
  }
}

syncline::ProfileOptions options_of(const PeerSetup& setup) {
  if (setup.is_instance)
    return syncline::instance_options({.cluster = setup.cluster, .listen = "127.0.0.1:0"});
  syncline::ReplicaOptions replica{.path = setup.store};
  if (!setup.store.empty()) replica.commit_window = commit_window;
  // People watch this demo, so it looks for lost peers more often than a service would.
  syncline::NodeOptions options{
      .cluster = setup.cluster, .tick_interval = 250ms, .backoff_min = 50ms, .backoff_max = 500ms};
  if (setup.attach.empty()) options.listen = "127.0.0.1:0";
  options.attach = setup.attach;
  options.security = setup.security;
  options.ephemeral = setup.ephemeral;
  return {std::move(replica), std::move(options)};
}

syncline::Result<RunningNode> start_node(Replica& replica, const syncline::NodeOptions& options, bool web) {
  if (web) return start_with_dashboard(replica, options);
  auto node = Node::start(replica, options);
  if (!node) return tl::unexpected(node.error());
  return RunningNode{std::make_shared<Node>(std::move(*node))};
}

std::string bytes_of(const syncline::DigestPair& pair) {
  MessageWriter out(MessageKind::status);
  out.number(pair.state.low).number(pair.state.high).number(pair.context.low).number(pair.context.high);
  return out.take().substr(5);
}

syncline::Result<void> read_key(const Keyspace& keyspace, const std::string& key, Type type, Contents& out) {
  switch (type) {
    case Type::g_counter:
    case Type::pn_counter: {
      const auto total = keyspace.counter(key).total();
      if (!total) return tl::unexpected(total.error());
      out.counters[key] = *total;
      return {};
    }
    case Type::or_set: {
      const auto elements = keyspace.set(key).elements();
      if (!elements) return tl::unexpected(elements.error());
      for (const auto& element : *elements) out.sets[key].insert(element.to_bytes());
      return {};
    }
    case Type::lww_map:
      return keyspace.map(key).for_each({}, [&](std::string_view field, const syncline::Value& value) {
        out.maps[key][std::string(field)] = value.to_bytes();
        return true;
      });
    case Type::lww_register: {
      const auto value = keyspace.reg(key).value();
      if (!value) return tl::unexpected(value.error());
      if (*value) out.registers[key] = (*value)->to_bytes();
      return {};
    }
    default:
      return {};  // The demo doesn't write this type.
  }
}

syncline::Result<Contents> read_all(const Keyspace& keyspace) {
  std::vector<std::pair<std::string, Type>> keys;
  auto read = keyspace.for_each_key({}, [&](std::string_view key, Type type) {
    keys.emplace_back(key, type);
    return true;
  });
  Contents contents;
  for (const auto& [key, type] : keys) {
    if (read) read = read_key(keyspace, key, type, contents);
  }
  if (!read) return tl::unexpected(read.error());
  return contents;
}

class Worker {
 public:
  explicit Worker(int fd) : channel_(fd) {}

  int run() {
    while (!stopped_) {
      const bool waits = !waiting_.empty() || !reaches_.empty();
      pollfd fd{channel_.fd(), static_cast<short>(channel_.wants_to_write() ? POLLIN | POLLOUT : POLLIN), 0};
      ::poll(&fd, 1, waits ? static_cast<int>(look_again.count()) : -1);
      if (!channel_.receive()) return 0;  // The orchestrator has ended, so this process ends, too.
      channel_.flush();
      while (auto message = channel_.poll_message()) {
        auto handled = handle(std::move(*message));
        if (!handled) fail(syncline::to_string(handled.error()));
      }
      look_at_waiting();
    }
    node_.reset();
    return 0;
  }

 private:
  syncline::Result<void> handle(Message message) {
    switch (message.kind) {
      case MessageKind::start:
        return start(std::move(message.body));
      case MessageKind::join:
        return node_->join(std::string(MessageReader(std::move(message.body)).text()));
      case MessageKind::forget:
        return node_->forget(MessageReader(std::move(message.body)).text());
      case MessageKind::block:
        return block(std::move(message.body));
      case MessageKind::apply:
        return take(std::move(message.body));
      case MessageKind::reach:
        return reach(std::move(message.body));
      case MessageKind::report:
        channel_.send(encode(status()));
        return {};
      case MessageKind::dump: {
        auto contents = read_all(*keyspace_);
        if (!contents) return tl::unexpected(contents.error());
        channel_.send(encode(*contents));
        return {};
      }
      case MessageKind::order:
        return order();
      case MessageKind::reload:
        return reload();
      case MessageKind::leave:
        has_left_ = true;
        waiting_.clear();
        return node_->leave_within(30s).map(
            [this] { channel_.send(MessageWriter(MessageKind::left).take()); });
      case MessageKind::stop:
        stopped_ = true;
        return {};
      default:
        return syncline::failure(syncline::Errc::malformed, "an unexpected message");
    }
  }

  syncline::Result<void> start(std::string body) {
    const auto setup = decode_setup(std::move(body));
    if (!setup) return tl::unexpected(setup.error());
    auto [replica_options, options] = options_of(*setup);
    if (!setup->log.empty()) {
      log_ = std::make_shared<Log>(setup->log);
      replica_options.log = [log = log_](auto level, auto text, const auto& fields) {
        log->write(level, text, fields);
      };
    }
    auto replica = Replica::open(std::move(replica_options));
    if (!replica) return tl::unexpected(replica.error());
    replica_ = std::move(*replica);
    keyspace_ = replica_->keyspace("history");
    if (setup->security.enabled()) orders_ = replica_->keyspace("orders");
    auto node = start_node(*replica_, options, setup->web);
    if (!node) return tl::unexpected(node.error());
    node_ = node->node;
    if (setup->attach.empty())
      static_cast<void>(node_->bootstrap());  // Each run of the demo is a new cluster.
    channel_.send(MessageWriter(MessageKind::ready).text(node_->address()).text(node->dashboard).take());
    return {};
  }

  syncline::Result<void> order() {
    const auto written = orders_->update([](syncline::Update& update) { update.counter("orders").add(1); });
    return written ? orders_->flush() : tl::unexpected(written.error());
  }

  // Returns when the new policy is in force.
  syncline::Result<void> reload() {
    if (auto read = node_->reload(); !read) return read;
    const auto applied = std::make_shared<std::promise<void>>();
    const auto done = applied->get_future();
    node_->post([applied] { applied->set_value(); });
    done.wait();
    return {};
  }

  syncline::Result<void> block(std::string body) {
    MessageReader in(std::move(body));
    std::vector<std::string> addresses;
    in.each([&] { addresses.emplace_back(in.text()); });
    node_->block(std::move(addresses));
    channel_.send(MessageWriter(MessageKind::blocked).take());
    return {};
  }

  syncline::Result<void> take(std::string body) {
    if (has_left_) return {};  // Its replacement gets the change.
    auto task = decode_task(std::move(body));
    if (!task) return tl::unexpected(task.error());
    if (has(keyspace_->version(), task->tokens)) return make(*task);
    const auto position = task->position;
    channel_.send(MessageWriter(MessageKind::waiting).number(position).take());
    waiting_[position] = std::move(*task);  // If the task comes again, it has new tokens.
    return {};
  }

  syncline::Result<void> reach(std::string body) {
    MessageReader in(std::move(body));
    const auto id = in.number();
    auto version = Version::from_bytes(in.text());
    if (!version) return tl::unexpected(version.error());
    reaches_.emplace_back(id, std::move(*version));
    return {};
  }

  static bool has(const Version& version, const std::vector<Version>& tokens) {
    for (const auto& token : tokens) {
      if (!version.includes(token)) return false;
    }
    return true;
  }

  // Makes the change. Announces it first. If this process is killed before it can report the change, the
  // orchestrator knows which one it may have made.
  syncline::Result<void> make(const Task& task) {
    channel_.send(MessageWriter(MessageKind::began).number(task.position).take());
    channel_.flush_all();
    // The token makes the store skip a change that it has already, from before a kill or an interrupted run.
    bool made = false;
    const auto version =
        keyspace_->update(fmt::format("change {}", task.position), [&](syncline::Update& update) {
          made = true;
          for (const auto& operation : task.operations) write(update, operation, task.position + 1);
        });
    const auto stored = version ? keyspace_->flush() : tl::unexpected(version.error());
    if (!stored) {
      return syncline::failure(stored.error().code,
                               fmt::format("change {}: {}", task.position + 1, stored.error().detail));
    }
    const auto actor = made ? keyspace_->actor().value_or(syncline::ActorId{}) : syncline::ActorId{};
    channel_.send(MessageWriter(MessageKind::done)
                      .number(task.position)
                      .text(actor.view())
                      .number(version->counter(actor))
                      .text(version->to_bytes())
                      .number(made ? 1 : 0)
                      .take());
    return {};
  }

  void look_at_waiting() {
    if (waiting_.empty() && reaches_.empty()) return;
    Version version = keyspace_->version();
    if (version == looked_at_ && reaches_.empty()) return;
    for (auto next = waiting_.begin(); next != waiting_.end();) {
      if (!has(version, next->second.tokens)) {
        ++next;
        continue;
      }
      auto made = make(next->second);
      if (!made) fail(syncline::to_string(made.error()));
      next = waiting_.erase(next);
    }
    std::erase_if(reaches_, [&](const auto& reach) {
      if (!version.includes(reach.second)) return false;
      channel_.send(MessageWriter(MessageKind::reached).number(reach.first).take());
      return true;
    });
    looked_at_ = std::move(version);
  }

  PeerStatus status() const {
    // Read the version last. If there is no link and no waiting change, the version then includes everything.
    PeerStatus status;
    for (const auto& peer : node_->peers()) {
      if (peer.state != syncline::PeerState::State::connected) continue;
      status.connected.push_back(peer.address);
      const bool is_device = node_->address().empty();
      if (is_device && peer.role == syncline::PeerState::Role::hub) status.hub = peer.address;
    }
    const auto metrics = replica_->metrics();
    status.pushed = metrics.changes_remote;
    status.duplicates = metrics.changes_duplicate;
    status.early = metrics.changes_waiting;
    const auto of_node = node_->metrics();
    status.bytes_in = of_node.traffic.bytes_in;
    status.bytes_out = of_node.traffic.bytes_out;
    status.refused = of_node.links.refused;
    status.listed = of_node.roster.nodes;
    if (orders_) status.orders = static_cast<std::uint64_t>(orders_->counter("orders").total().value_or(0));
    status.version = keyspace_->version();
    status.digest = bytes_of(keyspace_->digests());
    return status;
  }

  void fail(std::string reason) {
    channel_.send(MessageWriter(MessageKind::failed).text(reason).take());
    channel_.flush_all();
    stopped_ = true;
  }

  Channel channel_;
  std::shared_ptr<Log> log_;
  std::optional<Replica> replica_;
  std::optional<Keyspace> keyspace_;
  std::optional<Keyspace> orders_;       // Only in a run with devices.
  std::shared_ptr<Node> node_;           // After the replica, so that the node is destroyed first.
  std::map<std::size_t, Task> waiting_;  // By position.
  std::vector<std::pair<std::uint64_t, Version>> reaches_;
  Version looked_at_;
  bool has_left_ = false;
  bool stopped_ = false;
};

}  // namespace

int run_worker(int fd) {
  demo::end_with_parent();
  ::signal(SIGINT, SIG_IGN);  // Ctrl-C reaches the whole group, but the orchestrator ends this process.
  return Worker(fd).run();
}

}  // namespace gossip
