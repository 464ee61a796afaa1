#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

#include "streams/adapters/s3/aws_settings.h"
#include "streams/adapters/s3/place.h"
#include "tests/base/support/scratch.h"

namespace tests {

/// A real S3 server, versitygw over a directory of its own, for as long as this lives. Where the
/// program is CLOUDULER_VERSITYGW says, else it is where `./dev` puts it; without it the test
/// fails.
class S3Server {
 public:
  S3Server();
  S3Server(const S3Server&) = delete;
  S3Server& operator=(const S3Server&) = delete;
  ~S3Server();

  std::uint16_t port() const { return port_; }

  /// A new bucket, as a place behind `port` (0: this server's own, else a proxy's).
  adapters::s3::Place make_bucket(const std::string& name, std::uint16_t port = 0) const;

  /// The file that holds an object.
  std::string file_of(const std::string& bucket, const std::string& key) const {
    return root_.path(bucket + "/" + key);
  }

  static adapters::s3::AwsSettings settings() {
    adapters::s3::AwsSettings settings;
    settings.credentials = {"test", "secret", ""};
    return settings;
  }

 private:
  Scratch root_;
  std::uint16_t port_ = 0;
  pid_t process_ = -1;
};

}  // namespace tests
