#include "containers/service/api/releases/image_pulls.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <map>
#include <optional>
#include <utility>

#include "containers/model/https/proxy_stack.h"
#include "containers/model/spec/parts.h"
#include "containers/service/api/names.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

using container::ImageNeed;
using core::Result;
using ports::Task;
using PullState = PullStatus::State;
using Target = std::pair<container::ImageRequest, core::NodeId>;

using Responses = std::map<Target, Result<PullStatus>>;  // The latest of each node.

/// The first node of the need that last reported `state`. None for `state`: that was not reached.
std::optional<core::NodeId> find_node_in(const Responses& responses, const ImageNeed& need,
                                         std::optional<PullState> state) {
  for (const core::NodeId node : need.nodes) {
    const Result<PullStatus>& status = responses.at(Target(need.request, node));
    if (status ? state == status->state : !state) return node;
  }
  return std::nullopt;
}

const char* remedy_for(const std::string& stack, const std::string& image) {
  if (stack == container::kProxyStack)
    return ". Check --proxy-image and `clouduler registry login`";
  if (image.starts_with(container::kSentImagePrefix)) return "";  // The node's error has one.
  return ". Check the image name, the registry and `clouduler registry login`. To send an image "
         "that exists only in your local Docker, deploy with --send-images";
}

/// The outcome so far. Removes from `needs` those that are met.
Result<PullOutcome> evaluate(const container::State& state, const std::string& stack,
                             const Responses& responses, std::vector<ImageNeed>& needs) {
  std::erase_if(needs, [&responses](const ImageNeed& need) {
    return find_node_in(responses, need, PullState::present).has_value();
  });
  PullOutcome outcome;
  for (const ImageNeed& need : needs) {
    const std::string& image = need.request.image;
    if (const auto pulling = find_node_in(responses, need, PullState::pulling)) {
      outcome.pending.push_back({.image = image, .node = node_name(state, *pulling)});
    } else if (const auto unknown = find_node_in(responses, need, std::nullopt)) {
      const core::Error& error = responses.at(Target(need.request, *unknown)).error();
      outcome.warnings.push_back(fmt::format(
          "warning: cannot check that node {} has image {} before containers are stopped: {}",
          node_name(state, *unknown), image,
          error.code == core::Errc::corrupt ? std::string("the node runs an earlier release")
                                            : error.context));
    } else {
      const core::NodeId node = need.nodes.front();
      return core::fail(
          core::Errc::conflict,
          fmt::format("the stack was not changed, because node {} cannot get image {}: {}{}",
                      node_name(state, node), image,
                      responses.at(Target(need.request, node))->error, remedy_for(stack, image)));
    }
  }
  return outcome;
}

}  // namespace

Task<Result<PullOutcome>> pull_images(ContainerService& service, const ports::Timers& timers,
                                      std::string stack, std::vector<ImageNeed> needs,
                                      core::Time deadline) {
  const ports::asio::any_io_executor executor = co_await ports::asio::this_coro::executor;
  Responses responses;
  for (const ImageNeed& need : needs) {
    for (const core::NodeId node : need.nodes) {
      responses.emplace(Target(need.request, node), PullStatus());
    }
  }
  for (;;) {
    TaskGroup<Target, Result<PullStatus>> polls(executor);
    for (const auto& [target, status] : responses) {
      if (!status || status->state != PullState::pulling) continue;
      polls.start(target, service.pull(target.second, target.first));
    }
    const auto polled = co_await polls.results();
    for (const auto& [target, status] : polled) responses[target] = status;
    auto outcome = evaluate(*service.view(), stack, responses, needs);
    if (!outcome || outcome->pending.empty() || timers.now() >= deadline) co_return outcome;
  }
}

}  // namespace drivers
