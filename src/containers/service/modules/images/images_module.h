#pragma once

#include <memory>
#include <string>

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

/// Sent images, the image clean-up and registry logins.
class ImagesModule final : public Module {
 public:
  ImagesModule(ModuleContext context, ImagePorts image_ports, container::CleanupPolicy policy);

  ports::Task<bool> handle(ports::HttpExchange& exchange, ApiPath path) override;
  ports::Task<void> run() override;

  /// Replaces ContainerEngine::pull() for the node: gets a sent image from another node and any
  /// other image from its registry, and records the image for the clean-up.
  ports::Task<core::Result<void>> pull(std::string image, bool always);

  ImageUploads& uploads() { return uploads_; }
  RegistryLogins& logins() { return logins_; }

 private:
  using Operation = ports::Task<core::Result<ApiJson>>;

  /// These parse a request on the connection's thread, and return its work for the logic thread.
  core::Result<Operation> route(const core::HttpRequest& request, const ApiPath& path);
  core::Result<Operation> route_image(core::HttpMethod method, const ApiPath& path,
                                      const std::string& text);

  const ModuleContext context_;
  const ImagePorts ports_;
  ImageLedger ledger_;
  ImageCleaner cleaner_;
  ImageExchange exchange_;
  ImageUploads uploads_;
  RegistryLogins logins_;
};

}  // namespace drivers
