#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "streams/adapters/rados/librados.h"
#include "streams/adapters/rados/rados_url.h"

namespace adapters {

/// A client of one pool. Its calls block, may come from any thread, and return librados's result.
/// librados resends a request after the failure of an OSD or a connection.
class RadosConnection {
 public:
  using Steps = std::function<void(const Librados&, Librados::Write)>;

  /// `timeout` limits the connection's setup and each later request.
  ///
  /// invalid: the library or the pool is missing, or the configuration is wrong.
  /// unavailable: the monitors do not respond, or refuse the key.
  static core::Result<std::shared_ptr<RadosConnection>> open(const RadosUrl& url,
                                                             std::chrono::seconds timeout);
  explicit RadosConnection(const Librados& rados) : rados_(rados) {}
  RadosConnection(const RadosConnection&) = delete;
  RadosConnection& operator=(const RadosConnection&) = delete;
  ~RadosConnection();

  /// Applies all of the steps to the object, or none. Returns once all copies are durable.
  int change(const std::string& name, const Steps& steps) const;
  int read(const std::string& name, std::uint64_t position, std::uint64_t length,
           core::Bytes& bytes) const;
  int size_of(const std::string& name, std::uint64_t& size) const;
  /// Scans the whole pool. Objects that are created or deleted meanwhile may be left out.
  int list(const std::string& prefix, std::vector<std::string>& names) const;

 private:
  core::Result<void> configure(const RadosUrl& url, std::chrono::seconds timeout);

  const Librados& rados_;
  Librados::Cluster cluster_ = nullptr;
  Librados::Pool pool_ = nullptr;
};

}  // namespace adapters
