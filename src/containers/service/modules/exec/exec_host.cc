#include "containers/service/modules/exec/exec_host.h"

#include <fmt/format.h>

#include "base/drivers/on_exit.h"

namespace drivers {
namespace {

/// Well below the two seconds after a command's exit in which its output must be read.
constexpr core::Time kExecTick = std::chrono::milliseconds(200);

std::string own_node_name(const ContainerService& service) {
  const container::StatePtr view = service.view();
  const core::NodeId self = service.status().self;
  return view->nodes.contains(self) ? view->nodes.at(self).name : std::to_string(core::raw(self));
}

}  // namespace

core::Result<void> check_exec_allowed(const ContainerService& service) {
  const ContainerStatus status = service.status();
  if (!status.is_fenced) return {};
  return core::fail(core::Errc::unavailable,
                    fmt::format("node {} is fenced and starts no command: {}",
                                own_node_name(service), status.fenced_because));
}

ExecHost::ExecHost(Context context, ports::ExecRunner& runner)
    : context_(std::move(context)), runner_(runner), opened_(context_.logic) {}

void ExecHost::serve(NodeRequests& requests) {
  requests.handle(this, &ExecHost::open);
  requests.handle(this, &ExecHost::attach);
  requests.handle(this, &ExecHost::read);
  requests.handle(this, &ExecHost::send);
  requests.handle(this, &ExecHost::close);
}

core::Result<std::string> ExecHost::container_of(const container::Run& run) const {
  for (const container::Found& found : context_.containers()) {
    if (found.run == run && found.may_run()) return found.id;
  }
  return core::fail(
      core::Errc::conflict,
      fmt::format("{} has no running container on node {}; see `clouduler instance ls`",
                  text_of(run.instance), own_node_name(context_.service)));
}

ports::Task<core::Result<std::uint64_t>> ExecHost::open(core::NodeId from, ExecOpen request) {
  CO_TRY_VOID(check_exec_allowed(context_.service));
  CO_TRY(std::string id, container_of(request.run));
  if (session_count() >= kMaxSessions) {
    co_return core::fail(
        core::Errc::limit,
        fmt::format("node {} already has {} exec sessions, which is the limit; end one and retry",
                    own_node_name(context_.service), kMaxSessions));
  }
  starting_ += 1;
  const OnExit started(alive_, [this] { starting_ -= 1; });
  CO_TRY(auto process, co_await runner_.start(std::move(id), request.options));
  co_return add_session(from, std::move(process), request.options);
}

ports::Task<core::Result<std::uint64_t>> ExecHost::attach(core::NodeId from, ExecAttach request) {
  CO_TRY_VOID(check_exec_allowed(context_.service));
  std::string id;
  for (const container::Found& found : context_.containers()) {
    if (found.run == request.run && found.state == container::Found::State::created) id = found.id;
  }
  if (id.empty() || !attaching_.insert(request.run).second) {
    co_return core::fail(
        core::Errc::conflict,
        fmt::format("{} has no container on node {} that awaits a client",
                    text_of(request.run.instance), own_node_name(context_.service)));
  }
  const OnExit ended(alive_, [this, id, run = request.run] {
    attaching_.erase(run);
    context_.set_attached(id, false);
  });
  const std::function<void()> allow_start = [this, id] { context_.set_attached(id, true); };
  CO_TRY(auto process, co_await runner_.attach(id, request.options, allow_start));
  co_return add_session(from, std::move(process), request.options);
}

std::uint64_t ExecHost::add_session(core::NodeId from, std::unique_ptr<ports::ExecProcess> process,
                                    const container::ExecOptions& options) {
  const auto session =
      std::make_shared<ExecSession>(context_.logic, context_.timers, std::move(process), options);
  // Random, so that a request from before a restart of this node matches no session.
  const std::uint64_t number = context_.random.next();
  sessions_.emplace(Key(from, number), session);
  session->start();
  opened_.notify_all();
  return number;
}

core::Result<std::shared_ptr<ExecSession>> ExecHost::find(core::NodeId from,
                                                          std::uint64_t id) const {
  const auto found = sessions_.find(Key(from, id));
  if (found != sessions_.end()) return found->second;
  return core::fail(core::Errc::unknown, "the exec session has expired, or its node restarted");
}

ports::Task<core::Result<ExecFrames>> ExecHost::read(core::NodeId from, ExecRead request) {
  CO_TRY(const auto session, find(from, request.session));
  co_return co_await session->read();
}

ports::Task<core::Result<bool>> ExecHost::send(core::NodeId from, ExecSend request) {
  CO_TRY(const auto session, find(from, request.session));
  co_return co_await session->send(std::move(request.frame));
}

core::Result<void> ExecHost::close(core::NodeId from, ExecClose request) {
  const auto closed = sessions_.extract(Key(from, request.session));
  if (closed) closed.mapped()->close();
  return {};
}

void ExecHost::tick() {
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    ExecSession& session = *it->second;
    session.tick();
    if (!session.is_abandoned()) {
      ++it;
      continue;
    }
    session.close();
    it = sessions_.erase(it);
  }
}

ports::Task<void> ExecHost::run() {
  const OnExit close_all(alive_, [this] {
    for (const auto& entry : sessions_) entry.second->close();
    sessions_.clear();
  });
  for (;;) {
    while (sessions_.empty()) co_await opened_.wait();
    co_await context_.timers.sleep_until(context_.timers.now() + kExecTick);
    tick();
  }
}

}  // namespace drivers
