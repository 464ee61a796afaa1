#include "containers/service/api/api_call.h"

#include <utility>

#include "containers/service/api/asked.h"

namespace drivers {
namespace {

ports::Task<ApiMoment> capture_moment(const ContainerService& service,
                                      const ports::Timers& timers) {
  co_return moment_of(service, timers);
}

}  // namespace

core::Result<bool> ApiCall::parse_change() {
  TRY(body, body_object(exchange.request().body, max_body_bytes));
  TRY(const bool is_dry, flag_in(body, "dry_run", false));
  body.erase("dry_run");
  return is_dry;
}

ports::Task<ApiMoment> ApiCall::moment() const {
  return ports::run_on(logic, capture_moment(service, timers));
}

ports::Task<core::Result<std::uint64_t>> ApiCall::propose(container::Command command,
                                                          std::string subject) const {
  CO_TRY(const cmdlog::Outcome outcome, co_await service.propose(std::move(command)));
  if (outcome.holds()) co_return outcome.value;
  co_return tl::unexpected(refusal(outcome.verdict, subject));
}

}  // namespace drivers
