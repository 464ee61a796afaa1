#include "containers/cli/images/deploy_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <set>
#include <utility>

#include "base/cli/tell.h"
#include "base/core/encoding/base64.h"
#include "containers/cli/images/local_docker.h"
#include "containers/model/api/images.h"
#include "containers/model/images/sent_image.h"
#include "containers/model/spec/parts.h"

namespace app {
namespace {

using core::Errc;
using core::Result;
using ports::Task;

constexpr std::uint64_t kUploadProgressBytes = std::uint64_t{128} << 20;

struct ImageOptions {
  bool builds_all = false;
  bool builds_none = false;
  bool sends_local = false;
  bool pulls = false;
  /// Services with `build` and `image` whose image is neither in a registry nor in the cluster.
  std::set<std::string> unresolved;
  container::Texts sent;  // For the others of them, the IDs of the images that deploys have sent.
};

Result<ImageOptions> image_options(const Flags& flags) {
  ImageOptions options;
  TRY(options.builds_all, flags.on("build"));
  TRY(options.builds_none, flags.on("no-build"));
  TRY(options.sends_local, flags.on("send-images"));
  TRY(options.pulls, flags.on("pull"));
  if (options.builds_all && options.builds_none) {
    return core::fail(Errc::invalid, "--build and --no-build cannot be used together");
  }
  return options;
}

bool is_always_built(const container::compose::BuildSpec& build, const ImageOptions& options) {
  return !build.has_image || build.is_forced || options.builds_all;
}

/// Sends a dry run to fill in `unresolved` and `sent`. The deploy itself reports any error.
Task<ImageOptions> find_image_sources(AdminClient& client, const DeployImages& images,
                                      ImageOptions options, api::Deploy request) {
  for (const auto& [service, build] : images.builds) {
    if (is_always_built(build, options)) request.unbuilt.push_back(service);
  }
  if (options.builds_none || request.unbuilt.size() == images.builds.size()) co_return options;
  request.dry_run = true;
  const std::string target = "/v1/stacks/" + escaped(images.stack);
  const auto response = co_await client.put<api::DeployResult>(target, request);
  if (!response) co_return options;
  const auto may_be_built = [&](const std::string& service) {
    const auto build = images.builds.find(service);
    return build != images.builds.end() && !is_always_built(build->second, options);
  };
  for (const std::string& service : response->unresolved.value_or(container::Words())) {
    if (may_be_built(service)) options.unresolved.insert(service);
  }
  for (const auto& [service, id] : response->image_ids.value_or(container::Texts())) {
    if (may_be_built(service)) options.sent[service] = id;
  }
  co_return options;
}

/// Finds or builds the images that a deploy sends.
class LocalImageSet {
 public:
  LocalImageSet(const DeployImages& images, ImageOptions options, bool is_dry_run)
      : images_(images), options_(std::move(options)), is_dry_run_(is_dry_run) {}

  /// Builds first, because a build changes the image that a name refers to.
  Result<void> prepare() {
    for (const bool builds : {true, false}) {
      for (const auto& [name, service] : images_.spec.services) {
        if (is_built(name) != builds) continue;
        const auto done = builds ? build(name) : find(service);
        if (done) continue;
        return core::fail(done.error(), fmt::format("service {}: {}", name, done.error().context));
      }
    }
    return {};
  }

  /// Docker's IDs by service. The nodes get the images of the other services.
  const container::Texts& ids() const { return ids_; }
  /// The services for which a dry run may have another image than the deploy.
  const std::set<std::string>& uncertain() const { return uncertain_; }

 private:
  bool is_built(const std::string& service) const {
    const auto build = images_.builds.find(service);
    return build != images_.builds.end() &&
           (is_always_built(build->second, options_) || options_.unresolved.contains(service) ||
            options_.sent.contains(service));
  }

  std::string tag_of(const std::string& service) const {
    if (images_.builds.at(service).has_image) return images_.spec.services.at(service).image;
    std::string name = images_.stack + "-" + service;
    std::ranges::transform(name, name.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return name;
  }

  Result<void> build(const std::string& service) {
    const container::compose::BuildSpec& spec = images_.builds.at(service);
    const std::string tag = tag_of(service);
    if (options_.sent.contains(service)) {
      // `docker compose build` may have moved the tag, but this machine's image may also be older.
      const auto rebuilt = find_newer_local_image(tag, options_.sent.at(service));
      if (rebuilt) ids_[service] = *rebuilt;
      return {};
    }
    if (options_.unresolved.contains(service)) {
      const auto present = find_local_image(tag);
      if (!present) {
        tell("warning: cannot build service {}: {}\n", service, present.error().context);
        return {};
      }
      if (*present) {
        ids_[service] = **present;
        return {};
      }
    }
    if (is_dry_run_ && !options_.builds_none) return build_for_dry_run(service, tag);
    if (!options_.builds_none) {
      tell("building image {} for service {}\n", tag, service);
      TRY(ids_[service], build_local_image(spec, tag, images_.project_directory, false));
      return {};
    }
    TRY(const auto id, look_up(service, tag));
    if (id) ids_[service] = *id;
    if (id || spec.has_image || uncertain_.contains(service)) return {};
    return core::fail(
        Errc::not_found,
        fmt::format("the local Docker has no image {}; deploy without --no-build", tag));
  }

  /// A Dockerfile may start from the tag of an earlier build, which a dry run does not move.
  Result<void> build_for_dry_run(const std::string& service, const std::string& tag) {
    TRY(const auto tagged, look_up(service, tag));
    if (uncertain_.contains(service)) return {};
    tell("building the image of service {} for comparison\n", service);
    const auto id =
        build_local_image(images_.builds.at(service), tag, images_.project_directory, true);
    if (!id && !has_unmoved_tag_) return std::unexpected(id.error());
    if (id) ids_[service] = *id;
    if (has_unmoved_tag_) uncertain_.insert(service);
    has_unmoved_tag_ = has_unmoved_tag_ || tagged != *id;
    return {};
  }

  Result<void> find(const container::ServiceSpec& service) {
    for (const auto& [builder, spec] : images_.spec.services) {
      if (!is_built(builder) || !container::is_same_image_name(spec.image, service.image)) continue;
      if (uncertain_.contains(builder)) uncertain_.insert(service.name);
      if (ids_.contains(builder)) ids_[service.name] = ids_.at(builder);
      return {};
    }
    if (!options_.sends_local || service.image.find('@') != std::string::npos) return {};
    TRY(const auto id, look_up(service.name, service.image));
    if (id) ids_[service.name] = *id;
    if (id || uncertain_.contains(service.name)) return {};
    tell("image {} is not in the local Docker, so it is not sent\n", service.image);
    return {};
  }

  /// A dry run also works on a machine without Docker, such as a step of CI that checks a change.
  Result<std::optional<std::string>> look_up(const std::string& service, const std::string& name) {
    auto id = find_local_image(name);
    if (id || !is_dry_run_) return id;
    tell("warning: cannot check the image of service {}: {}\n", service, id.error().context);
    uncertain_.insert(service);
    return std::nullopt;
  }

  const DeployImages& images_;
  const ImageOptions options_;
  const bool is_dry_run_;
  container::Texts ids_;
  std::set<std::string> uncertain_;
  bool has_unmoved_tag_ = false;
};

Task<Result<bool>> cluster_has_image(AdminClient& client, std::string id) {
  const auto image = co_await client.get<api::SentImage>("/v1/images/" + escaped(id));
  if (image) co_return !image->nodes.empty();
  if (image.error().code != Errc::not_found) co_return std::unexpected(image.error());
  co_return core::fail(Errc::conflict, "the node cannot receive images; upgrade the cluster");
}

Result<api::ImageChunk> read_image_chunk(const SavedImage& saved, std::uint64_t offset) {
  std::string bytes(container::kMaxImageChunkBytes, '\0');
  std::size_t got = 0;
  const int error = adapters::read_at(saved.file.fd(), bytes.data(), bytes.size(), offset, got);
  if (error != 0) return adapters::disk_failure("cannot read", "the saved image", error);
  bytes.resize(got);
  return api::ImageChunk{.offset = offset, .base64 = core::to_base64(bytes)};
}

/// Returns the name of the complete upload.
Task<Result<std::string>> upload_image(AdminClient& client, SavedImage saved, std::string service) {
  tell("uploading the image of service {} ({} MiB)\n", service, ((saved.size - 1) >> 20) + 1);
  const api::NewImageUpload request{.size = saved.size};
  const std::string target = "/v1/images/" + escaped(saved.id) + "/uploads";
  CO_TRY(const auto begun, co_await client.post<api::ImageUpload>(target, request));
  const std::string chunks = "/v1/images/uploads/" + escaped(begun.upload);
  for (std::uint64_t offset = 0; offset < saved.size; offset += container::kMaxImageChunkBytes) {
    if (offset > 0 && offset % kUploadProgressBytes == 0) tell("uploaded {} MiB\n", offset >> 20);
    CO_TRY(const api::ImageChunk chunk, read_image_chunk(saved, offset));
    CO_TRY_VOID(co_await client.put<api::ImageChunkStored>(chunks, chunk));
  }
  co_return begun.upload;
}

Task<Result<void>> distribute_image(AdminClient& client, std::string id, std::string upload,
                                    std::string service) {
  const std::string target = "/v1/images/" + escaped(id) + "/distribute";
  const api::ImageDistribution request{.upload = std::move(upload)};
  for (bool is_first = true;; is_first = false) {
    CO_TRY(const auto state, co_await client.post<api::DistributedImage>(target, request));
    if (state.ready) {
      tell("the image of service {} is on {}\n", service, fmt::join(state.image.nodes, ", "));
      co_return Result<void>();
    }
    if (is_first) tell("waiting for the nodes to load the image of service {}\n", service);
  }
}

/// Returns the cluster's ID for the image.
Task<Result<std::string>> send_image(AdminClient& client, std::string docker_id,
                                     std::string service, bool is_dry_run) {
  std::string id = docker_id;
  std::string upload;
  // Docker's classic store uses the cluster's ID, so an unchanged image need not be saved.
  CO_TRY(const bool is_known, co_await cluster_has_image(client, id));
  if (!is_known) {
    CO_TRY(SavedImage saved, save_local_image(docker_id));
    id = saved.id;
    CO_TRY(const bool is_present, co_await cluster_has_image(client, id));
    if (!is_present && !is_dry_run) {
      CO_TRY(upload, co_await upload_image(client, std::move(saved), service));
    }
  }
  if (is_dry_run) co_return id;
  CO_TRY_VOID(co_await distribute_image(client, id, upload, service));
  co_return id;
}

}  // namespace

std::vector<FlagSpec> image_flags() {
  return {{"build", "", "", "Also build the services that have both `build` and `image`"},
          {"no-build", "", "", "Do not build; send the images that the local Docker built earlier"},
          {"send-images", "", "",
           "Send the images that the local Docker has, instead of pulling them from a registry"},
          without_variable(
              {"pull", "", "",
               "Stop using the images that earlier deploys sent, so that the nodes pull them"})};
}

Task<Result<api::Deploy>> provide_images(AdminClient& client, DeployImages images,
                                         api::Deploy request) {
  const bool is_dry_run = request.dry_run;
  CO_TRY(ImageOptions options, image_options(images.flags));
  request.pull = options.pulls;
  options = co_await find_image_sources(client, images, options, request);
  if (options.sends_local) options.sent.clear();
  LocalImageSet local(images, options, is_dry_run);
  CO_TRY_VOID(local.prepare());
  container::Texts ids = local.ids();
  container::Texts sent;  // The cluster's IDs by Docker's, for services that share an image.
  for (auto& entry : ids) {
    const std::string docker_id = entry.second;
    if (!sent.contains(docker_id)) {
      CO_TRY(const std::string id, co_await send_image(client, docker_id, entry.first, is_dry_run));
      sent[docker_id] = id;
    }
    entry.second = sent.at(docker_id);
  }
  request.image_ids = ids;
  if (is_dry_run) request.unbuilt.assign(local.uncertain().begin(), local.uncertain().end());
  co_return request;
}

}  // namespace app
