#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "streams/protocol/kafka/client/question.h"
#include "streams/protocol/kafka/configs.h"

namespace kafka {

/// All configurations of one topic.
Question ask_topic_configs(const std::string& topic);
core::Result<DescribeConfigsAnswer> hear_describe_configs(std::string_view body);

/// IncrementalAlterConfigs.
Question ask_alter_configs(const AlterConfigsRequest& request);
core::Result<std::vector<AlteredResource>> hear_altered(std::string_view body);

}  // namespace kafka
