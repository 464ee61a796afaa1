#include "base/cli/client/admin_table.h"
#include "containers/cli/commands.h"
#include "containers/cli/stats/stats_tables.h"
#include "containers/model/api/volumes.h"

namespace app {
namespace {

std::string drive_table(const Reply<api::DriveList>& list) {
  ApiJson rows = ApiJson::array();
  for (const api::Drive& drive : list.drives) {
    for (const api::DriveMount& mount : drive.nodes) {
      rows.push_back({{"name", drive.name},
                      {"node", mount.node},
                      {"state", mount.state},
                      {"free", size_cell(core::json_of(mount.free_bytes))},
                      {"size", size_cell(core::json_of(mount.total_bytes))},
                      {"fence", drive.replicated ? drive.fence.text : "-"},
                      {"problem", mount.problem.empty() ? "-" : mount.problem}});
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
           .run = shows(kContainerApi, "/v1/drives", drive_table)}};
}

}  // namespace app
