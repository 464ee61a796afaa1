#include "containers/service/api/image_pulls.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "base/ports/concurrency.h"
#include "base/ports/signal.h"
#include "containers/model/spec/parts.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

using container::ImageNeed;
using core::Result;
using ports::Task;
using PullState = PullStatus::State;
using Target = std::pair<container::ImageRequest, core::NodeId>;

/// The latest response of each node, shared by the concurrent requests.
struct Responses {
  explicit Responses(ports::asio::any_io_executor executor) : done(std::move(executor)) {}
  std::map<Target, Result<PullStatus>> by_target;
  std::size_t awaited = 0;
  ports::Signal done;
};

Task<void> poll(ContainerService& service, Target target, std::shared_ptr<Responses> responses) {
  auto status = co_await service.pull(target.second, target.first);
  responses->by_target.insert_or_assign(target, std::move(status));
  responses->awaited -= 1;
  responses->done.notify_all();
}

/// The first node of the need that last reported `state`. None for `state`: that was not reached.
std::optional<core::NodeId> find_node_in(const Responses& responses, const ImageNeed& need,
                                         std::optional<PullState> state) {
  for (const core::NodeId node : need.nodes) {
    const Result<PullStatus>& status = responses.by_target.at(Target(need.request, node));
    if (status ? state == status->state : !state) return node;
  }
  return std::nullopt;
}

const char* remedy_for(const std::string& image) {
  if (image.starts_with(container::kSentImagePrefix)) return "";  // The node's error has one.
  return ". Check the image name, the registry and `clouduler registry login`. To send an image "
         "that exists only in your local Docker, deploy with --send-images";
}

/// The outcome so far. Removes from `needs` those that are met.
Result<PullOutcome> evaluate(const container::State& state, const Responses& responses,
                             std::vector<ImageNeed>& needs) {
  std::erase_if(needs, [&responses](const ImageNeed& need) {
    return find_node_in(responses, need, PullState::present).has_value();
  });
  PullOutcome outcome;
  for (const ImageNeed& need : needs) {
    const std::string& image = need.request.image;
    if (const auto pulling = find_node_in(responses, need, PullState::pulling)) {
      outcome.pending.push_back({.image = image, .node = node_name(state, *pulling)});
    } else if (const auto unknown = find_node_in(responses, need, std::nullopt)) {
      const core::Error& error = responses.by_target.at(Target(need.request, *unknown)).error();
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
                      responses.by_target.at(Target(need.request, node))->error,
                      remedy_for(image)));
    }
  }
  return outcome;
}

}  // namespace

Task<Result<PullOutcome>> pull_images(ContainerService& service, const ports::Timers& timers,
                                      std::vector<ImageNeed> needs, core::Time deadline) {
  const ports::asio::any_io_executor executor = co_await ports::asio::this_coro::executor;
  const auto responses = std::make_shared<Responses>(executor);
  for (const ImageNeed& need : needs) {
    for (const core::NodeId node : need.nodes) {
      responses->by_target.emplace(Target(need.request, node), PullStatus());
    }
  }
  for (;;) {
    for (const auto& [target, status] : responses->by_target) {
      if (!status || status->state != PullState::pulling) continue;
      responses->awaited += 1;
      ports::spawn(executor, poll(service, target, responses));
    }
    while (responses->awaited > 0) co_await responses->done.wait();
    auto outcome = evaluate(*service.view(), *responses, needs);
    if (!outcome || outcome->pending.empty() || timers.now() >= deadline) co_return outcome;
  }
}

}  // namespace drivers
