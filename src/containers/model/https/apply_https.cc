#include <algorithm>
#include <utility>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/https/domains.h"
#include "containers/model/state/events.h"

namespace container {
namespace {

// The rate limits in order_plan.cc look no further back than this.
constexpr std::size_t kKeptOrderTimes = 10;
constexpr core::WallMs kKeptDomainRowMs = core::WallMs{7} * 24 * 3'600'000;

/// The domain's row, which is created if necessary. Null: no stack has the domain.
DomainRow* provide_domain_row(State& state, const std::string& domain, core::WallMs at_ms) {
  const DomainUsers users = domain_users(state);
  if (!state.https.settings.is_enabled || !users.contains(domain)) return nullptr;
  const core::WallMs cutoff_ms = std::max(at_ms, kKeptDomainRowMs) - kKeptDomainRowMs;
  std::erase_if(state.https.domains, [&](const auto& one) {
    const std::vector<core::WallMs>& orders = one.second.orders_ms;
    return !users.contains(one.first) && (orders.empty() || orders.back() < cutoff_ms);
  });
  return &state.https.domains[domain];
}

void add_order_time(std::vector<core::WallMs>& times, core::WallMs at_ms) {
  if (times.size() == kKeptOrderTimes) times.erase(times.begin());
  times.push_back(at_ms);
}

}  // namespace

cmdlog::Outcome apply_one(State& state, const SetHttps& command) {
  HttpsState& https = state.https;
  if (!check_https(state, command.settings)) return {.verdict = cmdlog::Verdict::invalid};
  if (command.seen != https.version) {
    const bool is_repeat = command.settings == https.settings;
    return {.verdict = is_repeat ? cmdlog::Verdict::redundant : cmdlog::Verdict::changed_since};
  }
  const bool is_same_ca = command.settings.acme_directory == https.settings.acme_directory &&
                          command.settings.acme_ca == https.settings.acme_ca;
  for (auto& [domain, row] : https.domains) {
    row.may_retry_early = true;
    if (!command.settings.checks_domains || !command.settings.is_enabled) row.check = {};
    if (is_same_ca) continue;
    row.failures = 0;
    row.failure.clear();
  }
  https.version = next(state.applied);
  if (std::exchange(https.settings, command.settings) == command.settings) return {};
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "https-changed", command.settings.is_enabled ? "on" : "off");
  return {};
}

cmdlog::Outcome apply_one(State& state, const ReportDomain& command) {
  const DomainCheck& check = command.check;
  if (check.text.size() > kMaxHttpsTextBytes || check.result > DomainCheck::Result::closed_port) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  const auto known = state.https.domains.find(command.domain);
  if (known != state.https.domains.end() && known->second.check == check) {
    return {.verdict = cmdlog::Verdict::redundant};
  }
  DomainRow* row = provide_domain_row(state, command.domain, command.at_ms);
  if (row == nullptr) return {.verdict = cmdlog::Verdict::not_found};
  if (row->check.is_reachable || row->check.result == DomainCheck::Result::none) {
    row->unreachable_ms = command.at_ms;
  }
  if (check.is_reachable) row->may_retry_early = true;
  row->check = check;
  return {};
}

cmdlog::Outcome apply_one(State& state, const BeginOrder& command) {
  if (command.seen != state.https.row_of(command.domain).order) {
    return {.verdict = cmdlog::Verdict::changed_since};
  }
  DomainRow* row = provide_domain_row(state, command.domain, command.at_ms);
  if (row == nullptr) return {.verdict = cmdlog::Verdict::not_found};
  row->order = next(state.applied);
  row->is_ordering = true;
  row->failures += 1;
  row->may_retry_early = false;
  add_order_time(row->orders_ms, command.at_ms);
  add_order_time(row->issued_ms, command.at_ms);
  return {.verdict = cmdlog::Verdict::applied, .value = core::raw(row->order)};
}

cmdlog::Outcome apply_one(State& state, const EndOrder& command) {
  if (command.failure.size() > kMaxHttpsTextBytes) return {.verdict = cmdlog::Verdict::invalid};
  const auto found = state.https.domains.find(command.domain);
  if (found == state.https.domains.end() || found->second.order != command.order) {
    return {.verdict = cmdlog::Verdict::changed_since};
  }
  DomainRow& row = found->second;
  if (!std::exchange(row.is_ordering, false)) return {.verdict = cmdlog::Verdict::redundant};
  row.failure = command.failure;
  if (command.failure.empty()) row.failures = 0;
  if (!command.may_be_issued) row.issued_ms.pop_back();
  return {};
}

cmdlog::Outcome apply_one(State& state, const ClaimAddress& command) {
  AddressRow& row = state.https.address;
  if (!state.cluster.supports(feature::kHttps)) return {.verdict = cmdlog::Verdict::invalid};
  if (command.seen != row.version) return {.verdict = cmdlog::Verdict::changed_since};
  if (command.releases) {
    row = {.version = next(state.applied)};
    return {};
  }
  row = {.holder = command.life.node, .version = next(state.applied), .failure = row.failure};
  return {};
}

cmdlog::Outcome apply_one(State& state, const ReportAddress& command) {
  AddressRow& row = state.https.address;
  if (command.failure.size() > kMaxHttpsTextBytes) return {.verdict = cmdlog::Verdict::invalid};
  if (command.version != row.version || !state.nodes.contains(row.holder)) {
    return {.verdict = cmdlog::Verdict::changed_since};
  }
  using enum AddressRow::Phase;
  const AddressRow before = row;
  row.failure = command.failure;
  if (row.phase != confirmed) row.phase = command.failure.empty() ? confirmed : refused;
  if (row == before) return {.verdict = cmdlog::Verdict::redundant};
  if (row.phase == confirmed && before.phase != confirmed) {
    note(state, command.at_ms, "address-moved", state.nodes.at(row.holder).name);
  }
  return {};
}

}  // namespace container
