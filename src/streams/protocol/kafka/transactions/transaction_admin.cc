#include "streams/protocol/kafka/transactions/transaction_admin.h"

namespace kafka {

core::Result<DescribeProducersRequest> read_describe_producers(std::string_view body,
                                                               const RequestHeader& header) {
  Reader in = request_reader(body, header);
  DescribeProducersRequest request;
  request.topics = read_all_partitions(in);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_describe_producers(Writer& out, const DescribedProducers& answer) {
  out.i32(0);
  out.array(answer.topics.size());
  for (const DescribedProducers::Topic& topic : answer.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const DescribedProducers::Partition& partition : topic.partitions) {
      out.i32(partition.index);
      out.i16(static_cast<std::int16_t>(partition.error));
      out.nullable_string(std::nullopt);
      out.array(partition.producers.size());
      for (const DescribedProducers::Producer& producer : partition.producers) {
        out.i64(producer.id);
        out.i32(producer.epoch);
        out.i32(producer.last_sequence);
        out.i64(producer.last_time);
        out.i32(-1);  // Of a coordinator: there is none that could change.
        out.i64(producer.open_from);
        out.end_struct();
      }
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

core::Result<TransactionNames> read_describe_transactions(std::string_view body,
                                                          const RequestHeader& header) {
  Reader in = request_reader(body, header);
  TransactionNames request;
  const std::size_t ids = in.array("transactional ids");
  for (std::size_t i = 0; i < ids && in.ok(); ++i) {
    request.ids.emplace_back(in.string("transactional id"));
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_describe_transactions(Writer& out, const std::vector<DescribedTransaction>& all) {
  out.i32(0);
  out.array(all.size());
  for (const DescribedTransaction& one : all) {
    out.i16(static_cast<std::int16_t>(one.error));
    out.string(one.producer.transactional_id);
    out.string(one.state);
    out.i32(one.timeout_ms);
    out.i64(one.began_ms);
    out.i64(one.producer.id);
    out.i16(one.producer.epoch);
    out.array(one.topics.size());
    for (const AddPartitionsRequest::Topic& topic : one.topics) {
      out.string(topic.name);
      out.array(topic.partitions.size());
      for (const std::int32_t partition : topic.partitions) out.i32(partition);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

core::Result<ListTransactionsRequest> read_list_transactions(std::string_view body,
                                                             const RequestHeader& header) {
  Reader in = request_reader(body, header);
  ListTransactionsRequest request;
  const std::size_t states = in.array("states");
  for (std::size_t i = 0; i < states && in.ok(); ++i)
    request.states.emplace_back(in.string("state"));
  const std::size_t producers = in.array("producer ids");
  for (std::size_t i = 0; i < producers && in.ok(); ++i) {
    request.producers.push_back(in.i64("producer id"));
  }
  if (header.version >= 1) request.longer_than_ms = in.i64("duration");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_list_transactions(Writer& out, const ListedTransactions& answer) {
  out.i32(0);
  out.i16(static_cast<std::int16_t>(ErrorCode::none));
  out.array(answer.unknown_states.size());
  for (const std::string& state : answer.unknown_states) out.string(state);
  out.array(answer.all.size());
  for (const DescribedTransaction& one : answer.all) {
    out.string(one.producer.transactional_id);
    out.i64(one.producer.id);
    out.string(one.state);
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
