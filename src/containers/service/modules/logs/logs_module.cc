#include "containers/service/modules/logs/logs_module.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/drivers/http/json_answer.h"
#include "base/ports/concurrency.h"
#include "containers/model/api/monitoring.h"
#include "containers/service/api/names.h"

namespace drivers {

using ports::Task;

namespace {

// Each client holds a batch from every node.
constexpr std::size_t kMaxLogClients = 32;
// Lines that arrive from different nodes within one pause are sorted by time.
constexpr core::Time kLogIdlePause = std::chrono::milliseconds(100);
// Keeps proxies and clients from closing a quiet response.
constexpr core::Time kLogKeepAlive = std::chrono::seconds(10);

std::unexpected<core::Error> no_such_selection(const LogSelector& selector) {
  if (selector.service.empty()) return no_such("stack", selector.stack);
  const std::string service = selector.stack + "." + selector.service;
  if (selector.slot == 0) return no_such("service", service);
  return no_such("instance", fmt::format("{}.{}", service, selector.slot));
}

std::string ndjson_of(std::vector<ClusterLog::Line> lines) {
  std::string text;
  for (ClusterLog::Line& line : lines) {
    const api::LogRecord record{.time = container::log_time_text(line.record.time_ns),
                                .instance = std::move(line.record.instance),
                                .node = std::move(line.node),
                                .stream = name_of(line.record.channel),
                                .text = std::move(line.record.text),
                                .partial = line.record.is_partial};
    text += core::json_of(record).dump(-1, ' ', false, ApiJson::error_handler_t::replace);
    text += '\n';
  }
  return text;
}

}  // namespace

LogsModule::LogsModule(ModuleContext context, ExitLogs& exit_logs)
    : context_(std::move(context)),
      texts_(context_, exit_logs),
      sessions_({.context = context_, .exit_logs = exit_logs}) {
  context_.requests.handle(&sessions_, &LogSessions::pull);
  context_.requests.handle<CloseLogs>([this](core::NodeId from, CloseLogs request) {
    sessions_.close(from, request.session);
    return core::Result<void>();
  });
}

Task<void> LogsModule::serve(ApiCall& call, LogScope scope) {
  const auto request = parse_log_request(scope, call.name, call.query, call.timers.wall_now());
  if (!request) co_return call.exchange.respond(error_answer(request.error()));
  if (request->kind == LogRequest::Kind::records)
    co_return co_await stream(call.exchange, *request);
  auto reading = read_text(*request);
  auto text = co_await ports::run_on(context_.logic, std::move(reading));
  if (!text) co_return call.exchange.respond(error_answer(text.error()));
  call.exchange.respond(text_answer(200, "text/plain; charset=utf-8", std::move(*text)));
}

Task<void> LogsModule::stream(ports::HttpExchange& exchange, LogRequest request) {
  auto opening = open(std::move(request));
  const auto log = co_await ports::run_on(context_.logic, std::move(opening));
  if (!log) co_return exchange.respond(error_answer(log.error()));
  core::HttpResponse head = text_answer(200, "application/x-ndjson", "");
  head.body.clear();
  exchange.begin(std::move(head));
  if (exchange.request().method == core::HttpMethod::get) {
    const bool is_complete = co_await send_lines(exchange, *log);
    if (!is_complete) exchange.abort();
  }
  auto closing = close(*log);
  co_await ports::run_on(context_.logic, std::move(closing));
}

/// Returns false if the client is gone or the server is stopping.
Task<bool> LogsModule::send_lines(ports::HttpExchange& exchange, std::shared_ptr<ClusterLog> log) {
  core::Time keep_alive_at = context_.timers.now();  // The first write sends the response's head.
  for (;;) {
    auto taking = log->take();
    ClusterLog::Part part = co_await ports::run_on(context_.logic, std::move(taking));
    const bool is_idle = part.lines.empty();
    if (!is_idle || context_.timers.now() >= keep_alive_at) {
      std::vector<core::Bytes> body;
      body.emplace_back(is_idle ? std::string("\n") : ndjson_of(std::move(part.lines)));
      const bool is_written = co_await exchange.write(std::move(body));
      if (!is_written) co_return false;
      keep_alive_at = context_.timers.now() + kLogKeepAlive;
    }
    if (part.is_last) co_return true;
    // Only a server that is stopping wakes this exchange.
    const core::Time pause = is_idle ? kLogIdlePause : core::Time(0);
    const ports::HttpWake wake = co_await exchange.wait(pause);
    if (wake != ports::HttpWake::timeout) co_return false;
  }
}

Task<core::Result<std::shared_ptr<ClusterLog>>> LogsModule::open(LogRequest request) {
  if (!selection_exists(*context_.service.view(), request.query.selector)) {
    co_return no_such_selection(request.query.selector);
  }
  if (clients_ >= kMaxLogClients) {
    co_return core::fail(
        core::Errc::limit,
        fmt::format("this node already streams logs to {} clients; close one or use another node",
                    kMaxLogClients));
  }
  clients_ += 1;
  co_return std::make_shared<ClusterLog>(context_, std::move(request.query),
                                         request.ends_when_done);
}

Task<void> LogsModule::close(std::shared_ptr<ClusterLog> log) {
  clients_ -= 1;
  log->close();
  co_return;
}

Task<core::Result<std::string>> LogsModule::read_text(LogRequest request) {
  const LogSelector& selector = request.query.selector;
  if (!selection_exists(*context_.service.view(), selector)) co_return no_such_selection(selector);
  const container::InstanceKey instance{selector.stack, selector.service, selector.slot};
  const std::uint32_t lines = request.query.tail.value_or(0);
  if (request.kind == LogRequest::Kind::previous)
    co_return co_await texts_.previous(instance, lines);
  co_return co_await texts_.current(instance, lines, request.kind == LogRequest::Kind::exited);
}

}  // namespace drivers
