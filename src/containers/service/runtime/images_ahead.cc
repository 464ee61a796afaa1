#include "containers/service/runtime/images_ahead.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "containers/model/schedule/image_needs.h"
#include "containers/model/schedule/standby.h"
#include "containers/model/spec/parts.h"

namespace drivers {
namespace {

constexpr core::Time kPrefetchPause = std::chrono::seconds(10);
// Somebody may have removed it; a registry that fails may be back.
constexpr core::Time kLookAgain = std::chrono::minutes(30);
constexpr core::Time kTryAgain = std::chrono::minutes(1);

}  // namespace

/// The images of the instances for which this node is the standby, and the images that it reports
/// as lacked, so that the report ends. An image from a registry counts only once its instance runs,
/// because it may not exist. A sent image also counts on the instance's own node, which is the
/// standby's source.
std::set<std::string> ImagesAhead::wanted() const {
  const container::StatePtr view = view_();
  const container::Words lacked = images_.lacked(*view);
  std::set<std::string> images(lacked.begin(), lacked.end());
  for (const auto& [key, row] : view->instances) {
    if (row.node == core::NodeId{} || key.slot != 1) continue;
    const container::ServiceSpec& spec = *find_spec(*view, key);
    const bool runs_elsewhere = row.seen.state == container::RunState::running && row.node != self_;
    const bool may_pull = image_request(spec).mode != container::PullMode::never;
    if (spec.image_id.empty() && !(runs_elsewhere && may_pull)) continue;
    if (row.node == self_ || standby_of(*view, key, row.node) == self_)
      images.insert(image_of(spec));
  }
  return images;
}

ports::Task<void> ImagesAhead::run() {
  for (;;) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kPrefetchPause);
    const std::set<std::string> images = wanted();
    // A login or logout can change the result of a failed pull.
    if (std::exchange(logins_, view_()->logins) != view_()->logins) again_.clear();
    std::erase_if(again_, [&images](const auto& one) { return !images.contains(one.first); });
    for (const std::string& image : images) {
      if (again_[image] > ports_.timers.now()) continue;
      const auto done = co_await images_.pull_ahead(image);
      // No registry has a sent image, so every pass checks that it has not been pruned.
      const bool is_sent = image.starts_with(container::kSentImagePrefix);
      if (is_sent && (done || done.error().code == core::Errc::not_found)) continue;
      again_[image] = ports_.timers.now() + (done ? kLookAgain : kTryAgain);
    }
  }
}

}  // namespace drivers
