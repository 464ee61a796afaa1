#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>

#include "base/core/json/type_of.h"
#include "base/core/result.h"

namespace core {
namespace codec_detail {

enum class Sender : std::uint8_t { client, node };

nlohmann::ordered_json write_message(const MessageType& type, const void* value);
Result<void> read_message(const MessageType& type, const nlohmann::ordered_json& json,
                          Sender sender, void* value);

template <class T>
Result<T> read_message(const nlohmann::ordered_json& json, Sender sender) {
  T message{};
  TRY_VOID(read_message(kTypeOf<T>, json, sender, &message));
  return message;
}

}  // namespace codec_detail

/// The fields are written in the order of their declarations.
template <class T>
nlohmann::ordered_json json_of(const T& message) {
  return codec_detail::write_message(kTypeOf<T>, &message);
}

/// invalid: a field is missing, unknown, of another type or outside its values. The message names
/// the field. It quotes no free text, which may be a secret.
template <class T>
Result<T> read_request(const nlohmann::ordered_json& json) {
  return codec_detail::read_message<T>(json, codec_detail::Sender::client);
}

/// Like read_request, but accepts the fields and values that a newer release may have added.
template <class T>
Result<T> read_response(const nlohmann::ordered_json& json) {
  return codec_detail::read_message<T>(json, codec_detail::Sender::node);
}

/// The same for a value-initialized `message` of the described type.
inline Result<void> read_response(const MessageType& type, const nlohmann::ordered_json& json,
                                  void* message) {
  return codec_detail::read_message(type, json, codec_detail::Sender::node, message);
}

}  // namespace core
