#include "streams/cli/backup/progress_line.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>

#include "base/cli/tell.h"
#include "base/core/encoding/duration.h"
#include "base/core/encoding/size_unit.h"

namespace app {
namespace {

constexpr auto kRedrawInterval = std::chrono::milliseconds(200);
constexpr auto kProgressLogInterval = std::chrono::seconds(5);

bool is_stderr_a_terminal() {
  return ::isatty(STDERR_FILENO) != 0;
}

}  // namespace

void ProgressLine::clear() {
  if (is_stderr_a_terminal()) tell_raw("\r\033[K");
}

void ProgressLine::operator()(const drivers::TransferProgress& progress) {
  if (progress.objects == 0) return;
  const auto now = std::chrono::steady_clock::now();
  const bool is_terminal = is_stderr_a_terminal();
  const bool is_first = progress.objects_done == 0;
  const bool is_last = progress.objects_done == progress.objects;
  const bool is_due =
      is_terminal ? now - shown_ >= kRedrawInterval : now - shown_ >= kProgressLogInterval;
  if (!is_first && !is_last && !is_due) return;
  if (is_first) began_ = now;
  shown_ = now;
  std::string line =
      fmt::format("{} {} of {} objects, {} of {}", verb_, progress.objects_done, progress.objects,
                  core::size_text(progress.bytes_done), core::size_text(progress.bytes));
  if (progress.bytes_done > 0 && !is_last) {
    const double elapsed_ms = std::chrono::duration<double, std::milli>(now - began_).count();
    const double left_ms = elapsed_ms * static_cast<double>(progress.bytes - progress.bytes_done) /
                           static_cast<double>(progress.bytes_done);
    line += ", " + core::rounded_duration_text(static_cast<std::uint64_t>(left_ms)) + " left";
  }
  clear();
  tell("{}{}", line, is_terminal && !is_last ? "" : "\n");
}

}  // namespace app
