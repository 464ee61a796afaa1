#include "base/cli/client/admin_table.h"
#include "containers/cli/commands.h"
#include "containers/cli/stats/stats_tables.h"

namespace app {
namespace {

std::string drive_table(const ApiJson& response) {
  ApiJson rows = ApiJson::array();
  for (const ApiJson& drive : response["drives"]) {
    for (ApiJson row : drive["nodes"]) {
      row["name"] = drive["name"];
      row["fence"] = drive.value("replicated", false) ? drive["fence"] : ApiJson();
      row["free"] = size_cell(row["free_bytes"]);
      row["size"] = size_cell(row["total_bytes"]);
      if (row.value("problem", "").empty()) row["problem"] = nullptr;
      rows.push_back(std::move(row));
    }
  }
  return table_of(rows, {"name", "node", "state", "free", "size", "fence", "problem"});
}

}  // namespace

std::vector<CommandSpec> drive_commands() {
  return {{.path = "drive ls",
           .summary = "Show the state and free space of each drive on each node",
           .arguments = {},
           .flags = api_flags({}),
           .examples = "  # Find the nodes on which a drive hangs or is fenced\n"
                       "  clouduler drive ls\n",
           .run = shows(kContainerApi, {.target = "/v1/drives"}, drive_table)}};
}

}  // namespace app
