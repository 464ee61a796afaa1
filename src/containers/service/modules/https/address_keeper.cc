#include "containers/service/modules/https/address_keeper.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/core/backoff.h"
#include "containers/model/health/bounded_line.h"
#include "containers/model/https/address_plan.h"

namespace drivers {
namespace {

constexpr core::Time kAddressTick = std::chrono::milliseconds(500);
/// A late call is most likely just after a move. The longest pause bounds its effect.
constexpr core::BackoffOptions kAddressRepeats{.first = std::chrono::seconds(4),
                                               .longest = std::chrono::minutes(1)};
/// One failed request to a provider should neither be a problem nor move the address.
constexpr int kAddressFailuresBeforeReport = 3;

/// The calls of this node since it claimed the address.
struct AddressTenure {
  core::Index version{};
  core::Time due{};
  core::Backoff pauses{kAddressRepeats, core::Time(0)};
  int failures = 0;
};

ports::Task<void> call_address_command(const ModuleContext& context, ports::AddressCommand& command,
                                       container::NodeRow self, AddressTenure& tenure) {
  const auto done = co_await command.run(self.name, self.facts);
  container::ReportAddress report{.version = tenure.version, .at_ms = context.timers.wall_now()};
  if (done) {
    tenure.failures = 0;
  } else {
    report.failure = container::bounded_line(
        fmt::format("the address_command of node {} fails: {}", self.name, done.error().context),
        container::kMaxHttpsTextBytes);
    if (++tenure.failures == 1) context.log_warning(report.failure);
  }
  tenure.due = context.timers.now() + tenure.pauses.next(context.random);
  const container::AddressRow row = context.service.view()->https.address;
  const bool is_known =
      row.phase != container::AddressRow::Phase::claimed && row.failure.empty() == done.has_value();
  if (is_known || (!done && tenure.failures < kAddressFailuresBeforeReport)) co_return;
  const container::Command proposal = std::move(report);
  (void)co_await context.service.propose(proposal);
}

}  // namespace

ports::Task<void> keep_address(const ModuleContext& context, ports::AddressCommand* command) {
  AddressTenure tenure;
  for (;;) {
    co_await context.timers.sleep_until(context.timers.now() + kAddressTick);
    const container::StatePtr view = context.service.view();
    const container::AddressRow& row = view->https.address;
    if (command == nullptr && row.holder == core::NodeId{}) continue;
    const ContainerStatus status = context.service.status();
    if (!status.has_quorum || status.is_fenced || !view->nodes.contains(status.self)) continue;
    if (const auto claim = plan_address(*view, status.self, command != nullptr)) {
      const container::Command proposal = *claim;
      (void)co_await context.service.propose(proposal);
    } else if (row.holder == status.self && command != nullptr) {
      if (row.version != tenure.version) tenure = {.version = row.version};
      if (context.timers.now() < tenure.due) continue;
      co_await call_address_command(context, *command, view->nodes.at(status.self), tenure);
    }
  }
}

}  // namespace drivers
