#include "base/cli/printable.h"

#include <gtest/gtest.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/command.h"

namespace app {
namespace {

TEST(PrintableTest, ControlCharactersAreEscaped) {
  EXPECT_EQ(printable("\x1b[2J\r\x7f"), R"(\x1b[2J\x0d\x7f)");
  EXPECT_EQ(printable("\xc2\x9b \x9b"), R"(\xc2\x9b \x9b)");
  EXPECT_EQ(printable("\xe2\x1b["), "\xe2\\x1b[");
}

TEST(PrintableTest, OtherTextIsUnchanged) {
  const std::string text = "Größe\t5 € © 😀\n\\x1b";
  EXPECT_EQ(printable(text), text);
}

TEST(PrintableTest, ATableCellStaysInItsRowAndColumn) {
  const auto rows = nlohmann::ordered_json::parse(R"([{"why": "a\u001b\nb", "id": 1}])");
  EXPECT_EQ(table_of(rows, {"why", "id"}), "why      id\na\\x1b b  1\n");
}

TEST(PrintableTest, AnErrorMessageIsEscaped) {
  testing::internal::CaptureStderr();
  complain("stack ps", "\x1b[2J", kFailed);
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "clouduler stack ps: \\x1b[2J\n");
}

}  // namespace
}  // namespace app
