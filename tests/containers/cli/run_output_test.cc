#include "containers/cli/run/run_output.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace app::run_output_test {

TEST(RunJsonLinesTest, EachStreamIsSplitIntoItsOwnLines) {
  RunJsonLines lines;
  EXPECT_EQ(lines.add(false, "caf\xC3", "t"), "");
  EXPECT_EQ(lines.add(true, "oops", "t"), "");
  EXPECT_EQ(
      lines.add(false, "\xA9\n\xFF\n", "t"),
      "{\"time\":\"t\",\"stream\":\"stdout\",\"text\":\"caf\xC3\xA9\\n\"}\n"
      "{\"time\":\"t\",\"stream\":\"stdout\",\"text\":\"\xEF\xBF\xBD\\n\",\"base64\":\"/wo=\"}\n");
  EXPECT_EQ(lines.finish("t"), "{\"time\":\"t\",\"stream\":\"stderr\",\"text\":\"oops\"}\n");
}

TEST(RunJsonLinesTest, AnEndlessLineIsNotKeptInMemory) {
  RunJsonLines lines;
  const std::string bytes((2 * RunJsonLines::kMaxLineBytes) + 1, 'x');
  EXPECT_EQ(std::ranges::count(lines.add(false, bytes, "t"), '\n'), 2);
  EXPECT_EQ(std::ranges::count(lines.finish("t"), 'x'), 2) << "the last byte, and one in `text`";
}

}  // namespace app::run_output_test
