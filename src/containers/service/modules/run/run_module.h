#pragma once

#include <utility>

#include "containers/model/run/one_off.h"
#include "containers/service/api/api_call.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// `POST /v1/services/STACK.SERVICE/run`, and the removal of one-off runs that have ended.
class RunModule final : public Module {
 public:
  explicit RunModule(ModuleContext context) : context_(std::move(context)) {}

  ports::Task<core::Result<ApiJson>> start(container::OneOffRequest request);
  ports::Task<void> run() override;

 private:
  ModuleContext context_;
};

core::Result<ApiTask> start_one_off_run(ApiCall& call);

}  // namespace drivers
