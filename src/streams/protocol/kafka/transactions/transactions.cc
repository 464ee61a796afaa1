#include "streams/protocol/kafka/transactions/transactions.h"

namespace kafka {
namespace {

void read_producer(Reader& in, TransactionalProducer& producer) {
  producer.id = in.i64("producer id");
  producer.epoch = in.i16("producer epoch");
}

TransactionalProducer read_named_producer(Reader& in) {
  TransactionalProducer producer;
  producer.transactional_id = std::string(in.string("transactional id"));
  read_producer(in, producer);
  return producer;
}

}  // namespace

core::Result<AddPartitionsRequest> read_add_partitions(std::string_view body,
                                                       const RequestHeader& header) {
  Reader in = request_reader(body, header);
  AddPartitionsRequest request;
  request.producer = read_named_producer(in);
  request.topics = read_all_partitions(in);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

core::Result<AddOffsetsRequest> read_add_offsets(std::string_view body,
                                                 const RequestHeader& header) {
  Reader in = request_reader(body, header);
  AddOffsetsRequest request;
  request.producer = read_named_producer(in);
  request.group = std::string(in.string("group id"));
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

core::Result<EndTransactionRequest> read_end_transaction(std::string_view body,
                                                         const RequestHeader& header) {
  Reader in = request_reader(body, header);
  EndTransactionRequest request;
  request.producer = read_named_producer(in);
  request.commits = in.boolean("committed");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

core::Result<TransactionOffsetsRequest> read_transaction_offsets(std::string_view body,
                                                                 const RequestHeader& header) {
  Reader in = request_reader(body, header);
  TransactionOffsetsRequest request;
  request.producer.transactional_id = std::string(in.string("transactional id"));
  request.commit.group = std::string(in.string("group id"));
  read_producer(in, request.producer);
  if (header.version >= 3) {
    request.commit.generation = in.i32("generation id");
    request.commit.member = std::string(in.string("member id"));
    if (const auto instance = in.nullable_string("group instance id")) {
      request.commit.instance = std::string(*instance);
    }
  }
  request.commit.topics = read_positions(in, header.version >= 2);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_partition_errors(Writer& out, const std::vector<OffsetCommitAnswer::Topic>& topics) {
  out.i32(0);
  write_outcomes(out, topics);
  out.end_struct();
}

void write_transaction_error(Writer& out, ErrorCode error) {
  out.i32(0);
  out.i16(static_cast<std::int16_t>(error));
  out.end_struct();
}

ErrorCode error_for(ErrorCode error, const RequestHeader& header) {
  const std::int16_t fences_from = ApiKey{header.api->key} == ApiKey::init_producer_id ? 4 : 2;
  const bool is_unknown = error == ErrorCode::producer_fenced && header.version < fences_from;
  return is_unknown ? ErrorCode::invalid_producer_epoch : error;
}

}  // namespace kafka
