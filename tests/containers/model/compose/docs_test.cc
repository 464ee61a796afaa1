// Parses each YAML example of docs/reference/compose.md and compares the messages with the page.

#include <gtest/gtest.h>

#include <string>

#include "containers/model/compose/compose.h"
#include "tests/base/support/scratch.h"
#include "tests/base/support/source_dir.h"

namespace container::compose {
namespace {
namespace docs_test {

/// Takes the next block between ``` off the front of `text`, if it is one of `kind`.
std::string take_block(std::string& text, const std::string& kind) {
  const std::size_t fence = text.find("```");
  const std::string opening = "```" + kind + "\n";
  if (fence == std::string::npos || !text.substr(fence).starts_with(opening)) return "";
  const std::size_t begin = fence + opening.size();
  const std::size_t end = text.find("```", begin);
  std::string block = text.substr(begin, end - begin);
  text = text.substr(end + 3);
  return block;
}

core::Result<NearbyFile> nearby(const std::string& path) {
  if (path == "setup.sql") return NearbyFile{"CREATE TABLE a (b int);\n", false};
  if (path == "password.txt") return NearbyFile{"hunter2", false};
  return core::fail(core::Errc::not_found, "there is no such file");
}

TEST(ComposeDocsTest, EveryExampleIsReadAsThePageSays) {
  std::string page = tests::read_file(tests::source_dir() + "/docs/reference/compose.md");
  int examples = 0;
  for (std::string yaml = take_block(page, "yaml"); !yaml.empty();
       yaml = take_block(page, "yaml")) {
    ++examples;
    std::string said;
    for (const Message& message : parse_compose(yaml, {}, nearby).messages) {
      said += text_of(message) + "\n";
    }
    EXPECT_EQ(said, take_block(page, "text")) << yaml;
  }
  EXPECT_GE(examples, 7);
  EXPECT_EQ(page.find("```"), std::string::npos) << "a block is neither yaml nor text";
}

}  // namespace docs_test
}  // namespace
}  // namespace container::compose
