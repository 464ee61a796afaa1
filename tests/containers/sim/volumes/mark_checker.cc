#include "tests/containers/sim/volumes/mark_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/reconcile/labels.h"
#include "sim/base/draw.h"

namespace sim {
namespace {

constexpr core::Time kMarkInterval = std::chrono::milliseconds(100);
constexpr std::string_view kMarksPrefix = "marks ";

std::uint64_t last_mark_in(const SimData& data, const std::string& series) {
  const auto found = data.find(series);
  return found == data.end() ? 0 : std::stoull(found->second);
}

}  // namespace

MarkChecker::MarkChecker(ApiCluster& cluster) : cluster_(cluster) {
  cluster_.on_machine = [this](ContainerHost& host) {
    for (const std::string role : {"db", "cache", "api", "worker"}) {
      host.machine().images.insert(role);
      SimProgram& program = host.machine().programs[role];
      // A container that saves its data for a while overlaps with a successor that does not wait.
      program.stops_after = draw_time(cluster_.world().random(), kMarkInterval, 9 * kMarkInterval);
      if (role == "db" || role == "cache") program.volumes = {"/" + role + "/image"};
    }
    host.machine().on_started = [this, &host](const SimMachine::Span& span) { start(host, span); };
  };
  tick();
}

void MarkChecker::fail(const std::string& text) {
  if (!failure_.empty()) return;
  failure_ = text;
  cluster_.note("VIOLATION: " + text);
}

void MarkChecker::tick() {
  std::erase_if(writers_, [](const Writer& writer) { return !writer.runs(); });
  for (const Writer& writer : writers_) write(writer);
  cluster_.world().at(cluster_.world().now() + kMarkInterval, [this] { tick(); });
}

void MarkChecker::write(const Writer& writer) {
  Series& series = *writer.series;
  SimData* data = writer.data();
  const std::uint64_t found = data == nullptr ? 0 : last_mark_in(*data, series.name);
  if (data == nullptr || found != series.last) {
    return fail(fmt::format("{} on n{} finds {} of the {} '{}', which were last written to {}",
                            text_of(writer.instance), core::raw(writer.host->id()), found,
                            series.last, series.name, series.location));
  }
  (*data)[series.name] = std::to_string(++series.last);
}

void MarkChecker::start(ContainerHost& host, const SimMachine::Span& span) {
  const container::InstanceKey instance = container::from_labels(span.config.labels).run.instance;
  for (const ports::ContainerConfig::Mount& mount : span.config.mounts) {
    const auto storage = host.volumes().storage_of(mount);
    if (!storage || mount.read_only) continue;
    Writer writer{&host, host.machine().spans().size() - 1, instance, *storage, nullptr};
    const std::string location =
        fmt::format("n{} {}:{}", core::raw(host.id()), storage->drive, storage->path);
    cluster_.note(fmt::format("  {} writes {} to {}", text_of(instance), mount.target, location));
    if (writer.data() == nullptr) return fail(location + " does not exist");
    Series& series = *(writer.series = &series_for(writer, mount.target));
    for (const auto& [name, mark] : *writer.data()) {
      if (!name.starts_with(kMarksPrefix) || name.starts_with(series.volume)) continue;
      fail(fmt::format("{} finds the '{}' at {}", text_of(instance), name, mount.target));
    }
    // Docker finishes a start that the killed daemon had requested, possibly with a new series.
    if (host.daemon() == nullptr) {
      series.failed_nodes.insert(static_cast<std::uint32_t>(core::raw(host.id())));
    }
    check_overlap(writer);
    write(writer);
    const std::string kind = mount.target.substr(mount.target.rfind('/') + 1);
    if (series.last > 1) reached_[kind + (series.location == location ? " kept" : " moved")] += 1;
    series.location = location;
    writers_.push_back(writer);
  }
}

MarkChecker::Series& MarkChecker::series_for(const Writer& writer, const std::string& target) {
  const container::InstanceKey& instance = writer.instance;
  const bool is_image = target.ends_with("/image");
  const std::string whole = fmt::format("{}{}:{} ", kMarksPrefix, instance.stack, target);
  const bool is_shared = target == "/shared" && instance.slot == 1;
  const std::string key =
      is_shared ? whole : fmt::format("{}{}.{} ", whole, role_of(instance.service), instance.slot);
  Series*& series = current_[key];
  if (series != nullptr && is_image && writer.data()->empty() && is_on_failed_node(*series)) {
    reached_["image left behind"] += 1;
    series->needs_event = cluster_.has_volume_rows();  // Earlier levels have no such event.
    series = nullptr;
  }
  if (series == nullptr) {
    const bool is_of_replica = is_image || target.ends_with("/anonymous");
    const std::string& path = writer.storage.path;
    series = &series_.emplace_back(Series{fmt::format("{}#{}", key, series_.size()),
                                          is_of_replica ? key : whole,
                                          path.substr(path.rfind('/') + 1)});
  }
  return *series;
}

bool MarkChecker::is_on_failed_node(const Series& series) {
  for (const std::uint32_t node : series.failed_nodes) {
    for (const auto& [storage, data] : cluster_.host(node).volumes().all()) {
      if (storage.drive.empty() && last_mark_in(*data, series.name) == series.last) return true;
    }
  }
  return false;
}

/// Different roles, and the replicas of one service, share a volume by design.
void MarkChecker::check_overlap(const Writer& writer) {
  const container::InstanceKey& own = writer.instance;
  for (const Writer& other : writers_) {
    if (!other.runs() || other.data() != writer.data()) continue;
    const container::InstanceKey& theirs = other.instance;
    if (other.host != writer.host) {
      fail(fmt::format("{} starts while {} writes the '{}' on another node", text_of(own),
                       text_of(theirs), other.series->name));
    } else if (role_of(theirs.service) != role_of(own.service)) {
      reached_[writer.storage.drive.empty() ? "shared by design" : "shared on a drive"] += 1;
    } else if (theirs.service != own.service || theirs.slot == own.slot) {
      fail(fmt::format("{} starts while {} still writes the '{}'", text_of(own), text_of(theirs),
                       other.series->name));
    }
  }
}

void MarkChecker::allow_failover(std::uint32_t node, const std::set<std::string>& survivors) {
  for (auto& [key, series] : current_) {
    const std::string stack = key.substr(0, key.find(':')).substr(kMarksPrefix.size());
    if (!survivors.contains(stack)) series->failed_nodes.insert(node);
  }
}

void MarkChecker::check_at_rest() {
  std::map<std::string, std::uint64_t> stored;
  for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
    for (const auto& [storage, data] : cluster_.host(node).volumes().all()) {
      for (const auto& [name, mark] : *data) {
        if (!name.starts_with(kMarksPrefix)) continue;
        stored[name] = std::max(stored[name], last_mark_in(*data, name));
      }
    }
  }
  for (const Series& series : series_) {
    if (stored[series.name] != series.last) {
      fail(fmt::format("no storage has all of the '{}' any more", series.name));
    }
    const auto reports_it = [&series](const std::string& event) {
      return event.find(series.first_path + ",") != std::string::npos;
    };
    if (series.needs_event && std::ranges::none_of(events_, reports_it)) {
      fail(fmt::format("volume {} was left behind without an event", series.first_path));
    }
  }
  for (const Writer& writer : writers_) {
    if (writer.runs()) writer.series->failed_nodes.clear();
  }
}

std::multiset<std::string> MarkChecker::running() {
  std::multiset<std::string> ids;
  for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
    for (const auto& [config, runs] : cluster_.host(node).machine().all_containers()) {
      if (runs) ids.insert(text_of(container::from_labels(config->labels).run.instance));
    }
  }
  return ids;
}

}  // namespace sim
