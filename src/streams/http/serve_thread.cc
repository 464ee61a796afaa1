#include "streams/http/serve_thread.h"

#include <algorithm>

namespace drivers {
namespace {

constexpr std::size_t kSmall = 64 * 1024;

}  // namespace

std::size_t ServeThread::allowance(std::size_t wanted) const {
  const std::size_t left = max_outgoing_ - std::min(max_outgoing_, *outgoing_);
  return std::clamp(left / 4, std::min(kSmall, wanted), wanted);
}

void ServeThread::charge(std::vector<core::Bytes>& body) {
  std::size_t size = 0;
  for (const core::Bytes& part : body) size += part.size();
  metrics.body_bytes_out.add(size);
  if (auto token = hold(size)) body.emplace_back(std::move(token), std::string_view());
}

std::shared_ptr<const void> ServeThread::hold(std::size_t size) {
  if (size < kSmall) return nullptr;
  *outgoing_ += size;
  return {outgoing_.get(), [count = outgoing_, size](const void*) { *count -= size; }};
}

}  // namespace drivers
