#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "streams/engine/repair/abandon_objects.h"
#include "streams/http/routes/admin_sections.h"
#include "streams/node/node.h"
#include "streams/protocol/http/offset_text.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxAbandonBody = 1'024;
// Less than the minute after which the CLI gives up on a response.
constexpr std::uint64_t kMaxAbandonTimeoutMs = 50'000;

core::Result<AbandonObjectsRequest> parse_abandon_request(const AdminJson& body) {
  AbandonObjectsRequest request;
  std::uint64_t timeout_ms = kMaxAbandonTimeoutMs;
  for (const auto& [name, value] : body.items()) {
    if (name == "accept_loss" && value.is_boolean()) {
      request.accepts_loss = value.get<bool>();
    } else if (name == "from" && value.is_number_unsigned()) {
      request.from = core::ObjectId{value.get<std::uint64_t>()};
    } else if (name == "timeout_ms" && value.is_number_unsigned()) {
      timeout_ms = std::min(timeout_ms, value.get<std::uint64_t>());
    } else {
      return core::fail(core::Errc::invalid,
                        fmt::format("invalid field '{}': the body takes accept_loss (boolean), "
                                    "from (object ID) and timeout_ms (whole number)",
                                    name));
    }
  }
  request.timeout = std::chrono::milliseconds(timeout_ms);
  return request;
}

AdminJson abandon_page_json(const AbandonObjectsPage& page) {
  AdminJson json{{"checked_objects", page.checked},
                 {"objects", AdminJson::array()},
                 {"ranges", AdminJson::array()},
                 {"next", page.next ? AdminJson(raw(*page.next)) : AdminJson()}};
  for (const DamagedObject& object : page.objects) {
    json["objects"].push_back(AdminJson{{"name", object.name}, {"reason", object.reason}});
  }
  for (const stream::LostRange& range : page.ranges) {
    json["ranges"].push_back(AdminJson{{"stream", range.stream},
                                       {"first_offset", range.base},
                                       {"last_offset", range.end - 1},
                                       {"continue_at", durable::offset_text(range.end)}});
  }
  return json;
}

JsonTask post_abandon(AdminParts& parts, JsonRequest& request) {
  Engine& engine = *parts.node->engine();
  CO_TRY(const AbandonObjectsRequest wanted, parse_abandon_request(request.body));
  auto page = co_await abandon_objects(engine, wanted);
  if (page) co_return abandon_page_json(*page);
  // The request was valid, so this error is about the store and must not become a 400.
  if (page.error().code == core::Errc::invalid) page.error().code = core::Errc::unavailable;
  co_return tl::unexpected(page.error());
}

}  // namespace

AdminSection abandon_section() {
  static constexpr std::array kErrors{http::ErrorStatus{core::Errc::not_found, 503},
                                      http::ErrorStatus{core::Errc::full, 503}};
  // clang-format off
  return {"Abandoning objects", {
    {http::kPost, "/admin/abandon-objects", http::kAdmin, kMaxAbandonBody, post_abandon,
     "Checks up to 256 data objects, and with `accept_loss` abandons their unreadable records. "
     "Repeat the request with `from` set to the response's `next`, until `next` is null.",
     {.request = "{from?:uint, accept_loss?:bool, timeout_ms?:uint}",
      .response = R"({checked_objects:int, objects:[{name:str, reason:str}], ranges:[{stream:str,
        first_offset:int, last_offset:int, continue_at:str}], next:int|null})",
      .errors = kErrors}},
  }};
  // clang-format on
}

}  // namespace drivers
