#include "streams/adapters/s3/answer.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "streams/adapters/s3/xml.h"

namespace adapters::s3 {
namespace {

template <std::size_t N>
bool is_one_of(std::string_view code, const std::array<std::string_view, N>& codes) {
  return std::find(codes.begin(), codes.end(), code) != codes.end();
}

/// Answered before anything was done.
bool is_throttled(std::string_view code) {
  static constexpr std::array<std::string_view, 8> kCodes{"SlowDown",
                                                          "ServiceUnavailable",
                                                          "Throttling",
                                                          "ThrottlingException",
                                                          "RequestLimitExceeded",
                                                          "TooManyRequests",
                                                          "RequestThrottled",
                                                          "Busy"};
  return is_one_of(code, kCodes);
}

bool is_of_room(std::string_view code) {
  static constexpr std::array<std::string_view, 3> kCodes{"QuotaExceeded", "XMinioStorageFull",
                                                          "InsufficientCapacity"};
  return is_one_of(code, kCodes);
}

bool take_number(std::string_view& text, char after, std::uint64_t& number) {
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return false;
  text.remove_prefix(static_cast<std::size_t>(stop - text.data()));
  if (after == '\0') return text.empty();
  if (!text.starts_with(after)) return false;
  text.remove_prefix(1);
  return true;
}

}  // namespace

Meaning meaning_of(const Answer& answer, std::string_view code) {
  const int status = answer.status;
  if (status == 0) return answer.was_sent ? Meaning::unclear : Meaning::later;
  if (status >= 200 && status < 300) return code.empty() ? Meaning::done : Meaning::unclear;
  if (code == "RequestTimeTooSkewed") return Meaning::skewed;
  if (is_throttled(code) || status == 429) return Meaning::later;
  if (is_of_room(code) || status == 507) return Meaning::full;
  switch (status) {
    case 400: return code == "RequestTimeout" ? Meaning::later : Meaning::refused;
    case 404:
      // Of a bucket or an upload that is gone nothing follows for the object.
      return code.empty() || code == "NoSuchKey" || code == "NotFound" ? Meaning::absent
                                                                       : Meaning::refused;
    case 409:
      // Another creation of the same name is under way; who wins is not decided yet.
      return code == "ConditionalRequestConflict" || code == "OperationAborted" ? Meaning::later
                                                                                : Meaning::refused;
    case 412: return Meaning::exists;
    case 416: return Meaning::beyond;
    case 501: return Meaning::refused;
    default: return status >= 500 ? Meaning::unclear : Meaning::refused;
  }
}

bool rejects_credentials(const Answer& answer, std::string_view code, bool is_object_head) {
  static constexpr std::array<std::string_view, 7> kCodes{
      "ExpiredToken",         "ExpiredTokenException", "InvalidToken",         "InvalidTokenId",
      "TokenRefreshRequired", "InvalidAccessKeyId",    "SignatureDoesNotMatch"};
  if (answer.status != 400 && answer.status != 401 && answer.status != 403) return false;
  // Amazon S3 responds to an expired token with 400. HeadBucket may get a 403 routinely.
  return code.empty() ? is_object_head || answer.status == 400 : is_one_of(code, kCodes);
}

bool refuses_access(const Answer& answer, Meaning meaning) {
  // The status does not decide this: versitygw responds to an unknown key with 404.
  return answer.is_untrusted || meaning == Meaning::skewed ||
         (meaning == Meaning::refused && parse_error(answer.body).code != "NoSuchBucket");
}

std::optional<ContentRange> parse_content_range(std::string_view value) {
  constexpr std::string_view kUnit = "bytes ";
  if (!value.starts_with(kUnit)) return {};
  value.remove_prefix(kUnit.size());
  ContentRange range;
  const bool is_sound = take_number(value, '-', range.first) &&
                        take_number(value, '/', range.last) && take_number(value, '\0', range.size);
  if (!is_sound || range.first > range.last || range.last >= range.size) return {};
  return range;
}

bool is_whole_range(const ContentRange& range, std::uint64_t position, std::uint64_t length,
                    std::uint64_t received) {
  const std::uint64_t there = range.size > position ? range.size - position : 0;
  const std::uint64_t wanted = std::min(length, there);
  return range.first == position && range.last - range.first + 1 == wanted && received == wanted;
}

}  // namespace adapters::s3
