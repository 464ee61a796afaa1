#include "streams/model/wal/abandonment.h"

#include <fmt/format.h>

#include <algorithm>

namespace stream {
namespace {

std::string writer_name(core::Life life) {
  return fmt::format("node {} epoch {}", raw(life.node), raw(life.epoch));
}

bool has_sent_heartbeat(const cluster::Nodes& before, const cluster::Nodes& now, core::NodeId id) {
  const cluster::NodeRow* newer = now.find(id);
  const cluster::NodeRow* older = before.find(id);
  return newer != nullptr && older != nullptr && !newer->fenced && newer->beats != older->beats;
}

std::unexpected<core::Error> still_live(core::Life life, const std::string& why) {
  return core::fail(core::Errc::conflict, writer_name(life) + " is still live: " + why);
}

}  // namespace

core::Result<AbandonmentPlan> plan_abandonment(const View& view, core::Life life) {
  const cluster::LifeRow* wal = view.nodes.find(life);
  if (wal == nullptr) {
    std::string known;
    for (const auto& other : view.nodes.lives) known += ", " + writer_name(other.life);
    return core::fail(
        core::Errc::not_found,
        fmt::format("{} has no unrecovered write-ahead log; the known write-ahead logs are: {}",
                    writer_name(life), known.empty() ? "none" : known.substr(2)));
  }
  AbandonmentPlan plan{*wal};
  for (const auto& [id, row] : view.streams) {
    if (row.open && row.owner.node == life.node) plan.streams[id] = {row.name, row.end};
  }
  return plan;
}

std::string describe(const AbandonmentPlan& plan) {
  const std::string writer = writer_name(plan.wal.life);
  std::string text = fmt::format("the write-ahead log of {} was in {} (store {})\n", writer,
                                 plan.wal.wal.url, core::text_of(plan.wal.wal.store));
  for (const auto& [id, one] : plan.streams) {
    text +=
        fmt::format("  {}: records before {} are kept; any later acknowledged records are lost\n",
                    one.name, one.kept);
  }
  return text + fmt::format(
                    "{} streams may have had records in this write-ahead log\n"
                    "make sure that the process of {} has stopped permanently: if it is only "
                    "disconnected, it may keep acknowledging appends that can never be read\n",
                    plan.streams.size(), writer);
}

core::Result<void> check_still_accepted(const View& view, const AbandonmentPlan& accepted) {
  const auto current = plan_abandonment(view, accepted.wal.life);
  if (!current) {
    return core::fail(core::Errc::conflict,
                      "the write-ahead log has been recovered in the meantime");
  }
  for (const auto& [id, one] : current->streams) {
    if (accepted.streams.contains(id)) continue;
    return core::fail(
        core::Errc::conflict,
        fmt::format("stream {} is now affected too; run the command again to see the current state",
                    one.name));
  }
  return {};
}

core::Result<void> check_wal_is_lost(const cluster::LifeRow& wal, const WalLook& look,
                                     bool is_store_gone) {
  using State = WalLook::State;
  if (look.state == State::broken || (look.state == State::unseen && is_store_gone)) return {};
  const std::string name =
      fmt::format("the write-ahead log of {} in {}", writer_name(wal.life), wal.wal.url);
  if (look.state == State::whole) {
    return core::fail(
        core::Errc::conflict,
        name +
            " is intact, so nothing is lost. Start its node, or let the running nodes recover it");
  }
  if (look.state == State::in_use) {
    return core::fail(core::Errc::conflict, name + " is in use: " + look.why);
  }
  std::string text = name + " cannot be read from this machine: " + look.why;
  if (look.state == State::unseen) {
    text +=
        ". Check the credentials and the network. Only if the storage is permanently gone, add "
        "--unreachable";
  }
  return core::fail(core::Errc::unavailable, text);
}

core::Result<void> check_node_is_silent(const cluster::Nodes& before, const cluster::Nodes& now,
                                        core::Life life) {
  if (!now.is_live(life) || !has_sent_heartbeat(before, now, life.node)) return {};
  return still_live(life,
                    "the node is running and using this write-ahead log; stop the node first");
}

core::Result<void> check_no_node_will_fence(const cluster::Nodes& before, const cluster::Nodes& now,
                                            core::Life life) {
  if (!now.is_live(life)) return {};
  for (const auto& [id, row] : before.rows) {
    if (!has_sent_heartbeat(before, now, id)) continue;
    return still_live(
        life, fmt::format("node {} is running and will fence it; retry after that", raw(id)));
  }
  return {};
}

std::string why_wal_is_stranded(const View& view, const std::vector<WalSummary>& wals) {
  std::map<core::StreamId, core::Offset> ends;
  for (const WalSummary& wal : wals) {
    for (const auto& [id, runs] : wal.streams) {
      const StreamRow* row = view.find(id);
      if (row == nullptr || !row->loss) continue;
      core::Offset& end = ends.try_emplace(id, row->end).first->second;
      for (const WalRun& run : runs) {
        if (run.base <= end) {
          end = std::max(end, run.end);
        } else if (&wal == &wals.back()) {
          return fmt::format(
              "it continues stream {} at record {}, but the records from {} on were abandoned",
              row->name, run.base, end);
        }
      }
    }
  }
  return {};
}

}  // namespace stream
