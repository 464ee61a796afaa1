#include "containers/cli/images/deploy_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include "base/cli/tell.h"
#include "base/core/encoding/base64.h"
#include "containers/cli/images/local_docker.h"
#include "containers/model/images/sent_image.h"

namespace app {
namespace {

using core::Errc;
using core::HttpMethod;
using core::Result;
using ports::Task;

constexpr std::uint64_t kUploadProgressBytes = std::uint64_t{128} << 20;

struct ImageOptions {
  bool builds_all = false;
  bool builds_none = false;
  bool sends_local = false;
};

Result<ImageOptions> image_options(const Flags& flags) {
  ImageOptions options;
  TRY(options.builds_all, flags.on("build"));
  TRY(options.builds_none, flags.on("no-build"));
  TRY(options.sends_local, flags.on("send-images"));
  if (options.builds_all && options.builds_none) {
    return core::fail(Errc::invalid, "--build and --no-build cannot be used together");
  }
  return options;
}

/// Builds the service's image if necessary, and returns the local Docker's ID for it. None: the
/// nodes pull the image.
Result<std::optional<std::string>> local_image_for(const DeployImages& images,
                                                   const ImageOptions& options,
                                                   const std::string& service) {
  std::string name = images.spec.services.at(service).image;
  const auto found = images.builds.find(service);
  const container::compose::BuildSpec* build =
      found == images.builds.end() ? nullptr : &found->second;
  if (build == nullptr || (build->has_image && !build->is_forced && !options.builds_all)) {
    if (!options.sends_local || name.find('@') != std::string::npos) return std::nullopt;
    TRY(auto id, find_local_image(name));
    if (!id) tell("image {} is not in the local Docker, so the nodes pull it\n", name);
    return id;
  }
  if (!build->has_image) {
    name = images.stack + "-" + service;
    std::ranges::transform(name, name.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  }
  if (!options.builds_none) {
    tell("building image {} for service {}\n", name, service);
    TRY(std::string id, build_local_image(*build, name, images.project_directory));
    return id;
  }
  TRY(auto id, find_local_image(name));
  if (id || build->has_image) return id;
  return core::fail(
      Errc::not_found,
      fmt::format("the local Docker has no image {}; deploy without --no-build", name));
}

/// Docker's IDs of the images to send, by service.
Result<container::Texts> prepare_local_images(const DeployImages& images) {
  TRY(const ImageOptions options, image_options(images.flags));
  container::Texts ids;
  for (const auto& [name, service] : images.spec.services) {
    const auto id = local_image_for(images, options, name);
    if (!id) {
      return core::fail(id.error().code, fmt::format("service {}: {}", name, id.error().context));
    }
    if (*id) ids[name] = **id;
  }
  return ids;
}

Task<Result<bool>> cluster_has_image(AdminClient& client, std::string id) {
  const auto image = co_await client.get("/v1/images/" + escaped(id));
  if (image) co_return !image->value("nodes", ApiJson::array()).empty();
  if (image.error().code != Errc::not_found) co_return tl::unexpected(image.error());
  co_return core::fail(Errc::conflict, "the node cannot receive images; upgrade the cluster");
}

Result<ApiJson> chunk_body(const SavedImage& saved, std::uint64_t offset) {
  std::string bytes(container::kMaxImageChunkBytes, '\0');
  std::size_t got = 0;
  const int error = adapters::read_at(saved.file.fd(), bytes.data(), bytes.size(), offset, got);
  if (error != 0) return adapters::disk_failure("cannot read", "the saved image", error);
  bytes.resize(got);
  ApiJson body = ApiJson::object();
  body["offset"] = offset;
  body["base64"] = core::to_base64(bytes);
  return body;
}

/// Returns the name of the complete upload.
Task<Result<std::string>> upload_image(AdminClient& client, SavedImage saved, std::string service) {
  tell("uploading the image of service {} ({} MiB)\n", service, ((saved.size - 1) >> 20) + 1);
  ApiJson request = ApiJson::object();
  request["size"] = saved.size;
  const std::string target = "/v1/images/" + escaped(saved.id) + "/uploads";
  CO_TRY(const ApiJson begun, co_await client.post(target, request));
  const std::string upload = begun.value("upload", "");
  const std::string chunks = "/v1/images/uploads/" + escaped(upload);
  for (std::uint64_t offset = 0; offset < saved.size; offset += container::kMaxImageChunkBytes) {
    if (offset > 0 && offset % kUploadProgressBytes == 0) tell("uploaded {} MiB\n", offset >> 20);
    CO_TRY(ApiJson body, chunk_body(saved, offset));
    CO_TRY_VOID(co_await client.change(HttpMethod::put, chunks, std::move(body)));
  }
  co_return upload;
}

Task<Result<void>> distribute_image(AdminClient& client, std::string id, std::string upload,
                                    std::string service) {
  const std::string target = "/v1/images/" + escaped(id) + "/distribute";
  ApiJson request = ApiJson::object();
  if (!upload.empty()) request["upload"] = upload;
  for (bool is_first = true;; is_first = false) {
    CO_TRY(const ApiJson image, co_await client.post(target, request));
    if (image.value("ready", false)) {
      const auto nodes = image.value("nodes", std::vector<std::string>());
      tell("the image of service {} is on {}\n", service, fmt::join(nodes, ", "));
      co_return Result<void>();
    }
    if (is_first) tell("waiting for the nodes to load the image of service {}\n", service);
  }
}

/// Returns the cluster's ID for the image.
Task<Result<std::string>> send_image(AdminClient& client, std::string docker_id,
                                     std::string service) {
  std::string id = docker_id;
  std::string upload;
  // Docker's classic store uses the cluster's ID, so an unchanged image need not be saved.
  CO_TRY(const bool is_known, co_await cluster_has_image(client, id));
  if (!is_known) {
    CO_TRY(SavedImage saved, save_local_image(docker_id));
    id = saved.id;
    CO_TRY(const bool is_present, co_await cluster_has_image(client, id));
    if (!is_present) {
      CO_TRY(upload, co_await upload_image(client, std::move(saved), service));
    }
  }
  CO_TRY_VOID(co_await distribute_image(client, id, upload, service));
  co_return id;
}

}  // namespace

std::vector<FlagSpec> image_flags() {
  return {{"build", "", "", "Also build the services that have both `build` and `image`"},
          {"no-build", "", "", "Do not build; send the images that the local Docker built earlier"},
          {"send-images", "", "",
           "Send the images that the local Docker has, instead of pulling them from a registry"}};
}

Task<Result<container::Texts>> provide_images(AdminClient& client, DeployImages images) {
  CO_TRY(container::Texts ids, prepare_local_images(images));
  container::Texts sent;  // The cluster's IDs by Docker's, for services that share an image.
  for (auto& entry : ids) {
    const std::string docker_id = entry.second;
    if (!sent.contains(docker_id)) {
      CO_TRY(const std::string id, co_await send_image(client, docker_id, entry.first));
      sent[docker_id] = id;
    }
    entry.second = sent.at(docker_id);
  }
  co_return ids;
}

}  // namespace app
