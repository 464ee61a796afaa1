#include "base/core/json/message_type.h"

#include <algorithm>

namespace core {

const MessageType* inlined_struct(const MessageType& member) {
  if (member.presence == MessageType::Presence::inlined) return member.parts[0];
  return member.presence == MessageType::Presence::optional ? inlined_struct(*member.parts[0])
                                                            : nullptr;
}

std::vector<MessageField> fields_of(const MessageType& object) {
  using enum MessageType::Presence;
  std::vector<MessageField> fields;
  if (object.kind != MessageType::Kind::object) return fields;
  for (std::size_t i = 0; i < object.parts.size(); ++i) {
    const MessageType& member = *object.parts[i];
    const bool is_written = member.presence != optional && member.presence != defaulted;
    if (const MessageType* group = inlined_struct(member)) {
      for (const MessageField& field : fields_of(*group)) {
        fields.push_back({field.name, field.type, is_written && field.is_always_written});
      }
    } else {
      fields.push_back({object.names[i], &member, is_written});
    }
  }
  return fields;
}

bool has_field(const MessageType& object, std::string_view name) {
  return std::ranges::any_of(fields_of(object),
                             [name](const MessageField& field) { return field.name == name; });
}

}  // namespace core
