#pragma once

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "base/ports/task.h"

namespace tests {

/// An event loop on which a test can wait for one task while others hang.
struct DriveLoop {
  template <class T>
  std::future<T> start(ports::Task<T> task) {
    return boost::asio::co_spawn(loop, std::move(task), boost::asio::use_future);
  }

  template <class T>
  T finish(std::future<T> done) {
    loop.restart();
    while (done.wait_for(std::chrono::seconds(0)) != std::future_status::ready) loop.run_one();
    return done.get();
  }

  template <class T>
  T wait(ports::Task<T> task) {
    return finish(start(std::move(task)));
  }

  boost::asio::io_context loop;
};

}  // namespace tests
