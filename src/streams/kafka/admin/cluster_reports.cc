#include "streams/kafka/admin/cluster_reports.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/kafka/admin/quorum_report.h"
#include "streams/kafka/admin/topic_pager.h"
#include "streams/kafka/admin/topic_scan.h"
#include "streams/kafka/partition_leaders.h"

namespace drivers {
namespace {

kafka::TopicPage refuse_cursor(const kafka::TopicPageRequest& request) {
  kafka::TopicPage page;
  for (const std::string& name : request.topics) {
    kafka::MetadataAnswer::Topic& topic = page.topics.emplace_back();
    topic.name = name;
    topic.error = kafka::ErrorCode::invalid_request;
  }
  return page;
}

void sort_unique_names(std::vector<std::string>& names) {
  if (!std::is_sorted(names.begin(), names.end())) std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

}  // namespace

ports::Task<std::vector<std::string>> ClusterReports::find_topics(TopicScan::Filter filter,
                                                                  stream::ViewPtr view,
                                                                  std::string from,
                                                                  std::size_t limit) {
  TopicScan scan(*view, std::move(from), limit, std::move(filter));
  Slice slice(local_.executor());
  while (scan.step()) {
    if (slice.is_full()) co_await slice.pause();
  }
  co_return scan.take();
}

ports::Task<kafka::TopicPage> ClusterReports::topic_page(kafka::TopicPageRequest request) {
  if (!has_valid_cursor(request)) co_return refuse_cursor(request);
  const stream::ViewPtr view = local_.view();
  TopicPager pager(*view, request);
  if (request.topics.empty()) {
    std::string from = request.cursor ? request.cursor->topic : std::string();
    request.topics =
        co_await find_topics(request.is_visible, view, std::move(from), pager.topics_needed());
  } else {
    sort_unique_names(request.topics);
  }
  Slice slice(local_.executor());
  for (const std::string& topic : request.topics) {
    if (slice.is_full(1 + pager.add(topic))) co_await slice.pause();
  }
  co_return pager.take();
}

ports::Task<kafka::ConfigResources> ClusterReports::config_resources(
    kafka::ConfigResourcesRequest request) {
  using Type = kafka::ConfigKind;
  kafka::ConfigResources response;
  if (!kafka::has_known_types(request)) {
    response.error = kafka::ErrorCode::unsupported_version;
    co_return response;
  }
  const stream::ViewPtr view = local_.view();
  if (request.types.contains(Type::group)) {
    Slice slice(local_.executor());
    for (auto next = view->group_configs.begin(); next != std::default_sentinel; ++next) {
      if (slice.is_full()) co_await slice.pause();
      const std::string& group = (*next).key;
      response.resources.push_back({Type::group, group});
    }
  }
  for (const kafka::Broker& broker : kafka_brokers(*view)) {
    for (const Type type : {Type::broker_logger, Type::broker}) {
      if (!request.types.contains(type)) continue;
      response.resources.push_back({type, std::to_string(broker.id)});
    }
  }
  if (request.types.contains(Type::topic)) {
    std::string from;
    const TopicScan::Filter all = [](const std::string&) { return true; };
    std::vector<std::string> topics =
        co_await find_topics(all, view, std::move(from), std::numeric_limits<std::size_t>::max());
    for (std::string& topic : topics) response.resources.push_back({Type::topic, std::move(topic)});
  }
  co_return response;
}

ports::Task<kafka::Quorum> ClusterReports::quorum(kafka::QuorumRequest request) {
  kafka::Quorum refused;
  // A node that cannot read the command log must not report a healthy quorum.
  const core::Result<void> synced = co_await local_.proposer().sync();
  if (!synced) {
    refused.error = kafka::ErrorCode::request_timed_out;
    refused.message = "the command log is unavailable: " + synced.error().context;
    co_return refused;
  }
  co_return report_quorum(*local_.view(), local_.life(), local_.timers().wall_now(), request);
}

}  // namespace drivers
