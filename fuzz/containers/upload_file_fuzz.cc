// An upload's file comes from a disk or a peer. Any bytes are refused or are the encoded upload.

#include <cstdint>
#include <string>

#include "base/core/check.h"
#include "base/log/sealed.h"
#include "containers/model/uploads/upload_file.h"
#include "containers/model/uploads/upload_refs.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(data, data + size);
  const container::SecretBox secrets("old");
  const container::UploadRef golden = container::upload_ref_of("the content of an upload");
  // The second form has a valid checksum, and so reaches the cipher.
  for (const std::string& file : {bytes, cmdlog::seal(1, bytes)}) {
    if (const auto content = decode_upload_file(golden, file, secrets)) {
      CHECK(container::upload_ref_of(*content) == golden);
    }
  }
  const container::UploadRef ref = container::upload_ref_of(bytes);
  CHECK(decode_upload_file(ref, encode_upload_file(ref, bytes, secrets), secrets) == bytes);
  return 0;
}
