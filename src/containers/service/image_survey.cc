#include "containers/service/image_survey.h"

#include <chrono>
#include <set>
#include <string>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/release/survival.h"
#include "containers/model/spec/parts.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

// A node that has just failed delays a deploy by no more than this.
constexpr core::Time kImageSurveyTimeout = std::chrono::seconds(2);

ports::Task<core::Result<bool>> has_local_image(ContainerService& service, ports::Timers& timers,
                                                core::NodeId node, std::string image) {
  container::ImageRequest request{std::move(image), container::PullMode::never};
  auto asking = service.pull(node, std::move(request));
  auto waiting = timers.sleep_until(timers.now() + kImageSurveyTimeout);
  const auto first = co_await ports::first_of(std::move(asking), std::move(waiting));
  const auto* status = std::get_if<0>(&first);
  if (status == nullptr || !*status || (*status)->state == PullStatus::State::pulling) {
    co_return core::fail(core::Errc::unavailable, "the node did not respond");
  }
  co_return (*status)->state == PullStatus::State::present;
}

}  // namespace

ports::Task<LackedImages> survey_images(ContainerService& service, ports::Timers& timers,
                                        ports::asio::any_io_executor logic,
                                        container::StackSpec spec) {
  const container::StatePtr state = service.view();
  TaskGroup<std::pair<std::string, core::NodeId>, core::Result<bool>> requests(logic);
  for (const std::string& image : local_images(spec)) {
    for (const auto& [id, node] : state->nodes) {
      if (!node.is_reachable || !node.facts.has_engine) continue;
      requests.start({image, id}, has_local_image(service, timers, id, image));
    }
  }
  const auto results = co_await requests.results();
  std::set<std::string> only_local;
  for (const auto& [name, one] : spec.services) {
    if (one.pull_policy == "never") only_local.insert(image_of(one));
  }
  for (const auto& [asked, has_it] : results) {
    if (has_it.value_or(false)) only_local.insert(asked.first);
  }
  LackedImages lacked;
  for (const auto& [asked, has_it] : results) {
    if (!has_it.value_or(true) && only_local.contains(asked.first)) {
      lacked[asked.second].push_back(asked.first);
    }
  }
  co_return lacked;
}

}  // namespace drivers
