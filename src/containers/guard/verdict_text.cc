#include "containers/guard/verdict_text.h"

#include <fmt/format.h>

namespace guard {

core::Result<void> result_of(Verdict verdict, std::string_view subject) {
  using core::Errc;
  const auto fail = [subject](Errc code, const char* why) {
    return core::fail(code, fmt::format("the guard rejected {}: {}", subject, why));
  };
  switch (verdict) {
    case Verdict::done: return {};
    case Verdict::fenced:
      return fail(Errc::fenced, "the guard's deadline has passed and the node is still fenced");
    case Verdict::past: return fail(Errc::invalid, "the deadline is in the past");
    case Verdict::not_found:
      return fail(Errc::not_found, "the container is not registered with the guard");
    case Verdict::killed:
      return fail(Errc::conflict, "the container was killed and cannot run again");
    case Verdict::full: return fail(Errc::limit, "the guard has reached its limit of containers");
    case Verdict::invalid: return fail(Errc::invalid, "the container name is invalid");
    case Verdict::busy:
      return fail(Errc::conflict, "processes are still running in the container's cgroup");
    case Verdict::failed: return fail(Errc::unavailable, "a system call failed");
  }
  return fail(Errc::unknown, "the guard returned an error code that this release does not know");
}

}  // namespace guard
