#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/http/http_message.h"
#include "containers/model/exec/exec_options.h"

namespace drivers {

/// Whether a host name, without a port, is one of this node's.
using IsOwnName = std::function<bool(const std::string& name)>;

/// The error response if the request is not a valid upgrade, or if its Host is neither an IP
/// address nor a name of this node. StrangerHandler has already compared its Origin with its Host.
std::optional<core::HttpResponse> refuse_exec_upgrade(const core::HttpRequest& request,
                                                      const IsOwnName& is_own_name);

/// Parses and checks the request's JSON body.
core::Result<container::ExecOptions> parse_exec_body(const std::string& body);

/// Parses the JSON body of a request to attach.
core::Result<container::TerminalSize> parse_attach_body(const std::string& body);

/// One line of printable ASCII. It omits the values of variables, which may be secrets.
std::string exec_audit_line(const std::string& caller, const std::string& instance,
                            const container::ExecOptions& options);

}  // namespace drivers
