#include "streams/cli/append_input.h"

#include <fmt/format.h>

#include "streams/cli/json_lines.h"

namespace app {

AppendInput::AppendInput(bool json, std::uint64_t lines)
    : json_(json),
      most_lines_(lines != 0 ? lines
                  : json     ? kJsonLines
                             : 1) {}

std::vector<AppendBatch> AppendInput::feed(std::string_view piece) {
  std::size_t looked_at = rest_.size();  // Not again: a line may be as long as the whole input.
  rest_ += piece;
  std::vector<AppendBatch> batches;
  std::size_t from = 0;
  for (std::size_t end = 0; (end = rest_.find('\n', looked_at)) != std::string::npos;) {
    take_line(std::string_view(rest_).substr(from, end + 1 - from), batches);
    from = looked_at = end + 1;
  }
  rest_.erase(0, from);
  close_batch(batches);
  return batches;
}

std::vector<AppendBatch> AppendInput::finish() {
  std::vector<AppendBatch> batches;
  if (!rest_.empty()) take_line(rest_, batches);
  rest_.clear();
  close_batch(batches);
  return batches;
}

core::Result<void> AppendInput::error() const {
  if (why_.empty()) return {};
  return core::fail(core::Errc::invalid, why_);
}

void AppendInput::take_line(std::string_view line, std::vector<AppendBatch>& batches) {
  ++line_;
  if (!why_.empty()) return;
  if (json_) {
    while (!line.empty() && (line.back() == '\n' || line.back() == '\r')) line.remove_suffix(1);
    if (line.find_first_not_of(" \t") == std::string_view::npos) return;
    if (const auto checked = check_json(line); !checked) {
      why_ = fmt::format("line {} is not JSON: {}", line_, checked.error().context);
      return;
    }
  }
  if (batch_.records > 0 && batch_.body.size() + line.size() > kBodyBytes) close_batch(batches);
  // An array in an array, so that a line which is an array stays one message.
  if (json_) batch_.body += batch_.records == 0 ? '[' : ',';
  batch_.body += line;
  if (++batch_.records == most_lines_) close_batch(batches);
}

void AppendInput::close_batch(std::vector<AppendBatch>& batches) {
  if (batch_.records == 0) return;
  if (json_) batch_.body += ']';
  batches.push_back(std::move(batch_));
  batch_ = {};
}

}  // namespace app
