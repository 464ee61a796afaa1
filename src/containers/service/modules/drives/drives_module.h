#pragma once

#include <utility>
#include <vector>

#include "containers/model/api/volumes.h"
#include "containers/service/api/api_call.h"
#include "containers/service/drives/drive_tracker.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// `GET /v1/drives` and the drive metrics.
class DrivesModule final : public Module {
 public:
  DrivesModule(ModuleContext context, const DriveTracker& drives)
      : context_(std::move(context)), drives_(drives) {}

  ports::Task<core::Result<api::DriveList>> list();
  std::vector<Sample> samples() const override;
  cluster::Problems find_problems() override;

 private:
  ModuleContext context_;
  const DriveTracker& drives_;
};

inline ports::Task<core::Result<api::DriveList>> list_drives(ApiCall& call) {
  return call.options.modules.drives->list();
}

}  // namespace drivers
