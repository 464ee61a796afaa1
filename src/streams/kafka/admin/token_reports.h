#pragma once

#include "base/permit/token.h"
#include "streams/protocol/kafka/admin/acls.h"
#include "streams/protocol/kafka/admin/scram_users.h"

namespace drivers {

// Access tokens as Kafka's ACLs and SCRAM users. `tokens` is null on a listener without
// authentication.

kafka::Acls report_acls(const permit::Tokens* tokens, const kafka::AclFilter& filter);

kafka::ScramUsers report_scram_users(const permit::Tokens* tokens,
                                     const kafka::ScramUsersRequest& request);

}  // namespace drivers
