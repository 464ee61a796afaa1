#include "streams/node/balance/load_reporter.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace drivers {
namespace {

// A single failed upload is retried at once and is not worth a log entry.
constexpr std::uint64_t kUploadFailuresReported = 3;

}  // namespace

LoadReporter::LoadReporter(Engine& engine, stream::NodeTimeouts timeouts, core::Time window)
    : engine_(engine), timeouts_(timeouts), window_(window) {
  engine.on_append(
      [meter = meter_](core::StreamId stream, std::size_t bytes) { meter->add(stream, bytes); });
}

ports::Task<void> LoadReporter::report() {
  const stream::ViewPtr view = engine_.view();
  stream::NodeBalance reported;
  const auto found = view->balance.nodes.find(engine_.life().node);
  if (found != view->balance.nodes.end()) reported = found->second;
  stream::NodeTraffic traffic = current_traffic(*view, reported.traffic);

  // After a failed proposal the view still differs, and a later call proposes again.
  if (traffic != reported.traffic) {
    const stream::Command command = stream::ReportTraffic{engine_.life(), std::move(traffic)};
    (void)co_await engine_.proposer().propose(command);
  }
  if (timeouts_ != reported.timeouts) {
    const stream::Command command = stream::ReportTimeouts{engine_.life(), timeouts_};
    (void)co_await engine_.proposer().propose(command);
  }
}

/// Returns a sample if a whole window has passed. The window restarts when streams may have
/// arrived, because their rates would come out too low.
std::optional<stream::TrafficSample> LoadReporter::finish_window(const stream::View& view) {
  const core::Time now = engine_.timers().now();
  stream::Membership membership = stream::membership_of(view);
  const bool is_disturbed = membership != membership_ || view.balance.moves != moves_;
  if (!is_disturbed && now - window_start_ < window_) return std::nullopt;

  std::optional<stream::TrafficSample> sample;
  if (!is_disturbed) sample = meter_->sample(now - window_start_);
  meter_->reset();
  window_start_ = now;
  membership_ = std::move(membership);
  moves_ = view.balance.moves;
  return sample;
}

stream::NodeTraffic LoadReporter::current_traffic(const stream::View& view,
                                                  stream::NodeTraffic reported) {
  stream::NodeTraffic traffic = std::move(reported);
  std::optional<stream::TrafficSample> sample = finish_window(view);
  if (sample && stream::is_worth_reporting(traffic, *sample)) {
    traffic.bytes_per_s = sample->bytes_per_s;
    traffic.busiest = std::move(sample->streams);
    traffic.busiest.resize(std::min(traffic.busiest.size(), stream::kMaxBusiestStreams));
  }
  traffic.corrupt.clear();
  for (const auto& [id, reason] : engine_.status().damaged_streams()) {
    if (traffic.corrupt.size() == stream::kMaxCorruptStreams) break;
    traffic.corrupt.push_back(id);
  }
  traffic.is_upload_failing = is_upload_failing();
  return traffic;
}

bool LoadReporter::is_upload_failing() {
  const EngineStats& stats = engine_.status().stats();
  if (stats.uploads != uploads_ || engine_.status().gauges().backlog_streams == 0) {
    uploads_ = stats.uploads;
    upload_failures_ = stats.upload_failures;
  }
  return stats.upload_failures - upload_failures_ >= kUploadFailuresReported;
}

}  // namespace drivers
