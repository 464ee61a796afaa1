#include "streams/kafka/kafka_errors.h"

namespace drivers {

using kafka::ErrorCode;

ErrorCode kafka_error(const core::Error& error) {
  switch (error.code) {
    case core::Errc::elsewhere:
    case core::Errc::fenced:
    case core::Errc::unavailable: return ErrorCode::not_leader_or_follower;
    case core::Errc::unknown: return ErrorCode::request_timed_out;
    case core::Errc::not_found: return ErrorCode::unknown_topic_or_partition;
    case core::Errc::limit: return ErrorCode::message_too_large;
    case core::Errc::conflict:
    case core::Errc::invalid:
    case core::Errc::corrupt:
    case core::Errc::full: return ErrorCode::kafka_storage_error;
  }
  return ErrorCode::kafka_storage_error;
}

ErrorCode change_error(const core::Error& error) {
  const bool is_outage = error.code == core::Errc::unavailable || error.code == core::Errc::unknown;
  return is_outage ? ErrorCode::not_leader_or_follower : ErrorCode::request_timed_out;
}

ErrorCode config_error(const core::Error& error) {
  switch (error.code) {
    case core::Errc::invalid: return ErrorCode::invalid_config;
    case core::Errc::conflict: return ErrorCode::policy_violation;
    case core::Errc::not_found: return ErrorCode::unknown_topic_or_partition;
    default: return change_error(error);
  }
}

}  // namespace drivers
