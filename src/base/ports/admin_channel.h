#pragma once

#include <string>

#include "base/core/result.h"
#include "base/http/http_message.h"
#include "base/ports/task.h"

namespace ports {

struct AdminRequest {
  std::string target;
  std::string body;
  bool is_binary = false;  // False: the body is JSON.
  core::HttpMethod method = core::HttpMethod::post;
};

struct AdminResponse {
  unsigned status = 0;
  std::string body{};
  std::string checksum{};  // The header Clouduler-Crc32c, if any.
};

/// Sends requests to the admin API of either service. Calls may overlap.
class AdminChannel {
 public:
  AdminChannel() = default;
  AdminChannel(const AdminChannel&) = delete;
  AdminChannel& operator=(const AdminChannel&) = delete;
  virtual ~AdminChannel() = default;

  /// unavailable: the request was not sent. unknown: the node may have received it.
  virtual Task<core::Result<AdminResponse>> send(AdminRequest request) = 0;
};

}  // namespace ports
