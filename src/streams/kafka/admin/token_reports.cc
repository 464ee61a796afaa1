#include "streams/kafka/admin/token_reports.h"

#include <array>
#include <map>
#include <utility>
#include <vector>

namespace drivers {
namespace {

using kafka::AclOperation;
using kafka::AclPattern;
using kafka::AclResourceType;
using permit::Right;

/// A grant of `right` allows `operation` on resources of `type`.
struct AclRule {
  Right right;
  AclResourceType type;
  AclOperation operation;
};

constexpr std::array kAclRules{
    AclRule{Right::view, AclResourceType::cluster, AclOperation::describe},
    AclRule{Right::operate, AclResourceType::cluster, AclOperation::describe},
    AclRule{Right::operate, AclResourceType::cluster, AclOperation::alter},
    AclRule{Right::admin, AclResourceType::cluster, AclOperation::all},
    AclRule{Right::admin, AclResourceType::topic, AclOperation::all},
    AclRule{Right::admin, AclResourceType::group, AclOperation::all},
    AclRule{Right::admin, AclResourceType::transactional_id, AclOperation::all},
    AclRule{Right::manage, AclResourceType::topic, AclOperation::all},
    AclRule{Right::manage, AclResourceType::group, AclOperation::all},
    AclRule{Right::manage, AclResourceType::transactional_id, AclOperation::all},
    AclRule{Right::read, AclResourceType::topic, AclOperation::read},
    AclRule{Right::read, AclResourceType::group, AclOperation::read},
    AclRule{Right::append, AclResourceType::topic, AclOperation::write},
    AclRule{Right::append, AclResourceType::transactional_id, AclOperation::write},
    AclRule{Right::see, AclResourceType::topic, AclOperation::describe},
    AclRule{Right::see, AclResourceType::topic, AclOperation::describe_configs},
    AclRule{Right::see, AclResourceType::group, AclOperation::describe},
    AclRule{Right::see, AclResourceType::group, AclOperation::describe_configs},
    AclRule{Right::see, AclResourceType::transactional_id, AclOperation::describe},
};

bool rule_applies(const AclRule& rule, Right granted) {
  if (rule.right == Right::see) return granted == Right::read || granted == Right::append;
  return rule.right == granted;
}

kafka::AclResource acl_resource(AclResourceType type, const permit::Grant& grant) {
  if (type == AclResourceType::cluster) return {type, AclPattern::literal, "kafka-cluster"};
  if (grant.prefix.empty()) return {type, AclPattern::literal, std::string(kafka::kAclWildcard)};
  return {type, grant.is_exact ? AclPattern::literal : AclPattern::prefixed, grant.prefix};
}

void add_acls_of(const permit::Token& token, const kafka::AclFilter& filter, kafka::Acls& acls) {
  for (const permit::Grant& grant : token.grants) {
    for (const AclRule& rule : kAclRules) {
      if (!rule_applies(rule, grant.right)) continue;
      const kafka::AclResource resource = acl_resource(rule.type, grant);
      kafka::AclEntry entry{"User:" + token.name, rule.operation};
      if (filter.matches(resource) && filter.matches(entry)) {
        acls.entries[resource].insert(std::move(entry));
      }
    }
  }
}

kafka::ScramUsers::User scram_user(const permit::Token& token) {
  using Mechanism = kafka::ScramUsers::Mechanism;
  kafka::ScramUsers::User user{token.name};
  user.credentials = {{Mechanism::sha256, static_cast<std::int32_t>(token.scram_sha256.rounds)},
                      {Mechanism::sha512, static_cast<std::int32_t>(token.scram_sha512.rounds)}};
  return user;
}

kafka::ScramUsers::User find_scram_user(const permit::Tokens* tokens, const std::string& name) {
  if (tokens == nullptr) {
    return {name, kafka::ErrorCode::resource_not_found,
            "this listener does not authenticate clients, so it has no users"};
  }
  const auto token = tokens->find(name);
  if (token != tokens->end()) return scram_user(token->second);
  return {name, kafka::ErrorCode::resource_not_found, "there is no access token with this name"};
}

}  // namespace

kafka::Acls report_acls(const permit::Tokens* tokens, const kafka::AclFilter& filter) {
  kafka::Acls acls;
  if (tokens == nullptr) {
    acls.error = kafka::ErrorCode::security_disabled;
    acls.message =
        "this listener does not authenticate clients, so no ACLs apply; `clouduler serve "
        "--require-token` enables authentication";
    return acls;
  }
  for (const auto& [name, token] : *tokens) add_acls_of(token, filter, acls);
  return acls;
}

kafka::ScramUsers report_scram_users(const permit::Tokens* tokens,
                                     const kafka::ScramUsersRequest& request) {
  kafka::ScramUsers response;
  if (request.users.empty() && tokens != nullptr) {
    for (const auto& [name, token] : *tokens) {
      response.users.push_back(scram_user(token));
    }
  }
  std::map<std::string, int> counts;
  for (const std::string& name : request.users) ++counts[name];
  for (const auto& [name, count] : counts) {
    if (count == 1) {
      response.users.push_back(find_scram_user(tokens, name));
    } else {
      response.users.push_back(
          {name, kafka::ErrorCode::duplicate_resource, "the request names this user twice"});
    }
  }
  return response;
}

}  // namespace drivers
