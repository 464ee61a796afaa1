#include "containers/service/modules/volume_jobs/archive_sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace drivers {

using core::Errc;
using core::Result;
using ports::Task;

struct ArchiveSources::Session {
  explicit Session(const ports::asio::any_io_executor& executor) : changed(executor) {}

  container::Storage storage;
  ports::ArchiveUse use = ports::ArchiveUse::move;
  std::map<std::uint64_t, std::string> chunks;
  std::uint64_t produced = 0;
  std::uint64_t wanted = 0;  // The highest chunk that was requested.
  std::uint64_t sent_bytes = 0;
  bool is_packed = false;
  bool is_delivered = false;
  std::optional<container::TreeDigest> digest;
  std::string error;
  ports::Signal changed;
};

ArchiveSources::ArchiveSources(JobContext& context) : context_(context) {
  context_.requests.handle(this, &ArchiveSources::open);
  context_.requests.handle(this, &ArchiveSources::read);
  context_.requests.handle(this, &ArchiveSources::digest);
}

Result<std::shared_ptr<ArchiveSources::Session>> ArchiveSources::find(TransferId id) const {
  const auto found = sessions_.find(id);
  if (found != sessions_.end() && !found->second.expired()) return found->second.lock();
  return core::fail(Errc::not_found, "the archive is not open");
}

Task<Result<JobReply>> ArchiveSources::digest(DigestArchive request) {
  CO_TRY(const std::shared_ptr<Session> session, find(request.id));
  session->chunks.clear();
  const auto has_ended = [session] { return session->digest || !session->error.empty(); };
  JobReply reply;
  reply.is_ready = co_await context_.wait(session->changed, has_ended, kJobCallWait);
  if (!session->error.empty()) co_return core::fail(Errc::conflict, session->error);
  reply.digest = session->digest.value_or(container::TreeDigest());
  co_return reply;
}

Task<Result<JobReply>> ArchiveSources::open(OpenArchive request) {
  const TransferId id = request.id;
  const auto is_current = [id](const container::State& state) {
    const container::VolumeJob* job = JobContext::running_job(state, id.job);
    return job != nullptr && job->attempt == id.attempt && id.transfer < job->transfers.size();
  };
  JobReply reply;
  reply.is_ready = co_await context_.until(is_current, kJobCallWait);
  std::erase_if(sessions_, [](const auto& entry) { return entry.second.expired(); });
  if (!reply.is_ready || sessions_.contains(id)) co_return reply;

  const container::StatePtr view = context_.service.view();
  const container::VolumeJob& job = view->volume_jobs.at(id.job);
  const container::VolumeTransfer& transfer = job.transfers[id.transfer];
  const auto session = std::make_shared<Session>(context_.logic);
  if (job.kind == container::VolumeJob::Kind::move) {
    session->storage = view->volumes.rows.at(transfer.volume).storage;
  } else {
    session->storage = transfer.to;
    session->use = job.is_live ? ports::ArchiveUse::live_user : ports::ArchiveUse::user;
  }
  sessions_[id] = session;
  context_.start(fmt::format("archive {} {} {}", core::raw(id.job), id.attempt, id.transfer),
                 keep(session), std::not_fn(is_current));
  co_return reply;
}

Task<Result<JobReply>> ArchiveSources::read(ReadArchiveChunk request) {
  CO_TRY(const std::shared_ptr<Session> session, find(request.id));
  const std::uint64_t number = request.chunk;
  const std::uint64_t distance =
      std::max(number, session->wanted) - std::min(number, session->wanted);
  if (distance > kArchiveWindow) {
    co_return core::fail(Errc::invalid, fmt::format("chunk {} is out of order: the archive is at "
                                                    "chunk {}",
                                                    number, session->wanted));
  }
  session->wanted = std::max(session->wanted, number);
  std::erase_if(session->chunks, [&session](const auto& chunk) {
    return chunk.first + kArchiveWindow < session->wanted;
  });
  session->changed.notify_all();
  const auto is_there = [session, number] {
    return number < session->produced || session->is_packed || !session->error.empty();
  };
  JobReply reply;
  reply.is_ready = co_await context_.wait(session->changed, is_there, kJobCallWait);
  if (!session->error.empty()) co_return core::fail(Errc::conflict, session->error);
  if (!reply.is_ready) co_return reply;
  if (number >= session->produced) {
    session->is_delivered = true;
  } else if (session->chunks.contains(number)) {
    reply.bytes = session->chunks.at(number);
    session->sent_bytes = number * ports::kArchiveChunkBytes + reply.bytes.size();
  } else {
    co_return core::fail(Errc::invalid, fmt::format("chunk {} was already discarded", number));
  }
  session->changed.notify_all();
  co_return reply;
}

Task<void> ArchiveSources::keep(std::shared_ptr<Session> session) {
  const auto produced = co_await produce(session);
  if (!produced) session->error = produced.error().context;
  session->changed.notify_all();
  for (;;) co_await session->changed.wait();
}

Task<Result<void>> ArchiveSources::produce(std::shared_ptr<Session> session) {
  CO_TRY(auto reader, co_await context_.copies.pack(session->storage, session->use));
  while (!session->is_packed) {
    while (session->produced > session->wanted + kArchiveWindow) co_await session->changed.wait();
    CO_TRY(std::string chunk, co_await reader->read());
    session->is_packed = chunk.empty();
    if (!session->is_packed) session->chunks[session->produced++] = std::move(chunk);
    session->changed.notify_all();
  }
  reader.reset();
  if (session->use != ports::ArchiveUse::move) co_return Result<void>();
  CO_TRY(session->digest, co_await context_.copies.digest(session->storage, std::string()));
  co_return Result<void>();
}

Task<Result<void>> ArchiveSources::await_delivery(TransferId id, JobProgress& progress) {
  const std::shared_ptr<Session> session = sessions_[id].lock();
  if (!session) co_return core::fail(Errc::conflict, "the archive is not open");
  while (session->error.empty() && !session->is_delivered) {
    progress.bytes = session->sent_bytes;
    const auto has_advanced = [session, bytes = progress.bytes] {
      return session->sent_bytes != bytes || session->is_delivered || !session->error.empty();
    };
    const bool is_in_time =
        co_await context_.wait(session->changed, has_advanced, kJobStallTimeout);
    if (is_in_time) continue;
    const bool is_waiting = session->produced <= session->wanted && !session->is_packed;
    co_return core::fail(Errc::conflict, is_waiting ? "the storage has not responded for 1m"
                                                    : "the client has read nothing for 1m");
  }
  if (!session->error.empty()) co_return core::fail(Errc::conflict, session->error);
  co_return Result<void>();
}

}  // namespace drivers
