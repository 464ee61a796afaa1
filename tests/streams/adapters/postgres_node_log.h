#pragma once

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "streams/adapters/postgres/log/postgres_log.h"
#include "tests/base/support/place.h"

namespace adapters {

/// One node's log, and the thread that it is called from.
struct NodeLog {
  explicit NodeLog(const std::string& url, PostgresLogOptions options = {})
      : log(std::move(*PostgresLog::open(place.executor(), *parse_postgres_url(url), options))) {}

  core::Result<core::Index> append(std::vector<std::string> batch) {
    return place.run(log->append(std::move(batch), ports::LogSpace::ordinary));
  }
  core::Result<std::vector<ports::LogEntry>> read(std::uint64_t after) {
    return place.run(log->read(core::Index{after}, 10'000));
  }
  /// Until something holds that happens elsewhere.
  bool run_until(const std::function<bool()>& done) {
    return place.run_until([&] {
      const bool is_done = done();
      boost::asio::post(place.executor(), [] {});  // So that it looks again at once.
      return is_done;
    });
  }
  std::vector<std::string> payloads() {
    std::vector<std::string> found;
    const auto entries = read(0);
    EXPECT_TRUE(entries);
    if (!entries) return found;
    for (const auto& entry : *entries) found.push_back(entry.payload);
    return found;
  }

  tests::RealPlace place;
  std::unique_ptr<PostgresLog> log;
};

}  // namespace adapters
