#include "containers/cli/storage/storage_text.h"

#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/core/encoding/size_unit.h"
#include "containers/cli/stats/stats_tables.h"

namespace app {
namespace {

std::string storage_disk_table(const api::StorageStatus& status) {
  ApiJson rows = ApiJson::array();
  for (const api::StorageHost& host : status.hosts) {
    if (host.disks.empty()) rows.push_back(core::json_of(host));
    for (const api::StorageDisk& disk : host.disks) {
      ApiJson& row = rows.emplace_back(core::json_of(host));
      row.update(core::json_of(disk));
      row["used"] = size_cell(core::json_of(disk.used_bytes));
      row["size"] = size_cell(core::json_of(disk.total_bytes));
      row["device"] = disk.kernel_name.value_or(disk.device.empty() ? "-" : disk.device);
    }
  }
  return table_of(rows, {"node", "device", "osd", "state", "used", "size", "monitor",
                         "metadata_server", "serial", "path"});
}

std::string lines_of(const api::Strings& lines, std::string_view prefix) {
  std::string text;
  for (const std::string& line : lines) text += fmt::format("{}{}\n", prefix, printable_line(line));
  return text;
}

}  // namespace

ports::Task<core::Result<Reply<api::Storage>>> get_storage(AdminClient& client) {
  CO_TRY(auto reply, co_await client.get<http::IgnoredFields>("/v1/storage"));
  auto storage = core::read_response<api::Storage>(reply.json);
  if (storage && storage->configured == storage->status.has_value()) {
    co_return Reply<api::Storage>{std::move(*storage), std::move(reply.json)};
  }
  co_return client.unsupported(
      "the response from /v1/storage is malformed: " +
      (storage ? "'configured' does not match the other fields" : storage.error().context));
}

std::string storage_work_text(const api::StorageStatus& status) {
  std::string text;
  for (const api::StorageProblem& problem : status.problems) {
    text += printable_line(fmt::format("node {}: {}", problem.node, problem.text)) + "\n";
  }
  return text + lines_of(status.pending, "");
}

std::string storage_status_text(const api::Storage& storage) {
  if (!storage.status) {
    return "the cluster has no storage of its own; see `clouduler storage init --help`\n";
  }
  const api::StorageStatus& status = *storage.status;
  std::string text = fmt::format("{}: {}\n", status.state, status.summary);
  if (status.rebuilt_percent)
    text += fmt::format("the rebuild is {} % done\n", *status.rebuilt_percent);
  if (status.total_bytes) {
    text += fmt::format("{} of {} are used\n", core::size_text(status.used_bytes.value_or(0)),
                        core::size_text(*status.total_bytes));
  }
  return text + "\n" + storage_disk_table(status) + storage_work_text(status) +
         warnings_text(status.warnings) + lines_of(status.ceph_health, "Ceph reports: ");
}

}  // namespace app
