#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "base/adapters/http/server.h"
#include "base/adapters/tls/certificate_files.h"
#include "base/cli/server/gate.h"
#include "base/ports/timers.h"
#include "streams/adapters/frames/frame_server.h"
#include "streams/cli/server/descriptors.h"
#include "streams/cli/server/serve_options.h"

namespace app {

/// Where a stream node is reached: streams and administration over HTTP, and Kafka's protocol. What
/// other machines can reach speaks TLS if there is a certificate; loopback never does.
class Listeners {
 public:
  /// `threads`: of connections alone; 0: `logic` has them. `options` must outlive this.
  Listeners(const ServeOptions& options, std::size_t threads, boost::asio::io_context& logic);

  /// Takes the ports; HTTP is answered 503 until the gates are open, Kafka's protocol not at all
  /// before its server serves. invalid: the certificate is of no use.
  core::Result<void> listen(const DescriptorPlan& descriptors);

  Gate& streams() { return stream_gate_; }
  Gate& admin() { return admin_gate_; }
  adapters::HttpServer& http() { return *http_; }
  adapters::FrameServer* kafka() { return kafka_.get(); }  // Null: Kafka is not served.
  adapters::FrameServer* external_kafka() { return external_kafka_.get(); }  // Null: there is none.

  /// The sums over both Kafka listeners. Call this only if Kafka is served.
  adapters::FrameServerStats kafka_stats() const;

  const ports::RequestMemory& memory() const { return *memory_; }
  const adapters::CertificateFiles* certificate() const { return certificate_.get(); }

  /// What other nodes and clients are told, to reach this one. Of Kafka's: empty if it is not
  /// served.
  std::string http_address() const;
  std::string kafka_address() const;
  std::string external_kafka_address() const;

  /// The bound address of the Kafka listener, and the security.protocol that its clients need.
  /// Call these only if Kafka is served.
  std::string kafka_bound_address() const;
  std::string kafka_security_protocol() const;

  /// `streams on 127.0.0.1:4437, admin on ...`, for the log.
  std::string text() const;

  /// Takes no more connections, and gives those that are there their time. False: some were cut.
  ports::Task<bool> drain(core::Time at_most, ports::Timers& timers);

 private:
  core::Result<std::uint16_t> take(const HostPort& where, Gate& gate, std::size_t connections,
                                   std::uint64_t max_body);
  core::Result<void> listen_for_kafka(std::size_t connections);
  const adapters::CertificateFiles* certificate_for(const HostPort& where) const;

  const ServeOptions& options_;
  const std::shared_ptr<ports::RequestMemory> memory_;       // Of all listeners.
  std::unique_ptr<adapters::CertificateFiles> certificate_;  // Null: no TLS.
  Gate stream_gate_;
  Gate admin_gate_;
  std::uint16_t stream_port_ = 0;
  std::uint16_t admin_port_ = 0;
  std::uint16_t kafka_port_ = 0;
  std::uint16_t external_kafka_port_ = 0;
  std::unique_ptr<adapters::HttpServer> http_;    // Its threads call all of the above.
  std::unique_ptr<adapters::FrameServer> kafka_;  // On the same threads.
  std::unique_ptr<adapters::FrameServer> external_kafka_;
};

}  // namespace app
