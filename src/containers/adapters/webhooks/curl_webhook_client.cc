#include "containers/adapters/webhooks/curl_webhook_client.h"

#include <utility>

#include "base/adapters/files/worker_pool.h"
#include "base/core/encoding/duration.h"

namespace adapters {
namespace {

using WebhookResult = core::Result<ports::WebhookResponse>;

/// Far more than the webhooks and the heartbeat need, so that tests of a hung receiver delay none.
constexpr std::size_t kMaxWebhookRequests = 64;
constexpr std::uint64_t kMaxWebhookResponseBytes = 16 << 10;  // The body is not used.

WebhookResult webhook_result(const core::Result<CurlResponse>& response) {
  if (!response) return std::unexpected(response.error());
  if (response->status < 200) {
    return core::fail(response->was_sent ? core::Errc::unknown : core::Errc::unavailable,
                      response->brief_problem.empty() ? "no response" : response->brief_problem);
  }
  const auto wait = core::parse_duration(response->header("retry-after"), "s");
  return ports::WebhookResponse{response->status, wait.value_or(core::Time(0))};
}

}  // namespace

ports::Task<WebhookResult> CurlWebhookClient::send(ports::WebhookRequest request) {
  if (!pool_) pool_.emplace(kMaxWebhookRequests);
  CurlRequest curl;
  curl.url = std::move(request.url);
  curl.headers = std::move(request.headers);
  curl.headers.emplace_back("User-Agent", "clouduler");
  if (!request.body.empty()) {
    curl.method = "POST";
    curl.body.emplace_back(std::move(request.body));
  }
  curl.timeout = request.timeout;
  curl.max_response_bytes = kMaxWebhookResponseBytes;
  curl.may_use_proxy = true;
  curl.abandons_lookup = true;
  return ports::asio::async_initiate<const ports::asio::use_awaitable_t<>, void(WebhookResult)>(
      [this](auto handler, CurlRequest taken) {
        auto waiter = Waiter<WebhookResult>::make(std::move(handler));
        pool_->send(std::move(taken), [waiter = std::move(waiter)](
                                          const core::Result<CurlResponse>& response) mutable {
          Waiter<WebhookResult>::answer(std::move(waiter), webhook_result(response));
        });
      },
      ports::asio::use_awaitable, std::move(curl));
}

}  // namespace adapters
