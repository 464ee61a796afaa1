#include "containers/adapters/docker/stats/docker_stats.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/json/json_reader.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/ports/container_logs.h"

namespace adapters {
namespace {

using StatsJson = nlohmann::json;

/// The value at a JSON pointer; null if there is none.
StatsJson stats_value(const StatsJson& json, const char* path) {
  const StatsJson::json_pointer pointer(path);
  return json.contains(pointer) ? json.at(pointer) : StatsJson();
}

std::uint64_t stats_number(const StatsJson& json, const char* path) {
  const StatsJson value = stats_value(json, path);
  return value.is_number_unsigned() ? value.get<std::uint64_t>() : 0;
}

std::string stats_text(const StatsJson& json, const char* path) {
  const StatsJson value = stats_value(json, path);
  return value.is_string() ? value.get<std::string>() : "";
}

}  // namespace

core::Result<ports::ContainerUsage> parse_docker_usage(const std::string& body) {
  const StatsJson json = core::json_or_null<StatsJson>(body);
  if (!json.is_object()) return core::fail(core::Errc::unknown, "Docker sent malformed statistics");
  // Docker sends zeros if the container has stopped or cannot be measured.
  const auto measured = container::parse_log_time(stats_text(json, "/read"));
  const std::uint64_t cpu_ns = stats_number(json, "/cpu_stats/cpu_usage/total_usage");
  if (!measured || cpu_ns == 0) {
    return core::fail(
        core::Errc::unavailable,
        "Docker returned no statistics; check its log and the host's cgroup controllers");
  }
  const std::uint64_t memory = stats_number(json, "/memory_stats/usage");
  std::uint64_t cache = stats_number(json, "/memory_stats/stats/total_inactive_file");
  if (cache == 0) cache = stats_number(json, "/memory_stats/stats/inactive_file");
  return ports::ContainerUsage{.measured_ns = *measured,
                               .cpu_ns = cpu_ns,
                               .memory_bytes = cache < memory ? memory - cache : memory,
                               .memory_limit_bytes = stats_number(json, "/memory_stats/limit")};
}

core::Result<ports::HealthReport> parse_docker_health(const std::string& body) {
  const StatsJson json = core::json_or_null<StatsJson>(body);
  if (!json.is_object()) {
    return core::fail(core::Errc::unknown, "Docker sent a malformed container description");
  }
  ports::HealthReport report;
  if (std::string status = stats_text(json, "/State/Health/Status"); !status.empty()) {
    report.status = std::move(status);
  }
  report.failing_streak = stats_number(json, "/State/Health/FailingStreak");
  for (const StatsJson& check : stats_value(json, "/State/Health/Log")) {
    const StatsJson code = stats_value(check, "/ExitCode");
    report.checks.push_back(
        {.started_ns = container::parse_log_time(stats_text(check, "/Start")).value_or(0),
         .exit_code = code.is_number_integer() ? code.get<std::int64_t>() : -1,
         .output = stats_text(check, "/Output")});
  }
  return report;
}

ports::Task<core::Result<ports::ContainerUsage>> DockerStats::usage(std::string id) {
  std::string target = "/containers/" + docker::encoded(id) + "/stats?stream=0&one-shot=1";
  CO_TRY(const std::string body, co_await api_.get(std::move(target)));
  // Docker ends the response without a body if the container is removed meanwhile.
  if (body.empty()) co_return core::fail(core::Errc::not_found, "the container was removed");
  co_return parse_docker_usage(body);
}

ports::Task<core::Result<ports::HealthReport>> DockerStats::health(std::string id) {
  std::string target = "/containers/" + docker::encoded(id) + "/json";
  CO_TRY(const std::string body, co_await api_.get(std::move(target)));
  co_return parse_docker_health(body);
}

}  // namespace adapters
