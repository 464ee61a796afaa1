#pragma once

#include <memory>
#include <string>
#include <utility>

#include "containers/service/api/api_call.h"
#include "containers/service/modules/images/disk_watch.h"
#include "containers/service/modules/images/image_cleaner.h"
#include "containers/service/modules/images/image_uploads.h"
#include "containers/service/modules/images/registry_logins.h"

namespace drivers {

struct ImagePorts {
  std::shared_ptr<ports::LocalImages> images;
  std::shared_ptr<ports::ImageArchives> archives;
  std::shared_ptr<ports::ImageRecordFile> record;
  std::shared_ptr<ports::RegistryCheck> registries;
};

/// Sent images, the image clean-up, the check for full disks, and registry logins.
class ImagesModule final : public Module {
 public:
  ImagesModule(ModuleContext context, ImagePorts image_ports, container::CleanupPolicy policy);

  ports::Task<void> run() override;
  cluster::Problems find_problems() override { return disks_.problems(); }

  /// Replaces ContainerEngine::pull() for the node: gets a sent image from another node and any
  /// other image from its registry, and records the image for the clean-up.
  ports::Task<core::Result<void>> pull(std::string image, bool always);

  ImageUploads& uploads() { return uploads_; }
  RegistryLogins& logins() { return logins_; }

 private:
  const ModuleContext context_;
  const ImagePorts ports_;
  ImageLedger ledger_;
  ImageCleaner cleaner_;
  DiskWatch disks_;
  ImageExchange exchange_;
  ImageUploads uploads_;
  RegistryLogins logins_;
};

core::Result<ports::Task<core::Result<api::ImageChunkStored>>> write_image_chunk(
    ApiCall& call, api::ImageChunk chunk);

inline auto log_in_to_registry(ApiCall& call, api::NewRegistryLogin request) {
  return call.options.modules.images->logins().login(call.name, std::move(request));
}

inline auto log_out_of_registry(ApiCall& call, http::NoFields /*request*/) {
  return call.options.modules.images->logins().logout(call.name);
}

inline auto begin_image_upload(ApiCall& call, api::NewImageUpload request) {
  return call.options.modules.images->uploads().begin(call.name, request.size);
}

inline auto distribute_image(ApiCall& call, api::ImageDistribution request) {
  return call.options.modules.images->uploads().distribute(call.name, std::move(request.upload));
}

inline auto show_image(ApiCall& call) {
  return call.options.modules.images->uploads().describe(call.name);
}

inline auto list_registry_logins(ApiCall& call) {
  return call.options.modules.images->logins().list();
}

}  // namespace drivers
