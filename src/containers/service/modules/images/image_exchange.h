#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "containers/service/modules/images/image_ledger.h"
#include "containers/service/modules/images/shared_jobs.h"

namespace drivers {

/// Copies sent images between nodes. The source saves an image to a temporary archive, and the
/// receiver requests that archive one chunk at a time.
class ImageExchange {
 public:
  ImageExchange(const ModuleContext& context, ports::ImageArchives& archives, ImageLedger& ledger);
  ImageExchange(const ImageExchange&) = delete;
  ImageExchange& operator=(const ImageExchange&) = delete;
  ~ImageExchange() = default;

  /// The reachable nodes that have the image. The request counts as a use on each of them, so the
  /// clean-up keeps the image for the deploy that follows.
  ports::Task<std::vector<core::NodeId>> holders(std::string id);

  /// Gets the image from another node. not_found: no reachable node has it.
  ports::Task<core::Result<void>> fetch(std::string id);

  /// Loads a complete archive into Docker, and records the image.
  ports::Task<core::Result<void>> load(std::string id, ports::ImageArchivePtr archive);

  /// Deletes the archives that no node has read recently.
  void expire();

  struct Response {
    bool has_image = false;
    std::uint64_t size = 0;  // Of the archive; 0 while it is being saved.
    std::string chunk = {};
  };
  struct Request {
    std::string id;
    bool wants_chunk = false;  // Otherwise it only checks for the image.
    std::uint64_t offset = 0;
    using Reply = Response;
    static constexpr NodeCall<> kCall{NodeRequest::images};
  };

 private:
  struct Export {
    ports::ImageArchivePtr archive;
    core::Time read_at{};
  };

  ports::Task<core::Result<void>> fetch_from_any(std::string id);
  ports::Task<core::Result<void>> fetch_from(core::NodeId node, std::string id);
  ports::Task<core::Result<Response>> read_chunk(core::NodeId node, Request message);
  ports::Task<core::Result<Response>> respond(Request message);
  ports::Task<core::Result<void>> save(std::string id);

  const ModuleContext& context_;
  ports::ImageArchives& archives_;
  ImageLedger& ledger_;
  SharedJobs fetches_;
  SharedJobs saves_;
  std::map<std::string, Export> exports_;  // By image ID.
};

}  // namespace drivers
