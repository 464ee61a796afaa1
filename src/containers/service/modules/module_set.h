#pragma once

#include <vector>

namespace drivers {

class Module;
class ExecModule;
class LogsModule;
class StatsModule;
class ImagesModule;
class VolumesModule;
class DrivesModule;
class RunModule;
class VolumeJobsModule;
class VolumeBackupsModule;
class NetworkModule;
class NotificationsModule;
class StorageModule;
class HealthModule;
class HttpsModule;

/// The modules of a node. A daemon has all of them. A test may omit a module if it calls none of
/// that module's routes.
struct ModuleSet {
  ExecModule* exec = nullptr;
  LogsModule* logs = nullptr;
  StatsModule* stats = nullptr;
  ImagesModule* images = nullptr;
  VolumesModule* volumes = nullptr;
  DrivesModule* drives = nullptr;
  RunModule* run = nullptr;
  VolumeJobsModule* volume_jobs = nullptr;
  NetworkModule* network = nullptr;
  StorageModule* storage = nullptr;
  VolumeBackupsModule* volume_backups = nullptr;
  HealthModule* health = nullptr;
  NotificationsModule* notifications = nullptr;
  HttpsModule* https = nullptr;

  std::vector<Module*> all() const;
};

}  // namespace drivers
