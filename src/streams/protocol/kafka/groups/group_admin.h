#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/metadata.h"

namespace kafka {

struct FindCoordinatorRequest {
  std::int8_t kind = 0;           // 0: of a group. 1: of transactions.
  std::vector<std::string> keys;  // One before version 4.
  bool is_of_transactions() const { return kind == 1; }
};
core::Result<FindCoordinatorRequest> read_find_coordinator(std::string_view body,
                                                           const RequestHeader& header);

struct Coordinator {
  std::string key;
  ErrorCode error = ErrorCode::none;
  std::string message;
  Broker node{-1, "", -1};
};
void write_find_coordinator(Writer& out, std::int16_t version,
                            const std::vector<Coordinator>& found);

struct GroupNames {
  std::vector<std::string> groups;
  bool wants_operations = false;  // As with Metadata.
};
/// As several requests begin.
GroupNames read_group_names(Reader& in);
core::Result<GroupNames> read_describe_groups(std::string_view body, const RequestHeader& header);

struct DescribedGroup {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::string client_id;
    std::string client_host;
    std::string metadata;
    std::string assignment;
  };
  ErrorCode error = ErrorCode::none;
  std::string id;
  std::string state;
  std::string protocol_type;
  std::string protocol;
  std::vector<Member> members;
  std::int32_t operations = kNoOperations;
};
void write_describe_groups(Writer& out, std::int16_t version,
                           const std::vector<DescribedGroup>& groups);

struct ListGroupsRequest {
  std::vector<std::string> states;   // None: all.
  std::vector<std::string> types{};  // Likewise.
};
core::Result<ListGroupsRequest> read_list_groups(std::string_view body,
                                                 const RequestHeader& header);
struct ListedGroup {
  std::string id;
  std::string protocol_type;
  std::string state;
  std::string type{};  // `classic` or `consumer`.
};
struct ListedGroups {
  ErrorCode error = ErrorCode::none;
  std::vector<ListedGroup> groups;
};
void write_list_groups(Writer& out, std::int16_t version, const ListedGroups& listed);

core::Result<GroupNames> read_delete_groups(std::string_view body, const RequestHeader& header);
using DeletedGroup = std::pair<std::string, ErrorCode>;
void write_delete_groups(Writer& out, const std::vector<DeletedGroup>& done);

}  // namespace kafka
