#include "streams/protocol/kafka/client/transactions.h"

namespace kafka {
namespace {

void write_producer(Writer& out, const TransactionalProducer& producer) {
  out.string(producer.transactional_id);
  out.i64(producer.id);
  out.i16(producer.epoch);
}

}  // namespace

Question ask_add_partitions(const AddPartitionsRequest& request) {
  Writer out(true);
  write_producer(out, request.producer);
  out.array(request.topics.size());
  for (const TopicPartitions& topic : request.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const std::int32_t partition : topic.partitions) out.i32(partition);
    out.end_struct();
  }
  out.end_struct();
  return {ApiKey::add_partitions_to_txn, 3, out.take()};
}

Question ask_end_transaction(const EndTransactionRequest& request) {
  Writer out(true);
  write_producer(out, request.producer);
  out.i8(request.commits ? 1 : 0);
  out.end_struct();
  return {ApiKey::end_txn, 3, out.take()};
}

core::Result<ErrorCode> hear_end_transaction(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  const auto error = static_cast<ErrorCode>(in.i16("error code"));
  in.end_struct();
  TRY_VOID(in.finish());
  return error;
}

}  // namespace kafka
