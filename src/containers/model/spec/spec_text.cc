#include "containers/model/spec/spec_text.h"

#include <fmt/format.h>

#include <concepts>
#include <string_view>

#include "base/core/encoding/duration.h"
#include "containers/model/spec/service_fields.h"

namespace container {
namespace {

std::string field_text(const std::string& text) {
  std::string whole = "\"";
  for (const char c : text) {
    if (c == '\n') {
      whole += "\\n";
    } else if (c == '\t') {
      whole += "\\t";
    } else {
      if (c == '"' || c == '\\') whole += '\\';
      whole += c;
    }
  }
  return whole + "\"";
}

std::string field_text(std::integral auto number) {
  return fmt::format("{}", number);
}

std::string field_text(bool is_set) {
  return is_set ? "yes" : "no";
}

std::string field_text(const Words& words) {
  std::string whole;
  for (const std::string& word : words) whole += (whole.empty() ? "" : ", ") + field_text(word);
  return "[" + whole + "]";
}

std::string field_text(const Mount& mount) {
  std::string source;
  switch (mount.kind) {
    case MountKind::drive: source = fmt::format("drive {}/{}", mount.source, mount.path); break;
    case MountKind::volume:
      source = mount.source.empty() ? "a volume without a name" : "volume " + mount.source;
      break;
    case MountKind::bind: source = "path " + mount.source; break;
    case MountKind::tmpfs: source = "memory"; break;
    case MountKind::file:
      source = fmt::format("file {} of {} bytes{}", mount.source,
                           mount.stored.empty() ? mount.content.size() : mount.stored.bytes,
                           mount.is_executable ? ", executable" : "");
      break;
    case MountKind::directory: source = "directory " + mount.source; break;
  }
  if (mount.kind == MountKind::directory && mount.upload && mount.upload->entries.contains("")) {
    const UploadEntry& root = mount.upload->entries.at("");
    if (root.kind == UploadEntry::Kind::file) {
      source = fmt::format("file {} with mode {:04o}", mount.source, root.mode);
    }
  }
  if (mount.upload) source += fmt::format(", {} uploaded entries", mount.upload->entries.size());
  if (!mount.streamed.empty()) source += ", streamed from the project";
  if (mount.tmpfs_bytes != 0) source += fmt::format(" of {} bytes", mount.tmpfs_bytes);
  if (!mount.tmpfs_options.empty()) source += " with " + mount.tmpfs_options;
  if (!mount.subpath.empty()) source += ", subpath " + mount.subpath;
  if (!mount.propagation.empty()) source += ", " + mount.propagation;
  if (mount.is_uncopied) source += ", not filled from the image";
  return fmt::format("{} <- {}{}", mount.target, source, mount.read_only ? ", read-only" : "");
}

std::string field_text(const FileUse& file) {
  std::string text =
      fmt::format("{} <- {} {}", file.target, file.is_secret ? "secret" : "config", file.source);
  if (file.uid != 0 || file.gid != 0) text += fmt::format(", of {}:{}", file.uid, file.gid);
  if (file.has_source_mode) text += ", as its source file";
  return file.mode == FileUse().mode ? text : text + fmt::format(", mode {:04o}", file.mode);
}

std::string field_text(const PublishedPort& port) {
  const std::string host = port.host_port == 0 ? "any" : fmt::format("{}", port.host_port);
  const char* mode = "";
  if (port.mode == PortMode::host) mode = ", host mode";
  if (port.mode == PortMode::ingress) mode = ", ingress mode";
  return fmt::format("{}{}{} -> {}/{}{}", port.host_ip, port.host_ip.empty() ? "" : " ", host,
                     port.container_port, port.protocol, mode);
}

std::string field_text(const DomainRoute& route) {
  return text_of(route);
}

std::string field_text(const Dependency& dependency) {
  const char* until = "started";
  if (dependency.until == AwaitUntil::healthy) until = "healthy";
  if (dependency.until == AwaitUntil::completed) until = "completed";
  return fmt::format("{} {}{}{}", dependency.service, until,
                     dependency.is_required ? "" : ", if it is there",
                     dependency.restarts ? ", restarts with it" : "");
}

std::string field_text(const RestartPolicy& restart) {
  if (restart.when == RestartWhen::never) return "never";
  std::string text = restart.when == RestartWhen::always ? "always" : "when it failed";
  if (restart.most_attempts != 0) text += fmt::format(", {} times", restart.most_attempts);
  if (restart.delay_ms != 0) text += ", after " + core::duration_text(restart.delay_ms);
  if (restart.window_ms != 0) text += ", window " + core::duration_text(restart.window_ms);
  return text;
}

std::string field_text(const HealthCheck& health) {
  std::string text = field_text(health.test);
  if (health.interval_ms != 0) text += " every " + core::duration_text(health.interval_ms);
  if (health.timeout_ms != 0) text += ", at most " + core::duration_text(health.timeout_ms);
  if (health.retries != 0) text += fmt::format(", {} retries", health.retries);
  if (health.start_period_ms != 0) text += ", start " + core::duration_text(health.start_period_ms);
  return text;
}

std::string field_text(const Constraint& one) {
  return fmt::format("{} {} {}", one.key, one.is_equal ? "==" : "!=", one.value);
}

std::string field_text(const NetworkUse& use) {
  return use.network + (use.aliases.empty() ? "" : " as " + field_text(use.aliases));
}

std::string field_text(const Device& device) {
  return fmt::format("{} <- {} {}", device.target, device.source, device.permissions);
}

std::string field_text(const Ulimit& limit) {
  return fmt::format("{} of {}", limit.soft, limit.hard);
}

std::string field_text(OnUpdateFailure action) {
  if (action == OnUpdateFailure::pause) return "pause";
  return action == OnUpdateFailure::proceed ? "continue" : "rollback";
}

/// Lines below a heading. The type of a value selects its form.
class Lines {
 public:
  explicit Lines(std::string heading) : text_(std::move(heading) + "\n") {}

  template <class Value>
  void add(const std::string& name, const Value& value, const Value& unset = {}) {
    if (value != unset) put(name, value);
  }
  std::string take() { return std::move(text_); }

 private:
  void line(const std::string& name, const std::string& text) {
    text_ += fmt::format("  {}: {}\n", name, text);
  }
  template <class Value>
  void put(const std::string& name, const Value& value) {
    line(name, field_text(value));
  }
  template <class Value>
  void put(const std::string& name, const std::optional<Value>& value) {
    put(name, *value);
  }
  template <class Value>
  void put(const std::string& name, const std::vector<Value>& values) {
    for (const Value& value : values) put(name, value);
  }
  template <class Value>
  void put(const std::string& name, const std::map<std::string, Value>& values) {
    for (const auto& [key, value] : values) line(name, key + "=" + field_text(value));
  }
  void put(const std::string& name, const Words& words) { line(name, field_text(words)); }
  void put(const std::string& name, const Logging& logging) {
    add(name + " driver", logging.driver);
    add(name + " option", logging.options);
  }
  void put(const std::string& name, const Resources& resources) {
    add(name + " nano cpus", resources.nano_cpus);
    add(name + " memory", resources.memory_bytes);
    add(name + " pids", resources.pids);
  }
  void put(const std::string& name, const UpdatePolicy& policy) {
    add(name + " starts first", policy.is_start_first);
    add(name + " delay ms", policy.delay_ms);
    add(name + " monitor ms", policy.monitor_ms);
    add(name + " on failure", policy.on_failure);
    add(name + " failures per million", policy.max_failure_ratio);
  }
  void put(const std::string& name, const UpdatePace& pace) {
    put(name + " at once", pace.at_once);
    put(name, pace.policy);
  }

  std::string text_;
};

std::string field_text(const ServiceSpec& service) {
  Lines lines("service " + service.name);
  zip_service_fields(service, {},
                     [&](const ServiceField& field, const auto& value, const auto& unset) {
                       if (!field.label.empty()) lines.add(std::string(field.label), value, unset);
                     });
  return lines.take();
}

std::string field_text(const std::string& key, const NetworkSpec& network) {
  Lines lines("network " + key);
  lines.add("name", network.name);
  lines.add("external", network.is_external);
  lines.add("internal", network.is_internal);
  lines.add("cluster network", network.is_cluster);
  lines.add("label", network.labels);
  lines.add("driver option", network.driver_options);
  return lines.take();
}

std::string field_text(const std::string& key, const VolumeSpec& volume) {
  Lines lines("volume " + key);
  lines.add("name", volume.name);
  lines.add("external", volume.is_external);
  lines.add("driver", volume.driver);
  return lines.take();
}

}  // namespace

std::string text_of(const StackSpec& stack) {
  std::string text;
  for (const auto& [name, service] : stack.services) text += field_text(service);
  for (const auto& [key, network] : stack.networks) text += field_text(key, network);
  for (const auto& [key, volume] : stack.volumes) text += field_text(key, volume);
  for (const auto& [key, config] : stack.configs) {
    text += config.external.empty()
                ? fmt::format("config {} of {} bytes\n", key, config.content.size())
                : fmt::format("config {}, the cluster's {}\n", key, config.external);
  }
  for (const auto& [key, secret] : stack.secrets) {
    text += secret.external.empty()
                ? fmt::format("secret {}\n", key)
                : fmt::format("secret {}, the cluster's {}\n", key, secret.external);
  }
  return text;
}

}  // namespace container
