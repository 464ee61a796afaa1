#include "sim/containers/container_judge.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/reconcile/labels.h"

namespace sim {
namespace {

/// A time in which a container may have written to a path.
struct Writing {
  std::string path;  // With a slash at its end.
  core::Time began;
  core::Time ended;
  std::string who;
  const SimMachine::Span* span;
  core::NodeId node;
  bool is_read_only;
};

bool is_group_member(const SimMachine::Span& span) {
  return span.config.labels.contains(kGroupLabel);
}

container::InstanceKey instance_of(const SimMachine::Span& span) {
  return container::from_labels(span.config.labels).run.instance;
}

/// A group's containers may use a path together on one node, but none with the one it replaces.
bool are_one_group(const SimMachine::Span& one, const SimMachine::Span& other, bool is_one_node) {
  const container::InstanceKey left = instance_of(one);
  const container::InstanceKey right = instance_of(other);
  return is_one_node && is_group_member(one) && is_group_member(other) && left != right &&
         left.stack == right.stack;
}

bool may_overlap(const Writing& one, const Writing& other) {
  const bool is_one_node = one.node == other.node;
  if (!one.is_read_only && !other.is_read_only) {
    return are_one_group(*one.span, *other.span, is_one_node);
  }
  return is_one_node && instance_of(*one.span) != instance_of(*other.span);
}

/// Without the times in which its machine stood still.
void add(const ContainerHost& host, Writing writing, std::vector<Writing>& all) {
  for (const ContainerHost::Pause& pause : host.pauses()) {
    if (pause.ended <= writing.began || pause.began >= writing.ended) continue;
    Writing before = writing;
    before.ended = pause.began;
    if (before.began < before.ended) all.push_back(std::move(before));
    writing.began = pause.ended;
  }
  if (writing.began < writing.ended) all.push_back(std::move(writing));
}

std::vector<Writing> writings_of(ContainerHost& host, core::Time now) {
  std::vector<Writing> all;
  const std::vector<SimMachine::Span>& spans = host.machine().spans();
  std::map<std::pair<const SimMachine::Span*, std::string>, core::Time> fenced;
  for (const auto* uses : {&host.drives().writes(), &host.drives().reads()}) {
    for (const SimDriveClient::Use& one : *uses) {
      if (one.cut_off) fenced[{&spans[one.span], one.path}] = *one.cut_off;
    }
  }
  for (const SimMachine::Span& span : spans) {
    const container::Run run = container::from_labels(span.config.labels).run;
    const std::string who = fmt::format("{} of epoch {} on node {}", text_of(run.instance),
                                        run.epoch, core::raw(host.id()));
    for (const ports::ContainerConfig::Mount& mount : span.config.mounts) {
      if (!mount.source.starts_with(kReplicatedPath)) continue;
      if (mount.read_only && !is_group_member(span)) continue;
      const auto fence = fenced.find({&span, mount.source});
      const core::Time end =
          std::min(span.ended.value_or(now), fence == fenced.end() ? now : fence->second);
      add(host, {mount.source + "/", span.began, end, who, &span, host.id(), mount.read_only}, all);
    }
  }
  return all;
}

}  // namespace

std::string find_two_writers(const ContainerHosts& hosts, core::Time now) {
  std::vector<Writing> all;
  for (const auto& host : hosts) {
    std::vector<Writing> its = writings_of(*host, now);
    all.insert(all.end(), its.begin(), its.end());
  }
  std::sort(all.begin(), all.end(),
            [](const Writing& a, const Writing& b) { return a.began < b.began; });
  for (std::size_t i = 0; i < all.size(); ++i) {
    for (std::size_t j = i + 1; j < all.size() && all[j].began < all[i].ended; ++j) {
      const bool overlap =
          all[i].path.starts_with(all[j].path) || all[j].path.starts_with(all[i].path);
      if (!overlap || may_overlap(all[i], all[j])) continue;
      return fmt::format("{} writes from {} to {} us, and {} from {} us on", all[i].who,
                         all[i].began.count(), all[i].ended.count(), all[j].who,
                         all[j].began.count());
    }
  }
  return {};
}

std::string find_late_write(const ContainerHosts& hosts, const std::string& drive) {
  struct Writer {
    container::Run run;
    const SimMachine::Span* span;
    std::string path;
    core::Time last_landed;
    core::NodeId node;
  };
  std::vector<Writer> all;
  for (const auto& host : hosts) {
    for (const SimDriveClient::Use& one : host->drives().writes()) {
      if (one.drive != drive) continue;
      const SimMachine::Span& span = host->machine().spans()[one.span];
      all.push_back({container::from_labels(span.config.labels).run, &span, one.path + "/",
                     one.last_landed.value_or(core::Time(0)), host->id()});
    }
  }
  for (const Writer& old : all) {
    for (const Writer& next : all) {
      const bool is_successor =
          next.run.epoch > old.run.epoch && next.span->generation == old.span->generation &&
          (old.path.starts_with(next.path) || next.path.starts_with(old.path));
      if (!is_successor || old.last_landed <= next.span->began) continue;
      if (are_one_group(*old.span, *next.span, old.node == next.node)) continue;
      return fmt::format("a write of {} of epoch {} landed at {} us, but epoch {} started at {} us",
                         text_of(old.run.instance), old.run.epoch, old.last_landed.count(),
                         next.run.epoch, next.span->began.count());
    }
  }
  return {};
}

}  // namespace sim
