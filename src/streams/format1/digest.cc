#include "streams/format1/digest.h"

#include <string>

#include "base/core/encoding/crc64.h"
#include "base/core/encoding/fixed.h"

namespace format1 {

void Digest::add_record(core::Offset offset, core::WallMs timestamp, std::string_view value) {
  char head[sizeof offset + sizeof timestamp];
  core::store_le(head, offset);
  core::store_le(head + sizeof offset, timestamp);
  records += 1;
  record_sum += core::extend_crc64(core::extend_crc64(0, {head, sizeof head}), value);
}

void Digest::set_producers(const stream::ProducerTable& table) {
  std::string encoded;
  table.encode(encoded);
  producers = core::extend_crc64(0, encoded);
}

}  // namespace format1
