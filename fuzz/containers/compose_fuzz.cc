// A compose file and the .env beside it, from whoever may deploy (rule Q45). Whatever the text is,
// reading it ends soon, says what is wrong, and what it lets through keeps the spec's promises.

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/core/check.h"
#include "containers/model/compose/compose.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/paths.h"
#include "containers/model/spec/spec_text.h"

namespace {

using container::MountKind;
using container::compose::NearbyFile;
using container::compose::ParsedStack;

constexpr char kSeparator = '\x01';  // Between the two files.

ParsedStack parse(std::string_view text, std::string_view dot_env) {
  const auto files = [&](const std::string& path) -> core::Result<NearbyFile> {
    CHECK(path.find("..") == std::string::npos || container::compose::normalised(path) == path);
    if (path == ".env") return NearbyFile{std::string(dot_env), false};
    if (path.ends_with("missing")) return core::fail(core::Errc::not_found, "there is none");
    return NearbyFile{"A=1\nB=$A\n", true};
  };
  return container::compose::parse_compose(text, {{"GIVEN", "1"}, {"EMPTY", ""}}, files);
}

void check(const container::ServiceSpec& service, const container::StackSpec& stack) {
  CHECK(!service.image.empty());
  CHECK(service.networks.empty() != service.network_mode.empty());
  for (const auto& use : service.networks) CHECK(stack.networks.contains(use.network));
  for (const auto& port : service.ports) CHECK(port.container_port != 0);
  for (const auto& one : service.depends_on) CHECK(stack.services.contains(one.service));
  for (const auto& mount : service.mounts) {
    CHECK(mount.target.starts_with('/') && mount.target.size() > 1);
    CHECK(container::compose::normalised(mount.path) == mount.path);
    CHECK(mount.kind != MountKind::file || mount.read_only);
    CHECK(mount.kind != MountKind::bind || mount.source.starts_with('/'));
    CHECK(mount.kind != MountKind::volume || mount.source.empty() ||
          stack.volumes.contains(mount.source));
    const bool writes = mount.kind == MountKind::drive && !mount.read_only;
    CHECK(!writes || service.may_share_writers || (service.replicas <= 1 && !service.is_global));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::size_t end = std::min(bytes.find(kSeparator), size);
  const ParsedStack parsed =
      parse(bytes.substr(0, end), end == size ? std::string_view() : bytes.substr(end + 1));
  CHECK(parsed.messages.size() <= 2 * container::compose::kMostMessages);
  for (const auto& message : parsed.messages) CHECK(!message.text.empty());
  if (parsed.has_errors()) return 0;
  CHECK(!parsed.spec.services.empty());
  for (const auto& [name, service] : parsed.spec.services) check(service, parsed.spec);
  CHECK(!container::text_of(parsed.spec).empty());
  return 0;
}
