#include "streams/adapters/s3/credentials/profile.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "base/core/encoding/ascii.h"

namespace adapters::s3 {
namespace {

std::string variable_or(const LookUp& environment, const char* name, const std::string& fallback) {
  const std::string value = environment(name).value_or("");
  return value.empty() ? fallback : value;
}

/// Replaces `$NAME` and `${NAME}`. An unknown variable stays as it is written.
std::string expand_variables(std::string_view path, const LookUp& environment) {
  const auto is_in_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  std::string expanded;
  for (std::size_t at = path.find('$'); at != std::string_view::npos; at = path.find('$')) {
    expanded += path.substr(0, at);
    path.remove_prefix(at + 1);
    const bool has_braces = path.starts_with('{') && path.find('}') != std::string_view::npos;
    const std::string name =
        has_braces ? std::string(path.substr(1, path.find('}') - 1))
                   : std::string(path.begin(), std::ranges::find_if_not(path, is_in_name));
    const auto value = environment(name);
    expanded += value.value_or("$");
    if (value) path.remove_prefix(name.size() + (has_braces ? 2 : 0));
  }
  return expanded.append(path);
}

std::string expand_home(const std::string& path, const LookUp& environment, const LookUp& homes) {
  if (!path.starts_with('~')) return path;
  const std::string user = path.substr(1, path.find('/') - 1);
  auto home = user.empty() ? environment("HOME") : std::nullopt;
  if (!home && homes) home = homes(user);
  return home ? *home + path.substr(user.size() + 1) : path;
}

/// Finds `[KIND NAME]` in the config file. The name may be quoted.
std::optional<IniSection> named_section(const IniFile& file, std::string_view kind,
                                        std::string_view name) {
  const auto plain = file.sections.find(fmt::format("{} {}", kind, name));
  if (plain != file.sections.end()) return plain->second;
  for (const auto& [title, section] : file.sections) {
    const std::string_view words = title;
    if (words.substr(0, words.find_first_of(" \t")) != kind) continue;
    if (core::trimmed(words.substr(kind.size()), " \t\"'") == name) return section;
  }
  return std::nullopt;
}

std::string value_in(const std::optional<IniSection>& section, std::string_view key) {
  if (!section || !section->contains(key)) return {};
  const IniValue& value = section->find(key)->second;
  std::string text = value.text;
  // Only a command makes sense on several lines.
  if (key != "credential_process") return text;
  for (const std::string& line : value.nested) text += " " + line;
  return text;
}

}  // namespace

Profile::Profile(const std::string& name, const LookUp& environment, const LookUp& files,
                 const LookUp& homes)
    : is_explicit_(!name.empty()), name_(name) {
  if (name_.empty()) name_ = variable_or(environment, "AWS_PROFILE", "");
  if (name_.empty()) name_ = variable_or(environment, "AWS_DEFAULT_PROFILE", "default");
  const auto path_in = [&](const char* variable, const char* fallback) {
    const std::string path = variable_or(environment, variable, fallback);
    return expand_home(expand_variables(path, environment), environment, homes);
  };
  const auto read = [&](const std::string& path) {
    IniFile file = parse_ini(files(path).value_or(""));
    if (file.malformed_line != 0) malformed_ = fmt::format("{}:{}", path, file.malformed_line);
    return file;
  };
  credentials_path_ = path_in("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials");
  config_path_ = path_in("AWS_CONFIG_FILE", "~/.aws/config");
  const IniFile config = read(config_path_);
  const IniFile credentials = read(credentials_path_);
  if (credentials.sections.contains(name_)) credentials_ = credentials.sections.at(name_);
  config_ = named_section(config, "profile", name_);
  if (name_ == "default" && config.sections.contains(name_)) {
    IniSection merged = config.sections.at(name_);
    if (config_) merged.merge(*config_);
    config_ = std::move(merged);
  }
  services_ = named_section(config, "services", in_either("services"));
}

std::string Profile::in_credentials(std::string_view key) const {
  return value_in(credentials_, key);
}

std::string Profile::in_config(std::string_view key) const {
  return value_in(config_, key);
}

std::string Profile::in_either(std::string_view key) const {
  const std::string value = in_credentials(key);
  return value.empty() ? in_config(key) : value;
}

std::string Profile::setting(std::string_view key) const {
  const std::string value = in_config(key);
  return value.empty() ? in_credentials(key) : value;
}

core::Result<std::string> Profile::endpoint(std::string_view service) const {
  if (!services_ && !in_either("services").empty()) {
    return core::fail(core::Errc::invalid,
                      fmt::format("profile {0} has services = {1}, but {2} has no section "
                                  "[services {1}]; add the section, or remove the line",
                                  name_, in_either("services"), config_path_));
  }
  std::string url;
  if (services_ && services_->contains(service)) {
    url = nested_value(services_->find(service)->second, "endpoint_url");
  }
  return url.empty() ? setting("endpoint_url") : url;
}

}  // namespace adapters::s3
