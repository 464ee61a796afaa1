#pragma once

#include <string>
#include <string_view>

#include "base/core/encoding/codec.h"
#include "base/log/sealed.h"

namespace cmdlog {

// What the log stores of one command, docs/internals/formats/command-log.md. The same for every
// service: each has its own variant of commands.

inline constexpr std::uint8_t kEntryVersion = 2;

/// Whose command it is, the first byte of the body. Stored.
enum class Service : std::uint8_t {
  stream = 1,
  container = 2,
};

template <class Command>
std::string encode_entry(Service service, const Command& command) {
  std::string body(1, static_cast<char>(service));
  body += core::encoded(command);
  return seal(kEntryVersion, body);
}

/// corrupt: the bytes are damaged, only another version understands them, or they are another
/// service's.
template <class Command>
core::Result<Command> decode_entry(Service service, std::string_view bytes) {
  TRY(const std::string_view body, unseal(kEntryVersion, kEntryVersion, bytes));
  if (body.empty() || body[0] != static_cast<char>(service)) {
    return core::fail(core::Errc::corrupt,
                      "the command belongs to another service (stream and container nodes cannot "
                      "share a command log)");
  }
  return core::decoded<Command>(body.substr(1));
}

}  // namespace cmdlog
