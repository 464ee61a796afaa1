#include <utility>

#include "streams/kafka/admin/token_reports.h"
#include "streams/kafka/kafka_handler.h"
#include "streams/kafka/kafka_reply.h"
#include "streams/protocol/kafka/admin/quotas.h"
#include "streams/protocol/kafka/sasl.h"

// KafkaHandler's dispatch of the requests in this folder. Their services check permissions
// themselves, because most of them depend on cluster-wide grants instead of names.

namespace drivers {
namespace {

/// Updates the metrics of errors and of denied requests.
template <class Response>
void count_admin_response(const Response& response, const KafkaSender* sender,
                          KafkaApiMeter& meter) {
  bool is_denied = false;
  for_each_error(response, [&](kafka::ErrorCode error) {
    meter.count(error);
    is_denied = is_denied || error == kafka::kTopicDenied ||
                error == kafka::ErrorCode::cluster_authorization_failed;
  });
  if (is_denied && sender != nullptr) sender->refusals.fetch_add(1, std::memory_order_relaxed);
}

}  // namespace

ports::Task<KafkaHandler::Reply> KafkaHandler::answer_report(const kafka::RequestHeader& header,
                                                             std::string_view body, Asking asking) {
  kafka::Writer out = begin_answer(header);
  const KafkaSender* sender = asking.sender;
  if (header.api->key == kafka::ApiKey::describe_topic_partitions) {
    CO_TRY(auto request, kafka::read_topic_page(body, header));
    const auto response = co_await on_logic(reports_.topic_page(sender, std::move(request)));
    count_admin_response(response, sender, asking.meter);
    kafka::write_topic_page(out, response);
  } else if (header.api->key == kafka::ApiKey::list_config_resources) {
    CO_TRY(auto request, kafka::read_config_resources(body, header));
    const auto response = co_await on_logic(reports_.config_resources(sender, std::move(request)));
    count_admin_response(response, sender, asking.meter);
    kafka::write_config_resources(out, header.version, response);
  } else {
    CO_TRY(auto request, kafka::read_quorum(body, header));
    const auto response = co_await on_logic(reports_.quorum(sender, std::move(request)));
    count_admin_response(response, sender, asking.meter);
    kafka::write_quorum(out, header.version, response);
  }
  co_return reply_of(out);
}

ports::Task<KafkaHandler::Reply> KafkaHandler::answer_move(const kafka::RequestHeader& header,
                                                           std::string_view body, Asking asking) {
  kafka::Writer out = begin_answer(header);
  const KafkaSender* sender = asking.sender;
  if (header.api->key == kafka::ApiKey::alter_partition_reassignments) {
    CO_TRY(auto request, kafka::read_reassign(body, header));
    const bool allows_factor_change = request.allows_factor_change;
    const auto response = co_await on_logic(mover_.reassign(sender, std::move(request)));
    count_admin_response(response, sender, asking.meter);
    kafka::write_reassigned(out, header.version, allows_factor_change, response);
  } else if (header.api->key == kafka::ApiKey::list_partition_reassignments) {
    CO_TRY(auto request, kafka::read_list_reassignments(body, header));
    const auto response = co_await on_logic(mover_.list(sender, std::move(request)));
    count_admin_response(response, sender, asking.meter);
    kafka::write_reassignments(out, response);
  } else if (header.api->key == kafka::ApiKey::alter_replica_log_dirs) {
    CO_TRY(auto moves, kafka::read_log_dir_moves(body, header));
    const auto response = co_await on_logic(mover_.confirm_log_dirs(sender, std::move(moves)));
    count_admin_response(response, sender, asking.meter);
    kafka::write_log_dir_moves(out, response);
  } else {
    CO_TRY(auto request, kafka::read_elect(body, header));
    const auto response = co_await on_logic(mover_.elect(sender, std::move(request)));
    count_admin_response(response, sender, asking.meter);
    kafka::write_elected(out, header.version, response);
  }
  co_return reply_of(out);
}

KafkaHandler::Reply KafkaHandler::answer_security(const kafka::RequestHeader& header,
                                                  std::string_view body, Asking asking) {
  kafka::Writer out = begin_answer(header);
  const KafkaSender* sender = asking.sender;
  if (header.api->key == kafka::ApiKey::describe_acls) {
    TRY(const auto filter, kafka::read_acl_filter(body, header));
    const kafka::Acls response = report_acls(sender, filter);
    count_admin_response(response, sender, asking.meter);
    kafka::write_acls(out, response);
  } else if (header.api->key == kafka::ApiKey::describe_user_scram_credentials) {
    TRY(const auto request, kafka::read_scram_users(body, header));
    const kafka::ScramUsers response = report_scram_users(sender, request);
    count_admin_response(response, sender, asking.meter);
    kafka::write_scram_users(out, response);
  } else {
    TRY(const auto request, kafka::read_quotas(body, header));
    const kafka::Quotas response = kafka::describe_quotas(request);
    count_admin_response(response, sender, asking.meter);
    kafka::write_quotas(out, response);
  }
  return reply_of(out);
}

}  // namespace drivers
