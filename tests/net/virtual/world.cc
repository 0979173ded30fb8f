#include "tests/net/virtual/world.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace syncline::virt {
namespace {

World* only_world = nullptr;

// Ends the locks of the files. Their numbers stay taken, because the objects of the process still have them.
void close_files_below(const std::string& folder) {
  const std::string prefix = (std::filesystem::weakly_canonical(folder) / "").string();
  const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code ignored;
    if ((std::filesystem::read_symlink(entry, ignored).string() + "/").starts_with(prefix))
      ::dup2(nothing, std::stoi(entry.path().filename()));
  }
  ::close(nothing);
}

}  // namespace

// A disk would take most of the real time. A store warns of a disk with little room.
std::filesystem::path place_for_files() {
  std::error_code error;
  const std::filesystem::space_info memory = std::filesystem::space("/dev/shm", error);
  const bool fits = !error && memory.available > std::uintmax_t{1} << 30 && ::access("/dev/shm", W_OK) == 0;
  return fits ? "/dev/shm" : std::filesystem::temp_directory_path();
}

World::World(std::uint64_t seed) {
  if (only_world != nullptr) std::abort();
  only_world = this;
  scheduler_.reset(seed);
  began_ = scheduler_.now();
}

World::~World() {
  for (Process& process : processes_) kill(process);
  pass_time(2 * NameServer::slow_delay);  // The library counts the lookups that run, so let them end.
  scheduler_.reset(0);
  only_world = nullptr;
}

World& World::current() {
  if (only_world == nullptr) std::abort();
  return *only_world;
}

Machine& World::add_machine() {
  Machine& machine = machines_.emplace_back(static_cast<unsigned>(machines_.size() + 1));
  network_.add(machine);
  return machine;
}

void World::kill(Process& process, const std::string& folder) {
  scheduler_.kill(process);
  network_.close_sockets(process);
  if (!folder.empty()) close_files_below(folder);
}

bool World::wait_until(const std::function<bool()>& is_done, Micros limit) const {
  constexpr Micros pause_max = std::chrono::milliseconds(250);
  const Micros start = age();
  for (Micros pause = std::chrono::milliseconds(2); !is_done(); pause = std::min(pause * 5 / 4, pause_max)) {
    if (age() - start >= limit) return false;
    pass_time(pause);
  }
  return true;
}

}  // namespace syncline::virt
