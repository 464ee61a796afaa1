#pragma once

#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "streams/engine/engine.h"
#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/protocol/admin/compaction.h"
#include "streams/protocol/http/list.h"

namespace drivers {

// The state of key compaction, in the form of docs/reference/admin-api.md. These functions run on
// the logic thread.

/// Returns a view that contains the topic. invalid: the name is malformed. not_found: the topic is
/// missing even after this node has read the command log to its end.
ports::Task<core::Result<stream::ViewPtr>> view_with_topic(const LocalNode& engine,
                                                           std::string topic);

/// A topic is `on` only if all its partitions are.
stream::Compaction topic_compaction(const stream::View& view, const std::string& topic);

/// The topic and its partitions, as the command log describes them.
ports::Task<core::Result<admin::TopicCompaction>> topic_compaction_status(const Engine& engine,
                                                                          std::string topic);

/// One page of the topics whose cleanup.policy includes compact, without their partitions.
ports::Task<admin::CompactedTopicPage> list_compacted_topics(const Engine& engine,
                                                             durable::ListQuery query);

/// The partitions of the topic that this node owns, with the details that no other node has.
ports::Task<core::Result<admin::OwnerCompaction>> owner_compaction_status(const Engine& engine,
                                                                          std::string topic);

}  // namespace drivers
