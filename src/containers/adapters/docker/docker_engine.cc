#include "containers/adapters/docker/docker_engine.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/core/encoding/percent.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/docker/docker_events.h"
#include "containers/adapters/docker/docker_json.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/logs/docker_logs.h"
#include "containers/adapters/docker/registry_login.h"

namespace adapters {

using core::Errc;
using core::fail;
using core::HttpMethod;
using core::Result;
using docker::encoded;
using docker::error_of;
using docker::filters;
using ports::Task;

namespace {

constexpr const char* kJsonLogDriver = "json-file";
// The defaults of Docker's `local` logging driver.
constexpr const char* kRotatedLogSize = "20m";
constexpr const char* kRotatedLogFiles = "5";
// Docker's logging defaults change only when it restarts. This spares a deploy most of the checks.
constexpr core::Time kLogDefaultsAge = std::chrono::seconds(10);
// Longer than a removal and a list together can take.
constexpr core::Time kDiscardedAge = 2 * (ports::kChangeLimit + ports::kLookLimit);

// A list of events that says nothing for so long may be one that hangs: whoever waits looks again.
constexpr core::Time kEventPatience = std::chrono::minutes(5);

constexpr core::Time kUntilCancelled = std::chrono::days(365);

// Events come in bursts. One list after this pause covers a burst.
constexpr core::Time kEventLead = std::chrono::milliseconds(50);

// One wait for Docker to clean up an exited container. After it other events get their turn.
constexpr core::Time kExitWait = std::chrono::seconds(1);
// An exit that is still not listed after this time is left to the caller's periodic list.
constexpr std::uint64_t kMaxExitAgeMs = 10'000;

std::uint64_t whole_seconds(core::Time time) {
  return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::seconds>(time).count());
}

}  // namespace

DockerEngine::DockerEngine(ports::asio::any_io_executor executor, std::string socket_path,
                           std::string config_path)
    : api_(std::move(executor), std::move(socket_path)),
      config_path_(std::move(config_path)),
      events_since_ns_(static_cast<std::uint64_t>(clock_.wall_now()) * 1'000'000) {}

// ---- looking -----------------------------------------------------------------------------------

Task<Result<ports::EngineFacts>> DockerEngine::facts() {
  CO_TRY(const std::string body, co_await api_.get("/info"));
  co_return facts_of(body);
}

Task<Result<std::vector<ports::ContainerSeen>>> DockerEngine::list(std::string label,
                                                                   std::string value) {
  std::string target = "/containers/json?all=1";
  if (!label.empty()) target += "&filters=" + filters(label, value);
  CO_TRY(const std::string body, co_await api_.get(std::move(target)));
  CO_TRY(std::vector<ports::ContainerSeen> listed, containers_of(body, clock_.wall_now()));
  std::erase_if(listed, [this](const auto& one) { return discarded_.contains(one.id); });
  co_return listed;
}

Task<Result<std::string>> DockerEngine::past_events(std::string filters) {
  // Docker ends the response at this time. Rounding up includes the events of this millisecond.
  const core::WallMs end = clock_.wall_now() + 1;
  std::string target = fmt::format("/events?since=0&until={}.{:03}000000", end / 1000, end % 1000);
  if (!filters.empty()) target += "&filters=" + filters;
  co_return co_await api_.get(std::move(target));
}

Task<Result<std::map<std::string, ports::EndedBy>>> DockerEngine::endings(
    std::vector<std::string> ids) {
  std::map<std::string, ports::EndedBy> endings;
  if (ids.empty()) co_return endings;
  const nlohmann::json which{{"type", {"container"}},
                             {"container", ids},
                             {"event", {"start", "kill", "die", "stop", "oom"}}};
  CO_TRY(const std::string events, co_await past_events(encoded(which.dump())));
  endings = endings_in(events, ids);
  // Only the events of other containers may show that a client has requested the stop.
  std::erase_if(endings, [](const auto& one) { return one.second == ports::EndedBy::engine; });
  if (endings.size() == ids.size()) co_return endings;
  CO_TRY(const std::string all, co_await past_events(std::string()));
  endings.merge(endings_in(all, ids));
  const auto otherwise = is_whole_past(all) ? ports::EndedBy::engine : ports::EndedBy::unknown;
  for (const std::string& id : ids) endings.emplace(id, otherwise);
  co_return endings;
}

Task<Result<void>> DockerEngine::wait(std::string label, std::string value) {
  CO_TRY(std::string target, co_await api_.version());
  const nlohmann::json which{
      {"type", {"container"}},
      {"label", {label + "=" + value}},
      {"event", {"create", "start", "die", "destroy", "pause", "unpause", "health_status"}}};
  // Without a beginning, what happens between two calls would be missed.
  target += fmt::format("/events?filters={}&since={}.{:09}", encoded(which.dump()),
                        events_since_ns_ / 1'000'000'000, events_since_ns_ % 1'000'000'000);
  DockerCall call(api_.executor(), api_.socket_path());
  CO_TRY(const unsigned status,
         co_await call.begin(HttpMethod::get, std::move(target), std::string(), ports::kLookLimit));
  if (status != 200) {
    CO_TRY(const DockerAnswer answer, co_await call.finish());
    co_return std::unexpected(error_of(answer));
  }
  std::string lines;
  // An event with many labels can be longer than one piece.
  while (lines.find('\n') == std::string::npos) {
    CO_TRY(const std::string piece, co_await call.read_some(kEventPatience));
    if (piece.empty()) break;
    lines += piece;
  }
  co_await clock_.sleep_until(clock_.now() + kEventLead);
  // The position advances only past handled events, so a cancelled call loses none.
  const std::vector<ContainerEvent> events = events_in(lines);
  for (const ContainerEvent& event : events) {
    const auto now_ms = static_cast<std::uint64_t>(clock_.wall_now());
    if (event.is_exit && event.at_ns / 1'000'000 + kMaxExitAgeMs > now_ms) {
      const bool is_listed = co_await await_exit_listed(event.container);
      if (!is_listed) break;
    }
    events_since_ns_ = event.at_ns + 1;
  }
  co_return Result<void>();
}

/// Docker 20.10 sends `die` before it tears down the container's network, and updates the list only
/// afterwards. It holds the container's lock throughout, and an inspect waits for that lock.
Task<bool> DockerEngine::await_exit_listed(std::string id) {
  std::string target = "/containers/" + encoded(id) + "/json";
  const auto answer =
      co_await api_.ask(HttpMethod::get, std::move(target), std::string(), kExitWait);
  co_return answer.has_value();
}

Task<Result<std::unique_ptr<ports::OpenLog>>> DockerEngine::open_log(std::string id,
                                                                     ports::LogRange range) {
  return open_docker_log(api_, std::move(id), range);
}

// ---- containers --------------------------------------------------------------------------------

/// Docker reveals its default logging options only in a container that it has created.
Task<Result<std::string>> DockerEngine::create(ports::ContainerConfig config) {
  const bool is_default = config.log_driver.empty();
  const bool may_rotate = config.rotates_logs && !config.log_options.contains("max-size") &&
                          (is_default || config.log_driver == kJsonLogDriver);
  if (!may_rotate) co_return co_await create_as_given(std::move(config));
  if (!is_default || clock_.now() >= unrotated_until_) {
    CO_TRY(std::string id, co_await create_as_given(config));
    const auto created = co_await api_.ask(HttpMethod::get, "/containers/" + encoded(id) + "/json",
                                           std::string(), ports::kLookLimit);
    if (created && !has_unlimited_log(created->body)) co_return id;
    const auto removed = co_await discard(id);
    if (!removed) co_return fail(Errc::unknown, removed.error().context);
    CO_TRY_VOID(created);
    if (is_default) unrotated_until_ = clock_.now() + kLogDefaultsAge;
  }
  config.log_driver = kJsonLogDriver;
  config.log_options["max-size"] = kRotatedLogSize;
  config.log_options.try_emplace("max-file", kRotatedLogFiles);
  co_return co_await create_as_given(std::move(config));
}

Task<Result<std::string>> DockerEngine::create_as_given(ports::ContainerConfig config) {
  std::string target = "/containers/create";
  if (!config.name.empty()) target += "?name=" + encoded(config.name);
  std::string body = create_body(config);
  CO_TRY(std::string version, co_await api_.version());
  const auto has_subpath = [](const auto& mount) { return !mount.subpath.empty(); };
  // In an earlier version, Docker may ignore the field and mount the whole volume.
  if (std::ranges::any_of(config.mounts, has_subpath)) version = "/v1.45";
  // Docker copies the image's files into the empty volumes before it responds.
  std::vector<std::string> volumes;
  for (const auto& mount : config.mounts) {
    const bool is_volume = mount.kind == ports::ContainerConfig::Mount::Kind::volume;
    if (is_volume && !mount.is_uncopied) volumes.push_back(mount.source);
  }
  auto request =
      api_.ask_in(version, HttpMethod::post, std::move(target), std::move(body), kUntilCancelled);
  auto first = co_await ports::first_of(
      std::move(request), growth_.await_stall(std::move(volumes), ports::kChangeLimit));
  if (first.index() != 0) {
    co_return fail(Errc::unknown,
                   fmt::format("Docker made no progress for {} s while creating the container",
                               whole_seconds(ports::kChangeLimit)));
  }
  CO_TRY(const DockerAnswer answer, std::get<0>(std::move(first)));
  if (answer.status != 201) co_return std::unexpected(error_of(answer));
  std::string id = text_in(answer.body, "Id");
  for (const std::string& warning : create_warnings(answer.body)) {
    spdlog::warn("Docker created container {} with a warning: {}", config.name, warning);
  }
  if (!config.network_mode.empty()) co_return id;
  for (auto network = config.networks.begin(); network != config.networks.end(); ++network) {
    if (network == config.networks.begin()) continue;  // That one it was created in.
    std::string where = "/networks/" + encoded(network->first) + "/connect";
    std::string how = connect_body(id, config, network->first);
    const auto joined = co_await api_.tell(HttpMethod::post, std::move(where), std::move(how), 200,
                                           ports::kChangeLimit);
    if (joined) continue;
    const auto removed = co_await discard(id);
    if (!removed) co_return fail(Errc::unknown, joined.error().context);
    co_return std::unexpected(joined.error());
  }
  co_return id;
}

Task<Result<void>> DockerEngine::discard(std::string id) {
  const core::Time now = clock_.now();
  std::erase_if(discarded_, [now](const auto& one) { return now - one.second > kDiscardedAge; });
  discarded_[id] = now;
  const auto removed = co_await remove(id);
  if (!removed) discarded_.erase(id);  // The caller of create() finds it in the list.
  co_return removed;
}

Task<Result<void>> DockerEngine::start(std::string id) {
  CO_TRY(const DockerAnswer answer,
         co_await api_.ask(HttpMethod::post, "/containers/" + encoded(id) + "/start", std::string(),
                           ports::kChangeLimit));
  if (answer.status == 204 || answer.status == 304) co_return Result<void>();
  core::Error error = error_of(answer);
  // A program that is not there is a 400 or a 500, a port that is taken a 500: it does not run.
  if (answer.status != 404 && answer.status != 503) error.code = Errc::invalid;
  co_return std::unexpected(std::move(error));
}

/// Docker knows graces of whole seconds only, so that the time is kept here (rule Q25): its own
/// kill comes later, in case that nobody is here any more.
Task<Result<void>> DockerEngine::stop(std::string id, std::string signal, core::Time grace) {
  CO_TRY_VOID(co_await terminate(id, std::move(signal), grace));
  (void)co_await await_exit_listed(
      std::move(id));  // Docker 26 responds before it updates its list.
  co_return Result<void>();
}

Task<Result<void>> DockerEngine::terminate(std::string id, std::string signal, core::Time grace) {
  constexpr unsigned kGone = 404;
  const std::string container = "/containers/" + encoded(id);
  std::string ask_it =
      container + fmt::format("/stop?t={}", whole_seconds(grace + ports::kKillLimit));
  const core::Time kill_at = clock_.now() + grace;
  if (!signal.empty()) {
    std::string send = container + "/kill?signal=" + encoded(signal);
    const auto sent = co_await api_.tell(HttpMethod::post, std::move(send), std::string(), kGone,
                                         ports::kLookLimit);
    if (!sent && sent.error().code == Errc::unavailable) co_return sent;
    ask_it = container + "/wait?condition=not-running";
  }
  if (clock_.now() < kill_at) {
    const auto stopped = co_await api_.tell(HttpMethod::post, std::move(ask_it), std::string(),
                                            kGone, kill_at - clock_.now());
    if (stopped || stopped.error().code == Errc::unavailable) co_return stopped;
  }
  const core::Time give_up = clock_.now() + ports::kKillLimit;
  constexpr unsigned kNotRunning = 409;
  std::string kill = container + "/kill?signal=SIGKILL";
  const auto killed = co_await api_.tell(HttpMethod::post, std::move(kill), std::string(),
                                         kNotRunning, ports::kKillLimit);
  if (!killed && killed.error().code == Errc::not_found) co_return Result<void>();
  if (!killed) co_return killed;
  std::string wait = container + "/wait?condition=not-running";
  co_return co_await api_.tell(HttpMethod::post, std::move(wait), std::string(), kGone,
                               std::max(give_up - clock_.now(), core::Time(1)));
}

Task<Result<void>> DockerEngine::rename(std::string id, std::string name) {
  std::string target = "/containers/" + encoded(id) + "/rename?name=" + encoded(name);
  return api_.tell(HttpMethod::post, std::move(target), std::string(), 204, ports::kChangeLimit);
}

Task<Result<void>> DockerEngine::remove(std::string id) {
  co_return co_await api_.tell(HttpMethod::remove, "/containers/" + encoded(id) + "?force=1",
                               std::string(), 404, ports::kChangeLimit);
}

// ---- images ------------------------------------------------------------------------------------

Task<Result<void>> DockerEngine::pull(std::string image, bool always) {
  if (!always) {
    CO_TRY(const bool is_here, co_await api_.exists("/images/" + encoded(image) + "/json"));
    if (is_here) co_return Result<void>();
  }
  co_return co_await fetch(std::move(image));
}

core::HttpHeaderText DockerEngine::login_for(const std::string& image) const {
  core::HttpHeaderText headers;
  if (const auto credentials = cluster_login ? cluster_login(registry_of(image)) : std::nullopt) {
    std::string login;
    core::append_base64(auth_json(*credentials), login, core::Base64::url);
    headers.add("X-Registry-Auth", login);
    return headers;
  }
  std::stringstream config;
  config << std::ifstream(config_path_).rdbuf();
  if (const std::string login = registry_login(config.str(), image); !login.empty()) {
    headers.add("X-Registry-Auth", login);
  }
  return headers;
}

Task<Result<std::string>> DockerEngine::digest(std::string image) {
  CO_TRY(std::string target, co_await api_.version());
  target += "/distribution/" + core::percent_encode(image, "/") + "/json";
  auto login = login_for(image);
  DockerCall call(api_.executor(), api_.socket_path());
  CO_TRY_VOID(co_await call.begin(HttpMethod::get, std::move(target), std::string(),
                                  ports::kLookLimit, std::move(login)));
  CO_TRY(const DockerAnswer answer, co_await call.finish());
  if (answer.status == 401 || answer.status == 403) {
    co_return fail(Errc::not_found, error_of(answer).context);
  }
  if (answer.status != 200) co_return std::unexpected(error_of(answer));
  std::string digest = digest_in(answer.body);
  if (digest.empty()) co_return fail(Errc::unknown, "Docker returned no digest for image " + image);
  co_return digest;
}

Task<Result<void>> DockerEngine::fetch(std::string image) {
  CO_TRY(std::string target, co_await api_.version());
  const ImageName name = split_image(image);
  target += "/images/create?fromImage=" + encoded(name.repository) + "&tag=" + encoded(name.tag);
  auto login = login_for(image);
  DockerCall call(api_.executor(), api_.socket_path());
  CO_TRY(const unsigned status,
         co_await call.begin(HttpMethod::post, std::move(target), std::string(),
                             ports::kPullSilence, std::move(login)));
  if (status != 200) {
    CO_TRY(const DockerAnswer answer, co_await call.finish());
    const core::Error error = error_of(answer);
    co_return fail(error, fmt::format("cannot pull {}: {}", image, error.context));
  }
  std::string line;  // Of progress; an error comes as one, too.
  std::string error;
  for (;;) {
    CO_TRY(const std::string piece, co_await call.read_some(ports::kPullSilence));
    for (const char c : piece) {
      if (c != '\n') {
        line += c;
        continue;
      }
      if (std::string why = error_in_progress(line); !why.empty()) error = std::move(why);
      line.clear();
    }
    if (piece.empty()) break;
  }
  if (std::string why = error_in_progress(line); !why.empty()) error = std::move(why);
  if (error.empty()) co_return Result<void>();
  co_return fail(Errc::unavailable, fmt::format("cannot pull {}: Docker: {}", image, error));
}

}  // namespace adapters
