#include "streams/node/admin/retention_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/model/features.h"
#include "streams/model/plan/retention_plan.h"
#include "streams/model/rejection_text.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/model/topic.h"

namespace drivers {
namespace {

constexpr std::size_t kRetentionRowsPerPage = 20'000;
constexpr std::size_t kStepsPerRetention = 8;  // Of a slice.

ports::Task<core::Result<stream::ViewPtr>> view_for_retention(const LocalNode& local) {
  CO_TRY_VOID(co_await local.proposer().sync());
  CO_TRY_VOID(local.view()->nodes.cluster.require(stream::feature::kStreamRetention));
  co_return local.view();
}

std::unexpected<core::Error> outdated_preview() {
  return core::fail(core::Errc::conflict,
                    "the retention defaults have changed since the preview; run it again");
}

ports::Task<core::Result<void>> commit_retention(const LocalNode& local,
                                                 std::vector<stream::Command> commands) {
  CO_TRY(const auto outcomes, co_await local.proposer().propose_all(std::move(commands)));
  for (const cmdlog::Outcome& outcome : outcomes) {
    if (outcome.holds()) continue;
    if (outcome.verdict == cmdlog::Verdict::changed_since) co_return outdated_preview();
    co_return core::fail(
        core::Errc::unavailable,
        fmt::format("could not change the retention: {}", stream::rejection_text(outcome.verdict)));
  }
  co_await local.try_make_durable();
  co_return core::Result<void>{};
}

/// Counts the stream if `retention` changes the limits that apply to it.
void add_to_change(admin::RetentionChange& change, const stream::View& view,
                   const stream::StreamRow& row, const stream::StreamRetention& retention,
                   const core::PlausibleTime& now) {
  const stream::Retention limits = stream::effective_retention(view, row, retention);
  const stream::Retention previous = stream::effective_retention(view, row);
  if (limits == previous) return;
  const stream::RetentionEffect effect = stream::estimate_retention(view, row, retention, now);
  change.changed_streams += 1;
  change.shortened_streams += effect.records > 0 ? 1 : 0;
  change.deleted_records += effect.records;
  change.deleted_bytes += effect.bytes;
  const auto at = std::ranges::partition_point(
      change.streams, [&effect](const auto& one) { return one.deleted_bytes >= effect.bytes; });
  change.streams.insert(
      at, {.stream = row.name,
           .limits = limits,
           .deleted_records = effect.records,
           .deleted_bytes = effect.bytes,
           .remaining_records = row.end - std::min(row.end, row.start + effect.records),
           .is_partition = stream::counts_as_partition(view, row),
           .previous = previous});
  if (change.streams.size() > admin::kMaxListedRetentions) change.streams.pop_back();
}

}  // namespace

ports::Task<core::Result<void>> set_retention_default(const LocalNode& local,
                                                      std::optional<std::string> prefix,
                                                      stream::Retention retention) {
  CO_TRY(const stream::ViewPtr view, co_await view_for_retention(local));
  const auto& prefixes = view->retention_defaults.prefixes;
  const bool is_new = prefix && !prefixes.contains(*prefix);
  if (is_new && retention.empty()) {
    co_return core::fail(core::Errc::not_found,
                         fmt::format("the prefix '{}' has no default retention", *prefix));
  }
  if (is_new && prefixes.size() >= stream::kMaxRetentionPrefixes) {
    co_return core::fail(core::Errc::conflict,
                         fmt::format("{} prefixes have a default retention, which is the limit; "
                                     "remove one first",
                                     prefixes.size()));
  }
  std::vector<stream::Command> commands;
  commands.emplace_back(stream::SetRetentionDefault{local.life(), std::move(prefix), retention});
  co_return co_await commit_retention(local, std::move(commands));
}

ports::Task<core::Result<admin::RetentionChange>> set_stream_retention(const LocalNode& local,
                                                                       std::string name,
                                                                       stream::Retention retention,
                                                                       bool is_preview) {
  CO_TRY(const stream::ViewPtr view, co_await view_for_retention(local));
  const stream::StreamRow* row = view->find(name);
  if (row == nullptr || row->deleted || stream::is_internal_stream(name)) {
    co_return core::fail(core::Errc::not_found,
                         fmt::format("there is no stream named '{}'; for a topic, set retention.ms "
                                     "or retention.bytes in its configuration",
                                     name));
  }
  admin::RetentionChange change{.revision = view->retention_defaults.revision};
  add_to_change(change, *view, *row, {retention, stream::retention_of(*row).inherited},
                local.now());
  if (is_preview) co_return change;
  std::vector<stream::Command> commands;
  commands.emplace_back(stream::SetRetention{local.life(), *view->names.find(name), retention});
  CO_TRY_VOID(co_await commit_retention(local, std::move(commands)));
  co_return change;
}

ports::Task<core::Result<admin::RetentionChange>> apply_retention_defaults(
    const LocalNode& local, admin::ApplyRetentionRequest wanted) {
  CO_TRY(const stream::ViewPtr view, co_await view_for_retention(local));
  admin::RetentionChange change{.revision = view->retention_defaults.revision};
  if (wanted.revision && *wanted.revision != change.revision) co_return outdated_preview();
  const core::PlausibleTime now = local.now();
  std::vector<stream::Command> commands;
  Slice slice(local.executor());
  std::size_t rows = 0;
  std::size_t chosen = 0;
  const core::StreamId from{wanted.from.value_or(0)};
  for (auto at = view->streams.from(from); at != std::default_sentinel; ++at) {
    const auto [id, row] = *at;
    if (rows++ == kRetentionRowsPerPage) {
      change.next = raw(id);
      break;
    }
    if (slice.is_full(kStepsPerRetention)) co_await slice.pause();
    if (row.deleted || (wanted.prefix && !row.name.starts_with(*wanted.prefix))) continue;
    if (wanted.topics && !stream::counts_as_partition(*view, row)) continue;
    const stream::StreamRetention had = stream::retention_of(row);
    const stream::Retention inherited = stream::default_for_existing(*view, row);
    if (inherited == had.inherited) continue;
    add_to_change(change, *view, row, {had.own, inherited}, now);
    if (chosen++ % kStreamsPerCommand == 0) {
      commands.emplace_back(stream::ApplyRetentionDefaults{local.life(), change.revision});
    }
    std::get<stream::ApplyRetentionDefaults>(commands.back()).streams.push_back(id);
  }
  if (wanted.revision) CO_TRY_VOID(co_await commit_retention(local, std::move(commands)));
  co_return change;
}

}  // namespace drivers
