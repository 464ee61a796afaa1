#pragma once

#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/ports/timers.h"
#include "containers/service/api/api_path.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/service.h"

namespace drivers {

/// Handles a GET request for the cluster network, services or service discovery. None: the path is
/// not one of those routes.
std::optional<core::Result<ApiJson>> read_network_route(const container::State& state,
                                                        const ApiPath& path,
                                                        const std::string& query);

/// Changes of the cluster network. Runs on the logic thread. An error's code decides the status of
/// the response.
class NetworkChanges {
 public:
  using Response = ports::Task<core::Result<ApiJson>>;

  NetworkChanges(ContainerService& service, const ports::Timers& timers)
      : service_(service), timers_(timers) {}

  /// Changes the settings in `request`, and keeps concurrent changes of the other settings.
  Response set_settings(ApiJson request);
  /// Succeeds if the same standalone network exists.
  Response create(std::string name, ApiJson request);
  Response remove(std::string name);

 private:
  ContainerService& service_;
  const ports::Timers& timers_;
};

}  // namespace drivers
