#pragma once

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "streams/kafka/admin/partition_refusal.h"
#include "streams/kafka/api/access_rules.h"
#include "streams/kafka/produced_batch.h"
#include "streams/protocol/kafka/admin/acls.h"
#include "streams/protocol/kafka/admin/scram_users.h"
#include "streams/protocol/kafka/admin/topic_page.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/groups/consumer_groups.h"
#include "streams/protocol/kafka/groups/group_admin.h"
#include "streams/protocol/kafka/transactions/producer_id.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace drivers::rule {

using kafka::kGroupDenied;
using kafka::kTopicDenied;

// The access rules of the APIs that the general rules in access_rules.h cannot express.

/// Each batch needs `append` on its topic. A denied batch keeps its position in the response.
struct Produce : AnyToken {
  static bool admit(Check& check, CheckedProduce& request, kafka::ProduceAnswer&) {
    for (ProducedBatch& batch : request.batches) {
      if (!check.require(Right::append, batch.topic)) batch.error = kTopicDenied;
    }
    return true;
  }
};

/// Each topic needs `read`. A fetch with a denied topic does not wait for records. It also has no
/// session, in which the client would receive the denial only once.
struct Fetch : AnyToken {
  static bool admit(Check& check, kafka::FetchRequest& request, kafka::FetchAnswer& denied) {
    const bool has_rest = Topics<Right::read>::admit(check, request, denied);
    if (denied.topics.empty()) return has_rest;
    if (request.is_incremental()) {
      denied.topics.clear();
      denied.error = ErrorCode::fetch_session_id_not_found;  // The client sends a full fetch next.
      return false;
    }
    request.max_wait_ms = 0;
    request.session_epoch = kafka::FetchRequest::kNoSession;
    return has_rest;
  }
};

/// Each topic needs `see`, and `manage` to be created. Every token receives the brokers.
struct Metadata : Visible<&kafka::MetadataAnswer::topics> {
  static bool admit(Check& check, kafka::MetadataRequest& request, kafka::MetadataAnswer& denied) {
    if (!request.topics) return true;
    remove_denied(check, Right::see, *request.topics,
                  [&denied](const auto& topic) { deny(denied.topics, topic, kTopicDenied); });
    for (auto& topic : *request.topics) {
      topic.may_create = check.may(Right::manage, topic.name.value_or(""));
    }
    return true;
  }
};

/// Each topic needs `see`. The handler receives this as a predicate, because it affects the paging.
struct TopicPage : AnyToken {
  static bool admit(Check& check, kafka::TopicPageRequest& request, kafka::TopicPage&) {
    request.is_visible = [check](const std::string& topic) { return check.may(Right::see, topic); };
    return true;
  }
  static void filter(Check& check, kafka::TopicPage& response) {
    for (const auto& topic : response.topics) {
      if (topic.error == kTopicDenied) check.has_denied = true;
    }
  }
};

inline ErrorCode config_denial(std::int8_t kind) {
  return kind == static_cast<std::int8_t>(kafka::ConfigKind::group) ? kGroupDenied : kTopicDenied;
}

/// Each topic or group needs `see`.
struct ReadConfigs : AnyToken {
  static bool admit(Check& check, kafka::DescribeConfigsRequest& request,
                    kafka::DescribeConfigsAnswer& denied) {
    return remove_denied(check, Right::see, request.resources, [&denied](const auto& one) {
      denied.resources.push_back({config_denial(one.kind), "", one.kind, one.name, {}});
    });
  }
};

/// Each topic or group needs `manage`, and a broker logger needs `operate`.
struct AlterConfigs : AnyToken {
  static bool admit(Check& check, kafka::AlterConfigsRequest& request,
                    std::vector<kafka::AlteredResource>& denied) {
    std::erase_if(request.resources, [&](const auto& one) {
      const bool is_logger = one.kind == static_cast<std::int8_t>(kafka::ConfigKind::broker_logger);
      if (!is_logger || check.require(Right::operate)) return false;
      denied.push_back({ErrorCode::cluster_authorization_failed,
                        "changing the log level needs an access token with the operator grant",
                        one.kind, one.name});
      return true;
    });
    return remove_denied(check, Right::manage, request.resources, [&denied](const auto& one) {
      denied.push_back({config_denial(one.kind), "", one.kind, one.name});
    });
  }
};

/// Each group or transactional ID needs `see`.
struct Coordinators : AnyToken {
  static bool admit(Check& check, kafka::FindCoordinatorRequest& request,
                    std::vector<kafka::Coordinator>& denied) {
    const ErrorCode error = request.is_of_transactions() ? kTransactionDenied : kGroupDenied;
    return remove_denied(check, Right::see, request.keys, [&](const std::string& key) {
      denied.push_back({key, error, ""});
    });
  }
};

/// All subscribed topics need `read`, and a pattern matches only readable topics.
struct Subscription : AnyToken {
  static bool admit(Check& check, kafka::ConsumerHeartbeatRequest& request,
                    kafka::ConsumerHeartbeatAnswer& denied) {
    request.readable = permit::prefixes_of(check.sender.grants, Right::read);
    if (!request.topics) return true;
    for (const std::string& topic : *request.topics) {
      if (!check.require(Right::read, topic)) denied.error = kTopicDenied;
    }
    return denied.error == ErrorCode::none;
  }
};

/// Each group and each of its topics needs `see`.
struct OffsetFetch : AnyToken {
  static bool admit(Check& check, kafka::OffsetFetchRequest& request,
                    kafka::OffsetFetchAnswer& denied) {
    const bool has_rest = remove_denied(check, Right::see, request.groups, [&](const auto& group) {
      denied.groups.push_back({group.id, {}, kGroupDenied});
    });
    for (auto& group : request.groups) {
      if (!group.topics) continue;
      kafka::OffsetFetchAnswer::Group entry{group.id, {}};
      remove_denied(check, Right::see, *group.topics,
                    [&entry](const auto& topic) { deny(entry.topics, topic, kTopicDenied); });
      if (!entry.topics.empty()) denied.groups.push_back(std::move(entry));
    }
    return has_rest;
  }
  static void filter(Check& check, kafka::OffsetFetchAnswer& response) {
    for (auto& group : response.groups) remove_hidden(check, group.topics);
  }
};

/// Each group needs `see`, and its members show only visible topics.
struct DescribeConsumers : Groups<Right::see> {
  static void filter(Check& check, std::vector<kafka::DescribedConsumerGroup>& response) {
    for (auto& group : response) {
      for (auto& member : group.members) {
        remove_hidden(check, member.assigned);
        remove_hidden(check, member.target);
        remove_hidden(check, member.topics);
      }
    }
  }
};

/// A transactional ID needs `append`. A producer without one needs no grant.
struct ProducerId : AnyToken {
  static bool admit(Check& check, kafka::ProducerIdRequest& request,
                    kafka::ProducerIdAnswer& denied) {
    if (!request.transactional_id || check.require(Right::append, *request.transactional_id)) {
      return true;
    }
    denied.error = kTransactionDenied;
    return false;
  }
};

/// Each topic needs `append`. If one is denied, the others are not attempted.
struct AllTopicsOrNone : AnyToken {
  static bool admit(Check& check, kafka::AddPartitionsRequest& request,
                    std::vector<kafka::OffsetCommitAnswer::Topic>& denied) {
    Topics<Right::append>::admit(check, request, denied);
    if (denied.empty()) return true;
    deny_all(request, denied, ErrorCode::operation_not_attempted);
    return false;
  }
};

/// The transactional ID needs `append`. The group and each topic need `read`.
struct TransactionOffsets : AnyToken {
  static bool admit(Check& check, kafka::TransactionOffsetsRequest& request,
                    kafka::OffsetCommitAnswer& denied) {
    if (check.require(Right::append, request.producer.transactional_id)) {
      return Group<Right::read, Topics<Right::read>>::admit(check, request.commit, denied);
    }
    deny_all(request.commit, denied, kTransactionDenied);
    return false;
  }
};

/// Each transactional ID needs `see`, and shows only visible topics.
struct DescribeTransactions : AnyToken {
  static bool admit(Check& check, kafka::TransactionNames& request,
                    std::vector<kafka::DescribedTransaction>& denied) {
    return remove_denied(check, Right::see, request.ids, [&denied](const std::string& id) {
      auto& entry = denied.emplace_back();
      entry.error = kTransactionDenied;
      entry.producer.transactional_id = id;
    });
  }
  static void filter(Check& check, std::vector<kafka::DescribedTransaction>& response) {
    for (auto& transaction : response) remove_hidden(check, transaction.topics);
  }
};

/// Each topic needs `see`. The viewer grant covers all topics, as it does in the admin API.
struct Reassignments : AnyToken {
  static bool admit(Check& check, kafka::ListReassignmentsRequest& request,
                    kafka::Reassignments& denied) {
    if (!request.topics || check.may(Right::view)) return true;
    for (const kafka::TopicPartitions& topic : *request.topics) {
      if (check.require(Right::see, topic.name)) continue;
      // The response has no errors for topics, and omitting one would mean that it is not moving.
      denied.error = ErrorCode::cluster_authorization_failed;
      denied.message = fmt::format(
          "listing reassignments of topic '{:.249}' needs the viewer grant or a grant on the topic",
          topic.name);
      return false;
    }
    return true;
  }
  static void filter(Check& check, kafka::Reassignments& response) {
    if (!check.may(Right::view)) remove_hidden(check, response.topics);
  }
};

/// An admin token sees the ACLs of all tokens, and any other token sees only its own.
struct OwnAcls : AnyToken {
  static bool admit(Check& check, kafka::AclFilter& request, kafka::Acls&) {
    if (check.may(Right::admin)) return true;
    const std::string own = "User:" + std::string(check.sender.name);
    if (!request.principal) request.principal = own;
    return request.principal == own;
  }
};

/// Describing another token needs `admin`. The error does not reveal whether that token exists.
struct OwnUser : AnyToken {
  static bool admit(Check& check, kafka::ScramUsersRequest& request, kafka::ScramUsers&) {
    if (request.users.empty() && !check.may(Right::admin)) {
      request.users.emplace_back(check.sender.name);
    }
    return true;
  }
  static void filter(Check& check, kafka::ScramUsers& response) {
    for (kafka::ScramUsers::User& user : response.users) {
      if (user.error == ErrorCode::duplicate_resource || user.name == check.sender.name) continue;
      if (check.require(Right::admin)) continue;
      user = {user.name, ErrorCode::cluster_authorization_failed,
              "describing another user needs an access token with the admin grant"};
    }
  }
};

/// The request needs `operate`.
struct MovePartitions : AnyToken {
  static bool admit(Check& check, auto& request, kafka::PartitionResults& denied) {
    if (check.require(Right::operate)) return true;
    denied = refuse_partitions(entries_in(request), ErrorCode::cluster_authorization_failed,
                               "moving partitions needs an access token with the operator grant");
    return false;
  }
};

}  // namespace drivers::rule
