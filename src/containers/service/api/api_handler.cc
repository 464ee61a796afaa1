#include "containers/service/api/api_handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/drivers/http/json_answer.h"
#include "base/drivers/metrics_text.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/deploy_request.h"
#include "containers/service/api/file_request.h"
#include "containers/service/api/json/metrics.h"
#include "containers/service/api/json/rehearsal_json.h"
#include "containers/service/api/releases/rebalancing.h"
#include "containers/service/api/releases/release_json.h"
#include "containers/service/api/releases/release_requests.h"
#include "containers/service/api/responses.h"
#include "containers/service/api/routes/change_routes.h"

namespace drivers {
namespace {

namespace asio = boost::asio;

constexpr std::uint64_t kUsualEvents = 100;
constexpr std::uint64_t kMostEvents = 10'000;
constexpr std::uint64_t kUsualLines = 100;
constexpr std::uint64_t kMostLines = 100'000;

core::HttpResponse found(const std::optional<ApiJson>& json, const char* kind,
                         const std::string& name) {
  if (json) return json_answer(200, *json);
  return error_answer(404, "not_found", fmt::format("{} '{}' does not exist", kind, name));
}

core::HttpResponse nothing_here(const ApiPath& path) {
  std::string text;
  for (const std::string& part : path) text += "/" + part;
  return error_answer(404, "not_found", fmt::format("unknown API path {}", text));
}

tl::unexpected<core::Error> nothing_to_change() {
  return core::fail(core::Errc::not_found, "the API does not support this method on this path");
}

/// None: the path is not that of a config or secret.
std::optional<container::FileKey> file_at(const ApiPath& path) {
  const bool is_file =
      path.size() == 3 && path[0] == "v1" && (path[1] == "configs" || path[1] == "secrets");
  if (!is_file) return std::nullopt;
  return container::FileKey{.is_secret = path[1] == "secrets", .name = path[2]};
}

/// Whether only the difference is asked for.
core::Result<bool> take_dry_run(ApiJson& asked) {
  TRY(const bool is_dry, flag_in(asked, "dry_run", false));
  asked.erase("dry_run");
  return is_dry;
}

/// Whether the path is /v1/KIND/NAME/ACTION.
bool is_action(const ApiPath& path, const char* kind, const char* action) {
  return path.size() == 4 && path[0] == "v1" && path[1] == kind && path[3] == action;
}

bool is_rebalance(const ApiPath& path) {
  return path == ApiPath{"v1", "rebalance"};
}

}  // namespace

ContainerApi::ContainerApi(ContainerService& service, ports::Timers& timers,
                           asio::any_io_executor logic, ContainerApiOptions options)
    : service_(service),
      timers_(timers),
      logic_(std::move(logic)),
      options_(std::move(options)),
      secrets_(options_.secrets),
      changes_(service, timers, options_.new_token),
      stacks_(service, timers, secrets_),
      backup_(service, timers, secrets_, options_.seal_keys),
      network_(service, timers) {}

ports::Task<void> ContainerApi::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const http::Target target = http::split_target(request.target);
  auto path = parse_api_path(request.target);
  if (!path) {
    co_return exchange.respond(
        error_answer(400, "invalid", "the request path has invalid percent-encoding"));
  }
  if (path->size() == 1 && path->front() == "health") {
    // Without the logic thread: the process is up, whatever it is busy with.
    co_return exchange.respond(json_answer(200, ApiJson{{"status", "up"}}));
  }
  for (Module* module : options_.modules) {
    const bool is_handled = co_await module->handle(exchange, *path);
    if (is_handled) co_return;
  }
  auto answering =
      answer(request.method, std::move(*path), std::string(target.query), request.body);
  auto response = co_await std::move(answering);
  exchange.respond(std::move(response));
}

/// On the connection's thread.
ports::Task<core::HttpResponse> ContainerApi::answer(core::HttpMethod method, Path path,
                                                     std::string query, std::string body) {
  using core::HttpMethod;
  if (method == HttpMethod::get || method == HttpMethod::head) {
    if (is_action(path, "nodes", "rehearsal")) co_return co_await rehearse(std::move(path[2]));
    if (is_action(path, "stacks", "history")) co_return co_await history(std::move(path[2]));
    if (is_rebalance(path)) co_return co_await rebalance(method, ApiJson());
    auto reading = read(std::move(path), std::move(query));
    co_return co_await ports::run_on(logic_, std::move(reading));
  }
  if (auto refusal = refuse_unknown_change(method, path)) co_return std::move(*refusal);
  auto parsed = body_object(body);
  if (!parsed) co_return refused(parsed.error());
  ApiJson asked = std::move(*parsed);
  const auto dry_run = take_dry_run(asked);
  if (!dry_run) co_return refused(dry_run.error());
  const bool is_dry = *dry_run;
  const bool is_release =
      is_action(path, "services", "scale") || (!is_dry && (is_action(path, "services", "restart") ||
                                                           is_action(path, "stacks", "rollback")));
  if (is_release && method == HttpMethod::post) {
    co_return co_await release(std::move(path), std::move(asked), is_dry);
  }
  const bool is_stack = path.size() >= 2 && path[0] == "v1" && path[1] == "stacks";
  if (is_stack && method != HttpMethod::remove && path.size() <= 3) {
    std::string name = path.size() == 3 ? path[2] : "";
    auto deploying = deploy(std::move(name), std::move(asked), is_dry);
    const auto& parser = options_.compose_parser;
    if (!parser) co_return co_await std::move(deploying);
    co_return co_await ports::run_on(parser, std::move(deploying));
  }
  if (const auto file = file_at(path); file && method != HttpMethod::remove) {
    co_return co_await put_file(*file, std::move(asked), method == HttpMethod::post, is_dry);
  }
  if (is_dry) {
    co_return error_answer(400, "invalid",
                           "'dry_run' is supported only for deploys, scaling, configs and secrets");
  }
  if (is_rebalance(path) && method == HttpMethod::post) {
    co_return co_await rebalance(method, std::move(asked));
  }
  co_return co_await on_logic_thread(change(method, std::move(path), std::move(asked)));
}

ports::Task<core::HttpResponse> ContainerApi::on_logic_thread(ContainerChanges::Answer work) {
  auto done = co_await ports::run_on(logic_, std::move(work));
  co_return answered(std::move(done));
}

/// Restart, scale and rollback. On the connection's thread.
ports::Task<core::HttpResponse> ContainerApi::release(Path path, ApiJson asked, bool is_dry) {
  if (path[3] == "rollback") {
    auto request = read_rollback_request(path[2], asked);
    if (!request) co_return refused(request.error());
    co_return co_await on_logic_thread(stacks_.roll_back(std::move(*request)));
  }
  auto id = read_service_id(path[2]);
  if (!id) co_return refused(id.error());
  if (path[3] == "restart") {
    if (!asked.empty()) co_return error_answer(400, "invalid", "the body of a restart must be {}");
    co_return co_await on_logic_thread(stacks_.restart(std::move(*id)));
  }
  const auto replicas = read_scale_request(asked);
  if (!replicas) co_return refused(replicas.error());
  co_return co_await on_logic_thread(stacks_.scale(std::move(*id), *replicas, is_dry));
}

/// On the connection's thread, because the plan for a large cluster takes time.
ports::Task<core::HttpResponse> ContainerApi::rebalance(core::HttpMethod method, ApiJson asked) {
  auto looking = look();
  const ApiMoment now = co_await ports::run_on(logic_, std::move(looking));
  if (method != core::HttpMethod::post) co_return json_answer(200, rebalance_json(*now.view));
  auto move = next_rebalance_move(*now.view, asked);
  if (!move) co_return refused(move.error());
  co_return co_await on_logic_thread(start_rebalance_move(service_, timers_, std::move(*move)));
}

/// On the connection's thread, because it decrypts and compares all kept versions.
ports::Task<core::HttpResponse> ContainerApi::history(std::string stack) {
  auto looking = look();
  const ApiMoment now = co_await ports::run_on(logic_, std::move(looking));
  co_return found(history_json(*now.view, stack, secrets_), "stack", stack);
}

ApiMoment ContainerApi::moment() const {
  return ApiMoment{.view = service_.view(),
                   .status = service_.status(),
                   .now = timers_.now(),
                   .wall_ms = timers_.wall_now()};
}

ports::Task<ApiMoment> ContainerApi::look() const {
  co_return moment();
}

/// Waits a few seconds for a node's first registration. Before that, the view lacks the network
/// settings of a new cluster, and the facts by which a deploy chooses the stack's network.
ports::Task<ApiMoment> ContainerApi::look_when_registered() const {
  constexpr int kMaxChecks = 100;
  constexpr core::Time kPause = std::chrono::milliseconds(50);
  for (int check = 0; check < kMaxChecks; ++check) {
    const container::StatePtr view = service_.view();
    const auto self = view->nodes.find(service_.status().self);
    if (self != view->nodes.end() && self->second.epoch != core::Epoch{}) break;
    co_await timers_.sleep_until(timers_.now() + kPause);
  }
  co_return moment();
}

/// On the logic thread, as are the rest.
ports::Task<core::HttpResponse> ContainerApi::read(Path path, std::string query) {
  const ApiMoment now = moment();
  if (path.size() == 1 && path[0] == "ready") {
    const ApiJson ready = ready_json(now);
    co_return json_answer(ready["ready"].get<bool>() ? 200 : 503, ready);
  }
  if (path.size() == 1 && path[0] == "metrics") {
    std::vector<Sample> samples = container_samples(now);
    if (options_.process_samples) {
      for (Sample& one : options_.process_samples()) samples.push_back(std::move(one));
    }
    for (const Module* module : options_.modules) {
      for (Sample& one : module->samples()) samples.push_back(std::move(one));
    }
    co_return text_answer(200, "text/plain; version=0.0.4; charset=utf-8", metrics_text(samples));
  }
  if (path.size() < 2 || path.size() > 4 || path[0] != "v1") co_return nothing_here(path);
  if (path[1] == "discovery" && now.status.is_fenced) {
    // After an error, Traefik and Prometheus keep what they have.
    co_return error_answer(503, "unavailable",
                           "this node may have outdated addresses: " + now.status.fenced_because);
  }
  if (auto json = read_network_route(*now.view, path, query)) co_return answered(std::move(*json));
  const std::string& kind = path[1];
  if (path.size() == 2) {
    if (kind == "nodes") co_return json_answer(200, nodes_json(now));
    if (kind == "stacks") co_return json_answer(200, stacks_json(now));
    if (kind == "instances") {
      const auto asked = http::Query::parse(query);
      co_return json_answer(200, instances_json(now, asked ? asked->first("stack") : ""));
    }
    if (kind == "settings") co_return json_answer(200, settings_json(*now.view));
    if (kind == "cluster") co_return json_answer(200, cluster_json(*now.view));
    if (kind == "failovers") co_return json_answer(200, failovers_json(now));
    if (kind == "tokens") co_return json_answer(200, tokens_json(now));
    if (kind == "backup") co_return json_answer(200, backup_json(*now.view));
    if (kind == "configs") co_return json_answer(200, kept_files_json(now, false));
    if (kind == "secrets") co_return json_answer(200, kept_files_json(now, true));
    if (kind == "events") {
      const auto after = number_in(query, "after", ~std::uint64_t{0});
      const auto limit = number_in(query, "limit", kMostEvents);
      if (!after) co_return refused(after.error());
      if (!limit) co_return refused(limit.error());
      std::optional<core::Index> from;
      if (*after) from = core::Index{**after};
      co_return json_answer(200, events_json(now, from, limit->value_or(kUsualEvents)));
    }
  }
  if (const auto file = file_at(path)) {
    co_return found(kept_file_json(now, *file), file->is_secret ? "secret" : "config", file->name);
  }
  if (path.size() == 3) {
    const std::string& name = path[2];
    if (kind == "nodes") co_return found(node_json(now, name), "node", name);
    if (kind == "stacks") co_return found(stack_json(now, name), "stack", name);
    if (kind == "settings" && name == "failover") {
      co_return json_answer(200, failover_settings_json(*now.view));
    }
    if (kind == "settings" && name == "volumes") {
      co_return json_answer(200, volume_settings_json(*now.view));
    }
    if (kind == "instances") {
      const auto key = container::parse_instance_key(name);
      co_return found(key ? instance_json(now, *key) : std::nullopt, "instance", name);
    }
  }
  if (path.size() == 4 && kind == "instances" && path[3] == "logs") {
    co_return co_await logs(path[2], std::move(query));
  }
  co_return nothing_here(path);
}

/// On the connection's thread: it may take many looks of the scheduler.
ports::Task<core::HttpResponse> ContainerApi::rehearse(std::string node) {
  auto looking = look();
  const ApiMoment now = co_await ports::run_on(logic_, std::move(looking));
  co_return found(rehearsal_json(now, node), "node", node);
}

/// Runs on `compose_parser`, so that a large compose file does not delay other requests.
ports::Task<core::HttpResponse> ContainerApi::deploy(std::string name, ApiJson asked, bool is_dry) {
  auto looking = look_when_registered();
  const ApiMoment now = co_await ports::run_on(logic_, std::move(looking));
  auto request = read_deploy_request(*now.view, name, asked, secrets_);
  if (!request) co_return refused(request.error());
  const auto pull_wait = pull_wait_in(asked);
  if (!pull_wait) co_return refused(pull_wait.error());
  if (!is_dry) {
    co_return co_await on_logic_thread(
        stacks_.deploy(std::move(request->command), std::move(request->warnings), *pull_wait));
  }
  auto options = read_dry_run_options(asked);
  if (!options) co_return refused(options.error());
  co_return co_await on_logic_thread(stacks_.dry_run(
      std::move(request->command), std::move(request->warnings), std::move(*options)));
}

/// On the connection's thread, as is what seals a secret.
ports::Task<core::HttpResponse> ContainerApi::put_file(container::FileKey file, ApiJson asked,
                                                       bool is_new, bool is_dry) {
  auto command = read_file_request(std::move(file), asked, secrets_);
  if (!command) co_return refused(command.error());
  if (is_dry) co_return co_await on_logic_thread(changes_.compare(std::move(*command)));
  co_return co_await on_logic_thread(changes_.put_file(std::move(*command), is_new));
}

ports::Task<core::HttpResponse> ContainerApi::logs(std::string id, std::string query) {
  const auto key = container::parse_instance_key(id);
  if (!key || !service_.view()->instances.contains(*key)) {
    co_return error_answer(404, "not_found", fmt::format("instance '{}' does not exist", id));
  }
  const auto lines = number_in(query, "lines", kMostLines);
  if (!lines) co_return refused(lines.error());
  const auto exited = number_in(query, "exited", 1);
  if (!exited) co_return refused(exited.error());
  const auto count = static_cast<std::uint32_t>(lines->value_or(kUsualLines));
  auto text = co_await service_.logs(*key, count, exited->value_or(0) == 1);
  if (!text) co_return refused(text.error());
  co_return text_answer(200, "text/plain; charset=utf-8", std::move(*text));
}

ContainerChanges::Answer ContainerApi::change(core::HttpMethod method, Path path, ApiJson asked) {
  using core::HttpMethod;
  const std::string kind = path.size() >= 3 && path[0] == "v1" ? path[1] : "";
  const bool removes = method == HttpMethod::remove;
  if (const auto file = file_at(path)) co_return co_await changes_.remove_file(*file);
  const bool is_backup = path.size() > 1 && (path[1] == "backup" || path[1] == "recovery-key");
  if (is_backup) co_return co_await change_backup(method, std::move(path), std::move(asked));
  if (path.size() == 3) {
    const std::string& name = path[2];
    if (kind == "stacks" && removes) co_return co_await changes_.remove_stack(name);
    if (kind == "nodes" && removes) co_return co_await changes_.remove_node(name);
    if (kind == "nodes") co_return co_await changes_.change_node(name, std::move(asked));
    if (kind == "tokens" && removes) co_return co_await changes_.revoke_token(name);
    if (kind == "settings" && name == "failover" && !removes) {
      co_return co_await changes_.set_failover(std::move(asked));
    }
    if (kind == "settings" && name == "volumes" && !removes) {
      co_return co_await changes_.set_volumes(std::move(asked));
    }
    if (kind == "settings" && name == "network" && !removes) {
      co_return co_await network_.set_settings(std::move(asked));
    }
    if (kind == "networks" && removes) co_return co_await network_.remove(name);
    if (kind == "networks") co_return co_await network_.create(name, std::move(asked));
  }
  if (path.size() == 4 && method == HttpMethod::post) {
    if (kind == "instances" && path[3] == "move") {
      co_return co_await changes_.move_instance(path[2], std::move(asked));
    }
    if (kind == "nodes" && path[3] == "confirm-down") {
      co_return co_await changes_.confirm_down(path[2], std::move(asked));
    }
  }
  if (path == Path{"v1", "cluster", "finalize-upgrade"} && method == HttpMethod::post) {
    co_return co_await changes_.finalize_upgrade();
  }
  if (path == Path{"v1", "cluster", "rotate-keys"} && method == HttpMethod::post) {
    CO_TRY_VOID(co_await options_.rotate_keys());
    co_return cluster_json(*service_.view());
  }
  if (path == Path{"v1", "tokens"} && method == HttpMethod::post) {
    co_return co_await changes_.make_token(std::move(asked));
  }
  co_return nothing_to_change();
}

ContainerChanges::Answer ContainerApi::change_backup(core::HttpMethod method, Path path,
                                                     ApiJson asked) {
  using core::HttpMethod;
  const bool sets = method == HttpMethod::put;
  if (path == Path{"v1", "recovery-key"} && sets) {
    co_return co_await backup_.set_recovery_key(std::move(asked));
  }
  if (path == Path{"v1", "backup"} && sets) co_return co_await backup_.set(std::move(asked));
  if (path == Path{"v1", "backup"} && method == HttpMethod::remove) {
    co_return co_await backup_.turn_off();
  }
  if (path == Path{"v1", "backup", "now"} && method == HttpMethod::post) {
    co_return co_await backup_.look_now();
  }
  co_return nothing_to_change();
}

}  // namespace drivers
