#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/network/probe_plan.h"
#include "containers/ports/container_engine.h"

namespace app::doctor {

// What `clouduler doctor` makes of facts about a machine. Pure; machine.h collects the facts.

enum class Status : std::uint8_t { ok, warn, fail };

/// The result of one check.
struct Finding {
  std::string check;
  Status status = Status::ok;
  std::string text;
  std::string remedy = {};  // Empty if the status is ok.
};

using Findings = std::vector<Finding>;

bool has_failure(const Findings& findings);
/// One line for each finding, and an indented one for its remedy.
std::string as_text(const Findings& findings);
std::string as_json(const Findings& findings);

struct DirectoryFacts {
  std::string path;
  std::string existing;  // `path`, or its nearest parent that exists.
  int write_error = 0;   // An errno value.
  bool is_in_memory = false;
  std::uint64_t free_bytes = 0;
};

/// `setting` is how the user chooses another directory.
Finding judge_directory(const std::string& check, const DirectoryFacts& facts,
                        const std::string& setting);

struct PortFacts {
  std::string address;
  int bind_error = 0;  // An errno value.
  std::string owner;   // The name of the listening process; empty if it is not known.
  int owner_pid = 0;
};

/// `is_optional`: the node starts without this port.
Finding judge_port(const std::string& check, const PortFacts& facts, const std::string& setting,
                   bool is_optional);

/// None: the kernel does not say.
Finding judge_clock(std::optional<bool> is_synchronized);

/// `connections`: how many clients a stream node can serve with that hard limit.
Finding judge_file_limit(std::size_t limit, const core::Result<std::size_t>& connections);

/// `is_needed`: the user has asked for, or configured, a container node.
Finding judge_docker(const core::Result<ports::EngineFacts>& engine, bool is_needed);

struct CgroupFacts {
  bool can_freeze = false;  // There is cgroup v2, or the freezer of v1.
  bool is_v2 = false;
  bool has_systemd = false;
};

Finding judge_cgroups(const ports::EngineFacts& engine, const CgroupFacts& machine);

/// `missing`: see adapters::network::find_missing_support. Never a failure, because stacks also run
/// without the cluster network.
Finding judge_cluster_network(const std::string& missing);
Finding judge_probe(const container::ProbeResult& result);

/// `asynchronous`: see adapters::count_only_asynchronous_replicas.
Finding judge_replication(const std::string& server,
                          const core::Result<std::uint64_t>& asynchronous);

}  // namespace app::doctor
