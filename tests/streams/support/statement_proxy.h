#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <string>
#include <thread>

namespace tests {

/// Stands between a client and PostgreSQL and spoils chosen statements: those whose text contains
/// something. Only for connections without TLS.
class StatementProxy {
 public:
  enum class Fault : std::uint8_t {
    none,
    hold_sync,     // The statement arrives, the Sync that commits it does not, nor anything later.
    lose_answer,   // It is carried out; the connection ends instead of its answer.
    lose_request,  // The connection ends instead of the request.
  };

  explicit StatementProxy(std::uint16_t server_port);
  StatementProxy(const StatementProxy&) = delete;
  StatementProxy& operator=(const StatementProxy&) = delete;
  ~StatementProxy();

  std::uint16_t port() const { return port_; }

  /// From now on, once: the next statement that contains `text`.
  void spoil_next(Fault fault, std::string text);
  /// Whether that has happened.
  bool has_spoilt() const { return has_spoilt_; }

 private:
  struct Link {
    int client = -1;
    int server = -1;
    std::string pending;  // From the client, not yet a whole message.
    bool is_started = false;
    Fault fault = Fault::none;
    bool is_gone = false;
  };

  void run();
  void accept_one();
  void from_client(Link& link);
  void from_server(Link& link);
  void forward(Link& link, const std::string& message);
  static void close(Link& link);

  std::uint16_t server_port_;
  std::uint16_t port_ = 0;
  int listener_;
  int wake_;
  std::list<Link> links_;
  std::atomic<Fault> armed_ = Fault::none;
  std::string text_;  // Written before it is armed, read after.
  std::atomic<bool> has_spoilt_ = false;
  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

}  // namespace tests
