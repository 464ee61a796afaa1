#include "main/doctor/findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/cli/command.h"

namespace app::doctor {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
constexpr std::uint64_t kLittleSpace = 1024 * kMiB;
constexpr std::size_t kFewConnections = 4'000;
constexpr std::pair<int, int> kOldestDocker{20, 10};

const char* word_for(Status status) {
  switch (status) {
    case Status::ok: return "ok";
    case Status::warn: return "warn";
    case Status::fail: return "fail";
  }
  return "";
}

/// None: it does not start with MAJOR.MINOR, as in a development build.
std::optional<std::pair<int, int>> major_and_minor(const std::string& version) {
  std::pair<int, int> number;
  const char* end = version.data() + version.size();
  const auto major = std::from_chars(version.data(), end, number.first);
  if (major.ec != std::errc() || *major.ptr != '.') return std::nullopt;
  if (std::from_chars(major.ptr + 1, end, number.second).ec != std::errc()) return std::nullopt;
  return number;
}

}  // namespace

bool has_failure(const Findings& findings) {
  return std::ranges::find(findings, Status::fail, &Finding::status) != findings.end();
}

std::string as_text(const Findings& findings) {
  std::string text;
  for (const Finding& one : findings) {
    text += fmt::format("{:<4}  {}: {}\n", word_for(one.status), one.check, one_line(one.text));
    if (!one.remedy.empty()) text += fmt::format("      remedy: {}\n", one_line(one.remedy));
  }
  return text;
}

std::string as_json(const Findings& findings) {
  nlohmann::ordered_json json{{"ok", !has_failure(findings)}};
  json["checks"] = nlohmann::ordered_json::array();
  for (const Finding& one : findings) {
    json["checks"].push_back({{"check", one.check},
                              {"status", word_for(one.status)},
                              {"finding", one.text},
                              {"remedy", one.remedy}});
  }
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

Finding judge_directory(const std::string& check, const DirectoryFacts& facts,
                        const std::string& setting) {
  if (facts.write_error != 0) {
    return {check, Status::fail,
            fmt::format("cannot write to {}: {}", facts.existing, std::strerror(facts.write_error)),
            "run this as the node's user, fix the permissions or the mount, or change " + setting};
  }
  if (facts.is_in_memory) {
    return {check, Status::warn, facts.path + " is in memory, and is lost at a reboot",
            fmt::format("set {} to a directory on a disk", setting)};
  }
  const std::string text = fmt::format(
      "{} {}, {} MiB free", facts.path,
      facts.path == facts.existing ? "is writable" : "can be created", facts.free_bytes / kMiB);
  if (facts.free_bytes >= kLittleSpace) return {check, Status::ok, text};
  return {check, Status::warn, text, "free at least 1 GiB, or change " + setting};
}

Finding judge_port(const std::string& check, const PortFacts& facts, const std::string& setting,
                   bool is_optional) {
  const Status bad = is_optional ? Status::warn : Status::fail;
  if (facts.bind_error == 0) return {check, Status::ok, facts.address + " is free"};
  if (facts.bind_error != EADDRINUSE) {
    return {check, bad,
            fmt::format("cannot listen on {}: {}", facts.address, std::strerror(facts.bind_error)),
            fmt::format("set {} to an address of this machine that this user may use", setting)};
  }
  if (facts.owner.empty()) {
    return {check, Status::warn, facts.address + " is in use, by a process that is not visible",
            "run this as root to see whether that is the node itself"};
  }
  const std::string text =
      fmt::format("{} is in use by {} (pid {})", facts.address, facts.owner, facts.owner_pid);
  if (facts.owner == "clouduler") return {check, Status::ok, text};
  return {check, bad, text, "stop that program, or change " + setting};
}

Finding judge_clock(std::optional<bool> is_synchronized) {
  if (is_synchronized == true) return {"clock", Status::ok, "synchronized"};
  return {"clock", Status::warn,
          fmt::format("{}; certificates, S3 signatures and expiry times depend on it",
                      is_synchronized ? "not synchronized" : "its state cannot be read"),
          "run an NTP client: timedatectl set-ntp true"};
}

Finding judge_file_limit(std::size_t limit, const core::Result<std::size_t>& connections) {
  const char* remedy =
      "raise the hard limit: ulimit -Hn 65536, or LimitNOFILE=65536 as in the packaged units";
  if (!connections) return {"file limit", Status::fail, connections.error().context, remedy};
  const std::string text =
      fmt::format("{} open files, enough for {} client connections", limit, *connections);
  if (*connections >= kFewConnections) return {"file limit", Status::ok, text};
  return {"file limit", Status::warn, text, remedy};
}

Finding judge_docker(const core::Result<ports::EngineFacts>& engine, bool is_needed) {
  const Status bad = is_needed ? Status::fail : Status::warn;
  if (!engine) {
    return {"docker", bad, engine.error().context,
            "for a container node, install and start Docker, restart it if it hangs, and run this "
            "as root; docker.socket in the configuration selects another socket"};
  }
  const std::string text = "version " + engine->version;
  if (major_and_minor(engine->version).value_or(kOldestDocker) >= kOldestDocker) {
    return {"docker", Status::ok, text};
  }
  return {"docker", bad, text + " is too old", "upgrade to Docker 20.10 or newer"};
}

Finding judge_cgroups(const ports::EngineFacts& engine, const CgroupFacts& machine) {
  if (!machine.can_freeze) {
    return {"cgroups", Status::fail,
            "neither cgroup v2 nor the v1 freezer is mounted, so the node cannot fence containers",
            "boot with systemd.unified_cgroup_hierarchy=1, or mount cgroup2 at /sys/fs/cgroup"};
  }
  const std::string text =
      fmt::format("cgroup {}, Docker's driver is {}", machine.is_v2 ? "v2" : "v1",
                  engine.has_systemd_cgroups ? "systemd" : "cgroupfs");
  if (!machine.is_v2 || !machine.has_systemd || engine.has_systemd_cgroups) {
    return {"cgroups", Status::ok, text};
  }
  return {"cgroups", Status::warn, text + ", so both Docker and systemd manage one hierarchy",
          R"(set "exec-opts": ["native.cgroupdriver=systemd"] in /etc/docker/daemon.json)"};
}

Finding judge_cluster_network(const std::string& missing) {
  const char* check = "cluster network";
  if (missing.empty()) return {check, Status::ok, "nftables and WireGuard are available"};
  // The remedy follows the last semicolon, unless that is in a quoted error message.
  const std::size_t end = missing.ends_with(')') ? std::string::npos : missing.rfind("; ");
  return {check, Status::warn, "unavailable on this host: " + missing.substr(0, end),
          end == std::string::npos ? "upgrade the kernel or the package nftables"
                                   : missing.substr(end + 2)};
}

Finding judge_probe(const container::ProbeResult& result) {
  using Outcome = container::ProbeResult::Outcome;
  const std::string check = "network " + result.step;
  if (result.outcome == Outcome::ok) return {check, Status::ok, result.text};
  if (result.outcome == Outcome::skipped) return {check, Status::ok, "not tested: " + result.text};
  // A firewall may close a published port on purpose.
  const bool may_be_wanted = result.step == "published port";
  return {check, may_be_wanted ? Status::warn : Status::fail, result.text, result.remedy};
}

Finding judge_replication(const std::string& server,
                          const core::Result<std::uint64_t>& asynchronous) {
  const char* check = "postgres replication";
  if (!asynchronous) {
    return {check, Status::warn, asynchronous.error().context,
            "check synchronous_standby_names and pg_stat_replication on the server yourself"};
  }
  if (*asynchronous == 0) {
    return {check, Status::ok, server + " has no replicas, or waits for a synchronous one"};
  }
  return {check, Status::warn,
          fmt::format("{} has only asynchronous replicas ({}); promoting one can lose "
                      "acknowledged writes",
                      server, *asynchronous),
          "set synchronous_standby_names on the server"};
}

}  // namespace app::doctor
