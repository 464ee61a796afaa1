#include "containers/service/api/api_call.h"

#include <utility>

#include "containers/service/api/asked.h"
#include "containers/service/modules/health/health_module.h"

namespace drivers {
namespace {

ports::Task<ApiMoment> capture_moment(const ContainerService& service, const ports::Timers& timers,
                                      const HealthModule* health) {
  ApiMoment moment = moment_of(service, timers);
  if (health != nullptr) moment.judges = health->judges();
  co_return moment;
}

}  // namespace

core::Result<ApiJson> ApiCall::read_object() const {
  return body_object(exchange.request().body, max_body_bytes);
}

ports::Task<ApiMoment> ApiCall::moment() const {
  return ports::run_on(logic, capture_moment(service, timers, options.modules.health));
}

ports::Task<core::Result<std::uint64_t>> ApiCall::propose(container::Command command,
                                                          std::string subject) const {
  CO_TRY(const cmdlog::Outcome outcome, co_await service.propose(std::move(command)));
  if (outcome.holds()) co_return outcome.value;
  co_return std::unexpected(refusal(outcome.verdict, subject));
}

}  // namespace drivers
