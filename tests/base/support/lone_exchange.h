#pragma once

#include <utility>
#include <vector>

#include "base/ports/http.h"

namespace tests {

/// An exchange without a connection.
class LoneExchange : public ports::HttpExchange {
 public:
  ports::HttpRequest& request() override { return request_; }
  std::size_t thread() const override { return 0; }
  void respond(ports::HttpResponse response) override {
    answer = std::move(response);
    answers += 1;
  }
  void begin(ports::HttpResponse) override {}
  ports::Task<bool> write(std::vector<core::Bytes>) override { co_return false; }
  void abort() override {}
  ports::Task<ports::HttpWake> wait(core::Time) override { co_return ports::HttpWake::timeout; }
  void wake() override {}

  ports::HttpRequest request_;
  ports::HttpResponse answer;  // The last one.
  std::size_t answers = 0;
};

}  // namespace tests
