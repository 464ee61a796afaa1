#pragma once

#include <vector>

#include "streams/model/state/view.h"
#include "streams/protocol/kafka/admin/quorum.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/groups/group_admin.h"
#include "streams/protocol/kafka/metadata.h"
#include "streams/protocol/kafka/produce.h"

namespace drivers {

// Handlers name each broker by its first listener. These functions rewrite a response for a client
// of the external listener. A node without that listener is reported as unavailable.

void set_external_addresses(const stream::View& view, kafka::MetadataAnswer& response);
void set_external_addresses(const stream::View& view, kafka::ProduceAnswer& response);
void set_external_addresses(const stream::View& view, kafka::FetchAnswer& response);
void set_external_addresses(const stream::View& view, kafka::Quorum& response);
void set_external_addresses(const stream::View& view, std::vector<kafka::Coordinator>& response);

/// Other responses contain no addresses.
template <class Response>
void set_external_addresses(const stream::View& /*view*/, Response& /*response*/) {}

}  // namespace drivers
