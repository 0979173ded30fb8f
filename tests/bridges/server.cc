#include "tests/bridges/server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include <array>
#include <cstdlib>
#include <sstream>

#include "tests/support/descriptors.h"

namespace syncline {

std::string find_program(const std::string& name) {
  const char* const path = std::getenv("PATH");
  std::istringstream folders(std::string(path != nullptr ? path : "") + ":/usr/sbin:/usr/bin");
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string program = folder + "/" + name;
    if (::access(program.c_str(), X_OK) == 0) return program;
  }
  return {};
}

int free_port() {
  const int socket = open_socket(AF_INET);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* const general = reinterpret_cast<sockaddr*>(&address);
  const bool is_bound = ::bind(socket, general, size) == 0 && ::getsockname(socket, general, &size) == 0;
  ::close(socket);
  return is_bound ? ntohs(address.sin_port) : 0;
}

Server::Server(const std::vector<std::string>& arguments) {
  std::array<int, 2> ends{};
  if (!open_pipe(ends)) std::abort();
  std::vector<char*> texts;
  for (const std::string& argument : arguments) texts.push_back(const_cast<char*>(argument.c_str()));
  texts.push_back(nullptr);
  pid_ = ::fork();
  if (pid_ == 0) {
#ifdef __linux__
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
    ::dup2(ends[1], STDOUT_FILENO);
    ::dup2(ends[1], STDERR_FILENO);
    ::execv(texts[0], texts.data());
    ::_exit(127);
  }
  ::close(ends[1]);
  reader_ = std::thread([this, from = ends[0]] { read_output(from); });
}

Server::~Server() {
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
  reader_.join();
}

void Server::read_output(int from) {
  char buffer[4096];
  for (ssize_t size; (size = ::read(from, buffer, sizeof buffer)) > 0;) {
    const std::lock_guard lock(mutex_);
    output_.append(buffer, static_cast<std::size_t>(size));
    changed_.notify_all();
  }
  ::close(from);
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  changed_.notify_all();
}

bool Server::wait_for(std::string_view text, std::chrono::seconds timeout) {
  std::unique_lock lock(mutex_);
  const auto printed = [&] { return output_.find(text) != std::string::npos; };
  changed_.wait_for(lock, timeout, [&] { return has_ended_ || printed(); });
  return printed();
}

void Server::freeze() const { ::kill(pid_, SIGSTOP); }
void Server::wake() const { ::kill(pid_, SIGCONT); }

std::string Server::output() const {
  const std::lock_guard lock(mutex_);
  return output_;
}

}  // namespace syncline
