#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstring>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "base/core/encoding/size_unit.h"
#include "containers/adapters/volume_copies/tree_archive.h"
#include "containers/cli/volumes/job_client.h"
#include "containers/cli/volumes/move_commands.h"
#include "containers/ports/volume_copies.h"

namespace app {
namespace {

constexpr auto kChunkRetryPause = std::chrono::milliseconds(200);
constexpr auto kChunkRetryTimeout = std::chrono::seconds(70);  // The job fails first.
constexpr auto kPartialChunkWait = std::chrono::seconds(2);
constexpr int kInputPollMs = 200;

volatile std::sig_atomic_t archive_interrupted = 0;

/// The first signal makes the command cancel its job, so that the instances restart at once. The
/// second one ends the process.
void catch_archive_interrupts() {
  struct sigaction action {};
  action.sa_handler = [](int) { archive_interrupted = 1; };
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(number, &action, nullptr);
}

core::Result<void> check_not_interrupted() {
  if (archive_interrupted == 0) return {};
  return core::fail(core::Errc::conflict, "interrupted; the job is cancelled");
}

std::unexpected<core::Error> archive_file_failure(const char* verb, const std::string& name) {
  return core::fail(core::Errc::conflict,
                    fmt::format("cannot {} {}: {}", verb, name, std::strerror(errno)));
}

/// Returns a full chunk, or less from a slow input. Empty: the input has ended.
core::Result<std::string> read_input_chunk(int input) {
  std::string chunk(ports::kArchiveChunkBytes, '\0');
  std::size_t size = 0;
  const auto deadline = std::chrono::steady_clock::now() + kPartialChunkWait;
  while (size < chunk.size() && (size == 0 || std::chrono::steady_clock::now() < deadline)) {
    TRY_VOID(check_not_interrupted());
    pollfd readable{.fd = input, .events = POLLIN, .revents = 0};
    if (::poll(&readable, 1, kInputPollMs) <= 0) continue;
    const ssize_t count = ::read(input, &chunk[size], chunk.size() - size);
    if (count == 0) break;
    if (count < 0 && errno != EINTR) return archive_file_failure("read", "the archive");
    if (count > 0) size += static_cast<std::size_t>(count);
  }
  chunk.resize(size);
  return chunk;
}

class InputArchive final : public ports::ArchiveReader {
 public:
  explicit InputArchive(int input) : input_(input) {}

  ports::Task<core::Result<std::string>> read() override { co_return read_input_chunk(input_); }

 private:
  int input_;
};

core::Result<void> write_output_chunk(int output, std::string_view chunk) {
  while (!chunk.empty()) {
    TRY_VOID(check_not_interrupted());
    const ssize_t count = ::write(output, chunk.data(), chunk.size());
    if (count < 0 && errno != EINTR) return archive_file_failure("write", "the archive");
    if (count > 0) chunk.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

/// The target of an export. A regular file gets its name only when the archive is complete.
class ArchiveOutput {
 public:
  ArchiveOutput() = default;
  ArchiveOutput(const ArchiveOutput&) = delete;
  ArchiveOutput& operator=(const ArchiveOutput&) = delete;
  ~ArchiveOutput() {
    if (!partial_.empty()) ::unlink(partial_.c_str());
  }

  core::Result<void> open(const std::string& path) {
    if (path == "-") {
      if (::isatty(STDOUT_FILENO) == 0) return {};
      return core::fail(core::Errc::invalid, "standard output is a terminal",
                        "redirect it, or name a file with --output");
    }
    path_ = path;
    struct stat status {};
    if (::lstat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode)) {
      file_ = adapters::File::open(path, O_WRONLY | O_CREAT | O_TRUNC, S_IRUSR | S_IWUSR);
    } else {
      partial_ = fmt::format("{}.partial-{:08x}", path, system_random_number() >> 32U);
      file_ = adapters::File::open(partial_, O_WRONLY | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR);
    }
    return file_ ? core::Result<void>() : archive_file_failure("create", path);
  }

  int fd() const { return file_ ? file_.fd() : STDOUT_FILENO; }

  core::Result<void> commit() {
    if (partial_.empty()) return {};
    if (::fsync(fd()) != 0 || ::rename(partial_.c_str(), path_.c_str()) != 0) {
      return archive_file_failure("write", path_);
    }
    partial_.clear();
    return {};
  }

 private:
  std::string path_;
  std::string partial_;
  adapters::File file_;
};

/// Chunks may be repeated, so that the API's node can restart meanwhile.
ports::Task<core::Result<std::string>> send_chunk_request(AdminCall& call,
                                                          ports::AdminRequest request) {
  const auto deadline = std::chrono::steady_clock::now() + kChunkRetryTimeout;
  for (;;) {
    CO_TRY_VOID(check_not_interrupted());
    auto response = co_await call.client.send(request);
    if (response || !may_pass(response.error()) || std::chrono::steady_clock::now() > deadline) {
      co_return response;
    }
    co_await pause_for(kChunkRetryPause);
  }
}

/// Returns the size of the archive.
ports::Task<core::Result<std::uint64_t>> download_archive(AdminCall& call, api::VolumeJob job,
                                                          int output) {
  CopyProgress progress;
  std::uint64_t size = 0;
  ports::AdminRequest request{.target = {}, .body = {}, .method = core::HttpMethod::get};
  for (std::uint64_t number = 0;; ++number) {
    request.target = fmt::format("{}/archive?chunk={}", job_target(job), number);
    CO_TRY(const std::string chunk, co_await send_chunk_request(call, request));
    if (chunk.empty()) co_return size;
    CO_TRY_VOID(write_output_chunk(output, chunk));
    size += chunk.size();
    progress.report(size);
  }
}

ports::Task<core::Result<std::uint64_t>> upload_archive(
    AdminCall& call, api::VolumeJob job, std::shared_ptr<ports::ArchiveReader> archive,
    std::string chunk) {
  CopyProgress progress;
  for (std::uint64_t size = 0;;) {
    ports::AdminRequest request{
        .target = fmt::format("{}/archive?offset={}", job_target(job), size),
        .body = std::move(chunk),
        .is_binary = true,
        .method = core::HttpMethod::put};
    const std::size_t length = request.body.size();
    CO_TRY_VOID(co_await send_chunk_request(call, std::move(request)));
    if (length == 0) co_return size;
    size += length;
    progress.report(size);
    CO_TRY(chunk, co_await archive->read());
  }
}

/// Runs a job's transfer, and returns the finished job with the archive's size as its progress.
/// After a failure on this side it cancels the job.
JobTask stream_archive(AdminCall& call, JobResponse job,
                       ports::Task<core::Result<std::uint64_t>> transfer) {
  const std::string target = job_target(job);
  CO_TRY_VOID(co_await follow_job(call, job, JobGoal::copying));
  const auto size = co_await std::move(transfer);
  if (!size) {
    const auto known = co_await call.client.get<api::VolumeJob>(target);
    if (known && known->state == "failed") {
      co_return co_await follow_job(call, *known, JobGoal::done);
    }
    (void)co_await call.client.remove<api::VolumeJob>(target);
    co_return core::fail(core::Errc::conflict, size.error().context);
  }
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) (void)std::signal(number, SIG_DFL);
  CO_TRY(job, co_await follow_job(call, job, JobGoal::done));
  job.progress.emplace().bytes = *size;
  job.json["bytes"] = *size;
  co_return job;
}

AdminTask export_volume(AdminCall& call) {
  const std::string path = call.flags.text("output");
  api::NewVolumeJob request = job_request(call, "export");
  CO_TRY(request.live, call.flags.on("live"));
  if (call.json && path == "-") {
    co_return core::fail(core::Errc::invalid, "--json requires --output FILE");
  }
  ArchiveOutput output;
  CO_TRY_VOID(output.open(path));
  catch_archive_interrupts();
  CO_TRY(JobResponse job, co_await begin_job(call, request));
  auto transfer = download_archive(call, job, output.fd());
  CO_TRY(job, co_await stream_archive(call, job, std::move(transfer)));
  CO_TRY_VOID(output.commit());
  const std::string text = fmt::format("volume {} is exported ({})\n", call.arguments.at(0),
                                       core::size_text(job.progress->bytes));
  if (path != "-") co_return call.show(job, text);
  tell("{}", text);
  co_return kDone;
}

/// Sets `replace` in the request if the import replaces data and the user agrees.
ports::Task<core::Result<api::NewVolumeJob>> confirm_import(AdminCall& call,
                                                            api::NewVolumeJob request,
                                                            bool can_ask) {
  CO_TRY(const bool is_confirmed, call.flags.consent("yes"));
  request.replace = is_confirmed;
  if (is_confirmed || !can_ask) co_return request;
  api::NewVolumeJob preview = request;
  preview.dry_run = true;
  CO_TRY(const auto plan, co_await call.client.post<api::VolumeJob>("/v1/volume-jobs", preview));
  if (!plan.replaces_data.value_or(false)) co_return request;
  CO_TRY(const bool agrees,
         ask_consent(fmt::format("Replace the data of volume {}? The old data is kept as a retired "
                                 "copy.",
                                 call.arguments.at(0))));
  if (!agrees) co_return core::fail(core::Errc::conflict, "the import was not confirmed");
  request.replace = true;
  co_return request;
}

AdminTask import_volume(AdminCall& call) {
  const std::string path = call.flags.text("input");
  const bool is_terminal = ::isatty(STDIN_FILENO) != 0;
  adapters::File file;
  if (path != "-") {
    file = adapters::File::open(path, O_RDONLY);
    if (!file) co_return archive_file_failure("open", path);
  } else if (is_terminal) {
    co_return core::fail(core::Errc::invalid, "standard input is a terminal",
                         "redirect it, or name a file with --input");
  } else {
    CO_TRY_VOID(keep_stdin(call.flags));
  }
  const int input = file ? file.fd() : STDIN_FILENO;
  api::NewVolumeJob request = job_request(call, "import");
  CO_TRY(request, co_await confirm_import(call, request, is_terminal));
  const auto archive = std::make_shared<InputArchive>(input);
  CO_TRY(const JobResponse job, co_await import_archive(call, request, archive));
  CO_TRY_VOID(co_await await_job_instances(call, job));
  co_return call.show(job, job_result_text(job));
}

FlagSpec archive_file_flag(const char* name, const char* help) {
  return without_variable(
      {.name = name, .value = "FILE", .fallback = "-", .help = help, .letter = name[0]});
}

CommandSpec volume_export_command() {
  return {.path = "volume export",
          .summary = "Write a volume's files as a tar archive",
          .arguments = {"NAME"},
          .flags = api_flags(
              {archive_file_flag("output", "File for the archive; - is standard output"),
               copy_node_flag("Node of the copy to export; required if several nodes have one"),
               without_variable({"live", "", "",
                                 "Leave the volume's containers running; files that change "
                                 "meanwhile may be inconsistent"})}),
          .examples =
              "  # Save the database's volume, compressed\n"
              "  clouduler volume export shop_db | zstd > shop_db.tar.zst\n",
          .run = calls(kContainerApi, export_volume),
          .details =
              "Without --live, the instances that use the volume are stopped until the archive "
              "has been written."};
}

CommandSpec volume_import_command() {
  return {
      .path = "volume import",
      .summary = "Create or replace a volume's files from a tar archive",
      .arguments = {"NAME"},
      .flags =
          api_flags({archive_file_flag("input", "File of the archive; - is standard input"),
                     copy_node_flag("Node of a new or missing volume, or of the copy to replace"),
                     without_variable(yes_flag("Replace the volume's data without asking"))}),
      .examples =
          "  # Create a volume on node b before the first deploy\n"
          "  tar -C /srv/db -c . | clouduler volume import shop_db --node b\n"
          "  # Restore an export\n"
          "  clouduler volume import shop_db -i shop_db.tar.zst --yes\n",
      .run = calls(kContainerApi, import_volume),
      .details =
          "The archive may be compressed with gzip, zstd, xz or bzip2. The instances that use "
          "the volume are stopped meanwhile. The old data is kept until `clouduler volume rm`."};
}

}  // namespace

JobTask import_archive(AdminCall& call, api::NewVolumeJob request,
                       std::shared_ptr<ports::ArchiveReader> archive) {
  // Nothing is stopped before the input has begun.
  CO_TRY(std::string first, co_await archive->read());
  if (first.empty()) co_return core::fail(core::Errc::conflict, "the archive is empty");
  if (const auto head = adapters::check_archive_head(first); !head) {
    co_return core::fail(core::Errc::conflict, head.error().context);
  }
  catch_archive_interrupts();
  CO_TRY(const JobResponse job, co_await begin_job(call, request));
  auto transfer = upload_archive(call, job, archive, std::move(first));
  co_return co_await stream_archive(call, job, std::move(transfer));
}

std::vector<CommandSpec> volume_archive_commands() {
  return {volume_export_command(), volume_import_command()};
}

}  // namespace app
