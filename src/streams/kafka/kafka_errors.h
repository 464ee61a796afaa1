#pragma once

#include "base/core/result.h"
#include "streams/protocol/kafka/errors.h"

namespace drivers {

/// Returns the error code for a failed read or write of a partition.
kafka::ErrorCode kafka_error(const core::Error& error);

/// Returns the error code for a failed change of the command log, such as the creation of a topic.
kafka::ErrorCode change_error(const core::Error& error);

/// Returns the error code for a topic configuration that was refused or could not be stored.
kafka::ErrorCode config_error(const core::Error& error);

}  // namespace drivers
