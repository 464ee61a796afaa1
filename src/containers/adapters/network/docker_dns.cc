#include "containers/adapters/network/docker_dns.h"

#include <nlohmann/json.hpp>

#include "base/core/json/json_reader.h"

namespace adapters::network {
namespace {

Words dockerd_flag_values(const Words& arguments, const std::string& flag) {
  Words values;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i] == flag && i + 1 < arguments.size()) values.push_back(arguments[i + 1]);
    if (arguments[i].starts_with(flag + "="))
      values.push_back(arguments[i].substr(flag.size() + 1));
  }
  return values;
}

}  // namespace

container::ResolverSettings parse_docker_dns(const Words& arguments, const std::string& config) {
  const auto json = core::json_or_null<nlohmann::json>(config);
  const auto setting = [&](const std::string& flag, const char* key) {
    Words values = dockerd_flag_values(arguments, flag);
    if (!json.contains(key)) return values;
    for (const nlohmann::json& one : json.at(key)) {
      if (one.is_string()) values.push_back(one.get<std::string>());
    }
    return values;
  };
  return {.search = setting("--dns-search", "dns-search"),
          .options = setting("--dns-opt", "dns-opts"),
          .servers = setting("--dns", "dns")};
}

std::optional<container::ResolverSettings> read_docker_dns() {
  const Words process = split_words(read_text_file("/run/docker.pid"), "\n");
  if (process.empty()) return std::nullopt;
  const Words arguments = split_words(read_text_file("/proc/" + process.front() + "/cmdline"),
                                      std::string_view("\0", 1));
  if (arguments.empty()) return std::nullopt;
  const Words files = dockerd_flag_values(arguments, "--config-file");
  return parse_docker_dns(arguments,
                          read_text_file(files.empty() ? "/etc/docker/daemon.json" : files.back()));
}

}  // namespace adapters::network
