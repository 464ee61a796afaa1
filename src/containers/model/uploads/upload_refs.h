#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/state.h"

namespace container {

// Converts between the two forms of a stack's files: inline, as the parser returns them and as
// format levels below feature::kUploadStore store them, and as references to the upload store.

using UploadContents = std::map<UploadRef, std::string>;

/// A single file below this size stays inline, because it costs less than a transfer.
inline constexpr std::size_t kMinStoredFileBytes = 4'096;

/// The digest is the SHA-256 hash of the content, in lower-case hexadecimal.
UploadRef upload_ref_of(std::string_view content);

/// The digest of a mount's encoded Upload, which is the same for both forms and in every cluster.
/// It covers paths, kinds, modes, owners and contents. Empty if the mount has no upload.
std::string upload_digest(const Mount& mount);

/// Replaces the inline files of a stack by references, and returns their contents.
UploadContents extract_uploads(const std::string& stack, StackSpec& spec,
                               std::optional<StackInputs>& inputs, const SecretBox& secrets);

/// Returns a StackRow, StackVersion or DeployStack with references, for comparisons.
template <class Version>
Version with_upload_refs(const std::string& stack, Version version, const SecretBox& secrets) {
  extract_uploads(stack, version.spec, version.inputs, secrets);
  return version;
}

/// Gives both services references if one of them has any, so that equal files compare equal.
void match_upload_forms(ServiceSpec& left, ServiceSpec& right);

/// Replaces the reference by the content to which it refers. corrupt: the content is malformed.
core::Result<void> inline_upload(Mount& mount, std::string content);
void inline_upload(const std::string& stack, const std::string& name, StackFile& file,
                   std::string content, const SecretBox& secrets);

std::set<UploadRef> uploads_of(const StackSpec& spec, const std::optional<StackInputs>& inputs);

/// All uploads to which a stack or its history refers, each once. Those of the instances on `node`
/// come first, and those that only a history refers to come last.
std::vector<UploadRef> uploads_in_use(const State& state, core::NodeId node);

}  // namespace container
