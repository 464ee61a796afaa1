#include "containers/model/uploads/upload_refs.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/hex.h"
#include "containers/model/compose/compose.h"
#include "containers/model/compose/project/project_paths.h"

namespace container {
namespace {

UploadRef add_upload(std::string content, UploadContents& contents) {
  UploadRef ref = upload_ref_of(content);
  contents.try_emplace(ref, std::move(content));
  return ref;
}

void extract_mount_uploads(ServiceSpec& service, UploadContents& contents) {
  for (Mount& mount : service.mounts) {
    if (mount.upload) {
      mount.stored = add_upload(core::encoded(*mount.upload), contents);
      mount.upload = {};
    } else if (mount.content.size() >= kMinStoredFileBytes) {
      mount.stored = add_upload(std::exchange(mount.content, {}), contents);
    }
  }
}

/// A bind's source is stored decrypted, so that it shares the upload of its mount. Other encrypted
/// files stay encrypted, so that their digests reveal nothing.
void extract_input_upload(const std::string& stack, const std::string& name, StackFile& file,
                          const SecretBox& secrets, UploadContents& contents) {
  const bool is_tree = compose::read_upload_name(name).is_tree;
  if (!file.stored.empty() || (!is_tree && file.content.size() < kMinStoredFileBytes)) return;
  if (file.is_sealed) {
    auto plain = secrets.open(place_of_file(stack, name), file.content);
    if (!plain) return;
    if (is_tree) {
      file.content = std::move(*plain);
      file.is_sealed = false;
      file.is_private = true;
    } else if (plain->find(compose::kProjectVariable) != std::string::npos) {
      return;  // Every later deploy reads this file to choose the variable's default.
    }
  }
  file.stored = add_upload(std::exchange(file.content, {}), contents);
}

bool has_upload_refs(const ServiceSpec& service) {
  return std::ranges::any_of(service.mounts,
                             [](const Mount& mount) { return !mount.stored.empty(); });
}

}  // namespace

UploadRef upload_ref_of(std::string_view content) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
  crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(content.data()),
                     content.size());
  return {.digest = core::to_hex(hash), .bytes = content.size()};
}

std::string upload_digest(const Upload& upload) {
  return upload_ref_of(core::encoded(upload)).digest;
}

std::string upload_digest(const Mount& mount) {
  if (mount.upload) return upload_digest(*mount.upload);
  return mount.has_upload() ? mount.stored.digest : "";
}

UploadContents extract_uploads(const std::string& stack, StackSpec& spec,
                               std::optional<StackInputs>& inputs, const SecretBox& secrets) {
  UploadContents contents;
  for (auto& [name, service] : spec.services) extract_mount_uploads(service, contents);
  if (!inputs) return contents;
  for (auto& [name, file] : inputs->files) {
    extract_input_upload(stack, name, file, secrets, contents);
  }
  return contents;
}

void match_upload_forms(ServiceSpec& left, ServiceSpec& right) {
  if (!has_upload_refs(left) && !has_upload_refs(right)) return;
  UploadContents unused;
  extract_mount_uploads(left, unused);
  extract_mount_uploads(right, unused);
}

core::Result<void> inline_upload(Mount& mount, std::string content) {
  if (mount.kind == MountKind::file) {
    mount.content = std::move(content);
  } else {
    TRY(Upload upload, core::decoded<Upload>(content));
    mount.upload = std::move(upload);
  }
  mount.stored = {};
  return {};
}

void inline_upload(const std::string& stack, const std::string& name, StackFile& file,
                   std::string content, const SecretBox& secrets) {
  if (file.is_private) content = secrets.seal(place_of_file(stack, name), content);
  file = {.content = std::move(content),
          .is_sealed = file.is_sealed || file.is_private,
          .is_executable = file.is_executable};
}

std::set<UploadRef> uploads_of(const StackSpec& spec, const std::optional<StackInputs>& inputs) {
  std::set<UploadRef> refs;
  for (const auto& [name, service] : spec.services) {
    for (const Mount& mount : service.mounts) refs.insert(mount.stored);
  }
  if (inputs) {
    for (const auto& [name, file] : inputs->files) refs.insert(file.stored);
  }
  refs.erase(UploadRef());
  return refs;
}

std::vector<UploadRef> uploads_in_use(const State& state, core::NodeId node) {
  std::vector<UploadRef> ordered;
  std::set<UploadRef> seen{UploadRef()};
  const auto add = [&](const UploadRef& ref) {
    if (seen.insert(ref).second) ordered.push_back(ref);
  };
  for (const auto& [key, row] : state.instances) {
    const ServiceSpec* service = row.node == node ? find_spec(state, key) : nullptr;
    if (service == nullptr) continue;
    for (const Mount& mount : service->mounts) add(mount.stored);
  }
  for (const auto& [name, row] : state.stacks) {
    std::ranges::for_each(uploads_of(row.spec, row.inputs), add);
  }
  for (const auto& [name, row] : state.stacks) {
    for (const auto& earlier : row.history) {
      std::ranges::for_each(uploads_of(earlier->spec, earlier->inputs), add);
    }
  }
  return ordered;
}

}  // namespace container
