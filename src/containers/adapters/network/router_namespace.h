#pragma once

#include <string>

#include "base/adapters/files/file.h"
#include "base/core/result.h"

namespace adapters::network {

/// The name of the router's network namespace, as `ip netns` knows it.
inline constexpr const char* kRouterNamespace = "clouduler";

/// An identifier of the current namespace of that name; 0: there is none.
std::uint64_t router_namespace_id();

/// Not open if there is none.
File open_router_namespace();

/// Moves the calling thread into a network namespace until this object is destroyed. Programs that
/// the thread starts and sockets that it opens meanwhile stay there.
class InNamespace {
 public:
  static core::Result<InNamespace> enter(const File& space);
  InNamespace(InNamespace&&) = default;
  ~InNamespace();

 private:
  explicit InNamespace(File host) : host_(std::move(host)) {}
  File host_;
};

/// Enters the router's namespace.
core::Result<InNamespace> enter_router();

/// Notices changes in the network namespace in which it was opened.
class ChangeWatch {
 public:
  enum class Of { links, rules, routing };

  /// If the socket cannot be opened, the watch never reports a change.
  void open(Of what);
  void close() { socket_.close(); }

  /// Whether anything has changed since the last call.
  bool take_change();

 private:
  File socket_;
};

}  // namespace adapters::network
