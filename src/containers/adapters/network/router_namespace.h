#pragma once

#include <string>

#include "base/adapters/files/file.h"
#include "base/core/result.h"

namespace adapters::network {

/// The name of the router's network namespace, as `ip netns` knows it.
inline constexpr const char* kRouterNamespace = "clouduler";

/// An identifier of the current namespace of that name; 0: there is none.
std::uint64_t router_namespace_id();

/// Moves the calling thread into the router's namespace until this object is destroyed. Programs
/// that the thread starts and sockets that it opens meanwhile stay there.
class InRouter {
 public:
  static core::Result<InRouter> enter();
  InRouter(InRouter&&) = default;
  ~InRouter();

 private:
  explicit InRouter(File host) : host_(std::move(host)) {}
  File host_;
};

/// Notices changes in the network namespace in which it was opened.
class ChangeWatch {
 public:
  enum class Of { links, rules };

  /// If the socket cannot be opened, the watch never reports a change.
  void open(Of what);
  void close() { socket_.close(); }

  /// Whether anything has changed since the last call.
  bool take_change();

 private:
  File socket_;
};

}  // namespace adapters::network
