#include "main/openapi_command.h"

#include <cstdio>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/http/openapi.h"
#include "containers/service/api/api_routes.h"
#include "streams/http/admin_handler.h"

namespace app {
namespace {

int print_openapi(const Invocation& invocation) {
  const std::string& service = invocation.arguments[0];
  if (service != "streams" && service != "containers") {
    return complain("openapi", "unknown service '" + service + "'; use streams or containers",
                    kUsage);
  }
  const auto document =
      http::openapi_document(service == "streams" ? drivers::admin_listener_routes()
                                                  : std::vector{&drivers::container_routes()});
  if (!document) return complain("openapi", document.error().context, kFailed);
  const bool is_written = std::puts(document->dump(2).c_str()) >= 0 && std::fflush(stdout) == 0;
  return is_written ? kDone : complain("openapi", "cannot write to standard output", kFailed);
}

}  // namespace

CommandSpec openapi_command() {
  return {.path = "openapi",
          .summary = "Print the OpenAPI 3.1 document of a service's HTTP API",
          .arguments = {"SERVICE"},
          .flags = {},
          .examples =
              "  # Describe the API of a stream node\n"
              "  clouduler openapi streams\n",
          .run = print_openapi,
          .details = "SERVICE is streams or containers. The command needs no running node."};
}

}  // namespace app
