#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "containers/model/https/https_state.h"

// The proxy is an ordinary stack with a Traefik on each node's own network.

namespace container {

struct State;

inline constexpr const char* kProxyStack = "clouduler-https";
inline constexpr const char* kProxyService = "proxy";

/// Each node's daemon writes Traefik's dynamic configuration there. It is in memory.
inline constexpr const char* kProxyDirectory = "/run/clouduler-https";

/// The group of the proxy's processes, by which the host's rules recognize their connections.
inline constexpr std::uint32_t kProxyGroup = 65085;

/// The daemon answers ACME challenges on this port of 127.0.0.1.
inline constexpr std::uint16_t kChallengePort = 8423;
inline constexpr std::array<std::uint16_t, 3> kProxyPorts{80, 443, kChallengePort};

inline constexpr const char* kChallengePath = "/.well-known/acme-challenge/";
inline constexpr const char* kProxyHealthPath = "/.well-known/clouduler/health";

/// The compose file of the proxy. The settings must be valid.
std::string proxy_compose(const HttpsSettings& settings);

/// Whether the stack named kProxyStack exists, and is the proxy and not a user's stack.
bool has_proxy_stack(const State& state);

/// Whether HTTPS is off, or the node's proxy is running.
bool serves_https_if_on(const State& state, core::NodeId node);

/// conflict: the stack is the proxy, which only the settings of HTTPS may change or remove.
core::Result<void> check_not_proxy(const State& state, const std::string& stack);

}  // namespace container
