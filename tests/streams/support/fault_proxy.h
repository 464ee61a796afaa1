#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace tests {

/// A request as it passes by.
struct SeenRequest {
  std::string method;
  std::string target;  // Path and query.
  std::string text;    // All of it.

  bool has(const std::string& part) const { return text.find(part) != std::string::npos; }
};

/// What becomes of a request.
struct Fate {
  enum class Kind : std::uint8_t {
    pass,
    refuse,       // Answered with `answer`; the server does not see it.
    lose,         // The connection ends; the server does not see it.
    lose_answer,  // The server answers, and the connection ends.
    hold,         // The connection ends; the server sees it after FaultProxy::release().
    silence,      // Nothing happens, and the connection stays.
  };
  Kind kind = Kind::pass;
  std::string answer;
};

/// Fates in short.
Fate pass();
Fate lose();
Fate lose_answer();
Fate hold();
Fate silence();
Fate answer(int status, const std::string& body);
/// An S3 error.
Fate refuse(int status, const std::string& code);

/// Stands between an S3 client and its server, and does to each request what the script says. The
/// script is asked on other threads, one at a time.
class FaultProxy {
 public:
  using Script = std::function<Fate(const SeenRequest&)>;

  explicit FaultProxy(std::uint16_t server_port);
  ~FaultProxy();

  std::uint16_t port() const;
  void set_script(Script script);
  /// Requests that came by so far.
  int seen() const;
  /// Sends what is held to the server, and returns once that has answered all.
  void release();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace tests
