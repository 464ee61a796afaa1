#include "streams/cli/backup/repository_access.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "streams/adapters/s3/place.h"
#include "streams/adapters/store_probe.h"
#include "streams/cli/backup/progress_line.h"
#include "streams/cli/server/object_stores.h"
#include "streams/node/repository/repository.h"

namespace app {
namespace {

/// The node accepts no longer location.
constexpr std::size_t kMaxRepositoryLocationBytes = 1024;
constexpr std::uint64_t kMaxTransferBytesPerSecond = std::uint64_t{1} << 40;
constexpr std::uint64_t kMinTransferBytesPerSecond = 1024;

/// Errors repeat no URL, because it may contain a password.
core::Result<std::string> parse_repository_location(const std::string& text) {
  if (is_s3(text)) {
    TRY(const auto bucket, adapters::s3::parse_place(text));
    return adapters::s3::text_of(bucket);
  }
  constexpr std::string_view kScheme = "file://";
  const std::string path = text.starts_with(kScheme) ? text.substr(kScheme.size()) : text;
  if (path.empty() || text.starts_with("s3:") || path.find("://") != std::string::npos) {
    return core::fail(core::Errc::invalid, "must be a directory, file://DIR or s3://BUCKET/PREFIX");
  }
  if (std::ranges::any_of(path, [](unsigned char letter) { return std::iscntrl(letter) != 0; })) {
    return core::fail(core::Errc::invalid, "the path must not contain control characters");
  }
  std::error_code error;
  std::string absolute = std::filesystem::weakly_canonical(
      std::filesystem::current_path(error) / std::filesystem::path(path), error);
  if (error) return core::fail(core::Errc::invalid, path + ": " + error.message());
  while (absolute.size() > 1 && absolute.ends_with('/')) absolute.pop_back();
  return absolute;
}

ports::Task<core::Result<std::unique_ptr<ports::ObjectStore>>> open_checked_repository(
    std::string location, RepositoryAccess access, ports::Timers& timers) {
  std::error_code ignored;
  const bool exists = is_s3(location) || std::filesystem::exists(location, ignored);
  if (!exists && access != RepositoryAccess::create) {
    co_return core::fail(core::Errc::invalid, "the directory does not exist");
  }
  if (exists && !is_s3(location) && !std::filesystem::is_directory(location, ignored)) {
    co_return core::fail(core::Errc::invalid, "this path is not a directory");
  }
  // Opening a directory for writing changes it, so it is checked first.
  if (exists) {
    CO_TRY(auto found, open_objects_as_found(location, timers));
    drivers::BackupRepository repository(*found);
    if (access == RepositoryAccess::create) {
      CO_TRY_VOID(co_await repository.check_is_separate());
    } else {
      CO_TRY_VOID(co_await repository.check());
    }
    if (access == RepositoryAccess::read) co_return found;
  }
  ::umask(S_IRWXG | S_IRWXO);
  CO_TRY(auto store, open_objects(location, timers));
  if (is_s3(location)) {
    // Concurrent backups and prunes rely on conditional writes.
    core::Random random(system_random_number());
    const core::BackoffOptions retries;
    const std::string folder = "probe/";
    CO_TRY_VOID(co_await adapters::probe_store(*store, timers, random, retries, folder));
  }
  if (access == RepositoryAccess::create) {
    drivers::BackupRepository repository(*store);
    CO_TRY_VOID(co_await repository.create());
  }
  co_return store;
}

core::Result<std::string> repository_location(const Flags& flags, const std::string& name) {
  if (!flags.is_set(name)) {
    return core::fail(core::Errc::invalid,
                      fmt::format("--{} is required: specify the backup repository as a directory "
                                  "or as s3://BUCKET/PREFIX",
                                  name));
  }
  auto location = parse_repository_location(flags.text(name));
  if (location && location->size() > kMaxRepositoryLocationBytes) {
    location = core::fail(core::Errc::invalid,
                          fmt::format("the location has {} bytes, and the limit is {}",
                                      location->size(), kMaxRepositoryLocationBytes));
  }
  if (!location) {
    return core::fail(core::Errc::invalid, "--" + name + ": " + location.error().context);
  }
  TRY_VOID(check_credentials("--" + name, *location));
  return location;
}

struct RepositoryCommand {
  std::string name;
  RepositoryAccess access = RepositoryAccess::read;
  std::string location{};
  bool is_json = false;
  core::Time timeout{};
};

core::Result<RepositoryCommand> parse_repository_command(const std::string& name,
                                                         const Flags& flags,
                                                         RepositoryAccess access) {
  RepositoryCommand command{name, access};
  TRY(command.is_json, flags.on("json"));
  TRY(command.timeout, flags.seconds("timeout", core::Time(0)));
  TRY(command.location,
      repository_location(flags, access == RepositoryAccess::create ? "to" : "from"));
  return command;
}

ports::Task<int> work_on_repository(ports::asio::any_io_executor executor,
                                    RepositoryCommand command, ports::Timers& timers,
                                    RepositoryWork work) {
  Watchdog watchdog(command.name, command.timeout);
  auto opened = co_await open_checked_repository(command.location, command.access, timers);
  if (!opened) {
    opened.error().context = command.location + ": " + opened.error().context;
    co_return complain(command.name, opened.error());
  }
  const auto store = watchdog.watch(std::move(*opened));
  drivers::BackupRepository repository(*store);
  const RepositoryCall call{command.name, command.location, command.is_json, command.timeout,
                            executor,     timers,           watchdog,        repository};
  const core::Result<int> status = co_await work(call);
  ProgressLine::clear();
  co_return status ? *status : complain(command.name, status.error());
}

}  // namespace

std::vector<FlagSpec> repository_flags(std::vector<FlagSpec> own) {
  std::vector<FlagSpec> flags{
      {"from", "URL", "", "Backup repository: a directory, file://DIR or s3://BUCKET/PREFIX"},
      {"json", "", "", "Print the result as JSON, for scripts"},
      progress_timeout_flag()};
  flags.insert(flags.end(), own.begin(), own.end());
  return flags;
}

FlagSpec rate_limit_flag(std::string fallback) {
  return {"rate-limit", "BYTES", std::move(fallback),
          "Maximum amount of data to read per second, such as 20MiB; 0 means no limit"};
}

FlagSpec progress_timeout_flag(std::string fallback) {
  return {"timeout", "DURATION", std::move(fallback),
          "Time without progress after which the command fails; 0 means no limit and no retry"};
}

core::Result<std::string> typed_cluster_identity(const Flags& flags, const std::string& flag) {
  if (!flags.is_typed(flag)) return "";
  if (flags.text(flag).size() == core::text_of(core::ClusterIdentity{}).size()) {
    return flags.text(flag);
  }
  return flags.refuse(flag,
                      "must be a cluster identity of 32 hexadecimal digits; list them with "
                      "`clouduler admin backups --from URL`");
}

core::Result<std::string> chosen_backup(const Flags& flags) {
  const std::string& id = flags.text("backup");
  if (!flags.is_set("backup") || stream::is_backup_id(id)) return id;
  return flags.refuse("backup",
                      "must be a backup ID such as 20270115T080000Z-5f3a9c1e; list the IDs with "
                      "`clouduler admin backups --from URL`");
}

core::Result<drivers::ObjectTransferOptions> transfer_options(const Flags& flags,
                                                              std::string verb) {
  drivers::ObjectTransferOptions options;
  TRY(options.bytes_per_s, flags.bytes("rate-limit", 0, kMaxTransferBytesPerSecond));
  if (options.bytes_per_s > 0 && options.bytes_per_s < kMinTransferBytesPerSecond) {
    return flags.refuse("rate-limit", "must be 0 or at least 1KiB; add a unit, as in 20MiB");
  }
  options.on_progress = ProgressLine(std::move(verb));
  return options;
}

drivers::ObjectTransferOptions RepositoryCall::watched(
    drivers::ObjectTransferOptions options) const {
  options.on_read = [this](core::Time delay) { watchdog.note_progress(delay); };
  return options;
}

int RepositoryCall::print(const nlohmann::ordered_json& json, const std::string& text) const {
  watchdog.stop();
  if (!is_json) return finish(command, app::print(text));
  const auto replace_invalid_utf8 = nlohmann::ordered_json::error_handler_t::replace;
  return finish(command, app::print(json.dump(2, ' ', false, replace_invalid_utf8) + "\n"));
}

int run_on_repository(const std::string& command, const Flags& flags, RepositoryAccess access,
                      const RepositoryWork& work) {
  const auto parsed = parse_repository_command(command, flags, access);
  if (!parsed) return complain(command, parsed.error());
  adapters::AsioTimers timers;
  return run_client(
      [&](auto executor) { return work_on_repository(executor, *parsed, timers, work); });
}

nlohmann::ordered_json missing_records_json(const std::vector<stream::MissingRecords>& missing) {
  auto list = nlohmann::ordered_json::array();
  for (const stream::MissingRecords& records : missing) {
    list.push_back({{"stream", records.stream}, {"start", records.base}, {"end", nullptr}});
    if (records.end) list.back()["end"] = *records.end;
  }
  return list;
}

std::string missing_records_text(const char* label,
                                 const std::vector<stream::MissingRecords>& missing) {
  std::string text;
  for (const stream::MissingRecords& records : missing) {
    text += fmt::format("{}: {}\n", label, one_line(describe(records)));
  }
  return text;
}

nlohmann::ordered_json repository_problems_json(
    const std::vector<stream::RepositoryProblem>& problems) {
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  for (const stream::RepositoryProblem& problem : problems) {
    list.push_back({{"object", problem.object}, {"message", problem.reason}});
  }
  return list;
}

std::string repository_problems_text(const std::vector<stream::RepositoryProblem>& problems) {
  std::string text;
  for (const stream::RepositoryProblem& problem : problems) text += problem.reason + "\n";
  return text;
}

nlohmann::ordered_json backup_json(const stream::BackupSummary& backup) {
  return {{"id", backup.id},
          {"cluster_id", backup.label},
          {"cluster", core::text_of(backup.cluster)},
          {"began_at_ms", backup.began_ms},
          {"streams", backup.streams},
          {"bytes", backup.bytes},
          {"partial", backup.is_partial}};
}

}  // namespace app
