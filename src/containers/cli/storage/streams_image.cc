#include "containers/cli/storage/streams_image.h"

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "base/adapters/process/shared_library.h"
#include "base/adapters/tls/keys.h"
#include "base/cli/flags.h"
#include "base/cli/tell.h"
#include "containers/cli/images/local_docker.h"
#include "containers/model/stream_stack/stream_stack.h"

namespace app {
namespace {

/// The files on this machine, by their path in the image.
using ImageFiles = std::map<std::string, std::string>;

constexpr core::Time kLddTimeout = std::chrono::minutes(1);
constexpr std::size_t kImageTagDigits = 16;
constexpr const char* kCaBundle = "/etc/ssl/certs/ca-certificates.crt";
constexpr const char* kStreamDockerfile = R"(FROM scratch
COPY . /
ENV PATH=/usr/bin:/bin LD_LIBRARY_PATH=/usr/lib/clouduler
ENTRYPOINT ["clouduler"]
)";

/// ldd prints `NAME => PATH (ADDRESS)` for a library, and `PATH (ADDRESS)` for the loader.
core::Result<void> add_program(const std::string& source, const std::string& target,
                               ImageFiles& files) {
  files[target] = source;
  TRY(const std::string listing,
      adapters::program_output({"ldd", source}, adapters::tool_options(kLddTimeout)));
  std::istringstream lines(listing);
  for (std::string name, rest; lines >> name && std::getline(lines, rest);) {
    const std::size_t path = rest.find('/');
    if (name.starts_with('/')) {
      files[name] = name;
    } else if (path != std::string::npos) {
      files.emplace("/usr/lib/clouduler/" + name, rest.substr(path, rest.rfind(" (") - path));
    }
  }
  return {};
}

core::Result<std::string> stream_image_name(const ImageFiles& files) {
  std::string listing = kStreamDockerfile;
  for (const auto& [target, source] : files) {
    TRY(const auto content, adapters::read_file(source));
    if (!content) return adapters::disk_failure("cannot read", source, ENOENT);
    listing += target + adapters::fingerprint_of(*content);
  }
  return std::string(container::stream_stack::kBuiltImage) +
         adapters::fingerprint_of(listing).substr(0, kImageTagDigits);
}

/// The stream node runs as another user, so the modes must not depend on the caller's umask.
core::Result<void> copy_image_files(const ImageFiles& files, const std::string& root) {
  namespace fs = std::filesystem;
  constexpr auto kReadable = static_cast<fs::perms>(0755);
  for (const auto& [target, source] : files) {
    std::error_code error;
    const fs::path copy = root + target;
    fs::create_directories(copy.parent_path(), error);
    if (!error) fs::copy_file(source, copy, error);
    for (fs::path path = target; !error && path != path.root_path(); path = path.parent_path()) {
      fs::permissions(root + path.string(), kReadable, error);
    }
    if (error) return adapters::disk_failure("cannot copy " + source + " to", copy, error.value());
  }
  return {};
}

core::Result<void> build_from_files(const ImageFiles& files, const std::string& name) {
  std::string root = process_variable("TMPDIR").value_or("/var/tmp") + "/clouduler-XXXXXX";
  if (::mkdtemp(root.data()) == nullptr) return adapters::disk_failure("cannot create", root);
  const auto built = copy_image_files(files, root).and_then([&] {
    return build_local_image({.dockerfile_inline = kStreamDockerfile}, name, root, false);
  });
  std::error_code ignored;
  std::filesystem::remove_all(root, ignored);
  TRY_VOID(built);
  return {};
}

}  // namespace

core::Result<std::string> build_stream_image() {
  std::error_code error;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) return adapters::disk_failure("cannot read", "/proc/self/exe", error.value());
  ImageFiles files;
  TRY_VOID(add_program(program, "/usr/bin/clouduler", files));
  TRY_VOID(add_program("/bin/sh", "/bin/sh", files));
  if (const auto rados = adapters::SharedLibrary::load(adapters::kLibrados)) {
    TRY_VOID(add_program(rados->path(), std::string("/usr/lib/clouduler/") + adapters::kLibrados,
                         files));
  }
  if (::access(kCaBundle, R_OK) == 0) files[kCaBundle] = kCaBundle;
  TRY(std::string name, stream_image_name(files));
  TRY(const auto present, find_local_image(name));
  if (present) return name;
  tell("building image {} from {}\n", name, program);
  TRY_VOID(build_from_files(files, name));
  return name;
}

}  // namespace app
