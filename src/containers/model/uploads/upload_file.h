#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/spec/upload.h"

namespace container {

// An upload as nodes store it and send it to each other; see docs/internals/formats/uploads.md.

/// An upper bound of the bytes that the file has in addition to the content.
inline constexpr std::uint64_t kUploadFileOverhead = 128;

/// The same content and key always give the same bytes.
std::string encode_upload_file(const UploadRef& ref, std::string_view content,
                               const SecretBox& secrets);

/// corrupt: the file is damaged, belongs to another upload, or has an unknown key.
core::Result<std::string> decode_upload_file(const UploadRef& ref, std::string_view file,
                                             const SecretBox& secrets);

}  // namespace container
