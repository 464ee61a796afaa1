#pragma once

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/adapters/http/server.h"

namespace adapters {

/// What it does is in the target. Waiting and streaming report what became of them.
class TestHandler : public ports::HttpHandler {
 public:
  ports::Task<void> handle(ports::HttpExchange& exchange) override {
    const std::string target = exchange.request().target;
    if (target == "/echo") {
      answer(exchange, exchange.request().body);
    } else if (target == "/fields") {
      std::string names;
      const core::HttpFields& fields = exchange.request().fields;
      for (std::size_t i = 0; i < fields.size(); ++i) names += std::string(fields.name(i)) + ",";
      answer(exchange, names);
    } else if (target == "/empty") {
      core::HttpResponse response;
      response.status = 204;
      exchange.respond(std::move(response));
    } else if (target == "/large") {
      answer(exchange, std::string(64 << 20, 'x'));
    } else if (target == "/wait") {
      waiting.set_value(&exchange);
      const auto wake = co_await exchange.wait(std::chrono::seconds(60));
      woke.set_value(wake);
      answer(exchange, "woken");
    } else if (target == "/endless") {
      exchange.begin({});
      std::size_t bytes = 0;
      for (;; bytes += kPiece) {
        std::vector<core::Bytes> piece{core::Bytes(std::string(kPiece, 'x'))};
        const bool was_taken = co_await exchange.write(std::move(piece));
        if (!was_taken) break;
      }
      taken.set_value(bytes);
    } else if (target == "/stream") {
      exchange.begin({});
      for (const char* text : {"one", "two"}) {
        std::vector<core::Bytes> parts{core::Bytes(text), core::Bytes("!")};
        co_await exchange.write(std::move(parts));
      }
    }
  }

  static constexpr std::size_t kPiece = 16 * 1024;

  std::promise<ports::HttpExchange*> waiting;
  std::promise<std::size_t> taken;  // Of an endless answer, until its reader was cut.
  std::promise<ports::HttpWake> woke;

  /// As StreamHandler does with a stream that is not there.
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override {
    if (exchange.request().target != "/unwanted") co_return false;
    core::HttpResponse response;
    response.status = 404;
    exchange.respond(std::move(response));
    co_return true;
  }

 private:
  static void answer(ports::HttpExchange& exchange, std::string body) {
    core::HttpResponse response;
    response.headers.add("X-Test", "yes");
    response.body.emplace_back(std::move(body));
    exchange.respond(std::move(response));
  }
};

inline constexpr std::string_view kEcho =
    "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello";

/// On threads of the server's own, or on one that the caller runs.
enum class Threads { own, callers };

class HttpServerTest : public testing::TestWithParam<Threads> {
 protected:
  HttpServerTest() {
    if (GetParam() == Threads::own) {
      server = std::make_unique<HttpServer>(2);
    } else {
      server = std::make_unique<HttpServer>(loop);
      thread = std::thread([this] { loop.run(); });
    }
  }

  ~HttpServerTest() override {
    work.reset();
    loop.stop();
    if (thread.joinable()) thread.join();
    server.reset();
  }

  std::uint16_t listen(HttpLimits limits = {}) {
    return server->listen("127.0.0.1", 0, handler, limits, own_headers).value();
  }

  bool drain(core::Time timeout) {
    boost::asio::io_context io;
    auto drained = boost::asio::co_spawn(io, server->drain(timeout), boost::asio::use_future);
    io.run();
    return drained.get();
  }

  TestHandler handler;
  std::string own_headers;
  boost::asio::io_context loop{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{
      loop.get_executor()};
  std::thread thread;
  std::unique_ptr<HttpServer> server;
};

/// Both ways, for INSTANTIATE_TEST_SUITE_P.
inline const auto kBothThreads = testing::Values(Threads::own, Threads::callers);

inline std::string name_of_threads(const testing::TestParamInfo<Threads>& with) {
  return with.param == Threads::own ? "OwnThreads" : "CallersThread";
}

}  // namespace adapters
