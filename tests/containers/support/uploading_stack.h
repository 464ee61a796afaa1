#pragma once

#include <string>

#include "base/core/encoding/codec.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/command.h"

namespace tests {

/// A directory whose file `index` has that content.
inline container::Upload site_upload(const std::string& content) {
  container::Upload upload;
  upload.entries[""] = {.kind = container::UploadEntry::Kind::directory, .mode = 0755};
  upload.entries["index"] = {.mode = 0644, .content = content};
  return upload;
}

/// The deploy of the stack `site`, whose service `web` mounts `./html:/html:ro`, with inline files.
inline container::DeployStack site_deploy(const std::string& content,
                                          const container::SecretBox& secrets) {
  container::ServiceSpec web;
  web.name = "web";
  web.image = "good";
  web.restart.when = container::RestartWhen::always;
  web.mounts.push_back({.kind = container::MountKind::directory,
                        .source = "html",
                        .path = {},
                        .target = "/html",
                        .read_only = true,
                        .content = {},
                        .upload = site_upload(content)});
  container::DeployStack deploy{.name = "site", .spec = {}, .source = {}, .variables = {}};
  deploy.spec.services["web"] = web;
  const std::string name = container::compose::tree_upload_name("html");
  deploy.inputs = container::StackInputs();
  deploy.inputs->files[name] = {.content = secrets.seal(container::place_of_file("site", name),
                                                        core::encoded(site_upload(content))),
                                .is_sealed = true};
  return deploy;
}

}  // namespace tests
