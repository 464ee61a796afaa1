#include "containers/service/modules/exec/exec_request.h"

#include <fmt/format.h>

#include <limits>

#include "base/drivers/http/json_answer.h"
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

tl::unexpected<core::Error> wrong_exec_field(const char* name, const char* expected) {
  return core::fail(core::Errc::invalid, fmt::format("'{}' must be {}", name, expected));
}

core::Result<std::vector<std::string>> exec_words(const ApiJson& body, const char* name) {
  if (!body.contains(name)) return std::vector<std::string>();
  const ApiJson& words = body[name];
  if (!is_text_list(words)) return wrong_exec_field(name, "an array of strings");
  return words.get<std::vector<std::string>>();
}

core::Result<bool> exec_switch(const ApiJson& body, const char* name) {
  if (!body.contains(name)) return false;
  if (!body[name].is_boolean()) return wrong_exec_field(name, "true or false");
  return body[name].get<bool>();
}

core::Result<std::uint16_t> exec_dimension(const ApiJson& body, const char* name) {
  if (!body.contains(name)) return 0;
  if (!body[name].is_number_unsigned() ||
      body[name].get<std::uint64_t>() > std::numeric_limits<std::uint16_t>::max()) {
    return wrong_exec_field(name, "a number from 0 to 65535");
  }
  return body[name].get<std::uint16_t>();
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
  TRY_VOID(
      check_names(json, {"command", "env", "user", "workdir", "stdin", "tty", "rows", "columns"}));
  container::ExecOptions options;
  TRY(options.command, exec_words(json, "command"));
  TRY(options.env, exec_words(json, "env"));
  TRY(const auto user, text_in(json, "user"));
  TRY(const auto workdir, text_in(json, "workdir"));
  options.user = user.value_or("");
  options.workdir = workdir.value_or("");
  TRY(options.has_stdin, exec_switch(json, "stdin"));
  TRY(options.has_terminal, exec_switch(json, "tty"));
  TRY(options.size.rows, exec_dimension(json, "rows"));
  TRY(options.size.columns, exec_dimension(json, "columns"));
  TRY_VOID(container::check_exec_options(options));
  return options;
}

core::Result<container::TerminalSize> parse_attach_body(const std::string& body) {
  TRY(const ApiJson json, body_object(body));
  TRY_VOID(check_names(json, {"rows", "columns"}));
  container::TerminalSize size;
  TRY(size.rows, exec_dimension(json, "rows"));
  TRY(size.columns, exec_dimension(json, "columns"));
  return size;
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
