#pragma once

#include <utility>
#include <vector>

#include "containers/service/api/json/view_json.h"
#include "containers/service/drives/drive_monitor.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// `GET /v1/drives` and the drive metrics.
class DrivesModule final : public Module {
 public:
  DrivesModule(ModuleContext context, const DriveMonitor& drives)
      : context_(std::move(context)), drives_(drives) {}

  ports::Task<bool> handle(ports::HttpExchange& exchange, ApiPath path) override;
  std::vector<Sample> samples() const override;

 private:
  ports::Task<core::Result<ApiJson>> list();

  ModuleContext context_;
  const DriveMonitor& drives_;
};

}  // namespace drivers
