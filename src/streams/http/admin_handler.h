#pragma once

#include <string>

#include "base/ports/http.h"
#include "streams/http/admin_service.h"
#include "streams/http/metrics.h"

namespace drivers {

/// The admin listener: JSON for people and supervisors, /metrics for Prometheus
/// (docs/reference/admin-api.md).
class AdminHandler : public ports::HttpHandler {
 public:
  AdminHandler(AdminService& service, ports::asio::any_io_executor logic,
               const HttpMetrics& metrics)
      : service_(service), logic_(std::move(logic)), metrics_(metrics) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;

 private:
  ports::Task<core::HttpResponse> answer(std::string path, std::string query);
  ports::Task<core::HttpResponse> change(std::string path, std::string body);

  AdminService& service_;
  ports::asio::any_io_executor logic_;
  const HttpMetrics& metrics_;
};

}  // namespace drivers
