#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "containers/model/api/status.h"
#include "containers/model/release/survival.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// Keeps a forecast of whether each stack survives the loss of a node. A forecast costs several
/// copies of the state, so it is made in the background and only after a relevant change.
class SurvivalWatch {
 public:
  SurvivalWatch(const ModuleContext& context, ports::asio::any_io_executor worker)
      : context_(context), worker_(std::move(worker)) {}

  ports::Task<void> run();

  cluster::Problems problems() const;
  api::Resilience resilience() const;

 private:
  struct Forecast {
    std::size_t inputs = 0;  // A hash of the nodes and of the stack's placement.
    core::Time made{};
    container::Survival survival{};
  };

  ports::Task<void> forecast(std::string stack);

  const ModuleContext& context_;
  const ports::asio::any_io_executor worker_;
  std::map<std::string, Forecast> forecasts_;  // By stack.
};

}  // namespace drivers
