// Creates file systems for a test, in a file or in memory.
#pragma once

#ifdef __linux__
#include <sched.h>
#include <sys/mount.h>
#endif

#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>

#include "tests/store/child.h"

namespace syncline {

// Runs a command. Returns whether it succeeded.
inline bool shell(const std::string& command) {
  return std::system(("{ " + command + "; } >/dev/null 2>&1").c_str()) == 0;  // NOLINT(cert-env33-c)
}

#ifdef __linux__
// Hides the later mounts of this process from other processes. Returns false if the system doesn't allow
// that.
inline bool keep_mounts_private() {
  return ::unshare(CLONE_NEWNS) == 0 && ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
}
// Mounts a file system in memory on the folder `place`. Returns whether that succeeded.
inline bool mount_memory(const std::string& place, const char* options = nullptr) {
  return ::mount("tmpfs", place.c_str(), "tmpfs", 0, options) == 0;
}
// Makes a file appear empty. Returns whether that succeeded.
inline bool hide_file(const char* path) { return ::mount("/dev/null", path, nullptr, MS_BIND, nullptr) == 0; }
#else
// Only Linux has mounts that end with their process.
inline bool keep_mounts_private() { return false; }
inline bool mount_memory(const std::string& /*place*/, const char* /*options*/ = nullptr) { return false; }
inline bool hide_file(const char* /*path*/) { return false; }
#endif

// Mounts a new file system on the folder `place`. Returns false if that isn't possible here. It needs root,
// loop devices and the file system's tools.
inline bool mount_new(const std::string& kind, const std::string& place) {
  if (kind == "overlay") {
    const std::string below = place + "-below";
    if (!shell("mkdir -p " + below) || !mount_memory(below)) return false;
    return shell("cd " + below + " && mkdir lower upper work && mount -t overlay overlay -o " +
                 "lowerdir=lower,upperdir=upper,workdir=work " + place);
  }
  if (kind == "tmpfs") return mount_memory(place);
  const std::string image = place + ".image";
  return shell("truncate -s 400M " + image + " && mkfs." + kind + " -q " + image + " && mount -o loop " +
               image + " " + place);
}

// Calls `work` in a child process, with a folder on a new file system. The file system disappears when the
// process ends. `kind` is "here" for the folder's own file system. Returns what `work` returns, or 77 if the
// file system can't be created.
inline int on_file_system(const std::string& kind, const std::string& folder,
                          const std::function<int(const std::string& place)>& work) {
  Child child([&](int) {
    const std::string place = folder + "/disk";
    if (!shell("mkdir -p " + place)) return 77;
    if (kind != "here" && (!keep_mounts_private() || !mount_new(kind, place))) return 77;
    const int answer = work(place);
    std::fflush(stdout);
    return answer;
  });
  return child.wait();
}

}  // namespace syncline
