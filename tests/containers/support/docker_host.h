#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace tests {

/// A real dockerd of a test's own, on a host of its own (tests/containers/support/docker_host.sh),
/// with the image clouduler/test:1. Needs root. All that runs there ends with this process, even a
/// killed one.
class DockerHost {
 public:
  explicit DockerHost(bool has_docker = true);
  DockerHost(const DockerHost&) = delete;
  DockerHost& operator=(const DockerHost&) = delete;
  ~DockerHost();

  /// The one that all tests of this executable share, started when it is first asked for.
  static DockerHost& shared();
  /// Another one, without dockerd: there much sooner, for tests that only want its cgroups.
  static DockerHost& shared_bare();

  std::string socket() const { return directory_ + "/docker.sock"; }
  std::string path(const std::string& name) const { return directory_ + "/" + name; }

  /// Stops the engine's process where it stands; containers go on.
  void hang();
  void resume();

  /// The words that run what follows them on that host.
  std::vector<std::string> entry() const;
  /// Runs a program on that host to its end; its exit status.
  int run(std::vector<std::string> words) const;
  /// Starts one; returns the process that entered the host for it.
  pid_t start(std::vector<std::string> words) const;

 private:
  void signal_dockerd(int number) const;

  std::string name_;
  std::string directory_;
  pid_t boot_ = -1;
  pid_t first_ = -1;  // Its first process.
};

}  // namespace tests
