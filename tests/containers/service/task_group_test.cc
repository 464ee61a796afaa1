#include "containers/service/task_group.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <optional>
#include <string>

namespace drivers {
namespace {

ports::Task<core::Result<int>> number_or_exception(std::string text) {
  co_return std::stoi(text);
}

TEST(TaskGroupTest, ATaskThatThrowsGivesAnError) {
  using Group = TaskGroup<int, core::Result<int>>;
  ports::asio::io_context loop;
  Group group(loop.get_executor());
  group.start(1, number_or_exception("x"));
  group.start(2, number_or_exception("7"));
  std::optional<Group::Results> results;
  ports::spawn(loop.get_executor(), ports::store_result(group.results(), results));
  loop.poll();
  const Group::Results ended = results.value_or(Group::Results());
  ASSERT_EQ(ended.size(), 2U);
  EXPECT_EQ(ended[0].second.error().code, core::Errc::unknown);
  EXPECT_EQ(ended[1].second.value(), 7);
}

}  // namespace
}  // namespace drivers
