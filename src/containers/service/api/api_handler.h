#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/drivers/metrics_text.h"
#include "base/ports/http.h"
#include "containers/model/secret/secret_box.h"
#include "containers/service/api/api_path.h"
#include "containers/service/api/backup_changes.h"
#include "containers/service/api/changes.h"
#include "containers/service/api/network/network_routes.h"
#include "containers/service/api/releases/stack_changes.h"
#include "containers/service/modules/module.h"

namespace drivers {

struct ContainerApiOptions {
  std::function<core::Result<NewToken>()> new_token;
  SealKeys seal_keys;
  std::function<ports::Task<core::Result<void>>()> rotate_keys;  // Begins it.
  container::SecretBox secrets{std::string_view()};
  std::function<std::vector<Sample>()> process_samples;  // Of the process, for /metrics.
  std::vector<Module*> modules;                 // They get each request first, and outlive the API.
  ports::asio::any_io_executor compose_parser;  // Empty: the connection's executor.
};

/// What a container node's API answers (docs/reference/container-api.md). Reads come from the
/// node's own view; changes go through the log from whatever node was asked.
///
/// Requests are validated on the connection's thread, and compose files are parsed on
/// `compose_parser`. All else happens on the logic thread.
class ContainerApi final : public ports::HttpHandler {
 public:
  ContainerApi(ContainerService& service, ports::Timers& timers, ports::asio::any_io_executor logic,
               ContainerApiOptions options);

  ports::Task<void> handle(ports::HttpExchange& exchange) override;

 private:
  using Path = ApiPath;

  ports::Task<core::HttpResponse> answer(core::HttpMethod method, Path path, std::string query,
                                         std::string body);
  ports::Task<core::HttpResponse> read(Path path, std::string query);
  ports::Task<core::HttpResponse> logs(std::string id, std::string query);
  ports::Task<core::HttpResponse> rehearse(std::string node);
  ports::Task<core::HttpResponse> deploy(std::string name, ApiJson asked, bool is_dry);
  ContainerChanges::Answer change_backup(core::HttpMethod method, Path path, ApiJson asked);
  ports::Task<core::HttpResponse> put_file(container::FileKey file, ApiJson asked, bool is_new,
                                           bool is_dry);
  ports::Task<core::HttpResponse> release(Path path, ApiJson asked, bool is_dry);
  ports::Task<core::HttpResponse> rebalance(core::HttpMethod method, ApiJson asked);
  ports::Task<core::HttpResponse> history(std::string stack);
  ports::Task<core::HttpResponse> on_logic_thread(ContainerChanges::Answer work);
  ContainerChanges::Answer change(core::HttpMethod method, Path path, ApiJson asked);
  ApiMoment moment() const;
  ports::Task<ApiMoment> look() const;  // The same, for other threads to wait for.
  ports::Task<ApiMoment> look_when_registered() const;

  ContainerService& service_;
  ports::Timers& timers_;
  ports::asio::any_io_executor logic_;
  const ContainerApiOptions options_;
  const container::SecretBox& secrets_;
  ContainerChanges changes_;
  StackChanges stacks_;
  BackupChanges backup_;
  NetworkChanges network_;
};

}  // namespace drivers
