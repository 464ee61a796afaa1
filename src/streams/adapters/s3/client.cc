#include "streams/adapters/s3/client.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <utility>
#include <variant>

#include "base/adapters/files/worker_pool.h"
#include "base/core/encoding/hex.h"
#include "base/core/encoding/percent.h"
#include "base/core/url.h"
#include "base/ports/concurrency.h"
#include "base/ports/signal.h"
#include "streams/adapters/s3/digest.h"
#include "streams/adapters/s3/signature.h"
#include "streams/ports/access_refusal.h"

namespace adapters::s3 {
namespace {

using core::Errc;

constexpr int kMostClockCorrections = 2;
constexpr int kMaxCredentialChanges = 2;  // Of one request.

Place completed(Place place, const AwsSettings& settings) {
  if (place.region.empty()) place.region = settings.region;
  if (place.region.empty()) place.region = "us-east-1";
  if (place.endpoint.empty()) place.endpoint = settings.endpoint;
  while (place.endpoint.ends_with('/')) place.endpoint.pop_back();
  if (place.endpoint.empty()) place.endpoint = aws_endpoint("s3", place.region);
  place.is_path_style = uses_path_style(place);
  return place;
}

/// Fails with `unknown` if the caller is cancelled; the request then continues.
ports::Task<core::Result<Answer>> send_in_pool(CurlPool& pool, CurlRequest request) {
  using Sent = core::Result<Answer>;
  return ports::asio::async_initiate<const ports::asio::use_awaitable_t<>, void(Sent)>(
      [&pool](auto handler, CurlRequest taken) {
        auto done = [waiter = Waiter<Sent>::make(std::move(handler))](Sent sent) mutable {
          // The missing part of a response could contradict its status.
          if (sent && !sent->problem.empty()) {
            sent->status = 0;
            sent->body.clear();
          }
          Waiter<Sent>::answer(std::move(waiter), std::move(sent));
        };
        pool.send(std::move(taken), std::move(done));
      },
      ports::asio::use_awaitable, std::move(request));
}

bool is_worth_another_try(Meaning meaning) {
  return meaning == Meaning::later || meaning == Meaning::unclear || meaning == Meaning::skewed;
}

bool is_blank(std::string_view body) {
  return body.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

/// Whether the response has headers that only a stored object has.
bool describes_object(const Answer& answer) {
  return answer.status == 206 || answer.headers.contains("etag") ||
         answer.headers.contains("last-modified");
}

/// Whether a 2xx response without an error code looks like a success for this request. A store or a
/// proxy may fail after it has sent the status. Other bodies are checked by their parsers.
bool is_plausible_success(const Request& request, const Answer& answer) {
  if (request.is_completion) return is_completion_result(answer.body);
  if (request.method == "PUT" || request.method == "DELETE") {
    return is_blank(answer.body) ||
           (describes_object(answer) && answer.body.find("<Error") == std::string::npos);
  }
  if (request.method == "HEAD" && !request.key.empty()) return describes_object(answer);
  return true;
}

Reply reply_to(const Request& request, Answer answer) {
  Reply reply;
  reply.kind = request.kind;
  // The content of an object is data even if it looks like an error.
  const bool is_content =
      request.kind == RequestKind::get && answer.status < 300 && describes_object(answer);
  if (!is_content) reply.error = parse_error(answer.body);
  reply.meaning = meaning_of(answer, reply.error.code);
  if (reply.meaning == Meaning::done && !is_plausible_success(request, answer)) {
    reply.meaning = Meaning::unclear;
    reply.error.message = "the response does not confirm the request";
  }
  reply.answer = std::move(answer);
  return reply;
}

/// An endpoint from the environment or a profile may contain a user name and password.
std::string without_userinfo(const std::string& endpoint) {
  const std::size_t at = endpoint.rfind('@');
  if (at == std::string::npos) return endpoint;
  const std::size_t scheme = endpoint.find("://");
  return endpoint.substr(0, scheme < at ? scheme + 3 : 0) + endpoint.substr(at + 1);
}

/// Signs on the transport's thread: hashing a body there keeps nobody waiting.
void sign(CurlRequest& call, Signable signable, const Credentials& credentials,
          const std::string& region, core::WallMs now) {
  const std::string date = amz_date(now);
  signable.sha256 = core::to_hex(sha256(call.body));
  signable.headers.emplace_back("x-amz-content-sha256", signable.sha256);
  signable.headers.emplace_back("x-amz-date", date);
  if (!credentials.session_token.empty()) {
    signable.headers.emplace_back("x-amz-security-token", credentials.session_token);
  }
  const bool is_sum_wanted = !call.body.empty() && signable.query.empty();
  const bool is_delete = !signable.query.empty() && signable.query.front().first == "delete";
  // Stores that predate the x-amz-checksum headers require Content-MD5 for DeleteObjects, and
  // Cloudflare R2 rejects a request with two checksums.
  const std::string md5 = is_delete ? md5_base64(call.body) : std::string();
  if (!md5.empty()) {
    signable.headers.emplace_back("content-md5", md5);
  } else if (is_sum_wanted || is_delete) {
    signable.headers.emplace_back("x-amz-checksum-crc32c", crc32c_base64(call.body));
  }
  call.headers = signable.headers;
  call.headers.emplace_back("Authorization", authorization(signable, credentials, region, date));
}

}  // namespace

Client::Client(Place place, const AwsSettings& settings, ports::Timers& timers, core::Random random,
               Options options)
    : place_(completed(std::move(place), settings)),
      credentials_(settings, timers),
      timers_(timers),
      random_(random),
      options_(std::move(options)),
      transport_(options_.transport.most_calls) {
  if (options_.transport.ca_bundle.empty()) options_.transport.ca_bundle = settings.ca_bundle;
}

CurlRequest Client::call_of(const Request& request, const Credentials& credentials) const {
  std::string host = host_of(place_.endpoint);
  Signable signable;
  signable.method = request.method;
  signable.path = "/";
  if (place_.is_path_style) {
    signable.path += place_.bucket + (request.key.empty() ? "" : "/");
  } else {
    host = place_.bucket + "." + host;
  }
  signable.path += core::percent_encode(request.key, "/");
  signable.query = request.query;
  signable.headers = request.headers;
  signable.headers.emplace_back("host", host);

  CurlRequest call;
  call.method = request.method;
  call.url = fmt::format("{}://{}{}", core::split_url(place_.endpoint).scheme, host, signable.path);
  if (!request.query.empty()) call.url += "?" + canonical_query(request.query);
  call.body = request.body;
  call.max_response_bytes = request.most_answer;
  call.connect_timeout = options_.transport.connect_timeout;
  call.ca_bundle = options_.transport.ca_bundle;
  call.may_use_proxy = true;
  call.has_content = request.has_content;
  const std::uint64_t bytes = core::total_size(request.body) + request.most_answer;
  call.timeout = options_.timeout + std::chrono::seconds(bytes / options_.slowest_bytes_per_sec);
  const core::WallMs now = timers_.wall_now() + store_ahead_ms_;
  call.sign = [signable = std::move(signable), credentials, region = place_.region,
               now](CurlRequest& unsigned_call) {
    sign(unsigned_call, signable, credentials, region, now);
  };
  return call;
}

/// By the store's own word; a clock here that jumps is corrected again.
void Client::correct_clock(const Answer& answer) {
  const std::int64_t there = answer.date_sec();
  if (there > 0) store_ahead_ms_ = there * 1000 - timers_.wall_now();
}

void Client::count(const Request& request, const Reply& reply) {
  counters_.requests[static_cast<std::size_t>(request.kind)] += 1;
  counters_.bytes_sent += core::total_size(request.body);
  counters_.bytes_received += reply.answer.body.size();
  const bool is_failure = is_worth_another_try(reply.meaning) ||
                          reply.meaning == Meaning::refused || reply.meaning == Meaning::full;
  if (is_failure) counters_.failures += 1;
}

ports::Task<core::Result<Reply>> Client::send(Request request) {
  core::Backoff backoff(options_.backoff, timers_.now());
  int corrections_left = kMostClockCorrections;
  int changes_left = kMaxCredentialChanges;
  bool is_ambiguous = false;
  const bool is_object_head = request.method == "HEAD" && !request.key.empty();
  for (int tries_left = options_.most_tries - 1;; --tries_left) {
    // This can fail only before the first try, so the request has had no effect.
    CO_TRY(const Credentials credentials, co_await credentials_.get());
    CurlRequest call = call_of(request, credentials);
    CO_TRY(Answer answer, co_await send_in_pool(transport_, std::move(call)));
    Reply reply = reply_to(request, std::move(answer));
    is_ambiguous = is_ambiguous || reply.meaning == Meaning::unclear;
    reply.is_ambiguous = is_ambiguous;
    count(request, reply);
    if (changes_left > 0 && rejects_credentials(reply.answer, reply.error.code, is_object_head)) {
      const bool is_replaced = co_await credentials_.replace(credentials);
      if (!is_replaced) co_return reply;
      changes_left -= 1;
      counters_.retries += 1;
      continue;
    }
    const bool is_skewed = reply.meaning == Meaning::skewed;
    if (is_skewed) correct_clock(reply.answer);
    const bool is_last = tries_left <= 0 || backoff.has_given_up(timers_.now()) ||
                         !is_worth_another_try(reply.meaning) ||
                         (request.is_completion && reply.answer.status == 409) ||
                         (is_skewed && corrections_left-- == 0);
    if (is_last) co_return reply;
    counters_.retries += 1;
    if (!is_skewed) co_await timers_.sleep_until(timers_.now() + backoff.next(random_));
  }
}

ports::Task<core::Result<Reply>> Client::send_later(Request request) {
  co_await timers_.sleep_until(timers_.now() + options_.slow_read);
  if (request.has_content && *request.has_content) {
    ports::Signal never(co_await ports::asio::this_coro::executor);
    co_await never.wait();  // The end of the first request cancels this wait.
    co_return core::fail(Errc::unavailable, "the read was cancelled");
  }
  counters_.retries += 1;
  co_return co_await send(std::move(request));
}

ports::Task<core::Result<Reply>> Client::send_twice_if_slow(Request request) {
  Request again = request;
  auto first = co_await ports::first_of(send(std::move(request)), send_later(std::move(again)));
  co_return std::visit([](auto& reply) { return std::move(reply); }, first);
}

core::Error Client::error_of(const Reply& reply, const std::string& key) const {
  const std::string where = fmt::format("s3://{}{}{} at {}", place_.bucket, key.empty() ? "" : "/",
                                        key, without_userinfo(place_.endpoint));
  const Answer& answer = reply.answer;
  if (reply.meaning == Meaning::absent) return {Errc::not_found, "no such object: " + where};
  if (reply.meaning == Meaning::exists) return {Errc::conflict, where + " already exists"};
  std::string said = answer.status == 0 ? answer.problem
                                        : fmt::format("{} {} {}", answer.status, reply.error.code,
                                                      reply.error.message);
  if (answer.status == 501 || reply.error.code == "NotImplemented") {
    if (reply.kind != RequestKind::multipart) {
      said +=
          ": this object store does not support conditional writes (If-None-Match), which "
          "Clouduler requires";
    }
    return {Errc::invalid, fmt::format("{}: {}", where, said)};
  }
  std::string region = reply.error.region;
  if (region.empty()) region = answer.header("x-amz-bucket-region");
  if (reply.meaning == Meaning::refused && !region.empty() && region != place_.region) {
    said += fmt::format(": the bucket is in region={}, not {}", region, place_.region);
  }
  Errc code = Errc::unavailable;
  if (reply.meaning == Meaning::full) code = Errc::full;
  if (reply.is_ambiguous) code = Errc::unknown;
  const core::Error error{code, fmt::format("{}: {}", where, said)};
  return refuses_access(answer, reply.meaning) ? ports::as_access_refusal(error) : error;
}

}  // namespace adapters::s3
