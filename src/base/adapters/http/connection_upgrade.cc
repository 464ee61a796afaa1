#include <cerrno>

#include "base/adapters/http/connection.h"

namespace adapters {

void Connection::upgrade(const ports::HttpResponse& head) {
  answer_ = Answer::upgraded;
  close_ = true;
  head_ = "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n";
  head_ += head.headers.text();
  head_ += "\r\n";
}

/// Closes the socket at once, because the handler may be waiting for something else for long.
void Connection::abort() {
  cut();
}

ports::Task<std::string> Connection::read(core::Time timeout) {
  if (answer_ != Answer::upgraded) co_return std::string();
  std::string bytes = pending_.substr(parsed_);
  pending_.clear();
  parsed_ = 0;
  thread_.deadlines.set(*this, Deadlines::Clock::now() + timeout);
  while (bytes.empty() && !broken_ && !expired_) {
    const ssize_t size = take(thread_.scratch.data(), thread_.scratch.size());
    if (size > 0) {
      bytes.assign(thread_.scratch.data(), static_cast<std::size_t>(size));
    } else if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
      co_await socket_.wait(PolledSocket::Wait::read);
    } else {
      break;
    }
  }
  thread_.deadlines.clear(*this);
  co_return bytes;
}

}  // namespace adapters
