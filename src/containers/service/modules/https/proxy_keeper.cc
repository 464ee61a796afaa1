#include "containers/service/modules/https/proxy_keeper.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/https/https_problems.h"
#include "containers/service/api/discovery/proxy_document.h"
#include "containers/service/api/names.h"

namespace drivers {

using ports::Task;

namespace {

constexpr core::Time kSilentNodePoll = std::chrono::milliseconds(250);
constexpr core::Time kProxyPassPause =
    std::chrono::milliseconds(50);  // Bounds the work of a burst.
constexpr core::Time kProxyRepairInterval = std::chrono::seconds(5);
constexpr std::size_t kMaxUnreadableSecretProblems = 10;

}  // namespace

ProxyKeeper::ProxyKeeper(const ModuleContext& context, ports::asio::any_io_executor worker,
                         NetworkKeeper& network, const ports::CertificateCodec& codec,
                         ports::ProxyHost& host)
    : context_(context),
      worker_(std::move(worker)),
      network_(network),
      codec_(codec),
      host_(host),
      default_certificate_(codec.make_default_certificate(context.timers.wall_now())) {}

Task<ProxyKeeper::Snapshot> ProxyKeeper::read_store(Snapshot before) const {
  co_return Snapshot{before.view,
                     read_certificate_store(*before.view, before.store, context_.secrets, codec_)};
}

Task<ProxyKeeper::Snapshot> ProxyKeeper::read() {
  Snapshot now{context_.service.view(), store_};
  now = co_await ports::run_on(worker_, read_store(now));
  store_ = now.store;
  co_return now;
}

Task<void> ProxyKeeper::run() {
  core::Index configured{};
  std::set<core::NodeId> silent;
  core::Time repair_at{};
  for (;;) {
    const core::Time began = context_.timers.now();
    const container::StatePtr view = context_.service.view();
    const bool is_due =
        view->applied != configured || network_.silent_nodes() != silent || began >= repair_at;
    // The view of a starting node can be arbitrarily old, and the proxy still has newer routes.
    if (is_due && network_.is_view_current()) {
      configured = view->applied;
      silent = network_.silent_nodes();
      repair_at = began + kProxyRepairInterval;
      co_await configure(silent);
    }
    const core::Time pause =
        view->https.settings.is_enabled ? kSilentNodePoll : kProxyRepairInterval;
    co_await ports::first_of(context_.service.changed(view->applied),
                             context_.timers.sleep_until(began + pause));
    co_await context_.timers.sleep_until(began + kProxyPassPause);
  }
}

Task<ProxyKeeper::Pass> ProxyKeeper::plan_pass(Snapshot now, std::set<core::NodeId> silent,
                                               core::WallMs now_ms) const {
  const CertificateStore& store = *now.store;
  Pass pass{"", https_problems(*now.view, store.certificates, now_ms)};
  if (!now.view->https.settings.is_enabled) co_return pass;
  pass.document =
      proxy_document(*now.view, store.certificates, default_certificate_, std::move(silent));
  for (const auto& [secret, why] : store.errors | std::views::take(kMaxUnreadableSecretProblems)) {
    add(pass.problems, container::problem::kHttpsSecret, secret,
        fmt::format("HTTPS cannot use the secret {}: {}", secret, why));
  }
  co_return pass;
}

Task<void> ProxyKeeper::configure(std::set<core::NodeId> silent) {
  const container::StatePtr view = context_.service.view();
  const core::WallMs now_ms = context_.timers.wall_now();
  if (view->https.version == core::Index{}) {
    problems_ = https_problems(*view, {}, now_ms);
    co_return;
  }
  const Snapshot now = co_await read();
  Pass pass = co_await ports::run_on(worker_, plan_pass(now, std::move(silent), now_ms));
  const core::NodeId self = context_.service.status().self;
  auto changing = now.view->https.settings.is_enabled && now.view->nodes.contains(self)
                      ? host_.configure(std::move(pass.document), now.store->thumbprint)
                      : host_.clear();
  if (const auto changed = co_await std::move(changing); !changed) {
    const std::string node = node_name(*now.view, self);
    add(pass.problems, container::problem::kHttpsProxy, node,
        fmt::format("node {} cannot configure its proxy: {}", node, changed.error().context));
  }
  network_.note_proxy_configured(now.view->applied);  // A broken proxy must not block deploys.
  problems_ = std::move(pass.problems);
}

}  // namespace drivers
