#include "streams/model/recover/rebuilt_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "base/core/check.h"
#include "base/core/encoding/crc64.h"
#include "base/log/entry.h"
#include "streams/model/archive/log_tail.h"
#include "streams/model/state/apply.h"
#include "streams/model/topic.h"

namespace stream {
namespace {

template <class... Kinds>
bool is_any_of(const Command& command) {
  return (std::holds_alternative<Kinds>(command) || ...);
}

/// Nodes propose these by themselves, and repeat them after a recovery as far as necessary.
bool is_housekeeping(const Command& command) {
  return is_any_of<cluster::FenceNode, cluster::FenceSelf, cluster::OpenWal, cluster::RecoverLife,
                   OpenStream, OpenStreams, ReleaseStream, ReleaseStreams, PlaceStreams,
                   MoveStreams, ExpireStream, ReserveProducers, MarkStreams, ForgetProducers,
                   BeginBackup, EndBackup>(command);
}

/// Empty unless a client or an operator requested the entry.
std::string describe_request(std::string_view payload) {
  if (role_of_entry(payload) != EntryRole::essential) return {};
  const auto command = cmdlog::decode_entry<Command>(cmdlog::Service::stream, payload);
  if (!command) return "an unreadable entry";
  if (is_housekeeping(*command)) return {};
  if (const auto* create = std::get_if<CreateStream>(&*command)) {
    return "the creation of stream " + create->name;
  }
  if (const auto* removal = std::get_if<DeleteStream>(&*command)) {
    return fmt::format("the deletion of stream ID {}", raw(removal->stream));
  }
  if (const auto* trim = std::get_if<TrimStream>(&*command)) {
    return fmt::format("a trim of stream ID {}", raw(trim->stream));
  }
  if (const auto* end = std::get_if<EndTransaction>(&*command)) {
    return fmt::format("the {} of a transaction of producer {}", end->commits ? "commit" : "abort",
                       end->producer);
  }
  if (is_any_of<BeginProducer, JoinTransaction>(*command)) return "the start of a transaction";
  return "a change of settings";
}

const std::string& entry_after(const EntryRun& run, core::Index index) {
  const std::uint64_t position = raw(index) - raw(run.segment.after);
  CHECK(position < run.segment.entries.size());
  return run.segment.entries[position];
}

DiscardedRun discard_after(const EntryRun& run, core::Index after, std::optional<View> fork) {
  DiscardedRun discarded{run.source, run.place, run.writer, after, run.segment.end()};
  discarded.fork = std::move(fork);
  for (core::Index index = after; index < discarded.end; index = next(index)) {
    const std::string& payload = entry_after(run, index);
    discarded.has_changes = discarded.has_changes || role_of_entry(payload) != EntryRole::idle;
    std::string request = describe_request(payload);
    if (!request.empty()) discarded.requests.push_back(std::move(request));
  }
  return discarded;
}

std::uint64_t run_checksum_at(const EntryRun& run, core::Index index) {
  std::uint64_t checksum = run.segment.checksum;
  for (core::Index at = run.segment.after; at < index; at = next(at)) {
    checksum = core::extend_crc64(checksum, entry_after(run, at));
  }
  return checksum;
}

/// `active` is not empty, and each of its runs has an entry after `index`.
const EntryRun& preferred_run(const std::vector<const EntryRun*>& active, core::Index index) {
  const auto requests = [index](const EntryRun& run) {
    return discard_after(run, index, std::nullopt).requests.size();
  };
  const EntryRun* best = *std::ranges::min_element(active, {}, &EntryRun::source);
  for (const EntryRun* run : active) {
    const bool is_rival =
        run->source == best->source && entry_after(*run, index) != entry_after(*best, index);
    if (is_rival && requests(*run) > requests(*best)) best = run;
  }
  return *best;
}

}  // namespace

bool RebuiltLog::lacks(core::Index index, std::uint64_t checksum) const {
  if (index < base) return false;
  return index > state.view.applied || checksums[raw(index) - raw(base)] != checksum;
}

core::Result<void> apply_payload(LogState& state, std::string_view payload) {
  const core::Index index = next(state.view.applied);
  const auto command = cmdlog::decode_entry<Command>(cmdlog::Service::stream, payload);
  if (!command) {
    return core::fail(core::Errc::corrupt, fmt::format("cannot decode command log entry {}: {}",
                                                       raw(index), command.error().context));
  }
  (void)stream::apply(state.view, *command);
  state.view.applied = index;
  state.checksum = core::extend_crc64(state.checksum, payload);
  return {};
}

core::Result<RebuiltLog> rebuild_log(LogState base, std::vector<const EntryRun*> runs) {
  RebuiltLog log{.state = std::move(base)};
  const View& view = log.state.view;
  log.base = view.applied;
  std::erase_if(runs, [&log](const EntryRun* run) { return run->segment.end() < log.base; });
  std::ranges::stable_sort(runs, {}, [](const EntryRun* run) { return run->segment.after; });
  auto waiting = runs.begin();
  std::vector<const EntryRun*> active;
  for (;;) {
    const core::Index index = view.applied;
    log.checksums.push_back(log.state.checksum);
    for (; waiting != runs.end() && (*waiting)->segment.after <= index; ++waiting) {
      const EntryRun& run = **waiting;
      if (run_checksum_at(run, index) == log.state.checksum) {
        active.push_back(&run);
      } else {
        log.discarded.push_back(discard_after(run, run.segment.after, view));
      }
    }
    std::erase_if(active, [index](const EntryRun* run) { return run->segment.end() == index; });
    if (active.empty()) break;
    const EntryRun& best = preferred_run(active, index);
    const std::string& payload = entry_after(best, index);
    std::erase_if(active, [&](const EntryRun* run) {
      const bool differs = entry_after(*run, index) != payload;
      if (differs) log.discarded.push_back(discard_after(*run, index, view));
      return differs;
    });
    CHECK(!active.empty());  // The preferred run is never discarded.
    TRY_VOID(apply_payload(log.state, payload));
    log.last_source = best.source;
  }
  for (; waiting != runs.end(); ++waiting) {
    log.discarded.push_back(discard_after(**waiting, (*waiting)->segment.after, std::nullopt));
  }
  CHECK(log.checksums.size() == raw(view.applied) - raw(log.base) + 1);
  return log;
}

std::uint64_t count_user_streams(const View& view) {
  std::uint64_t count = 0;
  for (const auto& [id, row] : view.streams) {
    const bool is_internal = is_group_stream(row.name) || row.name.starts_with("__access/");
    if (!row.deleted && !is_internal) count += 1;
  }
  return count;
}

}  // namespace stream
