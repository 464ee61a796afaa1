#pragma once

#include <utility>
#include <vector>

#include "containers/service/api/json/view_json.h"
#include "containers/service/drives/drive_tracker.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// `GET /v1/drives` and the drive metrics.
class DrivesModule final : public Module {
 public:
  DrivesModule(ModuleContext context, const DriveTracker& drives)
      : context_(std::move(context)), drives_(drives) {}

  ports::Task<bool> handle(ports::HttpExchange& exchange, ApiPath path) override;
  std::vector<Sample> samples() const override;

 private:
  ports::Task<core::Result<ApiJson>> list();

  ModuleContext context_;
  const DriveTracker& drives_;
};

}  // namespace drivers
