#include "containers/model/compose/syntax/message.h"

#include <fmt/format.h>

namespace container::compose {

std::string text_of(const Message& message) {
  const char* severity = message.severity == Severity::error ? "error" : "warning";
  const std::string path = message.path.empty() ? "" : message.path + ": ";
  const std::string at =
      message.line == 0 ? "" : fmt::format("{}:{}: ", message.line, message.column);
  const std::string file = message.file.empty() ? "" : message.file + (at.empty() ? ": " : ":");
  return fmt::format("{}{}{}: {}{}", file, at, severity, path, message.text);
}

}  // namespace container::compose
