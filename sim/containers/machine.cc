#include "sim/containers/machine.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "sim/containers/engine.h"

namespace sim {

using core::Errc;
using core::fail;
using State = ports::ContainerSeen::State;
using Health = ports::ContainerSeen::Health;

namespace {

constexpr std::int64_t kKilled = 137;  // As Docker tells it: 128 and the signal's number.
constexpr std::int64_t kTerminated = 143;
constexpr std::string_view kSharedNetworkPrefix = "container:";

/// Whether the container joins another's network namespace and has network settings of its own.
bool has_conflicting_network_options(const ports::ContainerConfig& config) {
  if (!config.network_mode.starts_with(kSharedNetworkPrefix)) return false;
  return !config.hostname.empty() || !config.ports.empty() || !config.networks.empty() ||
         !config.extra_hosts.empty() || !config.options.dns.empty() ||
         !config.options.exposed.empty() || !config.options.mac_address.empty();
}

}  // namespace

// ---- the engine's process ----------------------------------------------------------------------

void SimMachine::hang() {
  is_hung_ = true;
}

void SimMachine::resume() {
  is_hung_ = false;
  std::vector<std::function<void()>> held = std::exchange(held_, {});
  for (const auto& job : held) job();
  tell();
}

void SimMachine::stop_engine() {
  is_gone_ = true;
  held_.clear();
  endings_.clear();
  tell();
}

void SimMachine::start_engine() {
  is_gone_ = is_hung_ = false;
  if (!keeps_containers) {
    for (auto& [id, container] : containers_) end(id, kKilled, ports::EndedBy::engine);
  }
  tell();
}

void SimMachine::power_off() {
  const auto blocked = std::exchange(is_blocked, [](std::size_t) { return false; });
  for (auto& [id, container] : containers_) end(id, kKilled);
  is_blocked = blocked;
  blocked_exits_.clear();
  endings_.clear();
  held_.clear();
  dead_groups_.clear();
  is_gone_ = is_hung_ = false;
}

void SimMachine::submit(core::Time when, std::function<void()> job) {
  world_.at(when, [this, job = std::move(job)] {
    if (is_gone_) return;
    if (is_hung_) return held_.push_back(job);
    job();
    tell();
  });
}

void SimMachine::tell() {
  for (SimEngine* link : links_) link->changed_.notify_all();
}

// ---- containers --------------------------------------------------------------------------------

SimProgram SimMachine::program_of(const Container& container) const {
  const auto known = programs.find(container.config.image);
  return known == programs.end() ? SimProgram{} : known->second;
}

bool SimMachine::is_running(const std::string& id) const {
  const auto found = containers_.find(id);
  return found != containers_.end() && found->second.span.has_value();
}

core::Result<std::string> SimMachine::create(const ports::ContainerConfig& config) {
  if (!images.contains(config.image)) {
    return fail(Errc::not_found, "No such image: " + config.image);
  }
  if (has_conflicting_network_options(config)) {
    return fail(Errc::invalid, "conflicting options: the network mode and network settings");
  }
  for (const auto& [id, other] : containers_) {
    if (!config.name.empty() && other.config.name == config.name) {
      return fail(Errc::conflict, fmt::format("the name {} is in use by {}", config.name, id));
    }
  }
  for (const auto& mount : config.mounts) {
    const auto volume = volumes.find(mount.source);
    if (volume != volumes.end() && !volume->second.directory.empty() && copy_error) {
      return std::unexpected(*copy_error);
    }
    if (mount.kind == ports::ContainerConfig::Mount::Kind::bind &&
        missing_paths.contains(mount.source)) {
      return fail(Errc::invalid, "bind source path does not exist: " + mount.source,
                  core::Cause::bind_source_missing);
    }
  }
  const std::string id = fmt::format("{:064x}", ++last_id_);
  Container& made = containers_[id];
  made.config = config;
  made.generation = generation;
  if (ignores_parents) made.config.cgroup_parent.clear();
  made.seen.id = id;
  made.seen.name = config.name.empty() ? "unnamed" + std::to_string(last_id_) : config.name;
  made.seen.labels = config.labels;
  for (const auto& [network, aliases] : config.networks) made.seen.networks.push_back(network);
  made.seen.image_id = image_id(config.image);
  mount_volumes(made);
  return id;
}

/// As in Docker, a path without a named volume gets an anonymous one.
void SimMachine::mount_volumes(Container& container) {
  std::map<std::string, std::string>& mounted = container.seen.volumes;
  const SimProgram program = program_of(container);
  for (const std::string& target : program.volumes) {
    mounted[target.substr(0, target.find_last_not_of('/') + 1)];
  }
  for (const auto& mount : container.config.mounts) {
    mounted.erase(mount.target);
    if (mount.kind == ports::ContainerConfig::Mount::Kind::volume) {
      mounted[mount.target] = mount.source;
    }
  }
  for (auto& [target, name] : mounted) {
    if (name.empty()) name = fmt::format("{:064x}", ++last_id_);
    volumes[name].name = name;
  }
}

core::Result<void> SimMachine::rename(const std::string& id, const std::string& name) {
  const auto found = containers_.find(id);
  if (found == containers_.end()) return fail(Errc::not_found, "No such container: " + id);
  for (const auto& [other_id, other] : containers_) {
    if (other.config.name != name) continue;
    if (other_id == id) return fail(Errc::invalid, "the container already has the name " + name);
    return fail(Errc::conflict, "the name " + name + " is in use");
  }
  found->second.config.name = found->second.seen.name = name;
  return {};
}

core::Result<void> SimMachine::remove_view(const std::string& name) {
  const auto found = volumes.find(name);
  if (found == volumes.end()) return {};
  if (found->second.directory.empty()) return fail(Errc::invalid, name + " may hold data");
  for (const auto& [id, container] : containers_) {
    for (const auto& [target, volume] : container.seen.volumes) {
      if (volume == name) return fail(Errc::conflict, name + " is in use");
    }
  }
  volumes.erase(found);
  return {};
}

core::Result<void> SimMachine::check_network_owner(const Container& container) const {
  const std::string& mode = container.config.network_mode;
  if (!mode.starts_with(kSharedNetworkPrefix)) return {};
  const std::string owner = mode.substr(kSharedNetworkPrefix.size());
  if (!containers_.contains(owner)) return fail(Errc::not_found, "No such container: " + owner);
  if (is_running(owner)) return {};
  return fail(Errc::invalid, "cannot join network of a non running container: " + owner);
}

core::Result<void> SimMachine::start(const std::string& id) {
  const auto found = containers_.find(id);
  if (found == containers_.end()) return fail(Errc::not_found, "No such container: " + id);
  Container& container = found->second;
  if (container.span) return {};
  for (const auto& [network, aliases] : container.config.networks) {
    if (networks_.contains(network) && world_.now() >= networks_removed_at_[network]) continue;
    starts_without_network += 1;
    return fail(Errc::not_found, "network " + network + " not found");
  }
  TRY_VOID(check_network_owner(container));
  TRY(std::vector<Endpoint> endpoints, connect(container));
  const SimProgram program = program_of(container);
  if (program.cannot_start) return fail(Errc::invalid, "executable file not found in $PATH");
  if (dead_groups_.contains(container.config.cgroup_parent)) {
    return fail(Errc::invalid, "killed while it started: its cgroup is frozen");
  }
  container.span = spans_.size();
  spans_.push_back({.id = id, .config = container.config, .began = world_.now(), .ended = {}});
  spans_.back().endpoints = std::move(endpoints);
  spans_.back().generation = container.generation;
  on_started(spans_.back());
  container.seen.state = State::running;
  container.seen.exit_code = 0;
  if (program.ends_after) {
    later(id, *program.ends_after, [this, id, program](Container&) { end(id, program.exit_code); });
  }
  if (container.config.health) {
    container.seen.health = Health::starting;
    later(id, program.healthy_after, [this, program](Container& checked) {
      checked.seen.health = program.fails_health_check ? Health::unhealthy : Health::healthy;
      tell();
    });
  }
  return {};
}

void SimMachine::later(const std::string& id, core::Time after,
                       std::function<void(Container&)> event) {
  const std::size_t span = *containers_.at(id).span;
  world_.at(world_.now() + after, [this, id, span, event = std::move(event)] {
    const auto found = containers_.find(id);
    if (found != containers_.end() && found->second.span == span) event(found->second);
  });
}

void SimMachine::end(const std::string& id, std::int64_t exit_code, ports::EndedBy by) {
  if (is_stuck) return;
  const auto found = containers_.find(id);
  if (found == containers_.end() || !found->second.span) return;
  Container& container = found->second;
  const bool is_delayed = is_blocked(*container.span);
  std::optional<core::Time>& ended = spans_[*container.span].ended;
  if (!ended && (!is_delayed || exit_code == kKilled)) ended = world_.now();
  if (is_delayed) {
    blocked_exits_[id] = {exit_code, by};
    return;
  }
  container.seen.ran_for = world_.now() - spans_[*container.span].began;
  // What ends while the engine is away is found by its next process, if that finds anything.
  if (!is_gone_ || keeps_containers) endings_[id] = by;
  container.span.reset();
  container.seen.state = State::exited;
  container.seen.health = Health::none;
  container.seen.exit_code = exit_code;
  tell();
}

void SimMachine::finish_blocked_exits() {
  for (const auto& [id, exit] : std::exchange(blocked_exits_, {})) end(id, exit.first, exit.second);
}

core::Result<void> SimMachine::signal(const std::string& id) {
  if (!is_running(id)) return {};
  Span& span = spans_[*containers_.at(id).span];
  if (!span.signalled) span.signalled = world_.now();
  const SimProgram program = program_of(containers_.at(id));
  if (program.ignores_signals) return {};
  later(id, program.stops_after,
        [this, id](Container&) { end(id, kTerminated, ports::EndedBy::stop_request); });
  return {};
}

core::Result<void> SimMachine::remove(const std::string& id) {
  end(id, kKilled);
  if (blocked_exits_.contains(id)) return fail(Errc::unknown, "could not kill the container");
  containers_.erase(id);
  endings_.erase(id);
  return {};
}

std::vector<ports::ContainerSeen> SimMachine::list(const std::string& label,
                                                   const std::string& value) const {
  std::vector<ports::ContainerSeen> found;
  for (const auto& [id, container] : containers_) {
    const auto held = container.seen.labels.find(label);
    if (label.empty() ||
        (held != container.seen.labels.end() && (value.empty() || held->second == value))) {
      found.push_back(container.seen);
      if (container.seen.state == State::running) found.back().ports = container.config.ports;
      if (hides_exits && container.seen.state == State::exited) found.back().state = State::running;
      if (container.span) found.back().ran_for = world_.now() - spans_[*container.span].began;
    }
  }
  return found;
}

std::vector<std::pair<const ports::ContainerConfig*, bool>> SimMachine::all_containers() const {
  std::vector<std::pair<const ports::ContainerConfig*, bool>> all;
  all.reserve(containers_.size());
  for (const auto& [id, one] : containers_) all.emplace_back(&one.config, one.span.has_value());
  return all;
}

std::string SimMachine::run_foreign(const ports::ContainerConfig& config) {
  const auto id = create(config);
  CHECK(id.has_value() && start(*id).has_value());
  return *id;
}

void SimMachine::make_unhealthy(const std::string& id) {
  CHECK(is_running(id));
  containers_.at(id).seen.health = Health::unhealthy;
  tell();
}

bool SimMachine::is_healthy(const std::string& id) const {
  if (!is_running(id)) return false;
  const Health health = containers_.at(id).seen.health;
  return health == Health::none || health == Health::healthy;
}

// ---- networks ----------------------------------------------------------------------------------

core::Result<ports::NetworkConfig> SimMachine::ensure_network(const ports::NetworkConfig& config) {
  const auto subnet = container::parse_subnet(config.addressing.subnet);
  if (subnet && !networks_.contains(config.name)) {
    for (const auto& [name, other] : networks_) {
      const auto taken = container::parse_subnet(other.addressing.subnet);
      if (!taken || !taken->overlaps(*subnet)) continue;
      return fail(Errc::conflict, "Pool overlaps with other one on this address space");
    }
  }
  ports::NetworkConfig existing = networks_.emplace(config.name, config).first->second;
  existing.addressing = {existing.addressing.subnet, "", "", ""};
  return existing;
}

bool SimMachine::is_network_in_use(const std::string& name) const {
  return std::ranges::any_of(containers_, [&name](const auto& one) {
    return one.second.span && one.second.config.networks.contains(name);
  });
}

void SimMachine::prune_networks() {
  std::erase_if(networks_, [this](const auto& one) { return !is_network_in_use(one.first); });
}

bool SimMachine::has_bridge(const container::Subnet& subnet) const {
  return std::ranges::any_of(networks_, [text = text_of(subnet)](const auto& network) {
    return network.second.addressing.subnet == text;
  });
}

/// As in Docker, a container has its fixed addresses only while it runs.
core::Result<std::vector<SimMachine::Endpoint>> SimMachine::connect(
    const Container& container) const {
  std::vector<Endpoint> endpoints;
  for (const auto& [name, text] : container.config.addresses) {
    const ports::NetworkConfig& network = networks_.at(name);
    const auto subnet = container::parse_subnet(network.addressing.subnet);
    const auto address = container::parse_ipv4(text);
    if (!subnet || !address || !subnet->contains(*address)) {
      return fail(Errc::invalid, "no configured subnet contains the IP address " + text);
    }
    bool is_taken = text == network.addressing.gateway || text == network.addressing.reserved;
    for (const auto& [id, other] : containers_) {
      const auto held = other.config.addresses.find(name);
      if (other.span && held != other.config.addresses.end() && held->second == text) {
        is_taken = true;
      }
    }
    if (is_taken) return fail(Errc::invalid, "Address already in use");
    endpoints.push_back({name, *subnet, *address, network.is_internal, container.generation});
  }
  return endpoints;
}

// ---- groups ------------------------------------------------------------------------------------

void SimMachine::kill_group(const std::string& parent) {
  dead_groups_.insert(parent);
  for (auto& [id, container] : containers_) {
    if (container.config.cgroup_parent == parent) end(id, kKilled);
  }
}

bool SimMachine::is_populated(const std::string& parent) const {
  for (const auto& [id, container] : containers_) {
    if (container.span && container.config.cgroup_parent == parent) return true;
  }
  return false;
}

}  // namespace sim
