#include "containers/adapters/uploads/read_upload.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <functional>
#include <vector>

#include "containers/adapters/drives/upload_files.h"
#include "tests/base/support/scratch.h"

namespace adapters::read_upload_test {
namespace {

namespace fs = std::filesystem;
using container::UploadEntry;

class ReadUploadTest : public testing::Test {
 protected:
  ReadUploadTest() {
    const auto add = [this](const char* path, UploadEntry::Kind kind, std::uint32_t mode,
                            const char* content) {
      upload.entries[path] = {kind, mode, ::getuid(), ::getgid(), content};
    };
    add("", UploadEntry::Kind::directory, 0750, "");
    add("sub", UploadEntry::Kind::directory, 0700, "");
    add("sub/file", UploadEntry::Kind::file, 0640, "text");
    add("link", UploadEntry::Kind::symlink, 0777, "/etc");
  }

  fs::path seeded(const std::string& name) {
    const fs::path path = fs::path(folder.path()) / name;
    EXPECT_TRUE(create_from_upload(path, upload, name));
    return path;
  }

  tests::Scratch folder;
  container::Upload upload;
};

TEST_F(ReadUploadTest, SeededFilesHaveTheDigestOfTheirUploadUntilAnythingChanges) {
  const std::string digest = upload_digest(upload);
  const std::vector<std::function<void(const fs::path&)>> changes{
      [](const fs::path& root) { std::ofstream(root / "sub/file") << "next"; },
      [](const fs::path& root) { fs::remove(root / "link"); },
      [](const fs::path& root) { fs::create_directory(root / "empty"); },
      [](const fs::path& root) { fs::permissions(root / "sub/file", fs::perms{0600}); },
      [](const fs::path& root) { fs::permissions(root / "sub", fs::perms{01700}); },
      [](const fs::path& root) { ::mkfifo((root / "pipe").c_str(), 0600); },
      [](const fs::path& root) { fs::resize_file(root / "sub/file", std::uint64_t{1} << 32); }};
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const fs::path root = seeded(std::to_string(i));
    ASSERT_EQ(read_upload_digest(root).value(), digest);
    changes[i](root);
    EXPECT_NE(read_upload_digest(root).value(), digest) << i;
  }
}

TEST_F(ReadUploadTest, AFingerprintChangesWithAFileButNotWithTheDirectorysName) {
  const fs::path root = seeded("first");
  const SourceSummary before = summarize_source(root);
  EXPECT_EQ(before.files, 2U);
  const fs::path moved = root.parent_path() / "elsewhere";
  fs::rename(root, moved);
  EXPECT_EQ(summarize_source(moved).fingerprint, before.fingerprint);
  const fs::path file = moved / "sub/file";
  fs::last_write_time(file, fs::last_write_time(file) + std::chrono::seconds(1));
  EXPECT_NE(summarize_source(moved).fingerprint, before.fingerprint);
}

}  // namespace
}  // namespace adapters::read_upload_test
