#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "containers/model/volumes/volume_inventory.h"
#include "containers/model/volumes/volume_removal.h"
#include "containers/ports/volume_copies.h"
#include "containers/ports/volume_data.h"
#include "containers/ports/volume_store.h"
#include "containers/service/api/api_call.h"
#include "containers/service/api/json/volumes_json.h"
#include "containers/service/modules/module.h"

namespace drivers {

struct VolumesRequest {
  core::Index applied{};  // The sender's view. The node's own must be at least as new.
  std::string name;       // Of a Docker volume. Empty: all volumes.
  bool removes = false;
  /// In place of `name`. Without `removes`, the node only checks that no container mounts it.
  container::VolumeKey row = {};
  static constexpr std::size_t kFieldsAtFirst = 3;
  using Reply = std::vector<container::VolumeEntry>;
  static constexpr NodeCall<> kCall{NodeRequest::volumes};
};

/// They outlive the module.
struct VolumePorts {
  ports::VolumeStore* store;
  ports::VolumeData* data;
  ports::VolumeCopies* copies;
};

struct VolumeRemovalRequest {
  std::string name;
  std::string node = {};
  bool is_confirmed = false;  // Required for data on a drive.
  container::Removal removal = container::Removal::with_data;
};

using VolumeRemovalTask = ports::Task<core::Result<api::VolumeRemoved>>;

/// `GET /v1/volumes` and `DELETE /v1/volumes/NAME`. The volume rows are the list, and each node
/// adds its Docker volumes that have no row. A node that can access the data carries out a removal;
/// see model/volumes/volume_removal.h.
class VolumesModule final : public Module {
 public:
  /// `on_removed` is called on the logic thread after this node has removed a volume.
  VolumesModule(ModuleContext context, VolumePorts ports, std::function<void()> on_removed);

  // On the node that received the API request. An empty `node` selects all nodes.
  ports::Task<core::Result<api::VolumeList>> list(std::string node);
  VolumeRemovalTask remove(VolumeRemovalRequest request);

 private:
  using Entries = std::vector<container::VolumeEntry>;

  /// The volumes of each node that responded, and an error for each node that did not.
  struct Survey {
    NodeVolumes volumes;
    std::vector<std::string> errors;
  };

  ports::Task<core::Result<Survey>> survey(std::string node, std::string name);
  VolumeRemovalTask remove_unrecorded(VolumeRemovalRequest request, Survey found);
  VolumeRemovalTask remove_recorded(VolumeRemovalRequest request, container::VolumeKey key);
  /// Asks every node with a replicated drive whether a container mounts the copy. Returns a warning
  /// for each node that did not respond.
  ports::Task<core::Result<container::Words>> check_other_nodes(container::VolumeKey key);

  // On the node that has the volumes.
  ports::Task<core::Result<Entries>> serve(VolumesRequest request);
  ports::Task<core::Result<Entries>> list_here(std::string name);
  ports::Task<core::Result<void>> remove_here(container::VolumeEntry volume);
  ports::Task<core::Result<void>> check_unmounted(container::VolumeKey key);
  ports::Task<core::Result<void>> delete_row(container::VolumeKey key);
  ports::Task<core::Result<void>> delete_data(container::VolumeRow row);
  ports::Task<core::Result<void>> change_rows(container::VolumeChanges changes, std::string name);

  ModuleContext context_;
  VolumePorts ports_;
  std::function<void()> on_removed_;
  std::set<container::VolumeKey> deleting_;  // The removals that this node is carrying out.
};

core::Result<ports::Task<core::Result<api::VolumeList>>> list_volumes(ApiCall& call);
core::Result<VolumeRemovalTask> remove_volume(ApiCall& call);

}  // namespace drivers
