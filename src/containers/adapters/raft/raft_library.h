#pragma once

// libraft's C headers, and conversions between its types and ours. Only raft_core.cc,
// raft_configuration.cc and RaftDisk use the library.

#include <uv.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "containers/adapters/raft/raft_message.h"

// The header's ABI assertions define types inside sizeof, which C++ does not allow.
#pragma GCC diagnostic push
#ifdef __clang__
#pragma clang diagnostic ignored "-Wkeyword-macro"
#endif
#pragma push_macro("static_assert")
#undef static_assert
#define static_assert(...) static_assert(true)
extern "C" {
#include <raft.h>
#include <raft/uv.h>
}
#pragma pop_macro("static_assert")
#pragma GCC diagnostic pop

static_assert(RAFT_VERSION_MAJOR == 0 && RAFT_VERSION_MINOR == 22,
              "Clouduler supports libraft 0.22 (cowsql/raft) only; ./dev build provides it");

namespace adapters {

inline std::string_view view_of(const raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

/// For calls that only read the buffer.
inline raft_buffer buffer_over(std::string_view bytes) {
  return {const_cast<char*>(bytes.data()), bytes.size()};
}

/// The result points into `entry`. The library frees `batch` when it discards an entry.
inline raft_entry library_entry(const RaftEntry& entry, void* batch = nullptr) {
  return {entry.term, static_cast<decltype(raft_entry::type)>(entry.kind), buffer_over(entry.data),
          batch};
}

inline RaftEntry copy_of(const raft_entry& entry) {
  return {entry.term, static_cast<std::uint8_t>(entry.type), std::string(view_of(entry.buf))};
}

/// The caller closes the result, or passes it to the library. The servers must be distinct.
raft_configuration library_configuration(const std::vector<RaftServer>& servers);
std::vector<RaftServer> servers_of(const raft_configuration& configuration);

}  // namespace adapters
