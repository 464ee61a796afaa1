#include "containers/service/api/asked.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "base/http/target.h"

namespace drivers {

using core::Errc;
using core::fail;

core::Result<ApiJson> body_object(const std::string& body, std::size_t max_bytes) {
  if (body.empty()) return ApiJson::object();
  return core::read_json_body(body, max_bytes);
}

core::Result<std::optional<std::uint64_t>> number_in(const std::string& query, const char* name,
                                                     std::uint64_t most) {
  const auto parsed = http::Query::parse(query);
  const std::string text = parsed ? parsed->first(name) : "?";
  if (text.empty()) return std::nullopt;
  const auto value = core::parse_number<std::uint64_t>(text);
  if (value && *value <= most) return value;
  return core::fail(core::Errc::invalid,
                    fmt::format("{} must be a number from 0 to {}", name, most));
}

core::Error refusal(cmdlog::Verdict verdict, const std::string& what) {
  using cmdlog::Verdict;
  switch (verdict) {
    case Verdict::not_found: return {Errc::not_found, what + " does not exist"};
    case Verdict::exists: return {Errc::conflict, what + " already exists"};
    case Verdict::changed_since:
      return {Errc::conflict,
              what + " changed during this request; check the current state and retry"};
    case Verdict::not_live:
      return {Errc::unavailable, what + ": this node is restarting; retry shortly"};
    default: return {Errc::invalid, "the cluster rejected the change to " + what};
  }
}

}  // namespace drivers
