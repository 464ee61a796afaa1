#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// Reads the requests that deploy, restart, scale and roll back. All errors are `invalid`.

struct ServiceAddress {
  std::string stack;
  std::string service;
};

/// Splits STACK.SERVICE.
core::Result<ServiceAddress> read_service_id(const std::string& id);

/// How long a deploy may wait for its images; none if the request does not specify it.
core::Result<std::optional<core::Time>> pull_wait_in(const ApiJson& asked);

/// Returns the number of replicas.
core::Result<std::uint32_t> read_scale_request(const ApiJson& asked);

struct RollbackRequest {
  std::string stack;
  std::optional<core::Index> version;
  std::optional<core::Time> pull_wait;
};
core::Result<RollbackRequest> read_rollback_request(const std::string& stack, const ApiJson& asked);

struct DryRunOptions {
  bool resolves_images = true;
  container::Words unbuilt;  // Services whose image a real deploy would build or send first.
};
core::Result<DryRunOptions> read_dry_run_options(const ApiJson& asked);

}  // namespace drivers
