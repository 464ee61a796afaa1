#pragma once

#include <functional>
#include <string>
#include <vector>

#include "containers/model/volumes/volume_inventory.h"
#include "containers/ports/volume_store.h"
#include "containers/service/api/api_call.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// `GET /v1/volumes` and `DELETE /v1/volumes/NAME`. Each node lists and removes its own volumes.
class VolumesModule final : public Module {
 public:
  /// `on_removed` is called on the logic thread after this node has removed a volume.
  VolumesModule(ModuleContext context, ports::VolumeStore& store, std::function<void()> on_removed);

  // On the node that received the API request. An empty `node` selects all nodes.
  ports::Task<core::Result<ApiJson>> list(std::string node);
  ports::Task<core::Result<ApiJson>> remove(std::string name, std::string node);

 private:
  using Entries = std::vector<container::VolumeEntry>;

  /// The volumes of each node that responded, and an error for each node that did not.
  struct Survey {
    std::map<std::string, Entries> volumes;
    std::vector<std::string> errors;
  };

  ports::Task<core::Result<Survey>> survey(std::string node, std::string name);

  // On the node that has the volumes.
  ports::Task<core::Result<std::string>> serve(std::string message);
  ports::Task<core::Result<void>> remove_here(container::VolumeEntry volume);

  ModuleContext context_;
  ports::VolumeStore& store_;
  std::function<void()> on_removed_;
};

core::Result<ApiTask> list_volumes(ApiCall& call);
core::Result<ApiTask> remove_volume(ApiCall& call);

}  // namespace drivers
