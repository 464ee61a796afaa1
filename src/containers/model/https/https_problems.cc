#include "containers/model/https/https_problems.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/cluster/certificate_expiry.h"
#include "base/core/encoding/duration.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/https/domains.h"
#include "containers/model/https/order_plan.h"
#include "containers/model/https/proxy_stack.h"

namespace container {
namespace {

constexpr std::size_t kMaxHttpsProblems = 50;  // Leaves room for others in a node's report.
constexpr core::WallMs kNoticeableOrderDelayMs = 3'600'000;

void add_expiry_problem(const std::string& domain, const ChosenCertificate& chosen,
                        core::WallMs now_ms, cluster::Problems& found) {
  const Certificate& certificate = *chosen.certificate;
  // A short-lived certificate is always near its expiry, which matters once its renewal is late.
  const core::WallMs late_ms = (renewal_time(certificate) + certificate.ends_ms) / 2;
  if (!chosen.is_own() && now_ms < late_ms) return;
  cluster::CertificateProblemKinds kinds{problem::kCertificateExpiring,
                                         problem::kCertificateExpired};
  kinds.expiring.remedy = kinds.expired.remedy =
      chosen.is_own()
          ? "replace it with `clouduler https add-certificate`"
          : "fix the domain's other problems in `clouduler status`, and any missing lego";
  check_certificate_expiry(found, kinds, domain, "the certificate of " + domain,
                           certificate.ends_ms - now_ms);
}

/// `order_ms` is the time of the next order, if the cluster plans one.
void add_order_problem(const std::string& domain, const DomainRow& row, const Certificate* present,
                       core::WallMs order_ms, core::WallMs now_ms, cluster::Problems& found) {
  const bool is_needed = present == nullptr || order_ms != renewal_time(*present);
  if (!is_needed && order_ms > now_ms) return;
  const char* what = present == nullptr ? "obtain" : "renew";
  if (!row.failure.empty()) {
    add(found, problem::kDomainCertificate, domain,
        fmt::format("cannot {} the certificate of {}: {}", what, domain, row.failure));
  } else if (order_ms > now_ms + kNoticeableOrderDelayMs) {
    add(found, problem::kDomainCertificate, domain,
        fmt::format("cannot {} the certificate of {} for {}, to stay within the CA's rate limits",
                    what, domain,
                    core::rounded_duration_text(static_cast<std::uint64_t>(order_ms - now_ms))))
        .remedy = "wait, or add a certificate with `clouduler https add-certificate`";
  }
}

void add_domain_problems(const State& state, const DomainUsers& users,
                         const Certificates& certificates, core::WallMs now_ms,
                         cluster::Problems& found) {
  const auto orders = plan_order_times(state, certificates, now_ms);
  const bool has_node_down =
      std::ranges::any_of(state.nodes, [](const auto& node) { return !node.second.is_reachable; });
  const bool has_node_out = has_node_down || std::ranges::any_of(state.nodes, [](const auto& node) {
                              return node.second.availability == Availability::drained;
                            });
  for (const auto& [domain, services] : users) {
    const DomainRow row = state.https.row_of(domain);
    if (row.check.result == DomainCheck::Result::wrong_dns) {
      add(found, problem::kDomainDns, domain, row.check.text);
    } else if (row.check.result == DomainCheck::Result::closed_port) {
      cluster::Problem& closed = add(found, problem::kDomainPort, domain, row.check.text);
      closed.is_consequence = has_node_down;
      if (has_node_out)
        closed.remedy = "if that is the node which is down or drained, bring it back; otherwise " +
                        closed.remedy;
    }
    const ChosenCertificate chosen = choose_certificate(certificates, domain);
    if (chosen.certificate != nullptr) add_expiry_problem(domain, chosen, now_ms, found);
    if (const auto order = orders.find(domain); order != orders.end()) {
      add_order_problem(domain, row, chosen.certificate, order->second, now_ms, found);
    } else if (chosen.certificate == nullptr && state.https.settings.email.empty()) {
      add(found, problem::kDomainCertificate, domain, domain + " has no certificate").remedy =
          "run `clouduler https enable --email ADDRESS`, or `clouduler https add-certificate`";
    }
  }
}

}  // namespace

cluster::Problems https_problems(const State& state, const Certificates& certificates,
                                 core::WallMs now_ms) {
  cluster::Problems found;
  if (!state.https.address.failure.empty()) {
    add(found, problem::kAddressCommand, "", state.https.address.failure);
  }
  const DomainUsers users = domain_users(state);
  if (!state.https.settings.is_enabled) {
    if (users.empty()) return found;
    add(found, problem::kHttpsOff, "",
        fmt::format("HTTPS is off, so domains such as {} are not served", users.begin()->first));
    return found;
  }
  if (!has_proxy_stack(state) || state.stacks.at(kProxyStack).is_stopped ||
      state.stacks.at(kProxyStack).source != proxy_compose(state.https.settings)) {
    add(found, problem::kHttpsProxy, "",
        fmt::format("HTTPS is on, but its stack {} is stopped, or differs from the settings",
                    kProxyStack))
        .remedy = "start that stack, or run `clouduler https enable`";
  }
  add_domain_problems(state, users, certificates, now_ms, found);
  std::ranges::stable_sort(found, std::greater(), &cluster::Problem::severity);
  found.resize(std::min(found.size(), kMaxHttpsProblems));
  return found;
}

}  // namespace container
