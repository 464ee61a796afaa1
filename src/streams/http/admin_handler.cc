#include "streams/http/admin_handler.h"

#include "base/drivers/access/token_routes.h"
#include "streams/http/routes/admin_sections.h"
#include "streams/http/stream_handler.h"
#include "streams/protocol/http/answer.h"

namespace drivers {
namespace {

ports::Task<void> admin_preflight(AdminParts& /*parts*/, RouteCall call) {
  const auto wanted = call.exchange.request().fields.find("Access-Control-Request-Headers");
  co_return call.exchange.respond(durable::answer_options(wanted.value_or("")));
}

/// The grants and responses for requests that match no route.
AdminSection fallback_section() {
  using http::kAnyMethod, http::kNoBody, http::kRead;
  // clang-format off
  return {"", {
    {kAnyMethod, "/health", http::kPublic, kNoBody, NoRoute{}},
    {kAnyMethod, "/ready", http::kPublic, kNoBody, NoRoute{}},
    {kAnyMethod, "/admin/abandon-objects", http::kAdmin, kNoBody, NoRoute{}},
    {kAnyMethod, "/admin/backups/{rest...}", http::kAdmin, kNoBody, NoRoute{}},
    {kRead, "/admin/tokens{rest...}", http::kAdmin, kNoBody, NoRoute{}},
    {kAnyMethod, "/admin/tokens{rest...}", http::kAdmin, kNoBody, NoRoute{kRead}},
    {kRead, "/admin/nodes/{rest...}", http::kViewer, kNoBody, NoRoute{http::kPost}},
    {kAnyMethod, "/admin/nodes/{rest...}", http::kOperator, kNoBody, NoRoute{http::kPost}},
    {kRead, "{rest...}", http::kViewer, kNoBody, NoRoute{}},
    {kAnyMethod, "{rest...}", http::kOperator, kNoBody, NoRoute{kRead}},
  }};
  // clang-format on
}

const Router<AdminParts>& admin_router() {
  // clang-format off
  static const Router<AdminParts> kRouter(
    {.title = "Clouduler stream node API", .errors = kAdminErrors},
    {{"", {{http::kOptions, "{rest...}", http::kPublic, http::kNoBody, admin_preflight}}},
     status_section(), change_section(),
     token_routes<AdminParts>("/admin/tokens", "/admin/tokens/{name...}"),
     balance_section(), compaction_section(), retention_section(), erasure_section(),
     backup_section(), repair_section(), abandon_section(), fallback_section()});
  // clang-format on
  return kRouter;
}

}  // namespace

ports::Task<void> AdminHandler::handle(ports::HttpExchange& exchange) {
  return admin_router().dispatch(parts_, parts_.logic, exchange);
}

std::vector<const http::RouteTable*> admin_listener_routes() {
  return {&admin_router().table(), &stream_routes()};
}

std::vector<permit::Need> admin_needs(const core::HttpRequest& request,
                                      const durable::StreamRoots& roots) {
  const bool is_stream = http::split_target(request.target).path.starts_with(durable::kStreamRoot);
  return is_stream ? stream_needs(request, roots) : admin_router().table().needs(request);
}

}  // namespace drivers
