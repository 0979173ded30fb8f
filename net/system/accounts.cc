#include "net/system/accounts.h"

// Android lets no app ask for the sockets of others.
#if defined(__linux__) && !defined(__ANDROID__)

#include <grp.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <span>
#include <vector>

namespace syncline::os {
namespace {

void copy_socket_end(const sockaddr_storage& end, __be16& port, std::span<__be32, 4> host) {
  if (end.ss_family == AF_INET) {
    const auto& address = reinterpret_cast<const sockaddr_in&>(end);
    port = address.sin_port;
    host[0] = address.sin_addr.s_addr;
  } else {
    const auto& address = reinterpret_cast<const sockaddr_in6&>(end);
    port = address.sin6_port;
    std::memcpy(host.data(), &address.sin6_addr, host.size_bytes());
  }
}

// Stays open, so that a process without free descriptors still knows its callers.
class KernelSocket {
 public:
  KernelSocket() = default;
  KernelSocket(const KernelSocket&) = delete;
  KernelSocket& operator=(const KernelSocket&) = delete;
  ~KernelSocket() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }

  // Returns -1 and sets errno if it can't be opened.
  int descriptor() {
    if (descriptor_ < 0) descriptor_ = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    return descriptor_;
  }

 private:
  int descriptor_ = -1;
};

bool is_in_own_group(uid_t user) {
  constexpr std::size_t entry_bytes_max = std::size_t{16} * 1024;
  std::vector<char> texts(entry_bytes_max);
  passwd entry{};
  passwd* found = nullptr;
  if (::getpwuid_r(user, &entry, texts.data(), texts.size(), &found) != 0 || found == nullptr) return false;
  int count = NGROUPS_MAX;
  std::vector<gid_t> groups(NGROUPS_MAX);
  if (::getgrouplist(entry.pw_name, entry.pw_gid, groups.data(), &count) < 0) return false;
  groups.resize(static_cast<std::size_t>(count));
  return std::ranges::count(groups, ::getegid()) > 0;
}

}  // namespace

// Asks the kernel for the socket at the other end, as sock_diag(7) describes it.
Account account_of_caller(int socket) {
  sockaddr_storage ours{};
  sockaddr_storage theirs{};
  socklen_t our_size = sizeof ours;
  socklen_t their_size = sizeof theirs;
  if (::getsockname(socket, reinterpret_cast<sockaddr*>(&ours), &our_size) != 0 ||
      ::getpeername(socket, reinterpret_cast<sockaddr*>(&theirs), &their_size) != 0)
    return Account::other;
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } question{};
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_family = static_cast<__u8>(ours.ss_family);
  question.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = question.body.id;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  copy_socket_end(theirs, id.idiag_sport, id.idiag_src);
  copy_socket_end(ours, id.idiag_dport, id.idiag_dst);

  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer{};
  thread_local KernelSocket kept;
  const int kernel = kept.descriptor();
  // A caller can cause a shortage of descriptors, which must not let it in.
  if (kernel < 0) return errno == EMFILE || errno == ENFILE ? Account::other : Account::unnamed;
  const bool is_answered = ::send(kernel, &question, sizeof question, 0) > 0 &&
                           ::recv(kernel, &answer, sizeof answer, MSG_DONTWAIT) == ssize_t{sizeof answer};
  if (!is_answered || answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
    const bool was_reset = ::getpeername(socket, reinterpret_cast<sockaddr*>(&theirs), &their_size) != 0;
    return was_reset ? Account::other : Account::unnamed;
  }
  // A closed socket has no inode, and seems to be root's. Once it is gone, a listener may answer in its
  // place.
  if (answer.body.idiag_inode == 0 || answer.body.idiag_state == TCP_LISTEN) return Account::other;
  const uid_t user = answer.body.idiag_uid;
  return user == 0 || user == ::geteuid() || is_in_own_group(user) ? Account::own : Account::other;
}

bool has_system_account() {
  constexpr uid_t first_of_a_person = 1'000;  // UID_MIN in the usual /etc/login.defs.
  return ::geteuid() != 0 && ::geteuid() < first_of_a_person;
}

}  // namespace syncline::os

#else

namespace syncline::os {

Account account_of_caller(int /*socket*/) { return Account::unnamed; }
bool has_system_account() { return false; }

}  // namespace syncline::os

#endif
