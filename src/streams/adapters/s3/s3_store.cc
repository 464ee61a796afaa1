#include "streams/adapters/s3/s3_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/core/encoding/number.h"
#include "streams/adapters/s3/multipart.h"
#include "streams/ports/object_name.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;
using s3::Meaning;
using s3::Reply;
using s3::Request;
using s3::RequestKind;

constexpr std::uint64_t kLargestText = 8 << 20;  // Of a page of a thousand names.
constexpr std::size_t kMaxKeysPerDelete = 1000;  // By the protocol.
constexpr std::string_view kToken = "x-amz-meta-clouduler-put";

Request request_of(RequestKind kind, const char* method, std::string key) {
  Request request;
  request.kind = kind;
  request.method = method;
  request.key = std::move(key);
  return request;
}

}  // namespace

S3Store::S3Store(s3::Place place, const s3::AwsSettings& settings, ports::Timers& timers,
                 core::Random random, s3::Options options)
    : client_(std::move(place), settings, timers, random, std::move(options)) {}

S3Store::~S3Store() = default;

// ---- the bucket --------------------------------------------------------------------------------

ports::Task<core::Result<void>> S3Store::check_bucket() {
  Request request = request_of(RequestKind::list, "GET", "");
  request.query = {{"list-type", "2"}, {"max-keys", "1"}, {"prefix", client_.place().prefix}};
  CO_TRY(const Reply reply, co_await client_.send(std::move(request)));
  if (reply.meaning == Meaning::done) co_return core::Result<void>();
  core::Error error = client_.error_of(reply, "");
  const bool is_absent = reply.meaning == Meaning::absent;
  if (is_absent) error.context += "; check that the bucket exists";
  if (is_absent || reply.meaning == Meaning::refused) error.code = Errc::invalid;
  co_return std::unexpected<core::Error>(std::move(error));
}

ports::Task<core::Result<std::optional<core::WallMs>>> S3Store::read_clock() {
  Request request = request_of(RequestKind::head, "HEAD", "");
  CO_TRY(const Reply reply, co_await client_.send(std::move(request)));
  const std::int64_t date_sec = reply.answer.date_sec();  // A refusal has the header too.
  co_return date_sec > 0 ? std::optional(date_sec * 1'000) : std::nullopt;
}

ports::Task<std::vector<std::string>> S3Store::find_hazards() {
  std::vector<std::string> lines;
  const auto ask = [this](const char* what) {
    Request request = request_of(RequestKind::other, "GET", "");
    request.query = {{what, ""}};
    return client_.send(std::move(request));
  };
  const std::string where = "s3://" + client_.place().bucket;
  const auto versioning = co_await ask("versioning");
  if (versioning && versioning->meaning == Meaning::done) {
    const auto status = s3::parse_versioning(versioning->answer.body);
    if (status && !status->empty()) {
      lines.push_back(
          fmt::format("bucket {} keeps old versions (versioning is {}), so deleted objects still "
                      "use storage; add a lifecycle rule that expires noncurrent versions",
                      where, *status));
    }
  }
  const auto lifecycle = co_await ask("lifecycle");
  if (lifecycle && lifecycle->meaning == Meaning::done) {
    const auto count = s3::count_expiring_rules(lifecycle->answer.body);
    if (count && *count > 0) {
      lines.push_back(
          fmt::format("bucket {} has {} lifecycle rules that delete or move objects; make sure "
                      "that none applies to this cluster's objects",
                      where, *count));
    }
  }
  co_return lines;
}

ports::Task<core::Result<std::size_t>> S3Store::abort_abandoned() {
  return s3::abort_abandoned(client_, client_.place().prefix);
}

// ---- put ---------------------------------------------------------------------------------------

ports::Task<core::Result<void>> S3Store::put_if_absent(std::string name,
                                                       std::vector<core::Bytes> parts) {
  CO_TRY_VOID(ports::check_object_name(name));
  const std::string key = key_of(name);
  core::Random& random = client_.random();
  const std::string token = fmt::format("{:016x}{:016x}", random.next(), random.next());
  s3::Fields headers{{std::string(kToken), token}};
  const s3::Options& options = client_.options();
  const std::uint64_t size = core::total_size(parts);
  const bool has_multipart = !options.is_multipart_proven || options.is_multipart_proven->load();
  if (!has_multipart && size > options.max_whole_bytes) {
    co_return fail(Errc::limit,
                   fmt::format("object {} has {} bytes, but the limit without conditional "
                               "multipart uploads is {} bytes; lower --upload-bytes",
                               key, size, options.max_whole_bytes));
  }
  if (has_multipart && size > options.most_in_one) {
    CO_TRY(Reply reply,
           co_await s3::put_in_parts(client_, key, std::move(headers), std::move(parts)));
    co_return co_await settle(key, token, std::move(reply));
  }
  CO_TRY(Reply reply, co_await put_whole(key, std::move(headers), std::move(parts)));
  co_return co_await settle(key, token, std::move(reply));
}

ports::Task<core::Result<Reply>> S3Store::put_whole(std::string key, s3::Fields headers,
                                                    std::vector<core::Bytes> parts) {
  Request request = request_of(RequestKind::put, "PUT", key);
  request.headers = std::move(headers);
  request.headers.emplace_back("if-none-match", "*");
  request.body = std::move(parts);
  co_return co_await client_.send(std::move(request));
}

/// What a creation came to. The token decides whenever the reply does not.
ports::Task<core::Result<void>> S3Store::settle(std::string key, std::string token, Reply reply) {
  if (reply.meaning == Meaning::done) co_return core::Result<void>();
  if (reply.answer.status == 501 && !reply.is_ambiguous) {
    co_return fail(Errc::invalid,
                   "the object store does not implement conditional writes (If-None-Match): " +
                       client_.error_of(reply, key).context,
                   "use another store. For backups, use a directory, and copy that to the bucket");
  }
  // An upload that is gone was completed, or aborted.
  const bool is_gone = reply.error.code == "NoSuchUpload";
  const bool is_undecided = reply.meaning == Meaning::exists || is_gone || reply.is_ambiguous;
  if (!is_undecided) co_return failure(reply, key);
  const auto there = co_await head_key(key);
  const bool is_there = there && there->meaning == Meaning::done;
  if (is_there && there->answer.header(std::string(kToken)) == token) {
    co_return core::Result<void>();
  }
  // Somebody else's stands there, so ours can never come, unless that is removed.
  if (is_there) co_return fail(Errc::conflict, fmt::format("object {} already exists", key));
  reply.is_ambiguous = true;
  if (reply.meaning == Meaning::exists) reply.meaning = Meaning::unclear;
  core::Error error = client_.error_of(reply, key);
  co_return std::unexpected<core::Error>(std::move(error));
}

// ---- read --------------------------------------------------------------------------------------

ports::Task<core::Result<Reply>> S3Store::head_key(std::string key) {
  Request request = request_of(RequestKind::head, "HEAD", std::move(key));
  co_return co_await client_.send(std::move(request));
}

/// Fails with `unavailable` unless the bucket is known to exist.
ports::Task<core::Result<void>> S3Store::check_bucket_exists() {
  Request request = request_of(RequestKind::head, "HEAD", "");
  CO_TRY(const Reply reply, co_await client_.send(std::move(request)));
  if (reply.meaning == Meaning::done) co_return core::Result<void>();
  // HeadBucket gets a 403 under a policy that allows listing only our prefix, and its errors have
  // no body. A list of the prefix succeeds under that policy, and otherwise reports the real
  // reason.
  if (reply.answer.status == 403 || reply.meaning == Meaning::absent) {
    auto listed = co_await check_bucket();
    if (!listed) listed.error().code = Errc::unavailable;
    co_return listed;
  }
  const core::Error error = client_.error_of(reply, "");
  co_return fail(Errc::unavailable, error.context, error.cause);
}

ports::Task<core::Result<ports::ObjectInfo>> S3Store::head(std::string name) {
  CO_TRY_VOID(ports::check_object_name(name));
  const std::string key = key_of(name);
  CO_TRY(const Reply reply, co_await head_key(key));
  if (reply.meaning == Meaning::absent) {
    // An answer to HEAD has no body that says what is absent: it may be the bucket.
    CO_TRY_VOID(co_await check_bucket_exists());
  }
  if (reply.meaning != Meaning::done) {
    core::Error error = client_.error_of(reply, key);
    if (error.code == Errc::unknown) error.code = Errc::unavailable;  // Nothing can happen.
    co_return std::unexpected<core::Error>(std::move(error));
  }
  const auto size = core::parse_number<std::uint64_t>(reply.answer.header("content-length"));
  if (!size) {
    co_return fail(Errc::unavailable,
                   fmt::format("the object store did not return the size of {}", key));
  }
  co_return ports::ObjectInfo{std::move(name), *size};
}

ports::Task<core::Result<core::Bytes>> S3Store::get_range(std::string name, std::uint64_t position,
                                                          std::uint64_t length) {
  CO_TRY_VOID(ports::check_object_name(name));
  if (length == 0) {  // No range can say that.
    CO_TRY(const ports::ObjectInfo info, co_await head(std::move(name)));
    co_return core::Bytes();
  }
  const std::string key = key_of(name);
  const std::uint64_t last =
      position + std::min(length - 1, std::numeric_limits<std::int64_t>::max() - position);
  Request request = request_of(RequestKind::get, "GET", key);
  request.headers.emplace_back("range", fmt::format("bytes={}-{}", position, last));
  request.most_answer = std::max<std::uint64_t>(length, 64 << 10);  // An error takes some too.
  const s3::Options& options = client_.options();
  if (length > options.small_read_bytes)
    request.has_content = std::make_shared<std::atomic<bool>>();
  auto reading = length <= options.medium_read_bytes
                     ? client_.send_twice_if_slow(std::move(request))
                     : client_.send(std::move(request));
  CO_TRY(Reply reply, co_await std::move(reading));
  if (reply.meaning == Meaning::beyond) co_return core::Bytes();
  if (reply.meaning != Meaning::done) {
    core::Error error = client_.error_of(reply, key);
    if (error.code == Errc::unknown) error.code = Errc::unavailable;  // Nothing can happen.
    co_return std::unexpected<core::Error>(std::move(error));
  }
  const std::uint64_t received = reply.answer.body.size();
  const auto range = s3::parse_content_range(reply.answer.header("content-range"));
  const bool is_all = reply.answer.status == 200 && position == 0 && received <= length;
  const bool is_part =
      reply.answer.status == 206 && range && s3::is_whole_range(*range, position, length, received);
  if (!is_all && !is_part) {
    co_return fail(
        Errc::unavailable,
        fmt::format("the object store returned {} bytes (Content-Range: {}) of {} for a read of {} "
                    "bytes at position {}",
                    received, reply.answer.header("content-range"), key, length, position));
  }
  co_return core::Bytes(std::move(reply.answer.body));
}

// ---- list and remove ---------------------------------------------------------------------------

ports::Task<core::Result<void>> S3Store::list_page(std::string prefix, std::string& token,
                                                   std::vector<ports::ObjectInfo>& found) {
  const std::string& ours = client_.place().prefix;
  Request request = request_of(RequestKind::list, "GET", "");
  request.query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", ours + prefix}};
  if (!token.empty()) request.query.emplace_back("continuation-token", token);
  request.most_answer = kLargestText;
  CO_TRY(const Reply reply, co_await client_.send(std::move(request)));
  if (reply.meaning != Meaning::done) {
    core::Error error = client_.error_of(reply, ours + prefix);
    error.code = Errc::unavailable;  // Nothing can happen, and a list is never absent.
    co_return std::unexpected<core::Error>(std::move(error));
  }
  CO_TRY(s3::ListPage page, s3::parse_list_page(reply.answer.body));
  for (s3::ListedKey& listed : page.keys) {
    if (!listed.key.starts_with(ours + prefix)) continue;
    std::string name = listed.key.substr(ours.size());
    if (ports::check_object_name(name)) found.push_back({std::move(name), listed.size});
  }
  if (!page.next_token.empty() && page.next_token == token) {
    co_return fail(Errc::unavailable, "the object store returned the same page of a listing twice");
  }
  token = std::move(page.next_token);
  co_return core::Result<void>();
}

ports::Task<core::Result<std::vector<ports::ObjectInfo>>> S3Store::list(std::string prefix) {
  std::vector<ports::ObjectInfo> found;
  std::string token;
  do {
    CO_TRY_VOID(co_await list_page(prefix, token, found));
  } while (!token.empty());
  const auto by_name = [](const auto& a, const auto& b) { return a.name < b.name; };
  std::sort(found.begin(), found.end(), by_name);
  const auto same_name = [](const auto& a, const auto& b) { return a.name == b.name; };
  found.erase(std::unique(found.begin(), found.end(), same_name), found.end());
  co_return found;
}

ports::Task<core::Result<void>> S3Store::remove(std::string name) {
  CO_TRY_VOID(ports::check_object_name(name));
  const std::string key = key_of(name);
  Request request = request_of(RequestKind::remove, "DELETE", key);
  CO_TRY(const Reply reply, co_await client_.send(std::move(request)));
  const bool is_gone = reply.meaning == Meaning::done || reply.meaning == Meaning::absent;
  if (!is_gone) co_return failure(reply, key);
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> S3Store::remove_all(std::vector<std::string> names) {
  for (const std::string& name : names) {
    CO_TRY_VOID(ports::check_object_name(name));
  }
  if (names.size() == 1) co_return co_await remove(std::move(names.front()));
  for (std::size_t from = 0; from < names.size(); from += kMaxKeysPerDelete) {
    std::vector<std::string> keys;
    for (std::size_t i = from; i < std::min(names.size(), from + kMaxKeysPerDelete); ++i) {
      keys.push_back(key_of(names[i]));
    }
    CO_TRY_VOID(co_await remove_some(std::move(keys)));
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> S3Store::remove_some(std::vector<std::string> keys) {
  Request request = request_of(RequestKind::remove, "POST", "");
  request.query = {{"delete", ""}};
  request.headers.emplace_back("content-type", "application/xml");
  request.body.emplace_back(s3::delete_body(keys));
  request.most_answer = kLargestText;
  CO_TRY(const Reply reply, co_await client_.send(std::move(request)));
  const bool is_unknown_here = reply.answer.status == 501 || reply.answer.status == 405;
  if (is_unknown_here) {  // Not every store has it.
    for (std::string& key : keys) key.erase(0, client_.place().prefix.size());
    co_return co_await ports::ObjectStore::remove_all(std::move(keys));
  }
  if (reply.meaning != Meaning::done) co_return failure(reply, "");
  CO_TRY(const auto errors, s3::parse_delete_errors(reply.answer.body));
  std::size_t left = 0;
  for (const s3::KeyError& one : errors) left += one.error.code == "NoSuchKey" ? 0 : 1;
  if (left == 0) co_return core::Result<void>();
  const auto first = std::find_if(errors.begin(), errors.end(),
                                  [](const auto& one) { return one.error.code != "NoSuchKey"; });
  co_return fail(
      Errc::unavailable,
      fmt::format("{} of {} objects could not be deleted; the first failure was {}: {} {}", left,
                  keys.size(), first->key, first->error.code, first->error.message));
}

}  // namespace adapters
