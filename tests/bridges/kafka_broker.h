// Apache's own broker and clients. KafkaRig.java has the commands.
#pragma once

#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/folder.h"
#include "tests/support/source_path.h"

namespace syncline::kafka {

class RealKafka {
 public:
  RealKafka() {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
      throw std::runtime_error("there is no socket for kafka-rig");
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO})
      ::posix_spawn_file_actions_adddup2(&actions, ends[1], stream);
    rig_ = spawn_rig(folder_ / ".", &actions);
    ::posix_spawn_file_actions_destroy(&actions);
    ::close(ends[1]);
    socket_ = ends[0];
  }
  ~RealKafka() {
    ::close(socket_);
    ::waitpid(rig_, nullptr, 0);
  }
  RealKafka(const RealKafka&) = delete;
  RealKafka& operator=(const RealKafka&) = delete;

  static bool is_installed() {
    int status = 1;
    ::waitpid(spawn_rig("", nullptr), &status, 0);
    return status == 0;
  }
  std::string certificate() const { return folder_ / "broker.pem"; }

  // Runs a command, and returns the lines of its answer. Throws if it fails.
  std::vector<std::string> ask(const std::vector<std::string>& words) const {
    std::string command;
    for (const std::string& word : words) command.append(word).push_back('\t');
    command.back() = '\n';
    ::send(socket_, command.data(), command.size(), MSG_NOSIGNAL);
    std::vector<std::string> lines;
    std::string line;
    for (char c = 0; ::read(socket_, &c, 1) == 1;) {
      if (c != '\n') {
        line += c;
        continue;
      }
      if (line == "ok") return lines;
      if (line == "failed") throw std::runtime_error(command + lines.back());
      lines.push_back(std::exchange(line, {}));
    }
    throw std::runtime_error("kafka-rig has ended");
  }

 private:
  static pid_t spawn_rig(std::string folder, const posix_spawn_file_actions_t* actions) {
    std::string program = source_path("tests/bridges/kafka-rig");
    const std::array<char*, 3> words{program.data(), folder.empty() ? nullptr : folder.data(), nullptr};
    pid_t pid = 0;
    if (::posix_spawn(&pid, program.c_str(), actions, nullptr, words.data(), environ) != 0)
      throw std::runtime_error(program + " can't be started");
    return pid;
  }

  Folder folder_;
  pid_t rig_ = 0;
  int socket_ = -1;
};

}  // namespace syncline::kafka
