#include "containers/cli/stats/stats_tables.h"

#include <fmt/format.h>

#include <string_view>

#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/core/encoding/size_unit.h"

namespace app {
namespace {

/// Adds the columns `cpu`, `memory` and `limit`.
ApiJson with_usage_cells(ApiJson rows) {
  for (ApiJson& row : rows) {
    const ApiJson percent = row["cpu_percent"];
    if (percent.is_number()) row["cpu"] = fmt::format("{:.1f}%", percent.get<double>());
    row["memory"] = size_cell(row["memory_bytes"]);
    row["limit"] = size_cell(row["memory_limit_bytes"]);
    if (row["cpus"].is_number()) row["cpus"] = fmt::format("{:g}", row["cpus"].get<double>());
  }
  return rows;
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

std::string stack_stats_table(const ApiJson& response) {
  return table_of(with_usage_cells(response["instances"]),
                  {"id", "node", "cpu", "memory", "limit", "restarts"}) +
         warnings_text(response);
}

std::string node_stats_table(const ApiJson& response) {
  return table_of(with_usage_cells(response["nodes"]),
                  {"name", "cpus", "cpu", "memory", "limit", "containers", "restarts"}) +
         warnings_text(response);
}

std::string health_text(const ApiJson& response) {
  const std::string status = response.value("status", "none");
  if (status == "none") return "the container has no health check\n";
  std::string text = fmt::format("status: {}\nconsecutive failures: {}\n", status,
                                 response.value("failing_streak", 0));
  for (const ApiJson& check : response["checks"]) {
    const ApiJson& started = check["started_at"];
    text += fmt::format("\n{} exit status {}\n{}",
                        started.is_string() ? started.get<std::string>() : "-",
                        check.value("exit_code", 0), indented_output(check.value("output", "")));
  }
  return text;
}

}  // namespace app
