#include "containers/service/modules/https/https_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/drivers/problem_report.h"
#include "containers/model/https/https_messages.h"
#include "containers/model/https/https_problems.h"
#include "containers/model/state/files.h"
#include "containers/model/state/names.h"
#include "containers/service/api/names.h"
#include "containers/service/api/releases/stack_changes.h"
#include "containers/service/modules/https/https_module.h"
#include "containers/service/modules/network/network_module.h"

namespace drivers {
namespace {

using container::kOwnCertificatePrefix;
using container::kProxyStack;
using core::Errc;

/// Checks what the command log does not show.
ports::Task<core::Result<void>> check_proxy_can_run(const ApiCall& call) {
  const container::StatePtr view = call.service.view();
  if (!view->network.settings.is_enabled) {
    co_return core::fail(Errc::conflict, "HTTPS needs the cluster network",
                         "run `clouduler settings set network.enabled=true`");
  }
  if (has_proxy_stack(*view)) co_return core::Result<void>();
  if (view->stacks.contains(kProxyStack)) {
    co_return core::fail(Errc::conflict,
                         fmt::format("a stack has the name {}, which the proxy needs", kProxyStack),
                         "remove that stack, or deploy it under another name");
  }
  PortsRequest request{view->applied, kProxyStack, {}};
  for (const std::uint16_t port : container::kProxyPorts) {
    const bool is_own = port == container::kChallengePort && view->https.settings.is_enabled;
    if (!is_own) request.ports.push_back(fmt::format("{}/tcp", port));
  }
  const PortsReports reports = co_await call.options.modules.network->ask_for_ports(view, request);
  for (const auto& [node, report] : reports) {
    if (!report) {
      co_return core::fail(Errc::unavailable,
                           fmt::format("cannot check the ports of node {}: {}",
                                       node_name(*view, node), report.error().context));
    }
    if (report->users.empty()) continue;
    const auto& [port, user] = *report->users.begin();
    co_return core::fail(Errc::conflict,
                         fmt::format("HTTPS needs port {} on every node, but {} has it on node {}",
                                     port, user, node_name(*view, node)),
                         "stop it, and run this command again");
  }
  co_return core::Result<void>();
}

api::Domain describe_domain(const container::State& state, const CertificateStore& store,
                            const std::string& domain) {
  const container::DomainRow row = state.https.row_of(domain);
  api::Domain one{};
  one.domain = domain;
  one.check = decltype(one.check)::kValues.at(static_cast<std::size_t>(row.check.result));
  const container::ChosenCertificate chosen = choose_certificate(store.certificates, domain);
  if (!row.failure.empty() && !chosen.is_own()) one.failure = row.failure;
  if (chosen.certificate == nullptr) return one;
  one.certificate = chosen.is_own() ? chosen.secret.substr(kOwnCertificatePrefix.size()) : "acme";
  one.expires = time_text(chosen.certificate->ends_ms);
  return one;
}

api::OwnCertificate describe_own_certificate(const std::string& secret,
                                             const container::Certificate& certificate) {
  return {secret.substr(kOwnCertificatePrefix.size()), certificate.names,
          time_text(certificate.ends_ms)};
}

}  // namespace

api::HttpsSettings https_settings(const container::State& state) {
  return https_message(state.https.settings);
}

/// The stack changes first, so that a refused deploy changes nothing. Each step can be repeated.
ports::Task<core::Result<api::ChangedHttps>> change_https(ApiCall& call, api::HttpsChange change) {
  const container::StatePtr view = call.service.view();
  const container::SetHttps command{changed_https(view->https.settings, change),
                                    view->https.version, call.timers.wall_now()};
  CO_TRY_VOID(check_https(*view, command.settings));
  api::ChangedHttps response{https_message(command.settings), kProxyStack, {}};
  if (command.settings.is_enabled) {
    CO_TRY_VOID(co_await check_proxy_can_run(call));
    const api::Deploy proxy{.name = kProxyStack, .compose = proxy_compose(command.settings)};
    CO_TRY(const api::DeployResult deployed, co_await run_deploy(call, proxy));
    response.warnings = deployed.warnings;
  } else if (has_proxy_stack(*view)) {
    const container::RemoveStack removal{.name = kProxyStack, .at_ms = command.at_ms};
    CO_TRY_VOID(co_await call.propose(removal, "the proxy's stack"));
  }
  CO_TRY_VOID(co_await call.propose(command, "the settings of HTTPS"));
  if (command.settings.is_enabled && command.settings.email.empty()) {
    response.warnings.emplace_back(
        "warning: the cluster orders no certificates until you set an email address with --email");
  }
  co_return response;
}

ports::Task<core::Result<api::HttpsStatus>> show_https(ApiCall& call) {
  const ProxyKeeper::Snapshot now = co_await call.options.modules.https->read();
  const container::State& state = *now.view;
  const container::Certificates& certificates = now.store->certificates;
  const core::WallMs now_ms = call.timers.wall_now();
  api::HttpsStatus status{};
  status.settings = https_message(state.https.settings);
  status.health_path = container::kProxyHealthPath;
  if (state.nodes.contains(state.https.address.holder)) {
    status.address_holder = node_name(state, state.https.address.holder);
  }
  const auto orders = plan_order_times(state, certificates, now_ms);
  for (const auto& [domain, users] : domain_users(state)) {
    api::Domain& one = status.domains.emplace_back(describe_domain(state, *now.store, domain));
    for (const auto& user : users) one.services.push_back(user.stack + "." + user.service);
    if (orders.contains(domain)) one.next_order = time_text(std::max(orders.at(domain), now_ms));
  }
  for (const auto& [secret, certificate] : certificates) {
    if (!secret.starts_with(kOwnCertificatePrefix)) continue;
    status.certificates.push_back(describe_own_certificate(secret, *certificate));
  }
  status.warnings = cluster::warnings_of(https_problems(state, certificates, now_ms));
  co_return status;
}

ports::Task<core::Result<api::AddedCertificate>> add_certificate(ApiCall& call,
                                                                 api::NewCertificate request) {
  const container::StatePtr view = call.service.view();
  CO_TRY_VOID(view->cluster.require(container::feature::kHttps));
  const std::string secret = std::string(kOwnCertificatePrefix) + call.name;
  if (!container::is_service_name(secret) || call.name == "acme") {
    co_return core::fail(Errc::invalid,
                         fmt::format("invalid certificate name '{:.80}': use at most 48 letters, "
                                     "digits, '.', '-' and '_', and not the name acme",
                                     call.name));
  }
  if (request.pem.size() > container::kMaxCertificateBytes) {
    co_return core::fail(Errc::invalid, "the certificate chain and its key exceed 64 KiB");
  }
  const auto read = [&] { return call.options.modules.https->codec().read(request.pem); };
  CO_TRY(const container::Certificate certificate, co_await call.compute(read));
  const core::WallMs now_ms = call.timers.wall_now();
  if (certificate.ends_ms <= now_ms || core::is_from_the_future(certificate.begins_ms, now_ms)) {
    co_return core::fail(Errc::invalid,
                         fmt::format("the certificate is valid only from {} to {}",
                                     time_text(certificate.begins_ms).value_or("1970"),
                                     time_text(certificate.ends_ms).value_or("1970")));
  }
  const container::PutFile put =
      put_secret(*view, call.options.secrets, secret, certificate_secret_text(certificate), now_ms);
  CO_TRY_VOID(co_await call.propose(put, "certificate " + call.name));
  api::AddedCertificate response{describe_own_certificate(secret, certificate), {}};
  const auto is_covered = [&](const auto& user) { return certificate.covers(user.first); };
  if (std::ranges::none_of(domain_users(*view), is_covered)) {
    response.warnings.emplace_back("no service has a domain of this certificate yet");
  }
  co_return response;
}

ports::Task<core::Result<api::Removed>> remove_certificate(ApiCall& call) {
  const container::FileKey file{true, std::string(kOwnCertificatePrefix) + call.name};
  const container::StatePtr view = call.service.view();
  if (!view->files.contains(file)) {
    co_return core::fail(Errc::not_found,
                         fmt::format("certificate '{:.80}' does not exist", call.name),
                         "see `clouduler https status`");
  }
  if (const auto users = users_of(*view, file); !users.empty()) {
    co_return core::fail(Errc::conflict,
                         fmt::format("service {} mounts the secret {}", users.front(), file.name));
  }
  const container::RemoveFile removal{file, call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(removal, "certificate " + call.name));
  co_return api::Removed{call.name};
}

}  // namespace drivers
