#include "containers/service/api/deploy/requested_images.h"

#include <fmt/format.h>

#include <set>

#include "containers/model/images/sent_image.h"
#include "containers/model/spec/parts.h"

namespace drivers {
namespace {

using container::ServiceSpec;
using container::Texts;
using container::Words;
using container::compose::ParsedStack;
using container::compose::shown;

core::Result<void> set_sent_ids(const Texts& ids, container::StackSpec& spec) {
  for (const auto& [name, id] : ids) {
    const auto service = spec.services.find(name);
    if (service == spec.services.end() || !container::check_image_id(id)) {
      return core::fail(core::Errc::invalid,
                        fmt::format("invalid entry {} in 'image_ids': map a service of the stack "
                                    "to sha256: and 64 hexadecimal digits",
                                    shown(name)));
    }
    service->second.image_id = id;
  }
  return {};
}

/// The file may name another image than the one that ran, after an automatic rollback or an edit.
core::Result<void> set_recorded_digests(const Texts& images, container::StackSpec& spec,
                                        Words& warnings) {
  for (const auto& [name, image] : images) {
    const std::size_t at = image.find('@');
    if (at == std::string::npos || !container::check_image_id(image.substr(at + 1))) {
      return core::fail(core::Errc::invalid,
                        fmt::format("invalid entry {} in 'images': map a service to NAME@sha256: "
                                    "and 64 hexadecimal digits",
                                    shown(name)));
    }
    const auto service = spec.services.find(name);
    if (service == spec.services.end() || !service->second.image_id.empty()) continue;
    if (service->second.image == image.substr(0, at)) {
      service->second.digest = image.substr(at + 1);
      continue;
    }
    warnings.push_back(fmt::format(
        "warning: service {}: the recorded digest is one of {}, but the compose file names {}, so "
        "that name is resolved again",
        name, shown(image.substr(0, at)), service->second.image));
  }
  return {};
}

/// Gives each service without an image the sent image of a service that builds one of that name.
void share_built_images(ParsedStack& parsed) {
  for (const auto& [name, build] : parsed.builds) {
    const auto builder = parsed.spec.services.find(name);
    if (builder == parsed.spec.services.end() || builder->second.image_id.empty()) continue;
    for (auto& [other, service] : parsed.spec.services) {
      if (!is_pinned_image(service) &&
          container::is_same_image_name(service.image, builder->second.image)) {
        service.image_id = builder->second.image_id;
      }
    }
  }
}

/// The ID that was last sent for a service that has no image yet; empty: there is none.
std::string deployed_image_id(const container::StackRow* before, const ServiceSpec& service) {
  if (before == nullptr || !service.image_id.empty() || !service.digest.empty()) return "";
  const auto found = before->spec.services.find(service.name);
  const bool is_same = found != before->spec.services.end() && found->second.image == service.image;
  return is_same ? found->second.image_id : "";
}

/// For services without `build`, whose images an earlier deploy sent with --send-images.
void keep_sent_images(const api::Deploy& asked, const container::StackRow* before,
                      const std::set<std::string>& unbuilt, ParsedStack& parsed, Words& warnings) {
  for (auto& [name, service] : parsed.spec.services) {
    const std::string id = deployed_image_id(before, service);
    if (id.empty()) continue;
    if (!asked.image_ids || unbuilt.contains(name)) {
      service.image_id = id;
    } else if (parsed.spec.has_compose_defaults && service.pull_policy != "always") {
      service.image_id = id;
      warnings.push_back(fmt::format(
          "warning: service {} keeps the image that an earlier deploy sent as {}; deploy with "
          "--send-images to send the present one, or with --pull to let the nodes resolve the name",
          name, service.image));
    } else {
      warnings.push_back(fmt::format(
          "warning: service {} stops using the image that an earlier deploy sent as {}, and gets "
          "the image of that name from the registry or the node, which may be older; to avoid "
          "that, deploy with --send-images",
          name, service.image));
    }
  }
}

core::Result<void> check_builds(const ParsedStack& parsed, const std::set<std::string>& unbuilt,
                                Words& warnings) {
  for (const auto& [name, service] : parsed.spec.services) {
    const auto build = parsed.builds.find(name);
    if (build == parsed.builds.end() || !service.image_id.empty() || unbuilt.contains(name))
      continue;
    if (!build->second.has_image) {
      return core::fail(core::Errc::invalid,
                        fmt::format("services.{}.build: the cluster has no image for this service, "
                                    "and nodes do not build images: run `clouduler stack deploy` "
                                    "in the project directory, or set `image`",
                                    name));
    }
    warnings.push_back(
        fmt::format("warning: services.{}.build: the nodes pull the image {}; to "
                    "build it instead, run `clouduler stack deploy --build`",
                    name, service.image));
  }
  return {};
}

}  // namespace

core::Result<void> set_requested_images(const api::Deploy& asked,
                                        const container::compose::StackSettings& settings,
                                        const container::StackRow* before, ParsedStack& parsed,
                                        Words& warnings) {
  const std::set<std::string> unbuilt(asked.unbuilt.begin(), asked.unbuilt.end());
  TRY_VOID(set_sent_ids(asked.image_ids.value_or(settings.image_ids), parsed.spec));
  TRY_VOID(set_recorded_digests(asked.images, parsed.spec, warnings));
  share_built_images(parsed);
  for (auto& [name, service] : parsed.spec.services) {
    const auto build = parsed.builds.find(name);
    if (build == parsed.builds.end() || (asked.pull && build->second.has_image)) continue;
    const std::string id = deployed_image_id(before, service);
    if (id.empty()) continue;
    service.image_id = id;
    if (!asked.image_ids || unbuilt.contains(name)) continue;
    warnings.push_back(fmt::format(
        "warning: service {} keeps the image that an earlier deploy sent as {}; deploy with "
        "--build to build it again",
        name, service.image));
  }
  share_built_images(parsed);
  if (!asked.pull) keep_sent_images(asked, before, unbuilt, parsed, warnings);
  TRY_VOID(check_builds(parsed, unbuilt, warnings));
  auto stored = container::compose::decode_settings(parsed.variables);
  stored.image_ids.clear();
  for (const auto& [name, service] : parsed.spec.services) {
    if (!service.image_id.empty()) stored.image_ids[name] = service.image_id;
  }
  encode_settings(stored, parsed.variables);
  return {};
}

}  // namespace drivers
