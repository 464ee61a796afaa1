#pragma once

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/ports/task.h"

// The replies of calls to other processes, as CBOR. A reply of type void has no bytes.

namespace ports {

/// The number of fields that every release sends.
template <class Reply>
constexpr std::size_t original_fields() {
  if constexpr (requires { Reply::kFieldsAtFirst; }) return Reply::kFieldsAtFirst;
  return boost::pfr::tuple_size_v<Reply>;
}

template <class Reply>
core::Result<std::string> encode_reply(const core::Result<Reply>& reply) {
  if (!reply) return std::unexpected(reply.error());
  if constexpr (std::is_void_v<Reply>) {
    return std::string();
  } else {
    return core::encoded(*reply);
  }
}

/// corrupt: the bytes are no Reply. Unlike core::decoded(), it rejects a struct that lacks one of
/// its original fields, because that field's default could mean success.
template <class Reply>
core::Result<Reply> decode_reply(const core::Result<std::string>& bytes) {
  if (!bytes) return std::unexpected(bytes.error());
  if constexpr (std::is_void_v<Reply>) {
    if (bytes->empty()) return {};
    return core::fail(core::Errc::corrupt, "malformed reply: it should be empty");
  } else {
    if constexpr (std::is_aggregate_v<Reply>) {
      std::uint64_t count = 0;
      if (core::CborReader(*bytes).take_array(count) && count < original_fields<Reply>()) {
        return core::fail(core::Errc::corrupt, "malformed reply: it has too few fields");
      }
    }
    return core::decoded<Reply>(*bytes);
  }
}

template <class Reply>
Task<core::Result<std::string>> encode_reply(Task<core::Result<Reply>> task) {
  const core::Result<Reply> reply = co_await std::move(task);
  co_return encode_reply(reply);
}

template <class Reply>
Task<core::Result<Reply>> decode_reply(Task<core::Result<std::string>> task) {
  const core::Result<std::string> bytes = co_await std::move(task);
  co_return decode_reply<Reply>(bytes);
}

}  // namespace ports
