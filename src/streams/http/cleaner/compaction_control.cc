#include "streams/http/cleaner/compaction_control.h"

#include <fmt/format.h>

#include <utility>

#include "streams/http/cleaner/compaction_status.h"
#include "streams/model/features.h"
#include "streams/model/rejection_text.h"
#include "streams/model/topic.h"

namespace drivers {
namespace {

/// Returns a current view in which compaction is available, for `topic` if there is one.
ports::Task<core::Result<stream::ViewPtr>> view_for_change(const LocalNode& local,
                                                           std::optional<std::string> topic) {
  CO_TRY_VOID(co_await local.proposer().sync());
  stream::ViewPtr view = local.view();
  if (topic) {
    CO_TRY(view, co_await view_with_topic(local, *topic));
  }
  CO_TRY_VOID(view->nodes.cluster.require(stream::feature::kKeyCompaction));
  if (topic && topic_compaction(*view, *topic) == stream::Compaction::off) {
    co_return core::fail(core::Errc::conflict,
                         fmt::format("the cleanup.policy of topic '{0}' does not include compact; "
                                     "set it with `clouduler topic configure {0} "
                                     "cleanup.policy=compact`",
                                     *topic));
  }
  co_return view;
}

std::unexpected<core::Error> compaction_rejected(const char* action, cmdlog::Verdict verdict) {
  return core::fail(core::Errc::unavailable, fmt::format("could not {} compaction: {}; retry",
                                                         action, stream::rejection_text(verdict)));
}

}  // namespace

ports::Task<core::Result<void>> enable_compaction(const LocalNode& local,
                                                  std::optional<std::string> topic) {
  CO_TRY(const stream::ViewPtr view, co_await view_for_change(local, topic));
  const core::StreamId first = topic ? stream::partition_of(*view, *topic, 0).id : core::StreamId{};
  const stream::Command command = stream::EnableCompaction{.life = local.life(), .topic = first};
  CO_TRY(const cmdlog::Outcome outcome, co_await local.proposer().propose(command));
  if (!outcome.holds()) co_return compaction_rejected("enable", outcome.verdict);
  co_await local.try_make_durable();
  co_return core::Result<void>{};
}

ports::Task<core::Result<std::uint64_t>> request_compaction(const LocalNode& local,
                                                            std::string topic) {
  const std::optional<std::string> named = topic;
  CO_TRY(const stream::ViewPtr view, co_await view_for_change(local, named));
  if (topic_compaction(*view, topic) == stream::Compaction::not_enabled) {
    co_return core::fail(
        core::Errc::conflict,
        fmt::format("topic '{0}' predates key compaction and keeps all its records; to remove "
                    "superseded records permanently, run `clouduler topic compact --enable {0}`",
                    topic));
  }
  stream::RequestCompaction request{.life = local.life(), .streams = {}};
  for (const stream::Partition& partition : stream::partitions_of(*view, topic)) {
    request.streams.push_back(partition.id);
  }
  const stream::Command command = std::move(request);
  CO_TRY(const cmdlog::Outcome outcome, co_await local.proposer().propose(command));
  if (outcome.verdict == cmdlog::Verdict::applied) co_return outcome.value;
  // The command is redundant if the topic was deleted or reconfigured in the meantime.
  co_return compaction_rejected("request",
                                outcome.holds() ? cmdlog::Verdict::changed_since : outcome.verdict);
}

}  // namespace drivers
