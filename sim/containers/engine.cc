#include "sim/containers/engine.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/ports/concurrency.h"

namespace sim {

using core::Errc;
using core::fail;
using core::Result;
using ports::Task;

namespace {

using LabelsByName = std::map<std::string, std::map<std::string, std::string>>;

template <class Config>
LabelsByName with_label(const std::map<std::string, Config>& all, const std::string& label,
                        const std::string& value) {
  LabelsByName found;
  for (const auto& [name, config] : all) {
    const auto held = config.labels.find(label);
    if (held != config.labels.end() && held->second == value) found.emplace(name, config.labels);
  }
  return found;
}

using LogLines = std::vector<container::LogRecord>;

class StartLog final : public ports::OpenLog {
 public:
  explicit StartLog(LogLines lines) : lines_(std::move(lines)) {}
  ports::Task<core::Result<LogLines>> read() override {
    co_return std::exchange(lines_, LogLines());
  }

 private:
  LogLines lines_;
};

}  // namespace

SimEngine::SimEngine(SimWorld& world, SimMachine& machine, asio::any_io_executor executor)
    : world_(world), machine_(machine), changed_(std::move(executor)) {
  machine_.links_.push_back(this);
}

SimEngine::~SimEngine() {
  std::erase(machine_.links_, this);
}

core::Time SimEngine::draw_latency() {
  const auto spread = (faults_.most_latency - faults_.least_latency).count();
  const auto drawn = world_.random().below(static_cast<std::uint64_t>(spread) + 1);
  return faults_.least_latency + core::Time(static_cast<core::Time::rep>(drawn));
}

Task<void> SimEngine::changed_or(core::Time when) {
  co_await ports::first_of(changed_.wait(), world_.sleep_until(when));
}

template <class T>
Task<Result<T>> SimEngine::ask(std::function<Result<T>()> work, core::Time limit) {
  const core::Time give_up = world_.now() + limit;
  const bool is_lost = world_.random().chance(faults_.lost_answers);
  if (machine_.is_gone_) {
    co_await world_.pass(faults_.least_latency);
    co_return fail(Errc::unavailable, "cannot connect to the simulated engine");
  }
  auto answer = std::make_shared<std::optional<Result<T>>>();
  std::function<void()> job = [answer, work = std::move(work)] { *answer = work(); };
  machine_.submit(world_.now() + draw_latency(), std::move(job));
  while ((!*answer || is_lost) && world_.now() < give_up && !machine_.is_gone_) {
    co_await changed_or(give_up);
  }
  if (!*answer || is_lost) co_return fail(Errc::unknown, "the simulated engine does not answer");
  co_return std::move(**answer);
}

Task<Result<ports::EngineFacts>> SimEngine::facts() {
  std::function<Result<ports::EngineFacts>()> work = [&machine = machine_] {
    ports::EngineFacts facts;
    facts.version = "simulated";
    facts.cpus = 4;
    facts.memory_bytes = std::uint64_t{8} << 30;
    facts.keeps_containers = machine.keeps_containers;
    return facts;
  };
  co_return co_await ask(std::move(work), ports::kLookLimit);
}

Task<Result<std::vector<ports::ContainerSeen>>> SimEngine::list(std::string label,
                                                                std::string value) {
  std::function<Result<std::vector<ports::ContainerSeen>>()> work =
      [&machine = machine_, label, value] { return machine.list(label, value); };
  co_return co_await ask(std::move(work), ports::kLookLimit);
}

Task<Result<std::map<std::string, ports::EndedBy>>> SimEngine::endings(
    std::vector<std::string> ids) {
  using Endings = std::map<std::string, ports::EndedBy>;
  std::function<Result<Endings>()> work = [&machine = machine_, ids = std::move(ids)] {
    Endings endings;
    for (const std::string& id : ids) {
      const auto seen = machine.endings_.find(id);
      const bool is_known = seen != machine.endings_.end();
      endings.emplace(id, is_known ? seen->second : ports::EndedBy::engine);
    }
    return Result<Endings>(std::move(endings));
  };
  co_return co_await ask(std::move(work), ports::kLookLimit);
}

Task<Result<std::string>> SimEngine::create(ports::ContainerConfig config) {
  std::function<Result<std::string>()> work = [&machine = machine_, config] {
    return machine.create(config);
  };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<Result<void>> SimEngine::start(std::string id) {
  std::function<Result<void>()> work = [&machine = machine_, id] { return machine.start(id); };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<bool> SimEngine::ends_by(std::string id, core::Time when) {
  while (machine_.is_running(id) && world_.now() < when) co_await changed_or(when);
  co_return !machine_.is_running(id);
}

Task<Result<void>> SimEngine::stop(std::string id, std::string /*signal*/, core::Time grace) {
  const core::Time kill_at = world_.now() + grace;
  std::function<Result<void>()> signal = [&machine = machine_, id] { return machine.signal(id); };
  const auto sent = co_await ask(std::move(signal), grace);
  if (!sent && sent.error().code == Errc::unavailable) co_return sent;
  // Without the engine's word nothing is confirmed, whatever became of the container.
  if (sent && co_await ends_by(id, kill_at)) co_return Result<void>();
  std::function<Result<void>()> kill = [&machine = machine_, id] {
    machine.end(id, 137, ports::EndedBy::stop_request);
    if (machine.is_running(id)) return Result<void>(fail(Errc::unknown, "it does not end"));
    return Result<void>();
  };
  co_return co_await ask(std::move(kill), ports::kKillLimit);
}

Task<Result<void>> SimEngine::remove(std::string id) {
  std::function<Result<void>()> work = [&machine = machine_, id] { return machine.remove(id); };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<Result<void>> SimEngine::rename(std::string id, std::string name) {
  std::function<Result<void>()> work = [&machine = machine_, id, name] {
    return machine.rename(id, name);
  };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<Result<void>> SimEngine::pull(std::string image, bool always) {
  std::function<Result<void>()> look = [&machine = machine_, image] {
    if (machine.images.contains(image)) return Result<void>();
    return Result<void>(fail(Errc::not_found, "No such image: " + image));
  };
  const auto here = co_await ask(std::move(look), ports::kLookLimit);
  if (here ? !always : here.error().code != Errc::not_found) co_return here;
  co_await world_.pass(machine_.pull_takes);
  std::function<Result<void>()> fetch = [&machine = machine_, image] {
    if (!machine.registry.contains(image)) {
      return Result<void>(fail(Errc::not_found, "manifest for " + image + " not found"));
    }
    machine.images.insert(image);
    return Result<void>();
  };
  co_return co_await ask(std::move(fetch), ports::kPullSilence);
}

Task<Result<ports::ImageFacts>> SimEngine::inspect_image(std::string image) {
  using Facts = Result<ports::ImageFacts>;
  std::function<Facts()> look = [&machine = machine_, image]() -> Facts {
    if (!machine.images.contains(image)) return fail(Errc::not_found, "No such image: " + image);
    ports::ImageFacts facts{.id = machine.image_id(image)};
    const auto program = machine.programs.find(image);
    if (program != machine.programs.end()) facts.volumes = program->second.volumes;
    return facts;
  };
  co_return co_await ask(std::move(look), ports::kLookLimit);
}

Task<Result<std::string>> SimEngine::digest(std::string image) {
  std::function<Result<std::string>()> look = [&machine = machine_, image] {
    const auto known = machine.digests.find(image);
    return known == machine.digests.end()
               ? Result<std::string>(fail(Errc::not_found, "no registry has " + image))
               : Result<std::string>(known->second);
  };
  co_return co_await ask(std::move(look), ports::kLookLimit);
}

Task<Result<ports::NetworkConfig>> SimEngine::ensure_network(ports::NetworkConfig config) {
  std::function<Result<ports::NetworkConfig>()> work = [&machine = machine_, config] {
    return machine.ensure_network(config);
  };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<Result<void>> SimEngine::remove_network(std::string name) {
  const core::Time takes = machine_.network_removal_takes;
  if (takes > core::Time{} && machine_.networks_.contains(name) &&
      !machine_.is_network_in_use(name)) {
    machine_.networks_removed_at_[name] = world_.now() + takes;
    co_await world_.pass(takes);
  }
  std::function<Result<void>()> work = [&machine = machine_, name] {
    if (machine.is_network_in_use(name)) {
      return Result<void>(fail(Errc::conflict, "network " + name + " has active endpoints"));
    }
    machine.networks_.erase(name);
    return Result<void>();
  };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<Result<std::vector<ports::NetworkConfig>>> SimEngine::networks() {
  std::function<Result<std::vector<ports::NetworkConfig>>()> work = [&machine = machine_] {
    std::vector<ports::NetworkConfig> all;
    for (const auto& [name, network] : machine.networks_) {
      all.push_back(network);
      all.back().addressing = {network.addressing.subnet, "", "", ""};
    }
    return all;
  };
  co_return co_await ask(std::move(work), ports::kLookLimit);
}

Task<Result<LabelsByName>> SimEngine::volumes(std::string label, std::string value) {
  std::function<Result<LabelsByName>()> work = [&machine = machine_, label, value] {
    return with_label(machine.volumes, label, value);
  };
  co_return co_await ask(std::move(work), ports::kLookLimit);
}

Task<Result<void>> SimEngine::ensure_volume(ports::VolumeConfig config) {
  std::function<Result<void>()> work = [&machine = machine_, config] {
    machine.volumes.emplace(config.name, config);
    return Result<void>();
  };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<Result<void>> SimEngine::remove_view(std::string name) {
  std::function<Result<void>()> work = [&machine = machine_, name] {
    return machine.remove_view(name);
  };
  co_return co_await ask(std::move(work), ports::kChangeLimit);
}

Task<Result<bool>> SimEngine::has_volume(std::string name) {
  std::function<Result<bool>()> work = [&machine = machine_, name] {
    return machine.volumes.contains(name);
  };
  co_return co_await ask(std::move(work), ports::kLookLimit);
}

Task<Result<void>> SimEngine::wait(std::string /*label*/, std::string /*value*/) {
  if (machine_.is_gone_) {
    co_await world_.pass(faults_.least_latency);
    co_return fail(Errc::unavailable, "cannot connect to the simulated engine");
  }
  co_await changed_.wait();
  co_await world_.pass(draw_latency());
  co_return Result<void>();
}

/// A log has one line for each start of the container, and ends there even if it is followed.
Task<Result<std::unique_ptr<ports::OpenLog>>> SimEngine::open_log(std::string id,
                                                                  ports::LogRange range) {
  std::function<Result<LogLines>()> work = [&machine = machine_, id, range]() -> Result<LogLines> {
    if (!machine.containers_.contains(id)) return fail(Errc::not_found, "No such container: " + id);
    LogLines lines;
    for (const SimMachine::Span& span : machine.spans()) {
      if (span.id != id) continue;
      lines.push_back({.text = fmt::format("started at {} us{}", span.began.count(),
                                           range.keeps_line_breaks ? "\n" : "")});
      if (range.tail && lines.size() > *range.tail) lines.erase(lines.begin());
    }
    return lines;
  };
  CO_TRY(LogLines lines, co_await ask(std::move(work), ports::kLookLimit));
  co_return std::unique_ptr<ports::OpenLog>(std::make_unique<StartLog>(std::move(lines)));
}

}  // namespace sim
