#include "containers/service/modules/https/certificate_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/health/bounded_line.h"

namespace drivers {

using ports::Task;

namespace {

constexpr core::Time kCertificateTick = std::chrono::seconds(1);
constexpr core::Time kGoodDomainInterval = std::chrono::minutes(1);
constexpr core::Time kBadDomainInterval = std::chrono::seconds(5);
constexpr core::Time kMaxCheckAgeForOrder = std::chrono::seconds(5);
/// A proxy that is starting, or a restart of a daemon, should not become a problem.
constexpr std::uint32_t kFailedChecksBeforeReport = 3;
/// An issued certificate is worth keeping through an election or a short loss of the quorum.
constexpr core::Time kStoreCertificateTimeout = std::chrono::minutes(10);

bool relies_on_check(const container::HttpsState& https, const std::string& domain) {
  return https.settings.checks_domains && https.row_of(domain).check.is_reachable;
}

}  // namespace

Task<void> CertificateKeeper::run() {
  return ports::both_of(keep_ordering(), keep_checking());
}

bool CertificateKeeper::is_leading() const {
  const ContainerStatus status = context_.service.status();
  return status.is_leader && status.has_quorum &&
         context_.service.view()->lead.life.node == status.self;
}

Task<void> CertificateKeeper::keep_ordering() {
  for (;;) {
    co_await context_.timers.sleep_until(context_.timers.now() + kCertificateTick);
    const container::StatePtr view = context_.service.view();
    const container::HttpsSettings& settings = view->https.settings;
    if (!settings.is_enabled || settings.email.empty()) obstacle_.clear();
    if (!settings.is_enabled) continue;
    const auto self = view->nodes.find(context_.service.status().self);
    if (self == view->nodes.end() || self->second.role != container::NodeRole::voter) {
      obstacle_.clear();
    } else if (!settings.email.empty()) {
      const auto installed = co_await acme_.check_installed();
      obstacle_ = installed ? "" : installed.error().context;
    }
    if (is_leading()) co_await take_step();
  }
}

Task<void> CertificateKeeper::take_step() {
  const auto [view, store] = co_await proxy_.read();
  const core::WallMs now_ms = context_.timers.wall_now();
  std::optional<container::Command> command;
  if (!store->versions.contains(container::kAcmeAccountSecret)) {
    command = put_secret(*view, context_.secrets, container::kAcmeAccountSecret,
                         codec_.make_account_key(), now_ms);
  } else if (const auto begin = plan_order(*view, store->certificates, now_ms);
             begin && obstacle_.empty() && !store->account_key.empty()) {
    if (relies_on_check(view->https, begin->domain)) {
      // The stored check can be a minute old, so the order waits for a new one. If that keeps
      // failing, it replaces the stored one, and plan_order() decides how long to wait.
      Probe& probe = probes_[begin->domain];
      if (context_.timers.now() >= probe.reachable_until) {
        if (probe.failures == 0) probe.due = {};
        co_return;
      }
    }
    ports::CertificateOrder request{view->https.settings, store->account_key, begin->domain};
    co_await order(*begin, std::move(request));
  } else if (const auto file =
                 plan_certificate_removal(*view, store->certificates, context_.plausible_now())) {
    command = container::RemoveFile{*file, now_ms};
  }
  if (command) (void)co_await context_.service.propose(*command);
}

Task<void> CertificateKeeper::order(container::BeginOrder begin, ports::CertificateOrder request) {
  const container::Command first = std::move(begin);
  const auto begun = co_await context_.service.propose(first);
  if (!begun || !begun->holds()) co_return;
  const auto pem = co_await acme_.order(request);
  core::Result<void> done = pem.transform([](const std::string&) {});
  if (pem) done = co_await store(*pem, request);
  container::EndOrder end{.domain = request.domain, .order = core::Index{begun->value}};
  if (done) {
    context_.log_line("obtained a certificate for " + request.domain);
  } else {
    context_.log_warning(fmt::format("the order of a certificate for {} failed: {}", request.domain,
                                     done.error().context));
    end.failure = container::bounded_line(done.error().context, container::kMaxHttpsTextBytes);
    end.may_be_issued = pem || pem.error().code == core::Errc::unknown;
  }
  const container::Command last = std::move(end);
  (void)co_await context_.service.propose(last);
}

Task<core::Result<void>> CertificateKeeper::store(std::string pem,
                                                  ports::CertificateOrder request) {
  CO_TRY(container::Certificate certificate, codec_.read(pem));
  const core::WallMs now_ms = context_.timers.wall_now();
  // Such a certificate would be ordered again at once.
  if (!certificate.covers(request.domain) || renewal_time(certificate) <= now_ms) {
    co_return core::fail(core::Errc::invalid,
                         "the new certificate is for another domain, or is due for renewal already",
                         "check the leader's clock");
  }
  certificate.directory = request.settings.acme_directory;
  const core::Time deadline = context_.timers.now() + kStoreCertificateTimeout;
  while (context_.timers.now() < deadline) {
    const container::Command put = put_secret(*context_.service.view(), context_.secrets,
                                              container::ordered_certificate_secret(request.domain),
                                              certificate_secret_text(certificate), now_ms);
    const auto outcome = co_await context_.service.propose(put);
    if (outcome && outcome->holds()) co_return core::Result<void>();
    co_await context_.timers.sleep_until(context_.timers.now() + kCertificateTick);
  }
  co_return core::fail(core::Errc::unknown, "the cluster had no quorum to store the certificate");
}

Task<void> CertificateKeeper::keep_checking() {
  for (;;) {
    const std::optional<std::string> domain = find_due_domain();
    Task<void> next = domain
                          ? check(*domain)
                          : context_.timers.sleep_until(context_.timers.now() + kCertificateTick);
    co_await std::move(next);
  }
}

std::optional<std::string> CertificateKeeper::find_due_domain() {
  const container::StatePtr view = context_.service.view();
  auto earlier = std::exchange(probes_, {});
  const container::HttpsSettings& settings = view->https.settings;
  if (!settings.is_enabled || !settings.checks_domains || !is_leading() ||
      !view->files.contains({true, container::kAcmeAccountSecret})) {
    return std::nullopt;
  }
  for (const auto& [domain, users] : domain_users(*view)) probes_[domain] = earlier[domain];
  const auto first =
      std::ranges::min_element(probes_, {}, [](const auto& one) { return one.second.due; });
  if (first == probes_.end() || first->second.due > context_.timers.now()) return std::nullopt;
  return first->first;
}

Task<void> CertificateKeeper::check(std::string domain) {
  const ProxyKeeper::Snapshot before = co_await proxy_.read();
  const auto addresses = co_await acme_.probe(domain, before.store->thumbprint);
  container::DomainCheck result =
      judge_domain(domain, addresses.value_or(std::vector<container::AddressProbe>()));
  if (!addresses) {
    result.text = container::bounded_line(
        fmt::format("cannot resolve {}: {}", domain, addresses.error().context),
        container::kMaxHttpsTextBytes);
  }
  const bool is_good = result.result == container::DomainCheck::Result::ok;
  Probe& probe = probes_[domain];
  probe.failures = is_good ? 0 : std::min(probe.failures + 1, kFailedChecksBeforeReport);
  probe.reachable_until =
      result.is_reachable ? context_.timers.now() + kMaxCheckAgeForOrder : core::Time{};
  probe.due = context_.timers.now() + (is_good ? kGoodDomainInterval : kBadDomainInterval);
  const container::StatePtr view = context_.service.view();
  const bool is_known = view->https.row_of(domain).check == result;
  if (is_known || (!is_good && probe.failures < kFailedChecksBeforeReport)) co_return;
  const container::Command report = container::ReportDomain{
      view->lead.index, domain, std::move(result), context_.timers.wall_now()};
  (void)co_await context_.service.propose(report);
}

}  // namespace drivers
