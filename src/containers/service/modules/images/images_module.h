#pragma once

#include <memory>
#include <string>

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

core::Result<ApiTask> log_in_to_registry(ApiCall& call);
core::Result<ApiTask> log_out_of_registry(ApiCall& call);
core::Result<ApiTask> begin_image_upload(ApiCall& call);
core::Result<ApiTask> write_image_chunk(ApiCall& call);
core::Result<ApiTask> distribute_image(ApiCall& call);

inline ApiTask show_image(ApiCall& call) {
  return call.options.modules.images->uploads().describe(call.name);
}

inline ApiTask list_registry_logins(ApiCall& call) {
  return call.options.modules.images->logins().list();
}

}  // namespace drivers
