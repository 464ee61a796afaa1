#include "containers/cli/storage/storage_text.h"

#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/core/encoding/size_unit.h"
#include "containers/cli/stats/stats_tables.h"

namespace app {
namespace {

std::string storage_disk_table(const ApiJson& status) {
  ApiJson rows = ApiJson::array();
  for (const ApiJson& host : json_field::list(status, "hosts")) {
    ApiJson disks = json_field::list(host, "disks");
    if (disks.empty()) disks.push_back(ApiJson::object());
    for (ApiJson row : disks) {
      for (const char* name : {"node", "monitor", "metadata_server"}) row[name] = host[name];
      row["used"] = size_cell(row["used_bytes"]);
      row["size"] = size_cell(row["total_bytes"]);
      if (row["kernel_name"].is_string() || row["device"] == "") row["device"] = row["kernel_name"];
      rows.push_back(std::move(row));
    }
  }
  return table_of(rows, {"node", "device", "osd", "state", "used", "size", "monitor",
                         "metadata_server", "serial", "path"});
}

std::string lines_of(const ApiJson& list, std::string_view prefix) {
  std::string text;
  for (const ApiJson& line : list) {
    if (!line.is_string()) continue;
    text += fmt::format("{}{}\n", prefix, printable_line(line.get<std::string>()));
  }
  return text;
}

}  // namespace

std::string storage_work_text(const ApiJson& status) {
  std::string text;
  for (const ApiJson& problem : json_field::list(status, "problems")) {
    text += printable_line(fmt::format("node {}: {}", json_field::text(problem, "node"),
                                       json_field::text(problem, "text")));
    text += '\n';
  }
  return text + lines_of(json_field::list(status, "pending"), "");
}

std::string storage_status_text(const ApiJson& status) {
  if (!json_field::flag(status, "configured")) {
    return "the cluster has no storage of its own; see `clouduler storage init --help`\n";
  }
  std::string text = fmt::format("{}: {}\n", json_field::text(status, "state"),
                                 json_field::text(status, "summary"));
  if (status.value("rebuilt_percent", ApiJson()).is_number()) {
    text +=
        fmt::format("the rebuild is {} % done\n", json_field::number(status, "rebuilt_percent"));
  }
  if (const std::uint64_t total = json_field::number(status, "total_bytes"); total != 0) {
    text += fmt::format("{} of {} are used\n",
                        core::size_text(json_field::number(status, "used_bytes")),
                        core::size_text(total));
  }
  return text + "\n" + storage_disk_table(status) + storage_work_text(status) +
         warnings_text(status) +
         lines_of(json_field::list(status, "ceph_health"), "Ceph reports: ");
}

}  // namespace app
