#include "containers/service/api/releases/stack_survival.h"

#include <algorithm>
#include <chrono>

#include "base/ports/concurrency.h"
#include "containers/model/release/survival.h"
#include "containers/model/spec/parts.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/api/names.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

using container::StatePtr;
using LackedImages = std::map<core::NodeId, container::Words>;

// A node that has just failed delays a deploy by no more than this.
constexpr core::Time kImageSurveyTimeout = std::chrono::seconds(2);

ports::Task<core::Result<bool>> has_local_image(const ApiCall& call, core::NodeId node,
                                                std::string image) {
  container::ImageRequest request{std::move(image), container::PullMode::never};
  auto asking = call.service.pull(node, std::move(request));
  auto waiting = call.timers.sleep_until(call.timers.now() + kImageSurveyTimeout);
  const auto first = co_await ports::first_of(std::move(asking), std::move(waiting));
  const auto* status = std::get_if<0>(&first);
  if (status == nullptr || !*status || (*status)->state == PullStatus::State::pulling) {
    co_return core::fail(core::Errc::unavailable, "the node did not respond");
  }
  co_return (*status)->state == PullStatus::State::present;
}

/// An image that no node has is still to be pulled, unless its services never pull.
ports::Task<LackedImages> survey_images(const ApiCall& call, StatePtr state,
                                        container::StackSpec spec) {
  TaskGroup<std::pair<std::string, core::NodeId>, core::Result<bool>> requests(call.logic);
  for (const std::string& image : local_images(spec)) {
    for (const auto& [id, node] : state->nodes) {
      if (!node.is_reachable || !node.facts.has_engine) continue;
      requests.start({image, id}, has_local_image(call, id, image));
    }
  }
  const auto results = co_await requests.results();
  std::set<std::string> only_local;
  for (const auto& [name, service] : spec.services) {
    if (service.pull_policy == "never") only_local.insert(image_of(service));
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

ApiJson json_of(const container::Survival& survival) {
  ApiJson losses = ApiJson::array();
  for (const container::Loss& loss : survival.losses) {
    losses.push_back(ApiJson{{"node", text_or_null(loss.node)},
                             {"cause", name_of(loss.cause)},
                             {"services", loss.services},
                             {"reason", loss.reason},
                             {"remedy", loss.remedy}});
  }
  return ApiJson{{"survives", survival.survives ? ApiJson(*survival.survives) : ApiJson()},
                 {"text", survival.text},
                 {"losses", std::move(losses)}};
}

}  // namespace

ports::Task<ApiJson> survival_json(const ApiCall& call, StatePtr settled, std::string stack,
                                   container::Words unbuilt) {
  container::StackSpec spec = settled->stacks.at(stack).spec;
  for (const std::string& name : unbuilt) spec.services.erase(name);
  const LackedImages lacked = co_await survey_images(call, settled, std::move(spec));
  const auto forecast = [&] { return judge_survival(*settled, stack, lacked); };
  co_return json_of(co_await call.compute(forecast));
}

ApiTask deployed_survival_json(const ApiCall& call, std::string stack) {
  const StatePtr view = call.service.view();
  if (!view->stacks.contains(stack)) co_return no_such("stack", stack);
  const auto settle = [&] {
    return std::make_shared<const container::State>(settled_state(*view, stack));
  };
  StatePtr settled = co_await call.compute(settle);
  co_return co_await survival_json(call, std::move(settled), std::move(stack), container::Words());
}

ports::Task<core::Result<StatePtr>> settle_deploy(const ApiCall& call, StatePtr view,
                                                  const container::DeployStack& command,
                                                  bool is_forced) {
  const auto settle = [&]() -> core::Result<StatePtr> {
    TRY(container::State settled, settled_state(*view, command));
    if (!is_forced && !command.stops) TRY_VOID(check_replacements(*view, settled, command.name));
    return std::make_shared<const container::State>(std::move(settled));
  };
  co_return co_await call.compute(settle);
}

}  // namespace drivers
