#pragma once

#include <archive.h>
#include <archive_entry.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "containers/adapters/volume_copies/tree_walk.h"

namespace adapters {

using ArchiveHandle = std::unique_ptr<archive, int (*)(archive*)>;

inline constexpr std::size_t kArchiveBufferBytes = std::size_t{256} << 10;

inline constexpr const char* kUnknownArchiveError = "unknown error";

inline std::string archive_message(archive* handle) {
  const char* text = archive_error_string(handle);
  return text == nullptr ? kUnknownArchiveError : text;
}

/// In the C locale, libarchive warns about each name that is not ASCII, and keeps its bytes.
inline bool is_header_ok(archive* handle, int status) {
  if (status != ARCHIVE_WARN) return status == ARCHIVE_OK;
  const std::string message = archive_message(handle);
  return message.find("can't be converted") != std::string::npos ||
         message.starts_with("Can't translate");
}

/// Also removes duplicates, which an archive has if it stores attributes in two notations.
inline void drop_host_attributes(archive_entry* entry) {
  if (archive_entry_xattr_reset(entry) == 0) return;
  std::map<std::string, std::string> kept;
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  while (archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK) {
    if (is_host_attribute(name)) continue;
    kept[name] = size == 0 ? "" : std::string(static_cast<const char*>(value), size);
  }
  archive_entry_xattr_clear(entry);
  for (const auto& [key, bytes] : kept) {
    archive_entry_xattr_add_entry(entry, key.c_str(), bytes.data(), bytes.size());
  }
}

}  // namespace adapters
