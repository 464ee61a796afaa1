#include "containers/service/api/releases/stack_survival.h"

#include <algorithm>

#include "containers/model/release/survival.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/api/names.h"
#include "containers/service/image_survey.h"

namespace drivers {

using container::StatePtr;

ports::Task<api::Survival> forecast_survival(const ApiCall& call, StatePtr settled,
                                             std::string stack, container::Words unbuilt) {
  container::StackSpec spec = settled->stacks.at(stack).spec;
  for (const std::string& name : unbuilt) spec.services.erase(name);
  const LackedImages lacked =
      co_await survey_images(call.service, call.timers, call.logic, std::move(spec));
  const auto forecast = [&] { return judge_survival(*settled, stack, lacked); };
  const container::Survival judged = co_await call.compute(forecast);
  api::Survival survival{.survives = judged.survives, .text = judged.text};
  for (const container::Loss& loss : judged.losses) {
    survival.losses.push_back({.node = unless_empty(loss.node),
                               .cause = name_of(loss.cause),
                               .services = loss.services,
                               .reason = loss.reason,
                               .remedy = loss.remedy});
  }
  co_return survival;
}

ports::Task<core::Result<api::Survival>> deployed_survival(const ApiCall& call, std::string stack) {
  const StatePtr view = call.service.view();
  if (!view->stacks.contains(stack)) co_return no_such("stack", stack);
  const auto settle = [&] {
    return std::make_shared<const container::State>(settled_state(*view, stack));
  };
  StatePtr settled = co_await call.compute(settle);
  co_return co_await forecast_survival(call, std::move(settled), std::move(stack),
                                       container::Words());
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
