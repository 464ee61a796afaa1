#include "containers/model/compose/keys/engine_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/encoding/number.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/paths.h"
#include "containers/model/compose/syntax/address.h"
#include "containers/model/compose/travel.h"

namespace container::compose {
namespace {

/// A whole number that may be negative, in quotes or not. Else it is refused as no `wanted`.
std::int64_t read_integer(const Place& place, std::int64_t least, std::int64_t most,
                          std::string_view wanted) {
  const std::string& text = place.node().text;
  const auto value = core::parse_number<std::int64_t>(text);
  if (value && *value >= least && *value <= most) return *value;
  place.refuse(fmt::format("must be {}{}", wanted, text.empty() ? "" : ", not " + shown(text)));
  return 0;
}

std::int64_t read_ulimit(const Place& place) {
  constexpr std::int64_t kMost = std::int64_t{1} << 62;
  return read_integer(place, -1, kMost, "a whole number, or -1 for no limit");
}

constexpr Key<Ulimit> kUlimitKeys[] = {
    {"soft", [](const Place& at, Ulimit& to) { to.soft = read_ulimit(at); }},
    {"hard", [](const Place& at, Ulimit& to) { to.hard = read_ulimit(at); }},
};

/// As setrlimit(2) has them, without RLIMIT_ and in small letters.
const std::vector<std::string_view> kUlimits{
    "as",   "core",   "cpu",   "data", "fsize",  "locks",  "memlock",    "msgqueue",
    "nice", "nofile", "nproc", "rss",  "rtprio", "rttime", "sigpending", "stack"};

bool is_in(std::string_view text, const std::vector<std::string_view>& all) {
  return std::find(all.begin(), all.end(), text) != all.end();
}

bool are_permissions(std::string_view text) {
  return !text.empty() && text.find_first_not_of("rwm") == std::string_view::npos;
}

void add_device(const Place& place, Device device, ServiceDraft& draft) {
  if (!device.source.starts_with('/')) {
    place.refuse(
        fmt::format("{} must be the path of a device, such as /dev/ttyUSB0", shown(device.source)));
  } else if (!device.target.empty() && !device.target.starts_with('/')) {
    place.refuse(fmt::format("{} must be an absolute path in the container", shown(device.target)));
  } else if (!are_permissions(device.permissions)) {
    place.refuse(fmt::format("device permissions {} must be a combination of r, w and m",
                             shown(device.permissions)));
  }
  if (device.target.empty()) device.target = device.source;
  draft.spec.engine.devices.push_back(std::move(device));
}

constexpr Key<Device> kDeviceKeys[] = {
    {"source", [](const Place& at, Device& to) { to.source = read_text(at); }},
    {"target", [](const Place& at, Device& to) { to.target = read_text(at); }},
    {"permissions", [](const Place& at, Device& to) { to.permissions = read_text(at); }},
};

/// SOURCE, SOURCE:TARGET, SOURCE:PERMISSIONS or SOURCE:TARGET:PERMISSIONS.
Device parse_device(std::string_view text) {
  Device device;
  const std::size_t colon = text.find(':');
  device.source = std::string(text.substr(0, colon));
  if (colon == std::string_view::npos) return device;
  const std::string_view rest = text.substr(colon + 1);
  const std::size_t second = rest.find(':');
  if (second != std::string_view::npos) {
    device.permissions = std::string(rest.substr(second + 1));
  } else if (are_permissions(rest)) {
    device.permissions = std::string(rest);
    return device;
  }
  device.target = std::string(rest.substr(0, second));
  return device;
}

/// A profile is a file beside the compose file, and Docker is given what is in it.
std::string read_seccomp(const Place& place, const std::string& value) {
  if (value == "unconfined" || value == "builtin") return value;
  const auto path = value.starts_with('/') ? std::nullopt : normalised(value);
  if (!path) {
    place.refuse(fmt::format(
        "{} must be a relative path inside the compose file's directory, without \"..\"",
        shown(value)));
    return {};
  }
  const auto file = take_along(place, value, *path);
  place.reading().shown_files.insert(*path);
  return file ? file->content : std::string();
}

/// NAME, NAME=VALUE or the older NAME:VALUE.
void read_security_option(const Place& place, ServiceDraft& draft) {
  const std::string text = read_text(place);
  if (place.kind() != Kind::text) return;
  const std::vector<std::string_view> known{"no-new-privileges", "seccomp", "apparmor", "label",
                                            "systempaths"};
  std::size_t end = text.find('=');
  if (end == std::string::npos) end = text.find(':');
  const std::string name = text.substr(0, end);
  const std::string value = end == std::string::npos ? "" : text.substr(end + 1);
  EngineOptions& engine = draft.spec.engine;
  if (!is_in(name, known) || (value.empty() && name != "no-new-privileges")) {
    place.refuse(
        fmt::format("unsupported security option {}: use no-new-privileges, seccomp=VALUE, "
                    "apparmor=VALUE, label=VALUE or systempaths=unconfined",
                    shown(text)));
  } else if (name == "systempaths") {
    engine.has_open_system_paths = value == "unconfined";
    if (value != "unconfined")
      place.refuse("the only supported value of systempaths is unconfined");
  } else if (name == "seccomp") {
    engine.security.push_back("seccomp=" + read_seccomp(place, value));
  } else {
    engine.security.push_back(value.empty() ? name : name + "=" + value);
  }
}

/// Empty for a word that says what is so anyway.
std::string read_namespace_mode(const Place& place, const std::vector<std::string_view>& known) {
  const std::string mode = read_text(place);
  if (place.kind() != Kind::text || is_in(mode, known)) return mode;
  const bool is_shared = mode.starts_with("service:") || mode.starts_with("container:");
  place.refuse(fmt::format(
      "mode {} is not supported (supported modes: {}){}", shown(mode), fmt::join(known, ", "),
      is_shared ? "; containers cannot share a namespace with each other" : ""));
  return {};
}

}  // namespace

void read_ulimits(const Place& place, ServiceDraft& draft) {
  if (!check_map(place)) return;
  for (const Place& item : place.items()) {
    if (!is_in(item.key(), kUlimits)) refuse_unknown(item, kUlimits);
    Ulimit limit;
    if (item.kind() != Kind::map) {
      limit.soft = limit.hard = read_ulimit(item);
    } else if (!item.find("soft") || !item.find("hard")) {
      item.refuse("must set both `soft` and `hard`");
    } else {
      read_map(item, kUlimitKeys, limit);
    }
    if (limit.hard != -1 && (limit.soft == -1 || limit.soft > limit.hard)) {
      item.refuse(fmt::format("the soft limit exceeds the hard limit of {}", limit.hard));
    }
    draft.spec.engine.ulimits[item.key()] = limit;
  }
}

void read_dns(const Place& place, ServiceDraft& draft) {
  draft.spec.engine.dns = read_word_or_words(place);
  for (const std::string& address : draft.spec.engine.dns) {
    if (!is_address(address))
      place.refuse(fmt::format("{} is not a valid IP address", shown(address)));
  }
}

void read_devices(const Place& place, ServiceDraft& draft) {
  if (place.kind() != Kind::list) place.refuse("must be a list, with a dash before each device");
  for (const Place& item : place.items()) {
    Device device;
    if (item.kind() == Kind::map) {
      read_map(item, kDeviceKeys, device);
    } else {
      device = parse_device(read_text(item));
    }
    add_device(item, std::move(device), draft);
  }
}

void read_security(const Place& place, ServiceDraft& draft) {
  if (place.kind() != Kind::list) place.refuse("must be a list, with a dash before each option");
  for (const Place& item : place.items()) read_security_option(item, draft);
}

void read_groups(const Place& place, ServiceDraft& draft) {
  if (place.kind() != Kind::list) place.refuse("must be a list, with a dash before each group");
  for (const Place& item : place.items()) {
    draft.spec.engine.groups.push_back(read_text_or_number(item));
  }
}

void read_pid_mode(const Place& place, ServiceDraft& draft) {
  const std::string mode = read_namespace_mode(place, {"host", "private"});
  draft.spec.engine.pid_mode = mode == "private" ? "" : mode;  // Docker has no word for it.
}

void read_ipc_mode(const Place& place, ServiceDraft& draft) {
  draft.spec.engine.ipc_mode = read_namespace_mode(place, {"host", "private", "shareable", "none"});
}

std::string read_host_mode(const Place& place) {
  return read_namespace_mode(place, {"host"});
}

std::string read_cgroup_mode(const Place& place) {
  return read_namespace_mode(place, {"host", "private"});
}

void read_mac_address(const Place& place, ServiceDraft& draft) {
  const std::string address = read_text(place);
  const auto is_wrong = [&](std::size_t i) {
    constexpr std::string_view kDigits = "0123456789abcdefABCDEF";
    return i % 3 == 2 ? address[i] != ':' : kDigits.find(address[i]) == std::string_view::npos;
  };
  bool is_good = address.size() == 17;
  for (std::size_t i = 0; is_good && i < address.size(); ++i) is_good = !is_wrong(i);
  if (!is_good && place.kind() == Kind::text) {
    place.refuse(fmt::format("{} must be a MAC address such as 02:42:ac:11:65:43", shown(address)));
  }
  draft.spec.engine.mac_address = address;
}

/// `0-3` or `0,2`. A number alone is one, too.
void read_cpu_set(const Place& place, ServiceDraft& draft) {
  const std::string set = read_text_or_number(place);
  if (set.find_first_not_of("0123456789,-") != std::string::npos) {
    place.refuse(fmt::format("{} must be a set of CPUs such as 0-3 or 0,2", shown(set)));
  }
  draft.spec.engine.cpu_set = set;
}

void read_cpu_quota(const Place& place, ServiceDraft& draft) {
  constexpr std::int64_t kMaxQuotaUs = (std::int64_t{1} << 44) - 1;  // The kernel's own limit.
  read_leniently(place, [&] {
    draft.spec.engine.cpu_quota_us =
        read_integer(place, -1, kMaxQuotaUs, "a number of microseconds, or -1 for no limit");
  });
}

void read_cpu_period(const Place& place, ServiceDraft& draft) {
  read_leniently(place, [&] { draft.spec.engine.cpu_period_us = read_count(place, 1'000'000); });
}

void read_swap_limit(const Place& place, ServiceDraft& draft) {
  read_leniently(place, [&] {
    draft.spec.engine.memory_and_swap_bytes =
        place.node().text == "-1" ? -1 : static_cast<std::int64_t>(read_size(place));
  });
}

void read_oom_kill(const Place& place, ServiceDraft& draft) {
  read_leniently(place, [&] { draft.spec.engine.disables_oom_kill = read_truth(place); });
}

void read_oom_score(const Place& place, ServiceDraft& draft) {
  draft.spec.engine.oom_score = static_cast<std::int32_t>(
      read_integer(place, -1000, 1000, "a whole number from -1000 to 1000"));
}

}  // namespace container::compose
