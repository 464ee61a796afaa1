#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "streams/engine/local_node.h"
#include "streams/kafka/admin/topic_scan.h"
#include "streams/protocol/kafka/admin/config_resources.h"
#include "streams/protocol/kafka/admin/quorum.h"
#include "streams/protocol/kafka/admin/topic_page.h"

namespace drivers {

/// Serves the admin requests that only read the view. Runs on the logic thread.
class ClusterReports {
 public:
  explicit ClusterReports(const LocalNode& local) : local_(local) {}

  ports::Task<kafka::TopicPage> topic_page(kafka::TopicPageRequest request);
  ports::Task<kafka::ConfigResources> config_resources(kafka::ConfigResourcesRequest request);
  ports::Task<kafka::Quorum> quorum(kafka::QuorumRequest request);

 private:
  ports::Task<std::vector<std::string>> find_topics(TopicScan::Filter filter, stream::ViewPtr view,
                                                    std::string from, std::size_t limit);

  const LocalNode& local_;
};

}  // namespace drivers
