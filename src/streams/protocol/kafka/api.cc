#include "streams/protocol/kafka/api.h"

#include <algorithm>

namespace kafka {

const Api* find_api(std::span<const Api> apis, std::int16_t key) {
  const auto found = std::ranges::find(apis, key, &Api::key);
  return found == apis.end() ? nullptr : &*found;
}

core::Result<ReadHeader> read_header(std::string_view frame, std::span<const Api> apis) {
  Reader in(frame, false);
  ReadHeader read;
  RequestHeader& header = read.header;
  header.key = in.i16("api key");
  header.version = in.i16("api version");
  header.correlation = in.i32("correlation id");
  if (!in.ok())
    return core::fail(core::Errc::invalid, "the request is shorter than the minimum of 8 bytes");
  header.api = find_api(apis, header.key);
  header.is_supported = header.api != nullptr && header.version >= header.api->served &&
                        header.version <= header.api->newest;
  if (!header.is_supported) return read;
  header.flexible = header.version >= header.api->flexible;
  header.client_id = in.old_string("client id");
  Reader rest(in.rest(), header.flexible);
  if (in.ok()) rest.end_struct();
  if (!in.ok() || !rest.ok()) {
    return core::fail(core::Errc::invalid,
                      std::string("malformed ") + header.api->name + " request header");
  }
  read.rest = rest.rest();
  return read;
}

void write_header(Writer& out, const RequestHeader& header) {
  out.i32(header.correlation);
  // Who asks for versions does not know yet whether the answer may have tagged fields.
  if (header.key != static_cast<std::int16_t>(ApiKey::api_versions)) out.end_struct();
}

}  // namespace kafka
