#include "streams/protocol/kafka/transactions/producer_id.h"

namespace kafka {

core::Result<ProducerIdRequest> read_producer_id(std::string_view body,
                                                 const RequestHeader& header) {
  Reader in = request_reader(body, header);
  ProducerIdRequest request;
  if (const auto id = in.nullable_string("transactional id")) {
    request.transactional_id = std::string(*id);
  }
  request.timeout_ms = in.i32("transaction timeout");
  if (header.version >= 3) {
    request.id = in.i64("producer id");
    request.epoch = in.i16("producer epoch");
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_producer_id(Writer& out, const ProducerIdAnswer& answer) {
  out.i32(0);
  out.i16(static_cast<std::int16_t>(answer.error));
  out.i64(answer.id);
  out.i16(answer.epoch);
  out.end_struct();
}

}  // namespace kafka
