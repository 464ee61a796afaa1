#include "containers/guard/verdict_text.h"

#include <fmt/format.h>

namespace guard {

core::Result<void> result_of(Verdict verdict, std::string_view subject) {
  using core::Errc;
  const auto fail = [subject](Errc code, const char* why) {
    return core::fail(code, fmt::format("the guard refuses {}: {}", subject, why));
  };
  switch (verdict) {
    case Verdict::done: return {};
    case Verdict::fenced:
      return fail(Errc::fenced, "its deadline has passed, and nothing opened it");
    case Verdict::past: return fail(Errc::invalid, "that moment is over already");
    case Verdict::not_found: return fail(Errc::not_found, "it does not watch it");
    case Verdict::killed: return fail(Errc::conflict, "it was killed and never runs again");
    case Verdict::full: return fail(Errc::limit, "it watches as many runs as it can");
    case Verdict::invalid: return fail(Errc::invalid, "no run may have this name");
    case Verdict::busy: return fail(Errc::conflict, "something still runs in it");
    case Verdict::failed: return fail(Errc::unavailable, "the system refused");
  }
  return fail(Errc::unknown, "for a reason that this version does not know");
}

}  // namespace guard
