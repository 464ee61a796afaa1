#include "containers/service/api/deploy/deployed_owners.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/core/encoding/codec.h"
#include "base/core/encoding/number.h"
#include "containers/model/compose/keys/relative_binds.h"
#include "containers/model/compose/project/project_paths.h"

namespace drivers {
namespace {

using container::Upload;
using container::UploadEntry;

struct ProjectOwner {
  std::uint32_t uid;
  std::uint32_t gid;
};

core::Result<ProjectOwner> parse_project_owner(const std::string& text) {
  const std::size_t colon = text.find(':');
  const auto uid = core::parse_number<std::uint32_t>(text.substr(0, colon));
  const auto gid = core::parse_number<std::uint32_t>(text.substr(colon + 1));
  if (colon != std::string::npos && uid && gid) return ProjectOwner{*uid, *gid};
  return core::fail(core::Errc::invalid, "'project_owner' must be UID:GID, such as 1000:1000");
}

bool is_checkout_of(const UploadEntry& sent, const UploadEntry& deployed, ProjectOwner owner) {
  // The usual umasks, 022 and 002, differ in this bit.
  const std::uint32_t umask_bits = sent.uid == deployed.uid ? 0 : 020;
  return (sent.uid == deployed.uid || sent.uid == owner.uid) &&
         (sent.gid == deployed.gid || sent.gid == owner.gid) &&
         (sent.mode | umask_bits) == (deployed.mode | umask_bits) && sent.kind == deployed.kind &&
         sent.content == deployed.content;
}

bool is_tree_checkout_of(const std::string& sent, const std::string& deployed, ProjectOwner owner) {
  const auto ours = core::decoded<Upload>(sent);
  const auto theirs = core::decoded<Upload>(deployed);
  const auto is_same = [owner](const auto& one, const auto& other) {
    return one.first == other.first && is_checkout_of(one.second, other.second, owner);
  };
  return ours && theirs && std::ranges::equal(ours->entries, theirs->entries, is_same);
}

bool is_mode_checkout_of(const std::string& sent, const std::string& deployed, ProjectOwner owner) {
  const auto ours = container::compose::parse_file_mode(sent);
  const auto theirs = container::compose::parse_file_mode(deployed);
  return ours && theirs && is_checkout_of(*ours, *theirs, owner);
}

/// Returns whether it has replaced the content.
bool replace_checkout(std::string& base64, const std::string& deployed, bool is_tree,
                      ProjectOwner owner) {
  const auto sent = core::decode_base64(base64);
  const auto is_checkout = is_tree ? is_tree_checkout_of : is_mode_checkout_of;
  if (!sent || *sent == deployed || !is_checkout(*sent, deployed, owner)) return false;
  base64 = core::to_base64(deployed);
  return true;
}

}  // namespace

ports::Task<core::Result<container::Words>> keep_deployed_owners(const ApiCall& call,
                                                                 api::Deploy& asked) {
  if (!asked.project_owner) co_return container::Words();
  CO_TRY(const ProjectOwner owner, parse_project_owner(*asked.project_owner));
  const container::StatePtr view = call.service.view();
  const auto row = view->stacks.find(asked.name.value_or(call.name));
  if (row == view->stacks.end() || !row->second.inputs) co_return container::Words();
  std::set<std::string> kept;
  for (const auto& entry : row->second.inputs->files) {
    const auto source = container::compose::read_upload_name(entry.first);
    if (!source.is_tree && !source.is_mode && !source.is_config_mode) continue;
    const auto sent = asked.files.find(entry.first);
    if (sent == asked.files.end()) continue;
    const container::StackFile& file = entry.second;
    core::Result<std::string> deployed = file.content;
    if (!file.stored.empty()) deployed = co_await call.service.read_upload(file.stored);
    if (deployed && file.is_sealed) {
      deployed =
          call.options.secrets.open(container::place_of_file(row->first, entry.first), *deployed);
    }
    if (!deployed) continue;  // A deploy is the remedy for a lost upload.
    const auto replace = [&] {
      return replace_checkout(sent->second.base64, *deployed, source.is_tree, owner);
    };
    const bool is_kept = co_await call.compute(replace);
    if (is_kept) kept.insert(container::compose::source_text(source.path));
  }
  if (kept.empty()) co_return container::Words();
  co_return container::Words(
      1, fmt::format("warning: the stack keeps the deployed owners of {}; to give those files to "
                     "{}, who owns them in this project, pass --update-owners",
                     fmt::join(kept, ", "), *asked.project_owner));
}

}  // namespace drivers
