#include "tests/streams/support/fault_proxy.h"

#include <fmt/format.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <list>
#include <mutex>
#include <thread>
#include <vector>

namespace tests {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using Failure = boost::system::error_code;

std::size_t body_length(const std::string& head) {
  const std::size_t at = head.find("Content-Length: ");
  return at == std::string::npos ? 0 : std::stoul(head.substr(at + 16));
}

/// False if the connection ended before a whole request had come.
bool read_request(tcp::socket& socket, std::string& buffer, SeenRequest& request) {
  Failure failure;
  const std::size_t head =
      asio::read_until(socket, asio::dynamic_buffer(buffer), "\r\n\r\n", failure);
  if (failure) return false;
  const std::size_t whole = head + body_length(buffer.substr(0, head));
  if (buffer.size() < whole) {
    asio::read(socket, asio::dynamic_buffer(buffer), asio::transfer_exactly(whole - buffer.size()),
               failure);
    if (failure) return false;
  }
  request.text = buffer.substr(0, whole);
  buffer.erase(0, whole);
  request.method = request.text.substr(0, request.text.find(' '));
  const std::size_t from = request.method.size() + 1;
  request.target = request.text.substr(from, request.text.find(' ', from) - from);
  return true;
}

/// The server's whole answer: it is asked to end the connection after it.
std::string ask(std::uint16_t port, std::string request) {
  asio::io_context io;
  tcp::socket socket(io);
  Failure failure;
  socket.connect(tcp::endpoint(asio::ip::address_v4::loopback(), port), failure);
  request.insert(request.find("\r\n") + 2, "Connection: close\r\n");
  if (!failure) asio::write(socket, asio::buffer(request), failure);
  std::string answer;
  if (!failure) asio::read(socket, asio::dynamic_buffer(answer), failure);
  return answer;
}

}  // namespace

Fate pass() {
  return {};
}
Fate lose() {
  return {Fate::Kind::lose, ""};
}
Fate lose_answer() {
  return {Fate::Kind::lose_answer, ""};
}
Fate hold() {
  return {Fate::Kind::hold, ""};
}
Fate silence() {
  return {Fate::Kind::silence, ""};
}
Fate answer(int status, const std::string& body) {
  return {Fate::Kind::refuse, fmt::format("HTTP/1.1 {} Told\r\nContent-Type: application/xml\r\n"
                                          "Content-Length: {}\r\nConnection: close\r\n\r\n{}",
                                          status, body.size(), body)};
}
Fate refuse(int status, const std::string& code) {
  return answer(status,
                fmt::format("<Error><Code>{}</Code><Message>as told</Message></Error>", code));
}

struct FaultProxy::State {
  explicit State(std::uint16_t server)
      : server_port(server),
        acceptor(io, tcp::endpoint(asio::ip::address_v4::loopback(), 0)),
        accepting([this] { accept(); }) {}

  ~State() {
    {
      const std::lock_guard lock(mutex);
      is_ending = true;
      Failure ignored;
      for (tcp::socket& socket : sockets) socket.shutdown(tcp::socket::shutdown_both, ignored);
    }
    // Wakes the accept, which a close would not.
    asio::io_context own;
    tcp::socket last(own);
    Failure ignored;
    last.connect(acceptor.local_endpoint(), ignored);
    accepting.join();
    for (std::thread& thread : threads) thread.join();
  }

  void accept() {
    for (;;) {
      tcp::socket socket(io);
      Failure failure;
      acceptor.accept(socket, failure);
      const std::lock_guard lock(mutex);
      if (is_ending || failure) return;
      sockets.push_back(std::move(socket));
      threads.emplace_back([this, &kept = sockets.back()] { serve(kept); });
    }
  }

  void serve(tcp::socket& socket) {
    std::string buffer;
    SeenRequest request;
    while (read_request(socket, buffer, request) && handle(socket, request)) {
    }
    const std::lock_guard lock(mutex);
    Failure ignored;
    socket.shutdown(tcp::socket::shutdown_both, ignored);
  }

  Fate decide(const SeenRequest& request) {
    const std::lock_guard lock(mutex);
    seen += 1;
    Fate fate = script ? script(request) : Fate{};
    if (fate.kind == Fate::Kind::hold) held.push_back(request.text);
    return fate;
  }

  /// False: the connection ends.
  bool handle(tcp::socket& socket, const SeenRequest& request) {
    const Fate fate = decide(request);
    Failure failure;
    switch (fate.kind) {
      case Fate::Kind::pass:
        asio::write(socket, asio::buffer(ask(server_port, request.text)), failure);
        return false;
      case Fate::Kind::refuse:
        asio::write(socket, asio::buffer(fate.answer), failure);
        return false;
      case Fate::Kind::lose_answer: (void)ask(server_port, request.text); return false;
      case Fate::Kind::silence: return true;
      default: return false;
    }
  }

  const std::uint16_t server_port;
  asio::io_context io;
  tcp::acceptor acceptor;
  std::mutex mutex;
  bool is_ending = false;
  int seen = 0;
  Script script;
  std::vector<std::string> held;
  std::list<tcp::socket> sockets;
  std::list<std::thread> threads;
  std::thread accepting;  // Last: it uses the rest.
};

FaultProxy::FaultProxy(std::uint16_t server_port) : state_(std::make_unique<State>(server_port)) {}

FaultProxy::~FaultProxy() = default;

std::uint16_t FaultProxy::port() const {
  return state_->acceptor.local_endpoint().port();
}

void FaultProxy::set_script(Script script) {
  const std::lock_guard lock(state_->mutex);
  state_->script = std::move(script);
}

int FaultProxy::seen() const {
  const std::lock_guard lock(state_->mutex);
  return state_->seen;
}

void FaultProxy::release() {
  std::vector<std::string> requests;
  {
    const std::lock_guard lock(state_->mutex);
    requests.swap(state_->held);
  }
  for (const std::string& request : requests) (void)ask(state_->server_port, request);
}

}  // namespace tests
