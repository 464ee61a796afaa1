#include "containers/service/registration.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/state/format.h"

namespace drivers {

using container::StatePtr;
using core::Errc;
using core::Result;
using ports::Task;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// A node whose Docker does not answer starts all the same, and says so.
constexpr core::Time kFactsPatience = seconds(3);
constexpr core::Time kFactsPause = milliseconds(50);
// Facts change without a new view: a drive goes away, Docker hangs.
constexpr core::Time kRegistrationPause = seconds(1);

std::string why_refused(const container::State& state, cmdlog::Verdict verdict) {
  const std::uint32_t level = state.cluster.format_level;
  if (level <= container::kNewestFormat) {
    return fmt::format("the cluster rejected its registration ({})", cmdlog::name_of(verdict));
  }
  return fmt::format(
      "the cluster uses format {}, but this release supports only formats up to {}; install a "
      "newer release",
      level, container::kNewestFormat);
}

}  // namespace

Registration::Registration(const ContainerNodePorts& ports, ContainerProposer& proposer,
                           Options options)
    : ports_(ports), proposer_(proposer), options_(std::move(options)) {}

Task<core::Error> Registration::run() {
  auto done = co_await begin_life();
  while (done) {
    const core::Index seen = proposer_.view()->applied;
    done = co_await keep_up_to_date();
    if (!done) break;
    co_await ports::first_of(proposer_.changed(seen),
                             ports_.timers.sleep_until(ports_.timers.now() + kRegistrationPause));
  }
  co_return done.error();
}

Task<void> Registration::wait_for_facts() {
  const core::Time until = ports_.timers.now() + kFactsPatience;
  while (!options_.is_ready() && ports_.timers.now() < until) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kFactsPause);
  }
}

/// A restarted node's view is empty until a leader has committed an entry, so an empty view does
/// not mean an empty log. A repeated command would have fields that earlier releases cannot read.
Task<Result<void>> Registration::found_cluster() {
  while (!proposer_.view()->cluster.identity.is_known()) {
    const ports::Standing standing = ports_.consensus.standing();
    if (standing.is_leader && standing.is_settled &&
        proposer_.view()->applied >= standing.committed) {
      container::Command founding = *options_.founding;
      CO_TRY_VOID(co_await proposer_.propose_until_known(std::move(founding)));
      break;
    }
    co_await ports_.timers.sleep_until(ports_.timers.now() + kFactsPause);
  }
  co_return Result<void>();
}

Task<Result<void>> Registration::begin_life() {
  if (options_.founding) CO_TRY_VOID(co_await found_cluster());
  for (StatePtr view = proposer_.view(); !view->nodes.contains(options_.node);
       view = proposer_.view()) {
    co_await proposer_.changed(view->applied);
  }
  co_await wait_for_facts();
  container::Command start = container::StartNode{
      .node = options_.node, .token = ports_.random.next() | 1, .facts = options_.facts()};
  CO_TRY(const cmdlog::Outcome outcome, co_await proposer_.propose_until_known(std::move(start)));
  if (!outcome.holds()) {
    co_return core::fail(Errc::fenced,
                         fmt::format("node {} cannot start: {}", core::raw(options_.node),
                                     why_refused(*proposer_.view(), outcome.verdict)));
  }
  life_ = core::Life{.node = options_.node, .epoch = core::Epoch{outcome.value}};
  co_return Result<void>();
}

Task<Result<void>> Registration::keep_up_to_date() {
  const StatePtr view = proposer_.view();
  const auto row = view->nodes.find(options_.node);
  if (row == view->nodes.end()) co_return Result<void>();  // Removed: the fence knows what to do.
  if (row->second.epoch > life_->epoch) {
    co_return core::fail(
        Errc::fenced,
        fmt::format(
            "node {} was started again, at epoch {}: another process is using the same node ID",
            core::raw(options_.node), core::raw(row->second.epoch)));
  }
  // What does not come to be in the log is said again with the next look.
  container::NodeFacts facts = options_.facts();
  if (facts != row->second.facts) {
    container::Command describe =
        container::DescribeNode{.life = *life_, .facts = std::move(facts)};
    (void)co_await proposer_.propose(std::move(describe));
  }
  if (row->second.settings != view->settings_version && options_.keeps_to_settings()) {
    container::Command acknowledge =
        container::AcknowledgeSettings{.life = *life_, .settings = view->settings_version};
    (void)co_await proposer_.propose(std::move(acknowledge));
  }
  co_return Result<void>();
}

}  // namespace drivers
