#include "streams/adapters/files/write_steps.h"

#include <algorithm>

namespace adapters {
namespace {

constexpr std::chrono::milliseconds kSlowSync{10};

}  // namespace

WriteSteps::WriteSteps(const std::vector<core::Bytes>& parts) : left_(parts.begin(), parts.end()) {
  if (core::total_size(parts) <= kWhole) step_ = kWhole;
}

std::vector<core::Bytes> WriteSteps::next() {
  std::vector<core::Bytes> step;
  for (std::size_t room = step_; room > 0 && !left_.empty(); room -= step.back().size()) {
    core::Bytes& part = left_.front();
    step.push_back(part.slice(0, room));
    part = part.slice(step.back().size());
    if (part.empty()) left_.pop_front();
  }
  return step;
}

void WriteSteps::on_synced(std::chrono::nanoseconds took) {
  step_ = took > kSlowSync ? 2 * step_ : std::max(step_ / 2, kLeast);
}

}  // namespace adapters
