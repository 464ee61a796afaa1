#include "containers/service/runtime/image_prefetch.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {

using container::ImageRequest;
using container::PullMode;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kPollWait = std::chrono::seconds(1);
// Longer than the gap between two requests of one deploy, which includes a digest lookup.
constexpr core::Time kResultLifetime = std::chrono::seconds(15);

}  // namespace

Task<PullStatus> ImagePrefetch::poll(ImageRequest request) {
  const core::Time now = ports_.timers.now();
  std::erase_if(pulls_, [now](const auto& entry) {
    return entry.second.ended_at && now - *entry.second.ended_at > kResultLifetime;
  });
  for (;;) {
    const auto [pull, is_new] = pulls_.try_emplace(request);
    if (pull->second.ended_at) {
      PullStatus status = std::move(pull->second.status);
      pulls_.erase(pull);
      co_return status;
    }
    if (is_new) ports::spawn(ports_.executor, run(request));
    if (ports_.timers.now() >= now + kPollWait) co_return PullStatus();
    co_await ports::first_of(ended_.wait(), ports_.timers.sleep_until(now + kPollWait));
  }
}

Task<void> ImagePrefetch::run(ImageRequest request) {
  const auto done = co_await obtain(request);
  Pull& pull = pulls_[request];
  pull.status.state = done ? PullStatus::State::present : PullStatus::State::failed;
  if (!done) pull.status.error = done.error().context;
  pull.ended_at = ports_.timers.now();
  ended_.notify_all();
}

Task<Result<void>> ImagePrefetch::obtain(ImageRequest request) {
  if (request.mode != PullMode::never) {
    co_return co_await images_.prefetch(request.image, request.mode == PullMode::always);
  }
  const auto image = co_await ports_.engine.inspect_image(request.image);
  if (image) co_return Result<void>();
  if (image.error().code != core::Errc::not_found) co_return std::unexpected(image.error());
  co_return core::fail(
      core::Errc::not_found,
      fmt::format("image {} is not on the node, and pull_policy is never", request.image));
}

}  // namespace drivers
