#include "containers/service/modules/exec/exec_request.h"

#include <fmt/format.h>

#include "base/drivers/http/json_answer.h"
#include "containers/model/api/monitoring.h"
#include "containers/model/exec/exec_frame.h"
#include "containers/service/api/asked.h"

namespace drivers {
namespace {

/// DNS rebinding needs a name, so every IP address is accepted.
bool is_own_host(std::string_view host, const IsOwnName& is_own_name) {
  if (host.starts_with('[')) return true;
  const std::string name(host.substr(0, host.find(':')));
  if (name.empty()) return false;
  if (name.find_first_not_of("0123456789.") == std::string::npos) return true;
  return core::equal_without_case(name, "localhost") || is_own_name(name);
}

std::string ascii_json(const ApiJson& json) {
  return json.dump(-1, ' ', true, ApiJson::error_handler_t::replace);
}

}  // namespace

std::optional<core::HttpResponse> refuse_exec_upgrade(const core::HttpRequest& request,
                                                      const IsOwnName& is_own_name) {
  const std::string_view host = request.fields.find("Host").value_or("");
  if (!is_own_host(host, is_own_name)) {
    return error_answer(403, "forbidden",
                        fmt::format("the Host header {} is not a name of this node; use its IP "
                                    "address or a name in its TLS certificate",
                                    ascii_json(std::string(host))));
  }
  if (request.method != core::HttpMethod::post) {
    auto response = error_answer(405, "invalid", "exec requires the method POST");
    response.headers.add("Allow", "POST");
    return response;
  }
  if (request.http_1_0 || !request.fields.has_token("Connection", "upgrade") ||
      !request.fields.has_token("Upgrade", container::kExecProtocol)) {
    return error_answer(
        400, "invalid",
        fmt::format("exec requires HTTP/1.1 with 'Connection: Upgrade' and 'Upgrade: {}'; a proxy "
                    "must pass on both headers",
                    container::kExecProtocol));
  }
  return std::nullopt;
}

core::Result<container::ExecOptions> parse_exec_body(const std::string& body) {
  TRY(const ApiJson json, body_object(body));
  TRY(api::ExecRequest request, core::read_request<api::ExecRequest>(json));
  container::ExecOptions options{.command = std::move(request.command),
                                 .env = std::move(request.env),
                                 .user = std::move(request.user),
                                 .workdir = std::move(request.workdir),
                                 .has_stdin = request.stdin_,
                                 .has_terminal = request.tty,
                                 .size = {request.size.rows, request.size.columns}};
  TRY_VOID(container::check_exec_options(options));
  return options;
}

core::Result<container::TerminalSize> parse_attach_body(const std::string& body) {
  TRY(const ApiJson json, body_object(body));
  TRY(const api::TerminalSize size, core::read_request<api::TerminalSize>(json));
  return container::TerminalSize{size.rows, size.columns};
}

std::string exec_audit_line(const std::string& caller, const std::string& instance,
                            const container::ExecOptions& options) {
  ApiJson details{{"instance", instance}, {"command", options.command}};
  if (!options.user.empty()) details["user"] = options.user;
  if (!options.workdir.empty()) details["workdir"] = options.workdir;
  for (const std::string& entry : options.env) {
    details["env"].push_back(entry.substr(0, entry.find('=')));
  }
  if (options.has_stdin) details["stdin"] = true;
  if (options.has_terminal) details["tty"] = true;
  return fmt::format("audit: {} requested exec {}", caller, ascii_json(details));
}

}  // namespace drivers
