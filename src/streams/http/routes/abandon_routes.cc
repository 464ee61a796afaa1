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

admin::AbandonPage abandon_page(AbandonObjectsPage page) {
  admin::AbandonPage response{.checked_objects = page.checked, .objects = std::move(page.objects)};
  for (const stream::LostRange& range : page.ranges) {
    response.ranges.push_back({.stream = range.stream,
                               .first_offset = range.base,
                               .last_offset = range.end - 1,
                               .continue_at = durable::offset_text(range.end)});
  }
  if (page.next) response.next = raw(*page.next);
  return response;
}

ports::Task<core::Result<admin::AbandonPage>> post_abandon(AdminParts& parts,
                                                           admin::AbandonRequest body) {
  const std::chrono::milliseconds timeout(
      std::min(body.timeout_ms.value_or(kMaxAbandonTimeoutMs), kMaxAbandonTimeoutMs));
  const AbandonObjectsRequest wanted{core::ObjectId{body.from.value_or(0)}, body.accept_loss,
                                     timeout};
  auto page = co_await abandon_objects(*parts.node->engine(), wanted);
  if (page) co_return abandon_page(std::move(*page));
  // The request was valid, so this error is about the store and must not become a 400.
  if (page.error().code == core::Errc::invalid) page.error().code = core::Errc::unavailable;
  co_return std::unexpected(page.error());
}

}  // namespace

AdminSection abandon_section() {
  static constexpr std::array kErrors{http::ErrorStatus{core::Errc::not_found, 503},
                                      http::ErrorStatus{core::Errc::full, 503}};
  // clang-format off
  return {"Abandoning objects", {
    {http::kPost, "/admin/abandon-objects", http::kAdmin, kMaxAbandonBody, typed<post_abandon>(),
     "Checks up to 256 data objects, and with `accept_loss` abandons their unreadable records. "
     "Repeat the request with `from` set to the response's `next`, until `next` is null.",
     {.errors = kErrors}},
  }};
  // clang-format on
}

}  // namespace drivers
