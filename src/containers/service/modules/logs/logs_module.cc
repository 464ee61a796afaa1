#include "containers/service/modules/logs/logs_module.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/drivers/http/json_answer.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "containers/service/api/names.h"
#include "containers/service/api/responses.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

using ports::Task;

namespace {

// Each client holds a batch from every node.
constexpr std::size_t kMaxLogClients = 32;
// Lines that arrive from different nodes within one pause are sorted by time.
constexpr core::Time kLogIdlePause = std::chrono::milliseconds(100);
// Keeps proxies and clients from closing a quiet response.
constexpr core::Time kLogKeepAlive = std::chrono::seconds(10);
constexpr core::Time kPreviousLogTimeout = std::chrono::seconds(10);

tl::unexpected<core::Error> no_such_selection(const LogSelector& selector) {
  std::string name = fmt::format("stack '{}'", selector.stack);
  if (selector.slot != 0) {
    name = fmt::format("instance '{}.{}.{}'", selector.stack, selector.service, selector.slot);
  } else if (!selector.service.empty()) {
    name = fmt::format("service '{}.{}'", selector.stack, selector.service);
  }
  return core::fail(core::Errc::not_found, name + " does not exist");
}

std::string ndjson_of(std::vector<ClusterLog::Line> lines) {
  std::string text;
  ApiJson json;
  for (ClusterLog::Line& line : lines) {
    json["time"] = container::log_time_text(line.record.time_ns);
    json["instance"] = std::move(line.record.instance);
    json["node"] = std::move(line.node);
    json["stream"] = name_of(line.record.channel);
    json["text"] = std::move(line.record.text);
    if (line.record.is_partial) json["partial"] = true;
    text += json.dump(-1, ' ', false, ApiJson::error_handler_t::replace);
    text += '\n';
    if (line.record.is_partial) json.erase("partial");
  }
  return text;
}

}  // namespace

LogsModule::LogsModule(ModuleContext context, std::unique_ptr<ports::ContainerLogs> reader,
                       ExitLogs& exit_logs)
    : context_(std::move(context)),
      reader_(std::move(reader)),
      exit_logs_(exit_logs),
      sessions_({.context = context_, .reader = *reader_, .exit_logs = exit_logs}) {
  exit_logs_.use_reader(*reader_);
  context_.requests.handle(NodeRequest::logs, [this](core::NodeId from, std::string body) {
    return on_request(from, std::move(body));
  });
}

Task<bool> LogsModule::handle(ports::HttpExchange& exchange, ApiPath path) {
  const core::HttpMethod method = exchange.request().method;
  if (method != core::HttpMethod::get && method != core::HttpMethod::head) co_return false;
  const auto request = parse_log_request(path, http::split_target(exchange.request().target).query,
                                         context_.timers.wall_now());
  if (!request) co_return false;
  if (!*request) {
    exchange.respond(refused(request->error()));
  } else if ((*request)->is_previous) {
    auto reading = previous((*request)->query);
    auto text = co_await ports::run_on(context_.logic, std::move(reading));
    exchange.respond(text ? text_answer(200, "text/plain; charset=utf-8", std::move(*text))
                          : refused(text.error()));
  } else {
    co_await stream(exchange, **request);
  }
  co_return true;
}

Task<void> LogsModule::stream(ports::HttpExchange& exchange, LogRequest request) {
  auto opening = open(std::move(request));
  const auto log = co_await ports::run_on(context_.logic, std::move(opening));
  if (!log) co_return exchange.respond(refused(log.error()));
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

/// Requests the log from every node, because the instance may have moved since.
Task<core::Result<std::string>> LogsModule::previous(LogQuery query) {
  const container::StatePtr view = context_.service.view();
  const LogSelector& selector = query.selector;
  if (!selection_exists(*view, selector)) co_return no_such_selection(selector);
  const PreviousLogRequest request{.instance = {selector.stack, selector.service, selector.slot},
                                   .lines = query.tail.value_or(0)};
  auto polling = poll_nodes(context_, member_ids(*view), NodeRequest::logs,
                            core::encoded(LogMessage(request)), kPreviousLogTimeout);
  const NodeResponses responses = co_await std::move(polling);
  std::optional<PreviousLog> newest;
  std::string problems;
  for (const auto& [node, response] : responses) {
    auto log = response.and_then([](const auto& body) { return core::decoded<PreviousLog>(body); });
    if (log && (!newest || log->epoch > newest->epoch)) newest = std::move(*log);
    if (log || log.error().code == core::Errc::not_found) continue;
    problems += fmt::format("; node {}: {}", node_name(*view, node), log.error().context);
  }
  if (newest) co_return std::move(newest->text);
  co_return core::fail(core::Errc::not_found,
                       fmt::format("no log of a previous container is available for {}{}",
                                   text_of(request.instance), problems));
}

Task<core::Result<PreviousLog>> LogsModule::local_previous(PreviousLogRequest request) {
  std::optional<container::Found> ended;
  for (const container::Found& found : context_.containers()) {
    const bool has_ended = found.state == container::Found::State::ended;
    if (found.run.instance != request.instance || !has_ended) continue;
    if (!ended || found.run.epoch > ended->run.epoch) ended = found;
  }
  if (ended) {
    const auto log = co_await exit_logs_.read(ended->run, ended->id);
    if (log) co_return PreviousLog{.epoch = log->run.epoch, .text = log->text(request.lines)};
    if (log.error().code != core::Errc::not_found) co_return tl::unexpected(log.error());
  }
  const SavedLog* last = nullptr;
  for (const SavedLog& log : exit_logs_.saved()) {
    if (log.run.instance == request.instance) last = &log;
  }
  if (last == nullptr) co_return core::fail(core::Errc::not_found, "no container has ended here");
  co_return PreviousLog{.epoch = last->run.epoch, .text = last->text(request.lines)};
}

Task<core::Result<std::string>> LogsModule::on_request(core::NodeId from, std::string body) {
  CO_TRY(LogMessage message, core::decoded<LogMessage>(body));
  if (auto* pull = std::get_if<PullLogs>(&message)) {
    CO_TRY(const LogBatch batch, co_await sessions_.pull(from, std::move(*pull)));
    co_return core::encoded(batch);
  }
  if (auto* request = std::get_if<PreviousLogRequest>(&message)) {
    CO_TRY(const PreviousLog log, co_await local_previous(std::move(*request)));
    co_return core::encoded(log);
  }
  sessions_.close(from, std::get<CloseLogs>(message).session);
  co_return std::string();
}

}  // namespace drivers
