#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace tests {

/// A PostgreSQL of a test's own, with its files in a directory of its own, on a free port of this
/// machine; removed with all that is in it. It ends with this process, even a killed one. Debian's
/// own cluster is not touched.
///
/// The server refuses to run as root; then it runs as the user `postgres` that its package makes.
class PostgresServer {
 public:
  /// Makes and starts one. `settings` are of postgresql.conf: "fsync=off".
  explicit PostgresServer(std::vector<std::string> settings = {});
  PostgresServer(const PostgresServer&) = delete;
  PostgresServer& operator=(const PostgresServer&) = delete;
  ~PostgresServer();

  /// The one that all tests of this executable share, started when it is first asked for.
  static PostgresServer& shared();

  /// Of its only database, for a schema that nobody else has been given.
  std::string fresh_url() { return url(fresh_schema()); }
  std::string fresh_schema();
  std::string url(const std::string& schema) const { return url_at(port_, schema); }
  /// The same by way of a proxy or a pooler on that port.
  static std::string url_at(std::uint16_t port, const std::string& schema);

  std::uint16_t port() const { return port_; }
  std::string path(const std::string& name) const { return directory_ + "/" + name; }

  /// Power cut and start, for what is running and for what the disk has.
  void kill9();
  /// Returns when it takes connections.
  void start();
  /// Ends it as an operator would, without waiting for clients.
  void stop();

  /// Runs a program as the user that the server runs as, to its end; its exit status.
  static int run_to_end(const std::vector<std::string>& words);

 private:
  void end(int signal);

  std::vector<std::string> settings_;
  std::string directory_;
  std::uint16_t port_ = 0;
  pid_t pid_ = -1;
  int schemas_ = 0;
};

/// A PgBouncer in transaction mode in front of a server, with a few server connections.
class PgBouncer {
 public:
  explicit PgBouncer(const PostgresServer& server);
  PgBouncer(const PgBouncer&) = delete;
  PgBouncer& operator=(const PgBouncer&) = delete;
  ~PgBouncer();

  std::uint16_t port() const { return port_; }

 private:
  std::uint16_t port_;
  pid_t pid_ = -1;
};

}  // namespace tests
