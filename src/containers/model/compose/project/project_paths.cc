#include "containers/model/compose/project/project_paths.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/core/encoding/crc64.h"
#include "base/core/encoding/percent.h"

namespace container::compose {
namespace {

struct NameForm {
  std::string_view prefix;
  std::string_view suffix;
};

constexpr NameForm kOutsideForm{".clouduler/outside/", ".file"};
constexpr NameForm kTreeForm{".clouduler/uploads/", ".upload"};
constexpr NameForm kLargeTreeForm{".clouduler/large/", ".upload"};
constexpr NameForm kModeForm{".clouduler/modes/", ".mode"};
constexpr NameForm kConfigModeForm{".clouduler/config-modes/", ".mode"};
constexpr NameForm kStreamedForm{".clouduler/streamed/", ".fingerprint"};

std::string name_in_form(const NameForm& form, const std::string& path) {
  return fmt::format("{}{}{}", form.prefix, core::percent_encode(path), form.suffix);
}

std::optional<std::string> path_in_form(const NameForm& form, std::string_view name) {
  if (!name.starts_with(form.prefix)) return std::nullopt;
  name.remove_prefix(form.prefix.size());
  if (!name.ends_with(form.suffix)) return std::nullopt;
  name.remove_suffix(form.suffix.size());
  return core::percent_decode(name);
}

bool starts_at_home(std::string_view path) {
  return path == "~" || path.starts_with("~/");
}

}  // namespace

std::string project_path(std::string_view base, std::string_view path) {
  const bool is_rooted = path.starts_with('/') || starts_at_home(path);
  const std::string whole =
      is_rooted || base.empty() ? std::string(path) : fmt::format("{}/{}", base, path);
  const bool is_home = starts_at_home(whole);
  std::vector<std::string_view> parts;
  for (std::string_view rest = std::string_view(whole).substr(is_home ? 1 : 0); !rest.empty();) {
    const std::string_view part = rest.substr(0, rest.find('/'));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    if (part == ".." && !parts.empty() && parts.back() != "..") {
      parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(part);
    }
  }
  const std::string joined = fmt::format("{}", fmt::join(parts, "/"));
  if (is_home) return joined.empty() ? "~" : "~/" + joined;
  return whole.starts_with('/') ? "/" + joined : joined;
}

std::string parent_of(std::string_view path) {
  return project_path(path, "..");
}

bool leaves_project(std::string_view path) {
  return path.starts_with('/') || starts_at_home(path) || path == ".." || path.starts_with("../");
}

std::string file_upload_name(const std::string& path) {
  return leaves_project(path) ? name_in_form(kOutsideForm, path) : path;
}

std::string tree_upload_name(const std::string& path) {
  return name_in_form(kTreeForm, path);
}

std::string large_tree_name(const std::string& path) {
  return name_in_form(kLargeTreeForm, path);
}

std::string mode_upload_name(const std::string& path) {
  return name_in_form(kModeForm, path);
}

std::string config_mode_upload_name(const std::string& path) {
  return name_in_form(kConfigModeForm, path);
}

std::string streamed_upload_name(const std::string& path) {
  return name_in_form(kStreamedForm, path);
}

UploadName read_upload_name(const std::string& name) {
  if (const auto path = path_in_form(kStreamedForm, name)) {
    return {.path = project_path("", *path), .is_streamed = true};
  }
  if (const auto path = path_in_form(kModeForm, name)) {
    return {.path = project_path("", *path), .is_mode = true};
  }
  if (const auto path = path_in_form(kConfigModeForm, name)) {
    return {.path = project_path("", *path), .is_config_mode = true};
  }
  if (const auto path = path_in_form(kLargeTreeForm, name)) {
    return {.path = project_path("", *path), .is_large_tree = true};
  }
  if (const auto path = path_in_form(kTreeForm, name)) return {project_path("", *path), true};
  return {project_path("", path_in_form(kOutsideForm, name).value_or(name)), false};
}

std::string source_text(const std::string& path) {
  return leaves_project(path) ? path : "./" + path;
}

std::string bind_source_in(const std::string& name) {
  const UploadName upload = read_upload_name(name);
  return upload.is_tree || upload.is_streamed ? source_text(upload.path) : "";
}

std::string bind_volume_key(const std::string& path) {
  return fmt::format("bind-{:016x}", core::extend_crc64(0, "./" + path));
}

}  // namespace container::compose
