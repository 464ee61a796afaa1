#pragma once

#include <utility>

#include "containers/model/api/operations.h"
#include "containers/model/run/one_off.h"
#include "containers/service/api/api_call.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// `POST /v1/services/STACK.SERVICE/run`, and the removal of one-off runs that have ended.
class RunModule final : public Module {
 public:
  explicit RunModule(ModuleContext context) : context_(std::move(context)) {}

  ports::Task<core::Result<api::OneOffStarted>> start(container::OneOffRequest request);
  ports::Task<void> run() override;

 private:
  ModuleContext context_;
};

core::Result<ports::Task<core::Result<api::OneOffStarted>>> start_one_off_run(ApiCall& call,
                                                                              api::OneOffRun run);

}  // namespace drivers
