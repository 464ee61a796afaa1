#include "streams/http/metrics.h"

#include <algorithm>

namespace drivers {

void HttpMetrics::count_request(core::HttpMethod method, unsigned status) {
  const auto found = std::find(kStatuses.begin(), kStatuses.end() - 1, status);
  const auto index = static_cast<std::size_t>(found - kStatuses.begin());
  requests_[static_cast<std::size_t>(method)][index].add();
}

std::vector<Sample> samples_of(const HttpMetrics& metrics) {
  using Kind = Sample::Kind;
  constexpr std::array<const char*, HttpMetrics::kMethods> kMethodNames = {
      "GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS", "other"};
  std::vector<Sample> samples;
  for (std::size_t method = 0; method < HttpMetrics::kMethods; ++method) {
    for (std::size_t status = 0; status < HttpMetrics::kStatuses.size(); ++status) {
      const auto count = metrics.requests(static_cast<core::HttpMethod>(method), status);
      if (count == 0) continue;
      Sample sample = sample_of("clouduler_http_requests_total",
                                "HTTP requests to the stream listener, by method and status.",
                                Kind::counter, static_cast<double>(count));
      const unsigned code = HttpMetrics::kStatuses[status];
      sample.labels = {{"method", kMethodNames[method]},
                       {"status", code == 0 ? "other" : std::to_string(code)}};
      samples.push_back(std::move(sample));
    }
  }
  const auto add = [&](const char* name, const char* help, Kind kind, auto value) {
    samples.push_back(sample_of(name, help, kind, static_cast<double>(value)));
  };
  add("clouduler_http_body_bytes_in_total", "Bytes received in HTTP request bodies.", Kind::counter,
      metrics.body_bytes_in.value());
  add("clouduler_http_body_bytes_out_total", "Bytes of stream data sent to HTTP readers.",
      Kind::counter, metrics.body_bytes_out.value());
  add("clouduler_sse_events_total", "Data events sent to live readers.", Kind::counter,
      metrics.events_sent.value());
  add("clouduler_sse_fallbacks_total",
      "Times a live reader fell behind and had to catch up from storage.", Kind::counter,
      metrics.feed_fallbacks.value());
  add("clouduler_sse_readers", "Readers currently following a stream with server-sent events.",
      Kind::gauge, metrics.sse_readers.value());
  add("clouduler_long_polls", "Readers currently waiting in a long poll.", Kind::gauge,
      metrics.long_polls.value());
  return samples;
}

}  // namespace drivers
