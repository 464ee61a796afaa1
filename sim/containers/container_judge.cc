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
};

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
  for (const SimMachine::Span& span : host.machine().spans()) {
    const container::Run run = container::from_labels(span.config.labels).run;
    const std::string who = fmt::format("{} of epoch {} on node {}", text_of(run.instance),
                                        run.epoch, core::raw(host.id()));
    for (const ports::ContainerConfig::Mount& mount : span.config.mounts) {
      if (mount.read_only || !mount.source.starts_with(kReplicatedPath)) continue;
      add(host, {mount.source + "/", span.began, span.ended.value_or(now), who}, all);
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
      if (!overlap) continue;
      return fmt::format("{} writes from {} to {} us, and {} from {} us on", all[i].who,
                         all[i].began.count(), all[i].ended.count(), all[j].who,
                         all[j].began.count());
    }
  }
  return {};
}

}  // namespace sim
