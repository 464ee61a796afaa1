#include "containers/model/uploads/upload_file.h"

#include "base/log/sealed.h"

namespace container {
namespace {

constexpr std::uint8_t kUploadFileVersion = 1;

/// The cipher authenticates the place, so a file decrypts only under its own digest.
std::string place_of_upload(const UploadRef& ref) {
  return place_of("", "/upload/" + ref.digest);
}

}  // namespace

std::string encode_upload_file(const UploadRef& ref, std::string_view content,
                               const SecretBox& secrets) {
  return cmdlog::seal(kUploadFileVersion, secrets.seal(place_of_upload(ref), content));
}

core::Result<std::string> decode_upload_file(const UploadRef& ref, std::string_view file,
                                             const SecretBox& secrets) {
  TRY(const std::string_view body, cmdlog::unseal(kUploadFileVersion, kUploadFileVersion, file));
  return secrets.open(place_of_upload(ref), body);
}

}  // namespace container
