#include <algorithm>

#include "sim/base/draw.h"
#include "sim/streams/cluster_run.h"
#include "streams/model/features.h"

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

ClusterOptions ClusterOptions::draw_with_disasters(std::uint64_t seed) {
  ClusterOptions run = draw(seed);
  core::Random random(seed * 7919 + 19);
  run.is_single_node = random.chance(15);
  run.nodes = run.is_single_node ? 1 : std::min<std::size_t>(run.nodes, 4);
  run.most_calm *= static_cast<int>(1 + random.below(4));
  drivers::ArchiveOptions& archive = run.node.archive;
  archive.interval = draw_time(random, milliseconds(50), seconds(1));
  archive.snapshot_segments = random.chance(30) ? 500 : 1 + random.below(6);
  archive.idle_entries = random.chance(50) ? 4'096 : 20 + random.below(100);
  archive.reserve_bytes = 100;
  if (random.chance(30)) archive.generation_interval = milliseconds(500);
  DisasterOptions& disasters = run.disasters.emplace();
  disasters.max_calm = draw_time(random, seconds(1), seconds(6));
  disasters.max_delay = draw_time(random, milliseconds(10), milliseconds(1'500));
  disasters.provoke_percent = random.below(12);
  disasters.log = run.log;
  run.node.newest_format = starting_stream_level(seed, stream::feature::kLogArchive.level);
  return run;
}

void ClusterRun::add_disasters(std::uint64_t seed) {
  disasters_ = std::make_unique<Disasters>(cluster_, *options_.disasters, seed);
  // Before the first acknowledgement, the stores may have nothing to recover from.
  disasters_->may_strike = [this] {
    return std::ranges::any_of(history_.names(),
                               [](const auto& named) { return named.second.generation > 0; });
  };
  disasters_->on_entry = [this](const ports::LogEntry& entry) { judge_.read(entry); };
  disasters_->on_recovered = [this](const ports::LogSnapshot& snapshot) {
    history_.note("the command log is replaced at entry " + std::to_string(raw(snapshot.index)));
    history_.forget_unacknowledged_trims();
    judge_.restart(snapshot);
    if (options_.is_single_node) judge_.reached()["recovery of a single node"] += 1;
  };
  disasters_->on_event = [this](const std::string& event) {
    history_.note(event);
    judge_.reached()[event] += 1;
  };
  disasters_->on_failure = [this](const std::string& failure) { history_.fail(failure); };
  cluster_.on_change_acknowledged = [this] { disasters_->provoke(); };
}

bool ClusterRun::is_current(const StreamNode& node) const {
  return !disasters_ || disasters_->is_current(node);
}

void ClusterRun::check_stores() {
  judge_.reached()["request to a superseded node"] += cluster_.superseded_requests();
  for (std::size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).process().crash();
  world_.run_for(milliseconds(10));  // Their last requests arrive.
  const std::string corruption = find_corruption(cluster_.shared(), disasters_->database());
  if (!corruption.empty()) history_.fail("fsck reports: " + corruption);
}

}  // namespace sim
