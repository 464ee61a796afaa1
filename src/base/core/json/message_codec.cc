#include "base/core/json/message_codec.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace core::codec_detail {
namespace {

using Json = nlohmann::ordered_json;
using Kind = MessageType::Kind;
using Presence = MessageType::Presence;

constexpr std::size_t kMaxQuotedBytes = 100;  // Keeps an error on about one line.

/// Avoids the search for an equal key, which would make writing an object quadratic.
void append_member(Json& object, std::string_view key, Json value) {
  auto& members = object.get_ref<Json::object_t&>();
  members.emplace_back(std::string(key), std::move(value));
}

std::string& string_in(const MessageType& type, void* value) {
  return *static_cast<std::string*>(type.add != nullptr ? type.add(value, 0, {}) : value);
}

bool is_default(const Json& json) {
  return json.is_string() ? json.get_ref<const std::string&>().empty()
                          : json.empty() || json == false || json == 0;
}

/// Returns nothing for an empty std::optional.
std::optional<Json> write_held(const MessageType& type, const void* value) {
  std::optional<Json> held;
  type.each(value, [&](std::size_t part, std::string_view, const void* inner) {
    held.emplace(write_message(*type.parts[part], inner));
  });
  return held;
}

void write_member(const MessageType& type, std::string_view name, const void* value, Json& object) {
  auto json = type.presence == Presence::optional
                  ? write_held(type, value)
                  : std::optional<Json>(std::in_place, write_message(type, value));
  if (!json || (type.presence == Presence::defaulted && is_default(*json))) return;
  if (inlined_struct(type) == nullptr) return append_member(object, name, std::move(*json));
  for (auto& [key, inner] : json->get_ref<Json::object_t&>()) {
    append_member(object, key, std::move(inner));
  }
}

/// Completes "must be".
std::string expectation(const MessageType& type) {
  switch (type.kind) {
    case Kind::boolean: return "true or false";
    case Kind::integer:
      if (!type.has_stated_range && type.max > UINT32_MAX) {
        return type.min < 0 ? "an integer" : "a non-negative integer";
      }
      return fmt::format("a number from {} to {}", type.min, type.max);
    case Kind::number: return "a number";
    case Kind::string:
      if (type.names.empty()) return "a string";
      return fmt::format("{}'{}'", type.names.size() == 1 ? "" : "one of ",
                         fmt::join(type.names, "', '"));
    case Kind::list: return "a list";
    case Kind::holder: break;
    default: return "an object";
  }
  std::vector<std::string> options;
  options.reserve(type.parts.size() + 1);
  for (const MessageType* part : type.parts) options.push_back(expectation(*part));
  if (type.is_nullable) options.emplace_back("null");
  return fmt::format("{}", fmt::join(options, " or "));
}

bool accepts_null(const MessageType& type) {
  return type.is_nullable || type.kind == Kind::any ||
         (type.kind == Kind::holder && accepts_null(*type.parts[0]));
}

class MessageReader {
 public:
  explicit MessageReader(Sender sender) : is_strict_(sender == Sender::client) {}

  Result<void> read(const MessageType& type, const Json& json, void* value) {
    switch (type.kind) {
      case Kind::boolean: return store<bool>(json.is_boolean(), type, json, value);
      case Kind::number: return store<double>(json.is_number(), type, json, value);
      case Kind::any: return store<Json>(true, type, json, value);
      case Kind::integer: return read_integer(type, json, value);
      case Kind::string: return read_string(type, json, value);
      case Kind::holder: return read_holder(type, json, value);
      case Kind::list:
      case Kind::map: return read_elements(type, json, value);
      case Kind::object: break;
    }
    if (!json.is_object()) return mismatch(type, json);
    if (is_strict_ && !type.ignores_unknown_fields) TRY_VOID(refuse_unknown_fields(type, json));
    if (is_strict_ && type.refuses_null) TRY_VOID(refuse_null_fields(type, json));
    return read_fields(type, json, value);
  }

 private:
  template <class T>
  Result<void> store(bool fits, const MessageType& type, const Json& json, void* value) const {
    if (!fits) return mismatch(type, json);
    *static_cast<T*>(value) = json.get<T>();
    return {};
  }

  Result<void> read_integer(const MessageType& type, const Json& json, void* value) const {
    if (!json.is_number_integer()) return mismatch(type, json);
    const bool is_negative = !json.is_number_unsigned() && json.get<std::int64_t>() < 0;
    const auto number = json.get<std::uint64_t>();
    const bool fits = is_negative ? json.get<std::int64_t>() >= type.min
                                  : std::cmp_greater_equal(number, type.min) && number <= type.max;
    if (!fits) return mismatch(type, json);
    type.set(value, number);
    return {};
  }

  Result<void> read_string(const MessageType& type, const Json& json, void* value) const {
    if (!json.is_string()) return mismatch(type, json);
    const auto& text = json.get_ref<const std::string&>();
    if (is_strict_ && !type.names.empty() &&
        std::ranges::find(type.names, text) == type.names.end()) {
      return mismatch(type, fmt::format("'{}'", text.substr(0, kMaxQuotedBytes)));
    }
    string_in(type, value) = text;
    return {};
  }

  Result<void> read_holder(const MessageType& type, const Json& json, void* value) {
    if (json.is_null() && type.is_nullable) return {};
    if (type.parts.size() == 1) return read(*type.parts[0], json, type.add(value, 0, {}));
    for (std::size_t part = 0; part < type.parts.size(); ++part) {
      if (read(*type.parts[part], json, type.add(value, part, {}))) return {};
    }
    return mismatch(type, json);
  }

  Result<void> read_elements(const MessageType& type, const Json& json, void* value) {
    const bool is_map = type.kind == Kind::map;
    if (is_map ? !json.is_object() : !json.is_array()) return mismatch(type, json);
    std::size_t index = 0;
    for (auto element = json.begin(); element != json.end(); ++element) {
      const std::string key = is_map ? element.key() : std::string();
      const std::string step = is_map ? step_to(key) : fmt::format("[{}]", index++);
      TRY_VOID(read_below(step, *type.parts[0], *element, type.add(value, 0, key)));
    }
    return {};
  }

  Result<void> read_fields(const MessageType& type, const Json& json, void* value) {
    Result<void> result;
    type.each(value, [&](std::size_t part, std::string_view, const void* field) {
      // The visitor's pointers are const only because the writer uses them too.
      if (result)
        result = read_field(*type.parts[part], type.names[part], json, const_cast<void*>(field));
    });
    return result;
  }

  Result<void> read_field(const MessageType& type, std::string_view name, const Json& object,
                          void* value) {
    if (const MessageType* group = inlined_struct(type)) {
      if (type.presence == Presence::inlined) {
        return read_fields(*group, object, type.add(value, 0, {}));
      }
      const auto is_given = [&](const MessageField& one) { return object.contains(one.name); };
      if (std::ranges::none_of(fields_of(*group), is_given)) return {};
      return read_field(*type.parts[0], name, object, type.add(value, 0, {}));
    }
    const auto found = object.find(name);
    const bool is_missing = found == object.end();
    if (type.presence != Presence::required &&
        (is_missing || (found->is_null() && !accepts_null(type)))) {
      return {};
    }
    if (!is_missing) return read_below(step_to(name), type, *found, value);
    return fail(Errc::invalid, fmt::format("'{}{}' is required, and must be {}", path_,
                                           step_to(name), expectation(type)));
  }

  Result<void> refuse_unknown_fields(const MessageType& type, const Json& json) const {
    std::vector<std::string_view> names;
    for (const MessageField& field : fields_of(type)) names.push_back(field.name);
    for (auto member = json.begin(); member != json.end(); ++member) {
      if (std::ranges::find(names, member.key()) != names.end()) continue;
      return fail(
          Errc::invalid,
          fmt::format("unknown field '{}{}'; {}{}", path_, step_to(member.key()),
                      names.empty() ? "this request has no fields" : "the valid fields are ",
                      fmt::join(names, ", ")));
    }
    return {};
  }

  Result<void> refuse_null_fields(const MessageType& type, const Json& json) const {
    for (const MessageField& field : fields_of(type)) {
      const auto found = json.find(field.name);
      if (found == json.end() || !found->is_null()) continue;
      return fail(Errc::invalid, fmt::format("'{}{}' must be {}, not null", path_,
                                             step_to(field.name), expectation(*field.type)));
    }
    return {};
  }

  Result<void> read_below(const std::string& step, const MessageType& type, const Json& json,
                          void* value) {
    path_ += step;
    Result<void> result = read(type, json, value);
    path_.resize(path_.size() - step.size());
    return result;
  }

  std::string step_to(std::string_view key) const {
    return fmt::format("{}{}", path_.empty() ? "" : ".", key.substr(0, kMaxQuotedBytes));
  }

  std::unexpected<Error> mismatch(const MessageType& type, const Json& json) const {
    if (json.is_string()) return mismatch(type, std::string("a string"));
    if (json.is_primitive()) return mismatch(type, json.dump());
    return mismatch(type, std::string(json.is_array() ? "a list" : "an object"));
  }

  std::unexpected<Error> mismatch(const MessageType& type, const std::string& found) const {
    const std::string place = path_.empty() ? "the body" : fmt::format("'{}'", path_);
    return fail(Errc::invalid,
                fmt::format("{} must be {}, not {}", place, expectation(type), found));
  }

  bool is_strict_;
  std::string path_;  // Of the value that is being read, such as `disks[0].node`.
};

}  // namespace

Json write_message(const MessageType& type, const void* value) {
  switch (type.kind) {
    case Kind::boolean: return *static_cast<const bool*>(value);
    case Kind::number: return *static_cast<const double*>(value);
    case Kind::any: return *static_cast<const Json*>(value);
    case Kind::string: return string_in(type, const_cast<void*>(value));
    case Kind::integer: {
      const std::uint64_t number = type.get(value);
      const auto with_sign = static_cast<std::int64_t>(number);
      return type.min < 0 && with_sign < 0 ? Json(with_sign) : Json(number);
    }
    case Kind::holder: return write_held(type, value).value_or(Json());
    default: break;
  }
  Json json = type.kind == Kind::list ? Json::array() : Json::object();
  type.each(value, [&](std::size_t part, std::string_view key, const void* inner) {
    const MessageType& inner_type = *type.parts[part];
    if (type.kind == Kind::object) return write_member(inner_type, type.names[part], inner, json);
    if (type.kind == Kind::map) return append_member(json, key, write_message(inner_type, inner));
    json.push_back(write_message(inner_type, inner));
  });
  return json;
}

Result<void> read_message(const MessageType& type, const Json& json, Sender sender, void* value) {
  return MessageReader(sender).read(type, json, value);
}

}  // namespace core::codec_detail
