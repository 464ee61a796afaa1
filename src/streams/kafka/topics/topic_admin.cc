#include "streams/kafka/topics/topic_admin.h"

#include <algorithm>
#include <map>
#include <utility>

#include "streams/engine/engine.h"
#include "streams/kafka/for_each_partition.h"
#include "streams/kafka/kafka_errors.h"
#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/model/topic.h"

// Topics are made, grow and go: their partitions are streams.

namespace drivers {

using kafka::ErrorCode;
using kafka::TopicOutcome;

namespace {

constexpr const char* kNoAssignments =
    "manual replica assignment is not supported; specify a number of partitions instead";

/// Takes the topics out of a request that it names more than once, and refuses them: nobody knows
/// which of the two is meant.
template <class Topic>
std::vector<TopicOutcome> refuse_twins(std::vector<Topic>& topics) {
  std::map<std::optional<std::string>, int> times;
  for (const Topic& topic : topics) times[topic.name] += 1;
  std::vector<TopicOutcome> refused;
  for (const auto& [name, count] : times) {
    if (!name || count < 2) continue;
    TopicOutcome& outcome = refused.emplace_back();
    outcome.name = *name;
    outcome.error = ErrorCode::invalid_request;
    outcome.message = "the topic appears more than once in the request";
  }
  std::erase_if(topics, [&times](const Topic& topic) {
    const std::optional<std::string> name = topic.name;
    return name && times[name] > 1;
  });
  return refused;
}

/// Whether the stream may as well have been made now: earlier releases made partitions one by one,
/// and may have left some.
bool is_as_new(const Engine& engine, core::StreamId id, const stream::StreamRow& row) {
  // Only the owner of an open stream knows whether its write-ahead log has records.
  const bool is_unwritten =
      row.epoch == core::Epoch{} || (engine.owns(row) && row.epoch == core::Epoch{1} &&
                                     !engine.status().tail(id, row).has_appends);
  return !row.deleted && !row.fork && is_unwritten && row.end == 0 &&
         row.config.content_type == "application/octet-stream";
}

/// Kafka refuses DeleteRecords on a topic that is only compacted. Topics from before key compaction
/// are exempt, because their users may rely on it to free space.
bool forbids_delete_records(const stream::View& view, const std::string& topic) {
  return stream::is_compact_only(stream::settings_of(view, topic)) &&
         stream::is_new_topic(view, topic);
}

}  // namespace

/// Why the topic could not have just these partitions; empty: it can. Streams of such names may be
/// there since somebody made them over HTTP, or deleted the topic's first one alone.
std::string TopicAdmin::obstacle(const std::string& topic, std::int32_t from,
                                 std::int32_t upto) const {
  const stream::ViewPtr now = engine_.view();
  for (std::int32_t index = from; index <= upto; ++index) {
    const std::string name = stream::partition_name(topic, index);
    const stream::StreamRow* row = now->find(name);
    if (row == nullptr || (index == upto && row->deleted)) continue;
    if (index < upto && is_as_new(engine_, *now->names.find(name), *row)) continue;
    if (row->deleted)
      return "the stream " + name + " was deleted, but its name stays reserved while it has forks";
    return "the stream " + name + " already exists and would become a partition of the topic";
  }
  return "";
}

/// All at once, the first one last: other nodes may see some before the others, and a topic is not
/// there before its first partition is.
ports::Task<void> TopicAdmin::make_partitions(std::string topic, std::int32_t from,
                                              std::int32_t upto, stream::TopicSettings settings,
                                              TopicOutcome& outcome) {
  std::vector<std::string> names;
  for (std::int32_t index = upto - 1; index >= from; --index) {
    names.push_back(stream::partition_name(topic, index));
  }
  const auto made = co_await engine_.admin().create_streams(std::move(names), std::move(settings));
  if (!made) {
    outcome.error = change_error(made.error());
    outcome.message = made.error().context;
  } else if (!made->back()) {
    outcome.error = ErrorCode::topic_already_exists;
    outcome.message = "another client has just created the topic or its partitions";
  }
}

ports::Task<void> TopicAdmin::create_one(kafka::CreateTopicsRequest::Topic topic,
                                         bool validate_only, TopicOutcome& outcome) {
  const std::int32_t partitions = topic.partitions == -1 ? default_partitions_ : topic.partitions;
  outcome.partitions = partitions;
  if (!stream::is_topic_name(topic.name)) {
    outcome.error = ErrorCode::invalid_topic;
    outcome.message =
        "a topic name must have 1 to 249 characters from [a-zA-Z0-9._-], and must not be '.', '..' "
        "or a reserved name";
  } else if (stream::partition_of(*engine_.view(), topic.name, 0).row != nullptr) {
    outcome.error = ErrorCode::topic_already_exists;
    outcome.message = "a topic or stream with this name already exists";
  } else if (topic.has_assignments) {
    outcome.error = ErrorCode::invalid_replica_assignment;
    outcome.message = kNoAssignments;
  } else if (partitions < 1 || partitions > stream::kMaxPartitions) {
    outcome.error = ErrorCode::invalid_partitions;
    outcome.message =
        "a topic must have 1 to " + std::to_string(stream::kMaxPartitions) + " partitions";
  } else if (topic.replication == 0 || topic.replication < -1) {
    outcome.error = ErrorCode::invalid_replication_factor;
    outcome.message = "the replication factor must be at least 1";
  }
  if (outcome.error != ErrorCode::none) co_return;
  const auto settings = configs_.initial_settings(topic.name, topic.configs);
  if (!settings) {
    outcome.error = config_error(settings.error());
    outcome.message = settings.error().context;
    co_return;
  }
  const stream::Retention inherited = stream::default_for_new(
      *engine_.view(), {.life = {}, .name = stream::partition_name(topic.name, 0), .placed = true});
  outcome.configs = configs_.entries_of(&*settings, inherited, false);
  outcome.message = obstacle(topic.name, 0, partitions);
  if (!outcome.message.empty()) {
    outcome.error = ErrorCode::topic_already_exists;
    co_return;
  }
  if (validate_only) co_return;
  co_await make_partitions(topic.name, 0, partitions, *settings, outcome);
  if (const auto id = stream::id_of_topic(*engine_.view(), topic.name)) {
    outcome.id = {id->first, id->second};
  }
}

ports::Task<std::vector<TopicOutcome>> TopicAdmin::create_topics(
    kafka::CreateTopicsRequest request) {
  std::vector<TopicOutcome> outcomes = refuse_twins(request.topics);
  for (auto& topic : request.topics) {
    TopicOutcome outcome;
    outcome.name = topic.name;
    co_await create_one(std::move(topic), request.validate_only, outcome);
    outcomes.push_back(std::move(outcome));
  }
  co_return outcomes;
}

ports::Task<std::vector<TopicOutcome>> TopicAdmin::create_partitions(
    kafka::CreatePartitionsRequest request) {
  std::vector<TopicOutcome> outcomes = refuse_twins(request.topics);
  for (const auto& topic : request.topics) {
    TopicOutcome outcome;
    outcome.name = topic.name;
    const auto there =
        static_cast<std::int32_t>(stream::partitions_of(*engine_.view(), topic.name).size());
    const bool is_plain = there == 1 && engine_.view()->find(topic.name) != nullptr &&
                          engine_.view()->find(stream::partition_name(topic.name, 0)) == nullptr;
    if (there == 0) {
      outcome.error = ErrorCode::unknown_topic_or_partition;
    } else if (is_plain) {
      outcome.error = ErrorCode::invalid_partitions;
      outcome.message =
          "the topic is a single stream created over HTTP, so partitions cannot be added";
    } else if (topic.count <= there || topic.count > stream::kMaxPartitions) {
      outcome.error = ErrorCode::invalid_partitions;
      outcome.message = "the topic has " + std::to_string(there) +
                        " partitions; the new count must be higher than that and at most " +
                        std::to_string(stream::kMaxPartitions);
    } else if (topic.has_assignments) {
      outcome.error = ErrorCode::invalid_replica_assignment;
      outcome.message = kNoAssignments;
    } else if (std::string why = obstacle(topic.name, there, topic.count); !why.empty()) {
      outcome.error = ErrorCode::invalid_partitions;
      outcome.message = std::move(why);
    } else if (!request.validate_only) {
      stream::TopicSettings none;
      co_await make_partitions(topic.name, there, topic.count, std::move(none), outcome);
    }
    outcomes.push_back(std::move(outcome));
  }
  co_return outcomes;
}

ports::Task<std::vector<TopicOutcome>> TopicAdmin::delete_topics(
    kafka::DeleteTopicsRequest request) {
  std::vector<TopicOutcome> outcomes = refuse_twins(request.topics);
  // Before anything is waited for: these are the topics whose deletion was granted.
  const stream::ViewPtr granted = engine_.view();
  for (const auto& topic : request.topics) {
    TopicOutcome& outcome = outcomes.emplace_back();
    outcome.id = topic.id;
    const std::optional<std::string> name =
        topic.name ? topic.name : stream::topic_with_id(*granted, {topic.id.high, topic.id.low});
    outcome.name = name.value_or("");
    if (topic.name && topic.id.is_known()) {
      outcome.error = ErrorCode::invalid_request;
      outcome.message = "specify either the topic name or the topic ID, not both";
    } else if (!name) {
      outcome.error = ErrorCode::unknown_topic_id;
    }
  }
  for (TopicOutcome& outcome : outcomes) {
    if (outcome.error != ErrorCode::none) continue;
    const stream::ViewPtr now = engine_.view();
    // Meanwhile another topic may have got the name.
    const stream::TopicId id{outcome.id.high, outcome.id.low};
    const bool is_other = outcome.id.is_known() && stream::id_of_topic(*now, outcome.name) != id;
    std::vector<std::string> names;
    if (!is_other) {
      for (const stream::Partition& one : stream::partitions_of(*now, outcome.name)) {
        names.push_back(one.row->name);
      }
    }
    const ErrorCode unknown =
        outcome.id.is_known() ? ErrorCode::unknown_topic_id : ErrorCode::unknown_topic_or_partition;
    if (names.empty()) {
      outcome.error = unknown;
      continue;
    }
    // The last one first: a topic that is half gone for some node has no gap.
    std::reverse(names.begin(), names.end());
    const auto removed = co_await engine_.admin().remove_streams(std::move(names));
    if (removed) continue;
    const bool was_gone = removed.error().code == core::Errc::not_found;
    outcome.error = was_gone ? unknown : change_error(removed.error());
    outcome.message = removed.error().context;
  }
  co_return outcomes;
}

ports::Task<kafka::DeleteRecordsAnswer::Partition> TopicAdmin::trim_partition(
    std::string topic, kafka::DeleteRecordsRequest::Partition wanted) {
  kafka::DeleteRecordsAnswer::Partition one;
  one.index = wanted.index;
  const stream::ViewPtr now = engine_.view();
  const stream::Partition partition = stream::partition_of(*now, topic, wanted.index);
  if (partition.row == nullptr) {
    one.error = ErrorCode::unknown_topic_or_partition;
    co_return one;
  }
  if (forbids_delete_records(*now, topic)) {
    one.error = ErrorCode::policy_violation;
    co_return one;
  }
  const std::string name = partition.row->name;
  const auto facts = co_await engine_.facts(name);
  if (!facts) {
    one.error = kafka_error(facts.error());
    co_return one;
  }
  const auto start = wanted.offset == -1 ? facts->tail : static_cast<core::Offset>(wanted.offset);
  const auto trimmed = co_await engine_.trim(name, start);
  if (!trimmed) {
    one.error = kafka_error(trimmed.error());
  } else if (*trimmed != TrimStatus::done) {
    one.error = *trimmed == TrimStatus::beyond_tail ? ErrorCode::offset_out_of_range
                                                    : ErrorCode::unknown_topic_or_partition;
  } else {
    one.low_watermark = static_cast<std::int64_t>(std::max(start, facts->start));
  }
  co_return one;
}

ports::Task<kafka::DeleteRecordsAnswer> TopicAdmin::delete_records(
    kafka::DeleteRecordsRequest request) {
  const auto one = [this](const std::string& topic, const auto& wanted) {
    return trim_partition(topic, wanted);
  };
  return for_each_partition<kafka::DeleteRecordsAnswer>(std::move(request.topics), one);
}

}  // namespace drivers
