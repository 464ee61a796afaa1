#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/time.h"

namespace adapters::s3 {

/// What a request is signed with. Never logged.
struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;  // Empty: none.
  bool operator==(const Credentials&) const = default;
};

using Fields = std::vector<std::pair<std::string, std::string>>;  // Names and values.

/// A request as its signature sees it.
struct Signable {
  std::string method;
  std::string path;    // Encoded, from the first `/`.
  Fields query;        // Not encoded, in any order.
  Fields headers;      // All that are to be signed, `host` among them; names in lower case.
  std::string sha256;  // Of the body, in hexadecimal digits.
};

/// `name=value&...`, sorted and encoded as the signature wants it; also what goes into the URL.
std::string canonical_query(Fields query);

/// `20130524T000000Z`, the value of `x-amz-date`.
std::string amz_date(core::WallMs when);

/// The value of `Authorization`: AWS Signature Version 4 for the service s3. `date` is what
/// `amz_date` gave, and must be among the headers.
std::string authorization(const Signable& request, const Credentials& credentials,
                          std::string_view region, std::string_view date);

}  // namespace adapters::s3
