#include "streams/adapters/files/file_wal.h"

#include <string>
#include <utility>

#include "base/adapters/files/worker_pool.h"
#include "streams/adapters/files/wal_thread.h"

namespace adapters {

namespace asio = ports::asio;
using Appended = core::Result<ports::WalRecord>;

namespace {

template <class Handler>
WalThread::Done completion_of(Handler handler) {
  return [waiter = Waiter<Appended>::make(std::move(handler))](Appended result) mutable {
    Waiter<Appended>::answer(std::move(waiter), std::move(result));
  };
}

}  // namespace

FileWal::FileWal(std::shared_ptr<WalThread> thread, std::shared_ptr<WorkerPool> pool)
    : thread_(std::move(thread)), pool_(std::move(pool)) {}

FileWal::~FileWal() = default;

ports::Task<Appended> FileWal::append(std::vector<core::Bytes> parts) {
  return asio::async_initiate<const asio::use_awaitable_t<>, void(Appended)>(
      [this](auto handler, std::vector<core::Bytes> taken) {
        thread_->append(std::move(taken), std::exchange(expects_readers_, false),
                        completion_of(std::move(handler)));
      },
      asio::use_awaitable, std::move(parts));
}

ports::Task<core::Result<void>> FileWal::trim(std::uint64_t first_needed) {
  auto work = [thread = thread_, first_needed] { return thread->trim(first_needed); };
  co_return co_await pool_->run(std::move(work));
}

ports::Task<core::Result<void>> FileWal::end_segment() {
  auto ending = asio::async_initiate<const asio::use_awaitable_t<>, void(Appended)>(
      [this](auto handler) { thread_->end_segment(completion_of(std::move(handler))); },
      asio::use_awaitable);
  CO_TRY_VOID(co_await std::move(ending));
  co_return core::Result<void>{};
}

}  // namespace adapters
