#include "streams/adapters/s3/signature.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>

#include "base/core/encoding/hex.h"
#include "base/core/encoding/percent.h"
#include "streams/adapters/s3/digest.h"

namespace adapters::s3 {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";

/// Without space around, and only one within.
std::string canonical_value(std::string_view value) {
  std::string text;
  for (const char c : value) {
    const bool is_space = c == ' ' || c == '\t';
    if (is_space && (text.empty() || text.back() == ' ')) continue;
    text += is_space ? ' ' : c;
  }
  if (text.ends_with(' ')) text.pop_back();
  return text;
}

}  // namespace

std::string canonical_query(Fields query) {
  for (auto& [name, value] : query) {
    name = core::percent_encode(name);
    value = core::percent_encode(value);
  }
  std::sort(query.begin(), query.end());
  std::string text;
  for (const auto& [name, value] : query) {
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, value);
  }
  return text;
}

std::string amz_date(core::WallMs when) {
  return fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(static_cast<std::time_t>(when / 1000)));
}

std::string authorization(const Signable& request, const Credentials& credentials,
                          std::string_view region, std::string_view date) {
  Fields headers = request.headers;
  std::sort(headers.begin(), headers.end());
  std::string names;
  std::string lines;
  for (const auto& [name, value] : headers) {
    names += (names.empty() ? "" : ";") + name;
    lines += name + ":" + canonical_value(value) + "\n";
  }
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path,
                  canonical_query(request.query), lines, names, request.sha256);
  const std::string_view day = date.substr(0, 8);
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  const std::string to_sign =
      fmt::format("{}\n{}\n{}\n{}", kAlgorithm, date, scope, core::to_hex(sha256(canonical)));
  Sha256 key = hmac_sha256("AWS4" + credentials.secret_key, day);
  for (const std::string_view step :
       {region, std::string_view("s3"), std::string_view("aws4_request")}) {
    key = hmac_sha256(view_of(key), step);
  }
  return fmt::format("{} Credential={}/{},SignedHeaders={},Signature={}", kAlgorithm,
                     credentials.access_key, scope, names,
                     core::to_hex(hmac_sha256(view_of(key), to_sign)));
}

}  // namespace adapters::s3
