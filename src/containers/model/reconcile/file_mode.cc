#include "containers/model/reconcile/file_mode.h"

#include "base/core/encoding/number.h"

namespace container {

std::uint32_t file_mode_for(const FileUse& file, std::string_view user) {
  const std::string_view name = user.substr(0, user.find(':'));
  const auto uid = core::parse_number<std::uint32_t>(name);
  const bool is_root = name.empty() || name == "root" || uid == 0U;
  const bool may_be_owner = uid ? *uid == file.uid : file.uid != 0;
  // The image and `group_add` can make the user a member of any group.
  const bool may_be_in_group = (file.mode & 0040) != 0;
  if (!file.has_source_mode || is_root || may_be_owner || may_be_in_group) return file.mode;
  return file.mode | 0044 | ((file.mode & 0100) != 0 ? 0011 : 0);
}

}  // namespace container
