#include "containers/adapters/network/router_namespace.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <cerrno>

#include "base/core/check.h"

namespace adapters::network {
namespace {

std::string namespace_path() {
  return std::string("/run/netns/") + kRouterNamespace;
}

}  // namespace

std::uint64_t router_namespace_id() {
  struct statfs system {};
  struct stat file {};
  const std::string path = namespace_path();
  // An interrupted `ip netns add` leaves an ordinary file.
  const bool is_mounted = ::statfs(path.c_str(), &system) == 0 && system.f_type == NSFS_MAGIC;
  return is_mounted && ::stat(path.c_str(), &file) == 0 ? file.st_ino : 0;
}

File open_router_namespace() {
  return File::open(namespace_path(), O_RDONLY | O_CLOEXEC);
}

core::Result<InNamespace> enter_router() {
  const File router = open_router_namespace();
  if (!router) return disk_failure("cannot open the network namespace", namespace_path());
  return InNamespace::enter(router);
}

core::Result<InNamespace> InNamespace::enter(const File& space) {
  File host = File::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
  if (!host || ::setns(space.fd(), CLONE_NEWNET) != 0) {
    return disk_failure("cannot enter", "a network namespace");
  }
  return InNamespace(std::move(host));
}

InNamespace::~InNamespace() {
  if (host_) CHECK(::setns(host_.fd(), CLONE_NEWNET) == 0);
}

void ChangeWatch::open(Of what) {
  socket_ = File(::socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
                          what == Of::rules ? NETLINK_NETFILTER : NETLINK_ROUTE));
  sockaddr_nl address{};
  address.nl_family = AF_NETLINK;
  address.nl_groups = what == Of::links ? RTMGRP_LINK : RTMGRP_IPV4_RULE;
  if (what == Of::rules) address.nl_groups = 1U << (NFNLGRP_NFTABLES - 1);
  if (::bind(socket_.fd(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) close();
}

bool ChangeWatch::take_change() {
  bool has_changed = false;
  char ignored = 0;
  // ENOBUFS: there were more notifications than the socket holds.
  while (socket_ && (::recv(socket_.fd(), &ignored, 1, 0) >= 0 || errno == ENOBUFS))
    has_changed = true;
  return has_changed;
}

}  // namespace adapters::network
