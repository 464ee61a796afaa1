// Names, manifests and string lists of a backup repository. Decoding ends for any input, and
// everything that is accepted survives another round of encoding and decoding.
//
// The input is tried as a name, as an object, and as the body of an object with a valid checksum.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/check.h"
#include "base/log/sealed.h"
#include "streams/model/repository/manifest.h"
#include "streams/model/repository/repository_names.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (const auto copy = stream::parse_copy(input, size)) CHECK(input.starts_with(copy->key));
  if (const auto id = stream::backup_of_salvaged(input)) CHECK(stream::is_backup_id(*id));
  for (const std::string& object : {std::string(input), cmdlog::seal(1, input)}) {
    if (const auto manifest = stream::decode_manifest(object)) {
      CHECK(stream::decode_manifest(stream::encode_manifest(*manifest)) == *manifest);
      CHECK(stream::is_backup_id(stream::make_backup_id(manifest->summary.began_ms, size)));
    }
    if (const auto list = stream::decode_string_list(object)) {
      CHECK(stream::decode_string_list(stream::encode_string_list(*list)) == *list);
    }
  }
  return 0;
}
