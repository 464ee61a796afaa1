#pragma once

#include <vector>

#include "streams/kafka/api/kafka_sender.h"
#include "streams/protocol/kafka/cluster.h"
#include "streams/protocol/kafka/groups/consumer_groups.h"
#include "streams/protocol/kafka/groups/group_admin.h"
#include "streams/protocol/kafka/metadata.h"

namespace drivers {

// What a client may do, for answers to who asks that (`includeAuthorizedOperations`). Kafka counts
// operations that its ACLs know; here it follows from what the sender's token grants. Null: nobody
// is asked who it is, so everybody may do everything.

std::int32_t topic_operations(const KafkaSender* sender, const std::string& topic);
void tell_topic_operations(const KafkaSender* sender, kafka::MetadataAnswer& answer);
void tell_cluster_operations(const KafkaSender* sender, kafka::MetadataAnswer& answer);
void tell_operations(const KafkaSender* sender, std::vector<kafka::DescribedGroup>& groups);
void tell_operations(const KafkaSender* sender, std::vector<kafka::DescribedConsumerGroup>& groups);

}  // namespace drivers
