#include "containers/service/runtime/mount_sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/secret/volume_options.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/first_start.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/runtime/named_volumes.h"

namespace drivers {

using container::Mount;
using container::MountKind;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kSeedCheckInterval = std::chrono::milliseconds(250);
/// Each report is an entry in the command log.
constexpr core::Time kSeedReportInterval = std::chrono::seconds(5);

/// The mounts that seed their directory, outer directories first. A reader has no claim on its path
/// and never seeds.
std::vector<Mount> seeded_mounts(const container::ServiceSpec& service) {
  std::vector<Mount> mounts = service.mounts;
  std::erase_if(mounts, [](const Mount& mount) {
    return mount.kind != MountKind::drive || mount.read_only || mount.is_uncopied || mount.upload;
  });
  std::ranges::stable_sort(mounts, {}, &Mount::path);
  return mounts;
}

}  // namespace

Task<Result<std::vector<std::string>>> MountSources::prepare(container::StatePtr view,
                                                             container::Run run,
                                                             container::Words image_volumes) {
  CO_TRY(container::ServiceSpec service,
         co_await inline_mounts(instance_spec(*view, run.instance), read_upload));
  for (Mount& mount : service.mounts) {
    if (mount.kind != MountKind::drive) continue;
    mount.path = drive_path_of(mount);
    mount.subpath.clear();
  }
  const container::InstanceRow& row = view->instances.at(run.instance);
  const std::vector<Mount> seeded = seeded_mounts(service);
  for (const Mount& mount : seeded) {
    Seed from{run, image_of(service), image_volumes, mount};
    CO_TRY_VOID(co_await seed(std::move(from)));
  }
  std::vector<std::string> sources;
  for (const Mount& mount : service.mounts) {
    std::string source = mount.source;
    if (mount.kind == MountKind::drive) {
      if (mount.upload) {
        // A reader seeds too. Only a missing path is created, so no writer can be using it.
        const std::string token = new_token();
        auto work = ports_.files.seed_path(mount.source, mount.path, mount.upload, token);
        CO_TRY_VOID(co_await follow_copy(run, mount, token, std::move(work)));
      }
      CO_TRY(source, co_await ports_.files.prepare(mount.source, mount.path));
    } else if (mount.kind == MountKind::file) {
      CO_TRY(source, co_await ports_.files.keep(mount.content, mount.is_executable));
    } else if (mount.kind == MountKind::directory) {
      if (!mount.upload) co_return core::fail(core::Errc::invalid, source + " was not uploaded");
      CO_TRY(source, co_await ports_.files.keep_directory(mount.upload, new_token()));
    } else if (mount.kind == MountKind::volume && !source.empty()) {
      CO_TRY(source, co_await prepare_volume(view, run.instance.stack, mount));
    } else if (may_create_source(row, service, mount)) {
      CO_TRY_VOID(co_await ports_.files.create_once(source, text_of(run.instance), row.arrived));
    }
    if (!mount.subpath.empty()) {
      Seed from{run, image_of(service), image_volumes, mount};
      CO_TRY(source, co_await prepare_subpath(view, std::move(from)));
    }
    sources.push_back(std::move(source));
  }
  co_return sources;
}

std::string MountSources::new_token() {
  return fmt::format("{:016x}", ports_.random.next());
}

/// Returns the path to bind for a volume that holds a single file, and otherwise the mount's
/// source.
Task<Result<std::string>> MountSources::prepare_volume(container::StatePtr view, std::string stack,
                                                       Mount mount) {
  const container::StackRow& row = view->stacks.at(stack);
  const auto declared = row.spec.volumes.find(mount.source);
  const bool is_external = declared != row.spec.volumes.end() && declared->second.is_external;
  if (is_external || ports_.volumes == nullptr) co_return mount.source;
  const bool is_one_off = row.cause.kind == container::DeployCause::Kind::run;
  const std::string owner =
      is_one_off ? row.cause.service.substr(0, row.cause.service.find('.')) : stack;
  NamedVolume volume{.name = volume_name(row.spec, stack, mount.source),
                     .labels = container::network_labels(cluster_, owner),
                     .upload = mount.upload,
                     .token = new_token()};
  if (has_driver(row.spec, mount)) {
    ports::VolumeConfig config{.name = volume.name, .labels = volume.labels};
    CO_TRY_VOID(co_await provide_driver_volume(std::move(config), declared->second));
  }
  CO_TRY(const std::string file,
         co_await provide_named_volume(*ports_.volumes, ports_.files, std::move(volume)));
  co_return file.empty() ? mount.source : file;
}

/// An existing volume keeps its driver and its options.
Task<Result<void>> MountSources::provide_driver_volume(ports::VolumeConfig config,
                                                       container::VolumeSpec declared) {
  CO_TRY(const bool exists, co_await ports_.engine.has_volume(config.name));
  if (exists) co_return Result<void>();
  config.driver = declared.driver;
  CO_TRY(config.driver_options, volume_options_of(ports_.secrets, config.name, declared));
  const auto created = co_await ports_.engine.ensure_volume(config);
  if (created) co_return Result<void>();
  co_return core::fail(created.error(),
                       fmt::format("cannot create volume {} with driver {}: {}", config.name,
                                   config.driver, created.error().context));
}

/// Returns the mount's source if Docker mounts the subpath itself, and otherwise the path to bind.
Task<Result<std::string>> MountSources::prepare_subpath(container::StatePtr view, Seed from) {
  const Mount mount = from.mount;
  const std::string stack = from.run.instance.stack;
  const bool is_volume = mount.kind == MountKind::volume;
  const std::string name =
      is_volume ? volume_name(view->stacks.at(stack).spec, stack, mount.source) : mount.source;
  const auto refuse = [&](core::Errc code, const std::string& why) {
    return core::fail(code, fmt::format("cannot mount the subpath {} of volume {}: {}",
                                        mount.subpath, name, why));
  };
  std::string root = mount.source;
  if (is_volume) {
    CO_TRY(const ports::EngineFacts facts, co_await ports_.engine.facts());
    if (facts.has_subpaths) co_return mount.source;
    std::optional<ports::StoredVolume> volume;
    if (ports_.volumes != nullptr) {
      CO_TRY(volume, co_await ports_.volumes->find(name));
    }
    if (!volume || !volume->is_plain) {
      co_return refuse(core::Errc::invalid, "with a driver, that needs Docker 26 or later");
    }
    root = volume->path;
  }
  const auto found = co_await ports_.files.find_subpath(root, mount.subpath);
  if (!found) co_return refuse(found.error().code, found.error().context);
  if (is_volume && found->is_empty && !mount.is_uncopied) {
    CO_TRY_VOID(co_await copy_from_image(std::move(from), found->absolute));
  }
  co_return found->absolute;
}

std::string MountSources::progress(const container::Run& run) const {
  return progress_.contains(run) ? progress_.at(run) : "";
}

Task<void> MountSources::report_copy(container::Run run, Mount mount, std::string token) {
  for (;;) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kSeedReportInterval);
    const std::string count = ports_.files.seed_progress(mount.source, token);
    progress_[run] = fmt::format("copying the initial files of {} to drive {}{}{}", mount.target,
                                 mount.source, count.empty() ? "" : ": ", count);
    on_progress();
  }
}

Task<void> MountSources::wait_until_unwanted(container::Run run) {
  while (is_wanted(run)) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kSeedCheckInterval);
  }
}

/// Runs a step of a copy to a drive, and reports it meanwhile.
Task<Result<void>> MountSources::with_progress(container::Run run, Mount mount, std::string token,
                                               Task<Result<void>> step) {
  auto reporting = report_copy(run, mount, token);
  const auto first = co_await ports::first_of(std::move(step), std::move(reporting));
  progress_.erase(run);
  co_return std::get<0>(first);
}

/// Runs a copy to a drive for as long as the run is wanted. fenced: the copy was cancelled.
Task<Result<void>> MountSources::follow_copy(container::Run run, Mount mount, std::string token,
                                             Task<Result<void>> copy) {
  auto copying = with_progress(run, mount, token, std::move(copy));
  auto waiting = wait_until_unwanted(run);
  const auto first = co_await ports::first_of(std::move(copying), std::move(waiting));
  if (first.index() == 0) co_return std::get<0>(first);
  progress_.erase(run);
  // The deletion can take as long as the copy, and must not delay a drain.
  ports::spawn(ports_.executor, ports_.files.abort_seed(mount.source, mount.path, token));
  co_return core::fail(core::Errc::fenced,
                       fmt::format("the copy of the initial files of {} was cancelled, because the "
                                   "instance was stopped or replaced",
                                   mount.target));
}

Task<Result<void>> MountSources::seed(Seed from) {
  const Mount& mount = from.mount;
  const std::string token = new_token();
  CO_TRY(const auto directory, co_await ports_.files.begin_seed(mount.source, mount.path, token));
  if (!directory) co_return Result<void>();
  auto from_image = copy_from_image(from, *directory);
  auto copied = co_await with_progress(from.run, mount, token, std::move(from_image));
  if (copied) {
    auto work = ports_.files.commit_seed(mount.source, mount.path, token);
    copied = co_await follow_copy(from.run, mount, token, std::move(work));
  }
  if (copied || copied.error().code == core::Errc::fenced) co_return copied;

  ports::spawn(ports_.executor, ports_.files.abort_seed(mount.source, mount.path, token));
  const std::string problem =
      fmt::format("cannot copy the image's {} to drive:{}/{}: {}", mount.target, mount.source,
                  mount.path, copied.error().context);
  // Storage such as NFS with root_squash does not let root set the owner of a copy.
  if (copied.error().cause != core::Cause::ownership_refused) {
    co_return core::fail(copied.error(),
                         problem + "; mount it with nocopy to start with an empty directory");
  }
  log_(fmt::format("{}: {}; the directory stays empty", text_of(from.run.instance), problem));
  co_return Result<void>();
}

/// Docker copies an image's files into an empty volume when it creates a container. This container
/// is never started. It has the run's labels, so the reconciler removes it if this process dies.
Task<Result<void>> MountSources::copy_from_image(Seed from, std::string directory) {
  using Kind = ports::ContainerConfig::Mount::Kind;
  const ports::VolumeConfig view{.name = text_of(from.run.instance) + "_clouduler-seed",
                                 .labels = container::owner_labels(cluster_, from.run),
                                 .directory = std::move(directory)};
  container::RunLabels labels;
  labels.cluster = cluster_;
  labels.run = from.run;
  labels.start = container::start_name(from.run, ports_.random.next());
  ports::ContainerConfig config;
  config.labels = to_labels(labels);
  config.image = from.image;
  config.entrypoint = container::Words{"never-started"};
  config.network_mode = "none";
  config.mounts.push_back({.kind = Kind::volume, .source = view.name, .target = from.mount.target});
  // Docker would create an anonymous volume for each of these paths.
  container::ServiceSpec only_this;
  only_this.mounts = {from.mount};
  for (const std::string& target : instance_volume_targets(only_this, from.image_volumes)) {
    config.mounts.push_back({.kind = Kind::tmpfs, .source = {}, .target = target});
  }

  CO_TRY_VOID(co_await ports_.engine.remove_view(view.name));
  CO_TRY_VOID(co_await ports_.engine.ensure_volume(view));
  const auto id = co_await ports_.engine.create(std::move(config));
  if (id) CO_TRY_VOID(co_await ports_.engine.remove(*id));
  auto removed = co_await ports_.engine.remove_view(view.name);
  if (!id) co_return std::unexpected(id.error());
  co_return removed;
}

}  // namespace drivers
