#include "containers/service/api/reads.h"

#include <optional>
#include <utility>

#include "base/drivers/http/json_answer.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/json/metrics.h"
#include "containers/service/api/json/rehearsal_json.h"
#include "containers/service/api/json/stack_json.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/module.h"

namespace drivers {
namespace {

constexpr std::uint64_t kDefaultListedEvents = 100;
constexpr std::uint64_t kMaxListedEvents = 10'000;  // More than the cluster keeps.

ports::Task<std::vector<Sample>> collect_samples(const ApiCall& call) {
  const std::vector<Module*> modules = call.options.modules.all();
  for (Module* module : modules) co_await module->refresh_samples();
  const ApiMoment now = co_await call.moment();
  std::vector<Sample> samples = container_samples(now);
  if (call.options.process_samples) {
    for (Sample& one : call.options.process_samples()) samples.push_back(std::move(one));
  }
  for (const Module* module : modules) {
    for (Sample& one : module->samples()) samples.push_back(std::move(one));
  }
  co_return samples;
}

}  // namespace

ports::Task<void> serve_health(ApiCall& call) {
  // Responds even while the logic thread is busy.
  co_return call.exchange.respond(json_answer(200, core::json_of(http::Health{})));
}

ports::Task<void> serve_readiness(ApiCall& call) {
  const ApiMoment now = co_await call.moment();
  const api::Readiness readiness = readiness_of(now);
  call.exchange.respond(json_answer(readiness.ready ? 200 : 503, core::json_of(readiness)));
}

ports::Task<void> serve_metrics(ApiCall& call) {
  const std::vector<Sample> samples = co_await ports::run_on(call.logic, collect_samples(call));
  call.exchange.respond(
      text_answer(200, "text/plain; version=0.0.4; charset=utf-8", metrics_text(samples)));
}

core::Result<api::Node> show_node(const ApiMoment& now, const ApiCall& call) {
  TRY(const core::NodeId node, existing_node(*now.view, call.name));
  return describe_node(now, node);
}

core::Result<api::Rehearsal> show_rehearsal(const ApiMoment& now, const ApiCall& call) {
  TRY(const core::NodeId node, existing_node(*now.view, call.name));
  return rehearse_failure(now, node);
}

core::Result<api::Stack> show_stack(const ApiMoment& now, const ApiCall& call) {
  if (!now.view->stacks.contains(call.name)) return no_such("stack", call.name);
  return stack_json(now, call.name);
}

core::Result<api::Instance> show_instance(const ApiMoment& now, const ApiCall& call) {
  TRY(const auto key, existing_instance(*now.view, call.name));
  return instance_json(now, key);
}

core::Result<api::InstanceList> list_instances(const ApiMoment& now, const ApiCall& call) {
  const auto query = http::Query::parse(call.query);
  return instances_json(now, query ? query->first("stack") : "");
}

core::Result<api::EventList> list_events(const ApiMoment& now, const ApiCall& call) {
  TRY(const auto after, number_in(call.query, "after", ~std::uint64_t{0}));
  TRY(const auto limit, number_in(call.query, "limit", kMaxListedEvents));
  std::optional<core::Index> from;
  if (after) from = core::Index{*after};
  return select_events(now, from, limit.value_or(kDefaultListedEvents));
}

}  // namespace drivers
