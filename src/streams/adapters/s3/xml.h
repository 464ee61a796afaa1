#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace adapters::s3 {

// The XML bodies of the S3 protocol: what is read here, and what is sent. A body that is not what
// it should be is `unavailable`: something between here and the store answered.

struct ListedKey {
  std::string key;
  std::uint64_t size = 0;
  bool operator==(const ListedKey&) const = default;
};

/// A page of ListObjectsV2, asked for with encoding-type=url.
struct ListPage {
  std::vector<ListedKey> keys;
  std::string next_token;  // Empty: this was the last page.
  bool operator==(const ListPage&) const = default;
};
core::Result<ListPage> parse_list_page(std::string_view body);

struct ErrorBody {
  std::string code;  // Empty: the body is none of S3's.
  std::string message;
  std::string region;  // Where the bucket is, if it says so.
  bool operator==(const ErrorBody&) const = default;
};
ErrorBody parse_error(std::string_view body);

core::Result<std::string> parse_upload_id(std::string_view body);

/// Whether `body` is a complete, successful response to CompleteMultipartUpload.
bool is_completion_result(std::string_view body);

struct StartedUpload {
  std::string key;
  std::string id;
  std::string initiated;  // As ISO 8601.
  bool operator==(const StartedUpload&) const = default;
};
/// Of ListMultipartUploads; the first thousand will do.
core::Result<std::vector<StartedUpload>> parse_started_uploads(std::string_view body);

struct KeyError {
  std::string key;
  ErrorBody error;
  bool operator==(const KeyError&) const = default;
};
/// What DeleteObjects could not delete.
core::Result<std::vector<KeyError>> parse_delete_errors(std::string_view body);

/// Whether a bucket keeps old versions: `Enabled`, `Suspended` or empty.
core::Result<std::string> parse_versioning(std::string_view body);

/// How many enabled rules a lifecycle configuration has that remove objects.
core::Result<std::size_t> count_expiring_rules(std::string_view body);

std::string delete_body(const std::vector<std::string>& keys);
/// Parts 1, 2, 3 ... by what the store answered to each.
std::string complete_body(const std::vector<std::string>& etags);

}  // namespace adapters::s3
