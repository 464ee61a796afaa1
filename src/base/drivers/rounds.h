#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/signal.h"
#include "base/ports/task.h"
#include "base/ports/timers.h"

namespace drivers {

/// A question that costs, asked for all who want to know at once: each caller gets the answer of a
/// round that began after the caller came, however many there are. Two rounds never run at once,
/// nor begin within `pause`.
///
/// On one executor; outlives its callers.
class Rounds {
 public:
  using Question = std::function<ports::Task<core::Result<void>>()>;

  Rounds(ports::asio::any_io_executor executor, ports::Timers& timers, core::Time pause,
         Question question)
      : timers_(timers),
        pause_(pause),
        question_(std::move(question)),
        ended_(std::move(executor)) {}

  ports::Task<core::Result<void>> ask();

 private:
  ports::Timers& timers_;
  const core::Time pause_;
  Question question_;
  std::uint64_t begun_ = 0;
  std::uint64_t done_ = 0;
  bool is_running_ = false;
  core::Time not_before_{0};
  core::Result<void> answer_;  // Of round done_.
  ports::Signal ended_;
};

}  // namespace drivers
