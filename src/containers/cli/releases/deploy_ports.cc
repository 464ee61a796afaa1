#include "containers/cli/releases/deploy_ports.h"

#include <fmt/format.h>

#include <chrono>
#include <vector>

#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"

namespace app {
namespace {

// A node looks for a port that has become free once a second.
constexpr int kPortChecks = 4;
constexpr auto kPortCheckPause = std::chrono::milliseconds(700);
constexpr std::size_t kMaxListedPorts = 10;  // A range can have a thousand.

std::string ports_target(const std::string& stack) {
  return "/v1/stacks/" + escaped(stack) + "/ports";
}

std::string listed_ports(std::vector<std::string> texts, const char* separator) {
  if (texts.size() > kMaxListedPorts) {
    const std::size_t more = texts.size() - kMaxListedPorts;
    texts.resize(kMaxListedPorts);
    texts.back() += fmt::format(" (and {} more ports)", more);
  }
  return fmt::format("{}", fmt::join(texts, separator));
}

}  // namespace

PortVerdict judge_ports(const ApiJson& response) {
  std::vector<std::string> failures;
  std::vector<std::string> warnings;
  for (const ApiJson& port : json_field::list(response, "ports")) {
    std::vector<std::string> reasons;
    for (const ApiJson& place : json_field::list(port, "closed_on")) {
      reasons.push_back(fmt::format("on node {}, {}", json_field::text(place, "node"),
                                    json_field::text(place, "reason")));
    }
    if (reasons.empty()) continue;
    const bool is_open = !json_field::list(port, "open_on").empty();
    (is_open ? warnings : failures)
        .push_back(fmt::format("{}port {} of service {} is {}: {}", is_open ? "warning: " : "",
                               json_field::text(port, "port"), json_field::text(port, "service"),
                               is_open ? "not open on all nodes" : "open on no node",
                               fmt::join(reasons, "; ")));
  }
  std::string failure = listed_ports(failures, "; ");
  if (!failure.empty()) failure += "; free the port, or publish another one";
  for (const ApiJson& one : json_field::list(response, "disconnected")) {
    const std::string instance = json_field::text(one, "instance");
    failure += fmt::format(
        "{}the container of {} was disconnected from network {}; run `clouduler service restart "
        "{}`",
        failure.empty() ? "" : "; ", instance, json_field::text(one, "network"),
        instance.substr(0, instance.rfind('.')));
  }
  return {.failure = failure,
          .warnings = listed_ports(warnings, "\n") + (warnings.empty() ? "" : "\n")};
}

ports::Task<core::Result<void>> await_open_ports(AdminClient& client, std::string stack) {
  const std::string target = ports_target(stack);
  for (int checks = 1;; ++checks) {
    const auto response = co_await client.get(target);
    if (!response && response.error().status == 404) co_return core::Result<void>();
    const PortVerdict verdict = response ? judge_ports(*response) : PortVerdict();
    if (checks < kPortChecks && (!response || !verdict.failure.empty())) {
      co_await pause_for(kPortCheckPause);
      continue;
    }
    if (!response) {
      co_return core::fail(response.error(),
                           "cannot check the stack's ports: " + response.error().context);
    }
    tell("{}", verdict.warnings);
    if (!verdict.failure.empty()) co_return core::fail(core::Errc::conflict, verdict.failure);
    co_return core::Result<void>();
  }
}

ports::Task<void> print_taken_ports(AdminClient& client, std::string stack) {
  const auto response = co_await client.get(ports_target(stack));
  const PortVerdict verdict = judge_ports(response.value_or(ApiJson::object()));
  tell("{}{}{}", verdict.warnings, verdict.failure, verdict.failure.empty() ? "" : "\n");
}

}  // namespace app
