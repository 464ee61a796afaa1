#pragma once

#include "base/log/verdict.h"

namespace stream {

/// Explains why the command log rejected a command, for use at the end of an error message.
inline const char* rejection_text(cmdlog::Verdict verdict) {
  switch (verdict) {
    case cmdlog::Verdict::not_live: return "the node's epoch has ended (not_live)";
    case cmdlog::Verdict::changed_since:
      return "the cluster state changed concurrently (changed_since)";
    case cmdlog::Verdict::not_found: return "the command log has no such item (not_found)";
    case cmdlog::Verdict::exists: return "a conflicting item is in the command log (exists)";
    case cmdlog::Verdict::invalid: return "the command log rejected the command (invalid)";
    default: return cmdlog::name_of(verdict);
  }
}

}  // namespace stream
