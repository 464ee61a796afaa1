#pragma once

#include <string>

#include "containers/adapters/drives/drive_request.h"

namespace adapters {

/// Writes to the drive, then reads its marker. Can hang forever, so only a worker calls it, and
/// always for the same drive.
///
/// not_found: the directory exists and has no marker. unknown: an I/O error or a timeout, which is
/// how a soft mount ends a stall.
core::Result<ProbeResult> probe_drive(const std::string& root, const ProbeOptions& options);

}  // namespace adapters
