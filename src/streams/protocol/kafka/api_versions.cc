#include "streams/protocol/kafka/api_versions.h"

#include "streams/protocol/kafka/errors.h"

namespace kafka {
namespace {

void write_ranges(Writer& out, std::span<const Api> apis) {
  out.array(apis.size());
  for (const Api& api : apis) {
    out.i16(api.key);
    out.i16(api.oldest);
    out.i16(api.newest);
    out.end_struct();
  }
}

}  // namespace

core::Result<void> check_api_versions(std::string_view body, const RequestHeader& header) {
  if (header.version < 3) return {};
  Reader in(body, true);
  (void)in.string("client software name");
  (void)in.string("client software version");
  in.end_struct();
  return in.finish();
}

void write_api_versions(Writer& out, std::int16_t version, std::span<const Api> apis) {
  out.i16(0);
  write_ranges(out, apis);
  if (version >= 1) out.i32(0);
  out.end_struct();
}

std::string unknown_api_version(std::int32_t correlation, std::span<const Api> apis) {
  Writer out(false);
  out.i32(correlation);
  out.i16(static_cast<std::int16_t>(ErrorCode::unsupported_version));
  write_ranges(out, apis);
  return out.take();
}

}  // namespace kafka
