#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "streams/protocol/kafka/client/question.h"
#include "streams/protocol/kafka/groups/consumer_groups.h"
#include "streams/protocol/kafka/groups/group_admin.h"
#include "streams/protocol/kafka/groups/group_offsets.h"

namespace kafka {

// Each of these is about one group, and for its coordinator; but for the first two.

enum class Coordinated : std::int8_t { group = 0, transaction = 1 };
Question ask_coordinator(const std::string& name, Coordinated kind = Coordinated::group);
core::Result<Coordinator> hear_coordinator(std::string_view body);

/// Of the groups that the node that is asked coordinates.
Question ask_groups();
core::Result<std::vector<ListedGroup>> hear_groups(std::string_view body);

Question ask_describe_group(const std::string& group);
core::Result<DescribedGroup> hear_describe_group(std::string_view body);

/// The same of a group whose partitions the server shares out; members have what is told here.
Question ask_describe_consumers(const std::string& group);
core::Result<DescribedConsumerGroup> hear_describe_consumers(std::string_view body);

Question ask_delete_group(const std::string& group);
core::Result<ErrorCode> hear_delete_group(std::string_view body);

/// All that it committed.
Question ask_offsets(const std::string& group);
core::Result<OffsetFetchAnswer::Group> hear_offsets(std::string_view body);

Question ask_commit(const OffsetCommitRequest& request);
core::Result<OffsetCommitAnswer> hear_commit(std::string_view body);

/// What a member consumes, as consumers write their assignments: `orders/0`, `orders/1`. None: it
/// is another protocol's.
std::vector<std::string> assigned_partitions(std::string_view assignment);
std::vector<std::string> assigned_partitions(const DescribedConsumerGroup::Member& member);

}  // namespace kafka
