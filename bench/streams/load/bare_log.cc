// The least that a server does which answers only what is durable: it takes whatever a connection
// sends for one request, writes 100 bytes for it with the next sync, and answers always the same.
// It parses, checks, indexes and uploads nothing. What it reaches bounds what a node can.

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <thread>
#include <vector>

#include "bench/streams/load/flags.h"
#include "bench/streams/load/http.h"

namespace load {
namespace {

constexpr std::size_t kRecord = 100;
constexpr std::size_t kBlock = 4096;
constexpr std::size_t kFileBytes = std::size_t{16} << 20;  // Written over and over.

/// One sync at a time on a thread of its own, into blocks that were written before (decision 9).
class Log {
 public:
  explicit Log(const std::string& path)
      : file_(::open(path.c_str(), O_WRONLY | O_CREAT | O_DIRECT | O_DSYNC, 0600)) {
    write(kFileBytes);
    std::thread([this] {
      for (eventfd_t records = 0; ::eventfd_read(wanted_, &records) == 0;) {
        write((records * kRecord / kBlock + 1) * kBlock);
        ::eventfd_write(done_, 1);
      }
    }).detach();
  }

  void sync(std::size_t records) const { ::eventfd_write(wanted_, records); }
  /// Has an edge when a sync has ended.
  int done() const { return done_; }

 private:
  void write(std::size_t size) {
    alignas(kBlock) static std::array<char, kFileBytes> bytes;
    if (at_ + size > kFileBytes) at_ = 0;
    if (::pwrite(file_, bytes.data(), size, static_cast<off_t>(at_)) < 0) fail("cannot write");
    at_ += size;
  }

  const int file_;
  const int wanted_ = ::eventfd(0, 0);
  const int done_ = ::eventfd(0, 0);
  std::size_t at_ = 0;
};

int listen_on(std::uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  const int yes = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  const bool is_bound =
      ::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  if (!is_bound || ::listen(fd, SOMAXCONN) != 0) fail("cannot listen");
  return fd;
}

void watch(int poll, int fd, std::uint32_t events) {
  epoll_event event{.events = events, .data = {.fd = fd}};
  if (::epoll_ctl(poll, EPOLL_CTL_ADD, fd, &event) != 0) fail("cannot watch a socket");
}

}  // namespace

void run_bare_log(const Flags& flags) {
  constexpr std::string_view kAnswer = "HTTP/1.1 204 No Content\r\n\r\n";
  Log log(flags.text("file"));
  const int listener = listen_on(flags.port());
  const int poll = ::epoll_create1(0);
  watch(poll, listener, EPOLLIN);
  watch(poll, log.done(), EPOLLIN | EPOLLET);
  std::vector<int> waiting, syncing, durable;
  std::array<epoll_event, 128> events;
  std::array<char, kBlock> request;
  for (;;) {
    const int ready = ::epoll_wait(poll, events.data(), events.size(), -1);
    for (int i = 0; i < ready; ++i) {
      const int fd = events[static_cast<std::size_t>(i)].data.fd;
      if (fd == listener) {
        watch(poll, ::accept(listener, nullptr, nullptr), EPOLLIN | EPOLLET);
      } else if (fd == log.done()) {
        durable.swap(syncing);
      } else if (const ssize_t size = ::recv(fd, request.data(), kBlock, MSG_DONTWAIT); size > 0) {
        waiting.push_back(fd);
      } else if (size == 0 || errno != EAGAIN) {
        ::close(fd);
      }
    }
    if (syncing.empty() && !waiting.empty()) {
      syncing.swap(waiting);
      log.sync(syncing.size());
    }
    for (const int fd : durable) ::send(fd, kAnswer.data(), kAnswer.size(), MSG_NOSIGNAL);
    durable.clear();
  }
}

}  // namespace load
