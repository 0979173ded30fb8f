// Real servers for tests, each with its data in a temporary folder.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/bridges/server.h"
#include "tests/support/folder.h"

namespace syncline {

class DataServer {
 public:
  virtual ~DataServer() = default;

  // Starts the server. After stop(), it continues with its data and at its address.
  void start() {
    for (int attempt = 0; attempt < 10; ++attempt) {
      if (!has_data_)
        for (int& port : ports_) port = free_port();
      std::vector<std::string> arguments = command();
      arguments.insert(arguments.end(), flags_.begin(), flags_.end());
      process_ = std::make_unique<Server>(arguments);
      if (process_->wait_for(ready_)) {
        has_data_ = true;
        return;
      }
    }
    FAIL() << process_->output();
  }
  void stop() { process_.reset(); }
  // Removes the data, so that start() makes a new and empty cluster. Call it after stop().
  void lose_data() { std::filesystem::remove_all(data()); }
  // Copy the data to a backup, and back. Call them after stop().
  void back_up() {
    std::filesystem::copy(data(), folder_ / "backup", std::filesystem::copy_options::recursive);
  }
  void restore() {
    lose_data();
    std::filesystem::rename(folder_ / "backup", data());
  }
  // Adds to the command line of the next start().
  void add_flag(std::string flag) { flags_.push_back(std::move(flag)); }
  Server& process() { return *process_; }

 protected:
  // `ready` is what the server prints when it works.
  explicit DataServer(std::string ready) : ready_(std::move(ready)) {}
  virtual std::vector<std::string> command() const = 0;
  std::string data() const { return folder_ / "data"; }
  std::string port(std::size_t number = 0) const { return std::to_string(ports_[number]); }

  // In memory where that is possible, because these servers wait for the disk at each write.
  Folder folder_{std::filesystem::exists("/dev/shm") ? "/dev/shm" : std::filesystem::temp_directory_path()};

 private:
  std::string ready_;
  std::vector<std::string> flags_;
  int ports_[3] = {};
  bool has_data_ = false;
  std::unique_ptr<Server> process_;
};

class EtcdServer : public DataServer {
 public:
  EtcdServer() : DataServer("serving client traffic insecurely") {}
  static bool is_installed() { return !find_program("etcd").empty(); }
  std::string address() const { return "http://127.0.0.1:" + port(); }

 private:
  std::vector<std::string> command() const override {
    // With port 0, the kernel chooses. No other member will connect to the peers' address.
    return {find_program("etcd"),
            "--logger=zap",
            "--data-dir=" + data(),
            "--listen-client-urls=" + address(),
            "--advertise-client-urls=" + address(),
            "--listen-peer-urls=http://127.0.0.1:0"};
  }
};

class ConsulServer : public DataServer {
 public:
  ConsulServer() : DataServer("New leader elected") {}
  static bool is_installed() { return !find_program("consul").empty(); }
  std::string address() const { return "http://127.0.0.1:" + port(); }

 private:
  std::vector<std::string> command() const override {
    return {find_program("consul"),
            "agent",
            "-server",
            "-bootstrap-expect=1",
            "-bind=127.0.0.1",
            "-data-dir=" + data(),
            "-http-port=" + port(),
            "-server-port=" + port(1),
            "-serf-lan-port=" + port(2),
            "-serf-wan-port=-1",
            "-dns-port=-1",
            "-hcl=disable_update_check = true",
            "-hcl=performance { raft_multiplier = 1 }"};  // Elects itself sooner.
  }
};

class ZooKeeperServer : public DataServer {
 public:
  ZooKeeperServer() : DataServer("PrepRequestProcessor (sid:0) started") {}
  static bool is_installed() {
    return !find_program("java").empty() && std::filesystem::exists("/usr/share/java/zookeeper.jar");
  }
  std::string address() const { return "127.0.0.1:" + port(); }

 private:
  std::vector<std::string> command() const override {
    std::ofstream(folder_ / "zoo.cfg")
        << "tickTime=100\nminSessionTimeout=200\nadmin.enableServer=false\n4lw.commands.whitelist=mntr\n"
        << "clientPortAddress=127.0.0.1\nclientPort=" << port() << "\ndataDir=" << data() << "\n";
    // The first of these jars prints the log.
    constexpr const char* jars = "/usr/share/java/slf4j-simple.jar:/usr/share/java/*";
    return {
        find_program("java"), "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", jars,
        "org.apache.zookeeper.server.quorum.QuorumPeerMain",
        folder_ / "zoo.cfg"};
  }
};

}  // namespace syncline
