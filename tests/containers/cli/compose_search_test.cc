#include "containers/cli/compose_search.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/base/support/scratch.h"

namespace app {
namespace {

namespace fs = std::filesystem;

void touch(const fs::path& path) {
  fs::create_directories(path.parent_path());
  tests::write_file(path, "services: {}\n");
}

TEST(ComposeSearchTest, AFolderHasThoseWhoseNamesSayWhatTheyAre) {
  const tests::Scratch scratch;
  const fs::path root = scratch.path();
  for (const char* name :
       {"b/docker-compose.prod.yml", "a/compose.yaml", "c/docker-stack.yml",
        "a/docker-compose.override.yml", "a/values.yaml", "a/compose.txt", ".git/compose.yaml"}) {
    touch(root / name);
  }
  fs::create_symlink(root / "nowhere", root / "a/compose.yml");
  const std::vector<std::string> expected{(root / "a/compose.yaml").string(),
                                          (root / "b/docker-compose.prod.yml").string(),
                                          (root / "c/docker-stack.yml").string()};
  EXPECT_EQ(find_compose_files(root.string()), expected);
}

TEST(ComposeSearchTest, AFileIsTakenWhateverItsName) {
  const tests::Scratch scratch;
  const fs::path file = fs::path(scratch.path()) / "values.yaml";
  touch(file);
  EXPECT_EQ(find_compose_files(file.string()), std::vector<std::string>{file.string()});
  EXPECT_EQ(find_compose_files(scratch.path()).error().code, core::Errc::not_found);
  EXPECT_EQ(find_compose_files(file.string() + "x").error().code, core::Errc::not_found);
}

}  // namespace
}  // namespace app
