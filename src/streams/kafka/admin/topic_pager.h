#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "streams/model/state/view.h"
#include "streams/protocol/kafka/admin/topic_page.h"

namespace drivers {

/// Whether the cursor has a valid partition and, if the request names topics, is one of them.
bool has_valid_cursor(const kafka::TopicPageRequest& request);

/// Builds one DescribeTopicPartitions response. The view must outlive the pager.
class TopicPager {
 public:
  TopicPager(const stream::View& view, const kafka::TopicPageRequest& request);

  /// The number of existing topics that is sufficient to fill the page and to set its cursor.
  std::size_t topics_needed() const { return remaining_ + 2; }

  /// Call with ascending names. Returns the number of streams that it looked up.
  std::size_t add(const std::string& topic);

  kafka::TopicPage take();

 private:
  std::size_t describe(const std::string& topic);

  const stream::View& view_;
  const std::function<bool(const std::string&)> is_visible_;
  const kafka::TopicCursor start_;
  std::size_t remaining_;  // Partitions that still fit on the page.
  kafka::TopicPage page_;
  std::vector<std::string> denied_;
};

}  // namespace drivers
