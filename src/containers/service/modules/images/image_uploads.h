#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "containers/model/api/images.h"
#include "containers/service/modules/images/image_exchange.h"

namespace drivers {

/// The routes below /v1/images: receives archives from clients, and has a second node copy them.
/// All methods run on the logic thread.
class ImageUploads {
 public:
  ImageUploads(const ModuleContext& context, ports::ImageArchives& archives,
               ImageExchange& exchange)
      : context_(context),
        archives_(archives),
        exchange_(exchange),
        jobs_(context.logic, context.timers) {}

  /// The nodes that have the image.
  ports::Task<core::Result<api::SentImage>> describe(std::string id);

  /// Starts an upload of `size` bytes.
  ports::Task<core::Result<api::ImageUpload>> begin(std::string id, std::uint64_t size);

  /// Stores a chunk. A chunk may be repeated, but may not leave a gap.
  ports::Task<core::Result<api::ImageChunkStored>> write(std::string upload, std::uint64_t offset,
                                                         std::string bytes);

  /// Loads the upload, unless `upload` is empty, and copies the image until enough nodes have it.
  /// Waits a few seconds; the client repeats the request until `ready` is true.
  ports::Task<core::Result<api::DistributedImage>> distribute(std::string id, std::string upload);

  /// Deletes abandoned uploads.
  void expire();

 private:
  struct Upload {
    std::string id;
    ports::ImageArchivePtr archive;
    std::uint64_t received = 0;
    core::Time written_at{};
  };

  core::Result<Upload*> find(const std::string& upload);
  ports::Task<core::Result<void>> load(std::string id, std::string upload);
  ports::Task<core::Result<void>> load_and_copy(std::string id, std::string upload);
  ports::Task<core::Result<void>> copy_to(core::NodeId node, std::string id);

  const ModuleContext& context_;
  ports::ImageArchives& archives_;
  ImageExchange& exchange_;
  SharedJobs jobs_;
  std::map<std::string, Upload> uploads_;
};

}  // namespace drivers
