#include <utility>

#include "streams/kafka/kafka_handler.h"
#include "streams/kafka/kafka_reply.h"

// What producers with a transactional id ask, and who looks after them.

namespace drivers {

using kafka::ApiKey;
using kafka::Writer;

ports::Task<KafkaHandler::Reply> KafkaHandler::answer_transaction(
    const kafka::RequestHeader& header, std::string_view body, Asking asking) {
  Writer out = begin_answer(header);
  switch (header.api->key) {
    case ApiKey::init_producer_id: {
      CO_TRY(auto request, kafka::read_producer_id(body, header));
      kafka::ProducerIdAnswer answer;
      if (request.transactional_id) {
        answer =
            co_await ask(asking, transactions_, &TransactionCoordinator::begin, std::move(request));
      } else {
        answer = co_await on_logic(service_.producer_id());
        count_errors(answer, asking.meter);
      }
      answer.error = kafka::error_for(answer.error, header);
      kafka::write_producer_id(out, answer);
      break;
    }
    case ApiKey::add_partitions_to_txn: {
      CO_TRY(auto request, kafka::read_add_partitions(body, header));
      auto topics =
          co_await ask(asking, transactions_, &TransactionCoordinator::join, std::move(request));
      for (auto& topic : topics) {
        for (auto& [index, error] : topic.partitions) error = kafka::error_for(error, header);
      }
      kafka::write_partition_errors(out, topics);
      break;
    }
    case ApiKey::add_offsets_to_txn: {
      CO_TRY(auto request, kafka::read_add_offsets(body, header));
      const auto error = co_await ask(asking, transactions_, &TransactionCoordinator::join_offsets,
                                      std::move(request));
      kafka::write_transaction_error(out, kafka::error_for(error, header));
      break;
    }
    case ApiKey::end_txn: {
      CO_TRY(auto request, kafka::read_end_transaction(body, header));
      const auto error =
          co_await ask(asking, transactions_, &TransactionCoordinator::end, std::move(request));
      kafka::write_transaction_error(out, kafka::error_for(error, header));
      break;
    }
    case ApiKey::txn_offset_commit: {
      CO_TRY(auto request, kafka::read_transaction_offsets(body, header));
      const auto answer = co_await ask(asking, groups_, &GroupCoordinator::commit_in_transaction,
                                       std::move(request));
      kafka::write_partition_errors(out, answer.topics);
      break;
    }
    case ApiKey::describe_producers: {
      CO_TRY(auto request, kafka::read_describe_producers(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::describe_producers, std::move(request));
      kafka::write_describe_producers(out, answer);
      break;
    }
    case ApiKey::describe_transactions: {
      CO_TRY(auto request, kafka::read_describe_transactions(body, header));
      const auto answer = co_await ask(asking, transactions_, &TransactionCoordinator::describe,
                                       std::move(request));
      kafka::write_describe_transactions(out, answer);
      break;
    }
    case ApiKey::list_transactions: {
      CO_TRY(auto request, kafka::read_list_transactions(body, header));
      const auto answer =
          co_await ask(asking, transactions_, &TransactionCoordinator::list, std::move(request));
      kafka::write_list_transactions(out, answer);
      break;
    }
    default: co_return core::fail(core::Errc::invalid, "the server has no handler for this API");
  }
  co_return reply_of(out);
}

}  // namespace drivers
