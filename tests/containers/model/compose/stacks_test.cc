// The stacks in stacks/, each with what it comes to: NAME.yaml, the files beside it in NAME/, and
// in NAME.txt its messages and, if it has no errors, the spec. CLOUDULER_WRITE_GOLDEN writes those
// texts anew; read the difference before you keep it.

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "containers/model/compose/compose.h"
#include "containers/model/spec/spec_text.h"
#include "tests/base/support/source_dir.h"
#include "tests/containers/model/compose/nearby.h"

namespace container::compose {
namespace {

const std::filesystem::path kStacks =
    std::filesystem::path(tests::source_dir()) / "tests/containers/model/compose/stacks";

std::string outcome_of(const std::filesystem::path& file) {
  const ParsedStack parsed = parse_compose(tests::read_file(file), {{"GIVEN", "by the caller"}},
                                           files_in(file.parent_path() / file.stem()));
  std::string text;
  for (const Message& message : parsed.messages) text += text_of(message) + "\n";
  return parsed.has_errors() ? text : text + text_of(parsed.spec);
}

TEST(ComposeStacksTest, EachStackIsReadAsItsTextSays) {
  int stacks = 0;
  for (const auto& entry : std::filesystem::directory_iterator(kStacks)) {
    if (entry.path().extension() != ".yaml") continue;
    ++stacks;
    const std::string outcome = outcome_of(entry.path());
    std::filesystem::path expected = entry.path();
    expected.replace_extension(".txt");
    if (std::getenv("CLOUDULER_WRITE_GOLDEN") != nullptr) {
      std::ofstream(expected, std::ios::binary) << outcome;
    }
    EXPECT_EQ(outcome, tests::read_file(expected)) << entry.path();
  }
  EXPECT_GT(stacks, 20);
}

}  // namespace
}  // namespace container::compose
