#pragma once

#include <optional>
#include <string>

#include "base/core/result.h"

namespace adapters {

// Fills a new directory on a drive with its initial content, so that no writer ever starts on a
// part of it. The calls block. They are safe against crashes, and against other machines that seed
// the same directory at the same time or after a long pause.
//
//     PARENT/.clouduler-seed-HASH/TOKEN/data   private to one caller, who fills it
//     PARENT/.clouduler-seed-HASH/ready/data   the one that was committed: TOKEN, renamed
//     PARENT/NAME                              the directory
//
// Whichever caller finds `ready` moves its content into place and removes the whole work directory,
// which makes the commit of every other caller a no-op.

/// Returns the private directory to fill, or none if `directory` needs no seeding. A directory
/// needs it if it is missing, or is empty and has the owner and mode that this process gives a new
/// one. The parent of `directory` must exist.
core::Result<std::optional<std::string>> begin_seeding(const std::string& directory,
                                                       const std::string& token);

/// Copies the directory `source` into the private directory with copy_tree().
core::Result<void> fill_seeding(const std::string& directory, const std::string& token,
                                const std::string& source);

/// Makes the content of the private directory that of `directory`, unless that no longer needs
/// seeding. Durable on return.
core::Result<void> commit_seeding(const std::string& directory, const std::string& token);

/// Completes a seeding that was committed and then interrupted, if there is one.
core::Result<void> complete_seeding(const std::string& directory, const std::string& token);

/// Deletes the private directory.
core::Result<void> abort_seeding(const std::string& directory, const std::string& token);

}  // namespace adapters
