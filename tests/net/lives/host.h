// One machine of a story: its disk, and the app that runs a replica and a node on it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/node.h"
#include "store/expiry.h"
#include "tests/net/virtual/world.h"

namespace syncline::lives {

using virt::Micros;

struct Kind {
  bool is_hub = false;
  bool has_file = false;
  bool is_ephemeral = false;

  // Throws std::invalid_argument for an unknown name.
  static Kind named(const std::string& name);
  // Returns whether the data outlasts the process.
  bool is_lasting() const { return has_file && !is_ephemeral; }
};

class Host {
 public:
  // off -> running <-> frozen, and running <-> stopping. Each state may become off.
  enum class State { off, running, frozen, stopping };

  struct Plan {
    ReplicaOptions replica{};
    NodeOptions node{};
    std::string expiry_rules{};                 // Empty if no key expires.
    std::vector<std::string> keyspaces{"app"};  // The app opens them before it starts the node.
    bool chooses_relays = false;
  };

  Host(virt::World& world, std::string name, std::string folder, bool prints_log);
  ~Host() { kill(); }
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  const std::string& name() const { return name_; }
  virt::Machine& machine() const { return machine_; }
  // The first start decides the kind for good.
  bool has_kind() const { return kind_.has_value(); }
  Kind kind() const { return kind_.value_or(Kind()); }
  void set_kind(Kind kind) { kind_ = kind; }
  State state() const { return state_; }
  bool runs() const { return state_ == State::running; }
  bool is_on() const { return state_ != State::off; }
  // Returns the options of its last start.
  const Plan& plan() const { return plan_; }
  // Returns whether it must begin no cluster by itself. All machines have credentials or allow plain text.
  bool awaits_operator() const {
    return plan_.node.bootstrap_after ? plan_.node.bootstrap_after == NodeOptions::never
                                      : kind().is_lasting();
  }
  // Returns whether it is an instance of a service, which serves its app only when it is ready.
  bool is_instance() const { return kind().is_ephemeral && plan_.node.bootstrap_after; }
  // Returns whether it holds the keyspace, or opens it at its start.
  bool wants(const std::string& keyspace) const;
  // Returns whether both hold only some prefixes, and none in common. Each such group begins by itself.
  bool is_of_other_group(const Host& other) const;
  // Returns whether it lacks a prefix that the other holds, or a keyspace that the other opens.
  bool has_only_part_for(const Host& other) const;

  // ---- the disk ----
  const std::string& folder() const { return folder_; }
  std::string database() const { return folder_ + "/replica.db"; }
  std::string files() const { return database() + "-files"; }
  // Returns Replica::member_id() of the store in its memory or on its disk. It is empty if there is none.
  const std::string& store() const { return store_; }
  // Kills the process, and empties the disk.
  void wipe();

  // ---- the process ----
  Result<void> start(Plan plan);
  // Takes no more requests of the app's users.
  void begin_stop() { state_ = State::stopping; }
  void cancel_stop() { state_ = State::running; }
  // Destroys the node and the replica, as the end of main() does.
  void close();
  void kill();
  void freeze();
  void thaw();
  void reset_connections() { world_.network().reset_connections(*process_); }

  // Calls work(Replica&, Node&) in the process, which must be on and not frozen. Returns the result.
  template <class Work>
  auto call(Work&& work) {
    const Counted counted(calls_);
    return world_.as(*process_, [&] { return work(*app_->replica, *app_->node); });
  }
  bool is_ready();
  std::vector<Finding> findings();
  // Returns the stores of the peers that are connected now.
  std::vector<std::string> linked_stores();
  // Like linked_stores(). A hub that chooses relays adds the other hubs that it lists.
  std::vector<std::string> reached_stores();
  // Returns whether a line of this run's log has the text.
  bool has_logged(std::string_view text) const { return log_.find(text) != std::string::npos; }
  // Returns how many errors all its runs have logged.
  std::size_t errors() const { return errors_; }

 private:
  struct App {
    std::optional<Replica> replica;
    std::optional<Expiry> expiry;
    std::optional<Node> node;
  };
  class Counted {
   public:
    explicit Counted(int& count) : count_(++count) {}
    ~Counted() { --count_; }
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;

   private:
    int& count_;
  };

  Result<void> open(Plan plan);
  void log(LogLevel level, std::string_view text,
           const std::vector<std::pair<std::string, std::string>>& fields);
  void await_calls() const;

  virt::World& world_;
  const std::string name_;
  const std::string folder_;
  const bool prints_log_;
  virt::Machine& machine_;
  std::optional<Kind> kind_;
  State state_ = State::off;
  Plan plan_;
  std::string store_;
  virt::Process* process_ = nullptr;
  App* app_ = nullptr;  // A kill abandons it.
  int calls_ = 0;       // Of call(), by several fibers.
  std::string log_;
  std::size_t errors_ = 0;
};

}  // namespace syncline::lives
