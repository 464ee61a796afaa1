#include "containers/service/modules/health/survival_watch.h"

#include <fmt/format.h>

#include <chrono>
#include <functional>

#include "base/core/encoding/codec.h"
#include "base/ports/concurrency.h"
#include "containers/model/health/cluster_problems.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/spec/short_list.h"
#include "containers/service/image_survey.h"

namespace drivers {
namespace {

constexpr core::Time kSurvivalCheckInterval = std::chrono::seconds(2);
// Local images, and the other stacks' use of the nodes, change without a change of the inputs.
constexpr core::Time kMaxForecastAge = std::chrono::minutes(5);
constexpr int kForecastRestFactor = 4;  // Forecasts use at most a fifth of the worker's time.
constexpr std::size_t kMaxStacksAtRisk = 5;

/// The hash of each stack's inputs. Without a margin of voters, no stack needs a forecast.
std::map<std::string, std::size_t> forecast_inputs(const container::State& state) {
  std::map<std::string, std::size_t> inputs;
  if (!has_quorum_margin(state)) return inputs;
  const std::size_t nodes = std::hash<std::string>()(core::encoded(state.nodes));
  for (const auto& [name, stack] : state.stacks) {
    if (stack.is_stopped || stack.cause.kind == container::DeployCause::Kind::run) continue;
    std::size_t& hash = inputs[name] = nodes + core::raw(stack.version);
    for (const auto& [key, row] : stack_instances(state, name)) {
      hash = hash * 31 + row.epoch + core::raw(row.node);
    }
  }
  return inputs;
}

ports::Task<container::Survival> forecast_survival(container::StatePtr view, std::string stack,
                                                   LackedImages lacked) {
  co_return judge_survival(settled_state(*view, stack), stack, lacked);
}

}  // namespace

ports::Task<void> SurvivalWatch::run() {
  for (;;) {
    co_await context_.timers.sleep_until(context_.timers.now() + kSurvivalCheckInterval);
    const auto inputs = forecast_inputs(*context_.service.view());
    std::erase_if(forecasts_, [&inputs](const auto& one) { return !inputs.contains(one.first); });
    for (const auto& [stack, hash] : inputs) {
      Forecast& known = forecasts_[stack];
      if (known.inputs == hash && context_.timers.now() < known.made + kMaxForecastAge) continue;
      co_await forecast(stack);
      known.inputs = hash;
    }
  }
}

ports::Task<void> SurvivalWatch::forecast(std::string stack) {
  const container::StatePtr view = context_.service.view();
  if (!view->stacks.contains(stack)) co_return;
  LackedImages lacked = co_await survey_images(context_.service, context_.timers, context_.logic,
                                               view->stacks.at(stack).spec);
  const core::Time began = context_.timers.now();
  auto judging = forecast_survival(view, stack, std::move(lacked));
  Forecast& result = forecasts_.at(stack);
  result.survival = co_await ports::run_on(worker_, std::move(judging));
  result.made = context_.timers.now();
  co_await context_.timers.sleep_until(result.made + kForecastRestFactor * (result.made - began));
}

cluster::Problems SurvivalWatch::problems() const {
  const container::StatePtr view = context_.service.view();
  cluster::Problems found;
  for (const auto& [stack, forecast] : forecasts_) {
    if (forecast.survival.losses.empty() || !view->stacks.contains(stack)) continue;
    const container::Loss& loss = forecast.survival.losses.front();
    if (loss.node.empty()) continue;  // It cannot run now, which is a problem of its services.
    // The scheduler's reason describes the cluster after the loss.
    const char* when = loss.cause == container::Loss::Cause::placement ? "after that loss " : "";
    add(found, container::problem::kStackAtRisk, stack,
        fmt::format("stack {} would not survive the loss of node {}, because {}{}", stack,
                    loss.node, when, loss.reason))
        .remedy = loss.remedy;
  }
  return found;
}

api::Resilience SurvivalWatch::resilience() const {
  const container::StatePtr view = context_.service.view();
  if (!context_.service.status().has_quorum) return {false, "this node has no quorum"};
  if (!has_quorum_margin(*view)) return {false, "the loss of one more voter stops the cluster"};
  container::Words at_risk;
  container::Words not_running;  // They come last, because they have problems of their own.
  std::size_t unchecked = 0;
  for (const auto& [stack, hash] : forecast_inputs(*view)) {
    const auto found = forecasts_.find(stack);
    const Forecast* known = found == forecasts_.end() ? nullptr : &found->second;
    // A risk lasts until the next forecast, as its problem does. Only a "yes" must be current.
    if (known != nullptr && !known->survival.losses.empty()) {
      (known->survival.losses.front().node.empty() ? not_running : at_risk).push_back(stack);
    } else if (known == nullptr || known->inputs != hash || !known->survival.survives) {
      unchecked += 1;
    }
  }
  at_risk.insert(at_risk.end(), not_running.begin(), not_running.end());
  if (!at_risk.empty()) {
    return {false, "the cluster survives the loss of any one node, but these stacks do not: " +
                       container::short_list(at_risk, kMaxStacksAtRisk)};
  }
  if (unchecked == 0) return {true, "the cluster and its stacks survive the loss of any one node"};
  return {std::nullopt,
          fmt::format("the cluster survives the loss of any one node; stacks that are "
                      "not checked yet: {}",
                      unchecked)};
}

}  // namespace drivers
