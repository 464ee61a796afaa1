#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"

namespace adapters::network {

inline constexpr core::Time kToolTimeout = std::chrono::seconds(30);

// Small blocking helpers that the parts of the network adapter share.

using Words = std::vector<std::string>;

/// The lock, the agent's socket and the targets of test packets. A reboot removes them along with
/// the configuration.
inline constexpr const char* kRunDirectory = "/run/clouduler-network";

/// Runs a program in the calling thread's network namespace, and returns its output.
core::Result<std::string> run_tool(const Words& command, const std::string& input = "");

/// Runs `ip` commands, one per line, and stops at the first that fails.
core::Result<void> run_ip(const std::string& lines);

/// Whether a directory in PATH has the program.
bool has_tool(const std::string& name);

/// The non-empty parts of `text` between any of the separators.
Words split_words(std::string_view text, std::string_view separators = " \t");

/// The file's content; empty if it cannot be read.
std::string read_text_file(const std::string& path);

/// Replaces the file atomically. Everybody can read it.
core::Result<void> replace_text_file(const std::string& path, const std::string& text);

/// Sets a value below /proc/sys/net in the calling thread's network namespace.
core::Result<void> set_sysctl(const std::string& name, const char* value);

}  // namespace adapters::network
