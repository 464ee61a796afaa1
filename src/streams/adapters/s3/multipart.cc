#include "streams/adapters/s3/multipart.h"

#include <time.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "base/core/identity.h"
#include "base/ports/side_by_side.h"

namespace adapters::s3 {
namespace {

using core::Errc;
using core::fail;

constexpr std::time_t kAbandonedAfterSec = 24 * 60 * 60;
constexpr std::uint64_t kLargestAnswer = 4 << 20;
constexpr int kMaxUploads = 3;  // Of one object; each sends all parts again.

/// Whether `name` starts with `data/{cluster}/` or `wal/{cluster}/`. Other programs may share the
/// bucket, and their uploads may take longer than a day.
bool is_cluster_object(std::string_view name) {
  if (!name.starts_with("data/") && !name.starts_with("wal/")) return false;
  name.remove_prefix(name.find('/') + 1);
  return core::parse_cluster_identity(name.substr(0, name.find('/'))).has_value();
}

Request multipart_request(const char* method, const std::string& key, Fields query) {
  Request request;
  request.kind = RequestKind::multipart;
  request.method = method;
  request.key = key;
  request.query = std::move(query);
  return request;
}

ports::Task<core::Result<Reply>> begin(Client& client, std::string key, Fields headers) {
  Request request = multipart_request("POST", key, {{"uploads", ""}});
  request.headers = std::move(headers);
  co_return co_await client.send(std::move(request));
}

ports::Task<core::Result<Reply>> send_part(Client& client, std::string key, std::string id,
                                           std::size_t number, std::vector<core::Bytes> body) {
  Request request =
      multipart_request("PUT", key, {{"partNumber", std::to_string(number)}, {"uploadId", id}});
  request.body = std::move(body);
  co_return co_await client.send(std::move(request));
}

ports::Task<core::Result<Reply>> complete(Client& client, std::string key, std::string id,
                                          std::vector<std::string> etags) {
  Request request = multipart_request("POST", key, {{"uploadId", id}});
  request.headers.emplace_back("if-none-match", "*");
  request.headers.emplace_back("content-type", "application/xml");
  request.body.emplace_back(complete_body(etags));
  request.is_completion = true;
  co_return co_await client.send(std::move(request));
}

/// What is left behind costs money and nobody sees it; but it is not worth an error.
ports::Task<void> abort(Client& client, std::string key, std::string id) {
  Request request = multipart_request("DELETE", key, {{"uploadId", id}});
  (void)co_await client.send(std::move(request));
}

/// Of `2026-01-31T12:00:00.000Z`; -1 if it is anything else.
std::time_t time_of(const std::string& iso8601) {
  std::tm parts{};
  return ::strptime(iso8601.c_str(), "%Y-%m-%dT%H:%M:%S", &parts) != nullptr ? ::timegm(&parts)
                                                                             : -1;
}

/// What a store does with a write that a part of it lost: nothing.
Reply nothing_happened(Reply reply) {
  reply.is_ambiguous = false;
  return reply;
}

}  // namespace

std::vector<std::vector<core::Bytes>> cut_into(const std::vector<core::Bytes>& parts,
                                               std::uint64_t length) {
  std::vector<std::vector<core::Bytes>> runs;
  std::uint64_t room = 0;
  for (const core::Bytes& part : parts) {
    for (std::size_t at = 0; at < part.size();) {
      if (room == 0) {
        runs.emplace_back();
        room = length;
      }
      const core::Bytes piece = part.slice(at, std::min<std::uint64_t>(room, part.size() - at));
      runs.back().push_back(piece);
      at += piece.size();
      room -= piece.size();
    }
  }
  return runs;
}

namespace {

ports::Task<core::Result<Reply>> upload_once(Client& client, std::string key, Fields headers,
                                             std::vector<core::Bytes> parts) {
  CO_TRY(Reply begun, co_await begin(client, key, std::move(headers)));
  if (begun.meaning != Meaning::done) co_return nothing_happened(std::move(begun));
  CO_TRY(const std::string id, parse_upload_id(begun.answer.body));

  const auto runs = cut_into(parts, client.options().part_bytes);
  using Sent = core::Result<Reply>;
  const auto one = [&client, key, id, runs](std::size_t i) {
    return send_part(client, key, id, i + 1, runs[i]);
  };
  std::vector<Sent> sent =
      co_await ports::side_by_side<Sent>(runs.size(), client.options().parts_side_by_side, one);
  std::vector<std::string> etags;
  for (Sent& part : sent) {
    if (part && part->meaning == Meaning::done) {
      etags.push_back(part->answer.header("etag"));
      continue;
    }
    co_await abort(client, key, id);
    if (part) part = nothing_happened(std::move(*part));
    co_return std::move(part);
  }
  auto completed = co_await complete(client, key, id, std::move(etags));
  const bool is_done = completed && completed->meaning == Meaning::done;
  // An abort behind a completion that is still on its way takes that back too, or comes too late.
  if (!is_done) co_await abort(client, key, id);
  co_return completed;
}

}  // namespace

ports::Task<core::Result<Reply>> put_in_parts(Client& client, std::string key, Fields headers,
                                              std::vector<core::Bytes> parts) {
  core::Backoff backoff(client.options().backoff, client.timers().now());
  bool is_ambiguous = false;
  for (int uploads = 1;; ++uploads) {
    CO_TRY(Reply reply, co_await upload_once(client, key, headers, parts));
    is_ambiguous = is_ambiguous || reply.is_ambiguous;
    reply.is_ambiguous = is_ambiguous;
    // After a conflict with a concurrent request, S3 requires a new upload.
    const bool is_conflict = reply.meaning == Meaning::later && reply.answer.status == 409;
    if (!is_conflict || uploads == kMaxUploads) co_return reply;
    co_await client.timers().sleep_until(client.timers().now() + backoff.next(client.random()));
  }
}

ports::Task<core::Result<std::size_t>> abort_abandoned(Client& client, std::string prefix) {
  Fields query{{"uploads", ""}};
  if (!prefix.empty()) query.emplace_back("prefix", prefix);
  Request request = multipart_request("GET", "", std::move(query));
  request.most_answer = kLargestAnswer;
  CO_TRY(const Reply reply, co_await client.send(std::move(request)));
  if (reply.meaning != Meaning::done) {
    co_return std::unexpected<core::Error>(client.error_of(reply, prefix));
  }
  CO_TRY(const auto uploads, parse_started_uploads(reply.answer.body));
  const std::time_t now = reply.answer.date_sec();
  std::size_t aborted = 0;
  for (const StartedUpload& upload : uploads) {
    const bool is_ours = upload.key.starts_with(prefix) &&
                         is_cluster_object(std::string_view(upload.key).substr(prefix.size()));
    if (!is_ours) continue;
    const std::time_t began = time_of(upload.initiated);
    if (now < 0 || began < 0 || now - began < kAbandonedAfterSec) continue;
    co_await abort(client, upload.key, upload.id);
    aborted += 1;
  }
  co_return aborted;
}

}  // namespace adapters::s3
