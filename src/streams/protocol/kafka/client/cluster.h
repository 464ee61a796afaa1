#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "streams/protocol/kafka/client/question.h"
#include "streams/protocol/kafka/metadata.h"
#include "streams/protocol/kafka/topics.h"

namespace kafka {

Question ask_metadata(const MetadataRequest& request);
core::Result<MetadataAnswer> hear_metadata(std::string_view body);

Question ask_create_topics(const CreateTopicsRequest& request);
core::Result<std::vector<TopicOutcome>> hear_create_topics(std::string_view body);

Question ask_delete_topics(const std::vector<std::string>& names);
core::Result<std::vector<TopicOutcome>> hear_delete_topics(std::string_view body);

}  // namespace kafka
