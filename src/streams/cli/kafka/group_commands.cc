#include <fmt/format.h>

#include <map>

#include "streams/cli/kafka/kafka_flags.h"
#include "streams/cli/kafka/places.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/kafka/client/groups.h"
#include "streams/protocol/kafka/list_offsets.h"

namespace app {
namespace {

using Json = nlohmann::ordered_json;
using kafka::ErrorCode;

ErrorCode group_error(ErrorCode error) {
  return error;
}
ErrorCode group_error(const kafka::DescribedGroup& group) {
  return group.error;
}
ErrorCode group_error(const kafka::DescribedConsumerGroup& group) {
  return group.error;
}
ErrorCode group_error(const kafka::OffsetFetchAnswer::Group& group) {
  return group.error;
}
/// The first one: an operator's commit is of partitions that are all right, or none is.
ErrorCode group_error(const kafka::OffsetCommitAnswer& answer) {
  for (const auto& topic : answer.topics) {
    for (const auto& [partition, error] : topic.partitions) {
      if (error != ErrorCode::none) return error;
    }
  }
  return ErrorCode::none;
}

template <class Answer>
using Hear = core::Result<Answer>(std::string_view body);

/// Asks the group's coordinator, whoever that is by then, until it is able to answer.
template <class Answer>
ports::Task<core::Result<Answer>> ask_of_group(KafkaClient& client, std::string group,
                                               kafka::Question question, Hear<Answer>* hear) {
  Patience patience;
  for (;;) {
    CO_TRY(const kafka::Broker broker, co_await client.coordinator(group));
    CO_TRY(const std::string body, co_await client.ask(broker, question));
    CO_TRY(Answer answer, hear(body));
    const ErrorCode error = group_error(answer);
    if (error == ErrorCode::none) co_return answer;
    if (!kafka::may_pass(error) || !co_await patience.wait()) {
      co_return std::unexpected<core::Error>(kafka::refusal(error));
    }
  }
}

ports::Task<core::Result<std::vector<kafka::ListedGroup>>> groups_of(KafkaClient& client,
                                                                     kafka::Broker broker) {
  Patience patience;
  for (;;) {
    CO_TRY(const std::string body, co_await client.ask(broker, kafka::ask_groups()));
    auto groups = kafka::hear_groups(body);
    if (groups || !may_pass(groups.error()) || !co_await patience.wait()) co_return groups;
  }
}

ports::Task<core::Result<Json>> list_groups(KafkaClient& client, std::string) {
  CO_TRY(const kafka::MetadataAnswer metadata, co_await client.metadata());
  std::map<std::string, std::string> states;  // Each node tells of those that it coordinates.
  for (const kafka::Broker& broker : metadata.brokers) {
    CO_TRY(const auto groups, co_await groups_of(client, broker));
    for (const kafka::ListedGroup& group : groups) states[group.id] = group.state;
  }
  Json all = Json::array();
  for (const auto& [group, state] : states) {
    Json row{{"group", group}, {"state", state}};
    all.push_back(std::move(row));
  }
  co_return all;
}

int group_ls(const Invocation& invocation) {
  return run_look("group ls", invocation, list_groups);
}

ports::Task<core::Result<Json>> lag_of(KafkaClient& client, kafka::OffsetFetchAnswer::Group group) {
  Json rows = Json::array();
  for (const auto& topic : group.topics) {
    const auto ends = co_await offsets_at(client, topic.name, kafka::kLatest);
    // Positions outlive their topics.
    const bool is_gone = !ends && ends.error().code == core::Errc::not_found;
    if (!ends && !is_gone) co_return std::unexpected<core::Error>(ends.error());
    for (const auto& partition : topic.partitions) {
      if (partition.offset < 0) continue;
      const auto index = static_cast<std::size_t>(partition.index);
      Json row{{"topic", topic.name}, {"partition", index}, {"committed", partition.offset}};
      const bool is_there = ends && index < ends->size();
      row["end"] = is_there ? Json((*ends)[index]) : Json();
      row["lag"] =
          is_there ? Json(std::max<std::int64_t>(0, (*ends)[index] - partition.offset)) : Json();
      rows.push_back(std::move(row));
    }
  }
  co_return rows;
}

/// All but its positions. `share_of`: what a member consumes.
template <class Group, class ShareOf>
Json group_row(const Group& group, const std::string& assignor, const ShareOf& share_of) {
  Json members = Json::array();
  for (const auto& member : group.members) {
    Json row{{"member", member.id}, {"client", member.client_id}, {"host", member.client_host}};
    row["consumes"] = share_of(member);
    members.push_back(std::move(row));
  }
  Json answer{{"group", group.id}, {"state", group.state}, {"assignor", assignor}};
  answer["members"] = std::move(members);
  return answer;
}

/// A group is of one of two kinds, and each kind has a question of its own.
ports::Task<core::Result<Json>> members_of(KafkaClient& client, std::string name) {
  CO_TRY(const auto classic, co_await ask_of_group(client, name, kafka::ask_describe_group(name),
                                                   kafka::hear_describe_group));
  if (classic.state != "Dead") {
    co_return group_row(classic, classic.protocol, [](const auto& member) {
      return kafka::assigned_partitions(member.assignment);
    });
  }
  const auto group = co_await ask_of_group(client, name, kafka::ask_describe_consumers(name),
                                           kafka::hear_describe_consumers);
  if (!group && group.error().code == core::Errc::conflict) {
    co_return core::fail(core::Errc::not_found, "the consumer group does not exist");
  }
  if (!group) co_return std::unexpected<core::Error>(group.error());
  co_return group_row(*group, group->assignor,
                      [](const auto& member) { return kafka::assigned_partitions(member); });
}

ports::Task<core::Result<Json>> describe_group(KafkaClient& client, std::string name) {
  CO_TRY(Json answer, co_await members_of(client, name));
  CO_TRY(auto committed,
         co_await ask_of_group(client, name, kafka::ask_offsets(name), kafka::hear_offsets));
  CO_TRY(Json offsets, co_await lag_of(client, std::move(committed)));
  answer["offsets"] = std::move(offsets);
  co_return answer;
}

int group_describe(const Invocation& invocation) {
  return run_look("group describe", invocation, describe_group);
}

ports::Task<core::Result<std::string>> remove_group(KafkaClient& client, std::string name) {
  CO_TRY(const ErrorCode done, co_await ask_of_group(client, name, kafka::ask_delete_group(name),
                                                     kafka::hear_delete_group));
  (void)done;
  co_return "deleted";
}

int group_delete(const Invocation& invocation) {
  return run_change("group delete", invocation, remove_group);
}

struct Reset {
  std::string topic;
  Place place;
};

ports::Task<core::Result<std::string>> reset(KafkaClient& client, std::string name, Reset to) {
  CO_TRY(const auto offsets, co_await offsets_of(client, to.topic, to.place));
  kafka::OffsetCommitRequest request;
  request.group = name;
  auto& topic = request.topics.emplace_back();
  topic.name = to.topic;
  std::string told;
  for (std::int32_t index = 0; const std::int64_t offset : offsets) {
    topic.partitions.push_back({index, offset, -1, ""});
    told += fmt::format(" {}/{} at {}", to.topic, index++, offset);
  }
  const auto done =
      co_await ask_of_group(client, name, kafka::ask_commit(request), kafka::hear_commit);
  if (done) co_return "committed offsets reset:" + told;
  core::Error why = done.error();
  if (why.status == static_cast<std::int16_t>(ErrorCode::unknown_member_id)) {
    why.context = "the consumer group has active members; stop them before resetting its offsets";
  }
  co_return std::unexpected<core::Error>(std::move(why));
}

int group_reset(const Invocation& invocation) {
  const std::string command = "group reset";
  Reset to;
  to.topic = invocation.flags.text("topic");
  if (to.topic.empty()) {
    return complain(command, "--topic is required: specify the topic whose offsets to reset",
                    kUsage);
  }
  const auto place = place_of(invocation.flags, "to");
  if (!place) return complain(command, place.error());
  to.place = *place;
  return run_change(command, invocation, [&to](KafkaClient& client, std::string name) {
    return reset(client, std::move(name), to);
  });
}

}  // namespace

std::vector<CommandSpec> group_commands() {
  return {
      CommandSpec{.path = "group ls",
                  .summary = "List Kafka consumer groups",
                  .arguments = {},
                  .flags = with_kafka({json_flag()}),
                  .examples = "  # List all consumer groups with their states\n"
                              "  clouduler group ls\n",
                  .run = group_ls},
      CommandSpec{.path = "group describe",
                  .summary = "Show a consumer group's members, committed offsets and lag",
                  .arguments = {"NAME"},
                  .flags = with_kafka({json_flag()}),
                  .examples =
                      "  # Show the members of the group workers and the lag of each partition\n"
                      "  clouduler group describe workers\n"
                      "  # Print the total lag\n"
                      "  clouduler group describe workers --json | jq '[.offsets[].lag] | add'\n",
                  .run = group_describe},
      CommandSpec{.path = "group reset",
                  .summary = "Reset a consumer group's committed offsets for one topic",
                  .arguments = {"NAME"},
                  .flags = with_kafka({
                      {"topic", "NAME", "", "Topic whose committed offsets to reset (required)"},
                      {"to", "PLACE", "earliest",
                       "New offset for every partition: earliest, latest or a number"},
                      {"ago", "DURATION", "",
                       "Reset to the records produced this long ago, such as 10m, instead of --to"},
                  }),
                  .examples = "  # Skip all existing records\n"
                              "  clouduler group reset workers --topic orders --to latest\n"
                              "  # Consume the last hour again\n"
                              "  clouduler group reset workers --topic orders --ago 1h\n",
                  .run = group_reset,
                  .details = "The group must have no active members."},
      CommandSpec{.path = "group delete",
                  .summary = "Delete a consumer group and its committed offsets",
                  .arguments = {"NAME"},
                  .flags = with_kafka({}),
                  .examples = "  # Delete the group workers\n"
                              "  clouduler group delete workers\n",
                  .run = group_delete,
                  .details = "The group must have no active members."},
  };
}

}  // namespace app
