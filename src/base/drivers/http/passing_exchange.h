#pragma once

#include <utility>
#include <vector>

#include "base/ports/http.h"

namespace drivers {

/// An exchange as the handler behind another one sees it: everything is passed on, but for what a
/// derived class does otherwise.
class PassingExchange : public ports::HttpExchange {
 public:
  explicit PassingExchange(ports::HttpExchange& under) : under_(under) {}

  ports::HttpRequest& request() override { return under_.request(); }
  std::size_t thread() const override { return under_.thread(); }
  void respond(ports::HttpResponse response) override { under_.respond(std::move(response)); }
  void begin(ports::HttpResponse head) override { under_.begin(std::move(head)); }
  ports::Task<bool> write(std::vector<core::Bytes> parts) override {
    return under_.write(std::move(parts));
  }
  ports::Task<std::string> read(core::Time timeout) override { return under_.read(timeout); }
  void abort() override { under_.abort(); }
  ports::Task<ports::HttpWake> wait(core::Time timeout) override { return under_.wait(timeout); }
  void wake() override { under_.wake(); }
  ports::MemoryAccount memory() const override { return under_.memory(); }
  std::optional<core::WallMs> credential_expiry_ms() const override {
    return under_.credential_expiry_ms();
  }

 private:
  ports::HttpExchange& under_;
};

}  // namespace drivers
