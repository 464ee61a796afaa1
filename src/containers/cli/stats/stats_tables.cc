#include "containers/cli/stats/stats_tables.h"

#include <fmt/format.h>

#include <string_view>

#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/core/encoding/size_unit.h"

namespace app {
namespace {

/// Adds the columns `cpu`, `memory` and `limit`.
template <class Stats>
ApiJson usage_row(const Stats& stats) {
  ApiJson row = core::json_of(stats);
  if (stats.use.cpu_percent) row["cpu"] = fmt::format("{:.1f}%", *stats.use.cpu_percent);
  row["memory"] = size_cell(core::json_of(stats.use.memory_bytes));
  row["limit"] = size_cell(core::json_of(stats.memory_limit_bytes));
  return row;
}

std::string indented_output(std::string_view output) {
  std::string text;
  for (const char letter : printable(output)) {
    if (text.empty() || text.back() == '\n') text += "  ";
    text += letter;
  }
  return text.empty() || text.back() == '\n' ? text : text + "\n";
}

}  // namespace

ApiJson size_cell(const ApiJson& bytes) {
  if (!bytes.is_number()) return nullptr;
  return core::size_text(bytes.get<std::uint64_t>(), core::SizeStyle::column);
}

std::string stack_stats_table(const Reply<api::StackStats>& stats) {
  ApiJson rows = ApiJson::array();
  for (const api::InstanceStats& instance : stats.instances) rows.push_back(usage_row(instance));
  return table_of(rows, {"id", "node", "cpu", "memory", "limit", "restarts"}) +
         warnings_text(stats.warnings);
}

std::string node_stats_table(const Reply<api::ClusterStats>& stats) {
  ApiJson rows = ApiJson::array();
  for (const api::NodeStats& node : stats.nodes) {
    rows.emplace_back(usage_row(node))["cpus"] = fmt::format("{:g}", node.cpus);
  }
  return table_of(rows, {"name", "cpus", "cpu", "memory", "limit", "containers", "restarts"}) +
         warnings_text(stats.warnings);
}

std::string health_text(const Reply<api::InstanceHealth>& health) {
  if (health.status == "none") return "the container has no health check\n";
  std::string text =
      fmt::format("status: {}\nconsecutive failures: {}\n", health.status, health.failing_streak);
  for (const api::HealthCheck& check : health.checks) {
    text += fmt::format("\n{} exit status {}\n{}", check.started_at.value_or("-"), check.exit_code,
                        indented_output(check.output));
  }
  return text;
}

}  // namespace app
