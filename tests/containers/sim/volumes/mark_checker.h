#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/containers/sim/volumes/api_cluster.h"

namespace sim {

/// Lets each container write numbered marks to its volumes, and checks that it finds all earlier
/// ones. It knows only the machines, and never reads the cluster's state.
///
/// A service is named ROLE or ROLE-SUFFIX, and runs the image ROLE. The data at one path of a
/// role's replica is one series of marks, whatever the service is called. The first replicas of all
/// roles share the series at /shared. The images `db` and `cache` have a VOLUME at /ROLE/image.
class MarkChecker {
 public:
  explicit MarkChecker(ApiCluster& cluster);

  /// The node is killed or drained, so an image's volume that is on it may be left behind.
  /// That does not hold for the stacks that were said to survive.
  void allow_failover(std::uint32_t node, const std::set<std::string>& survivors = {});
  void add_left_behind_event(const std::string& text) { events_.insert(text); }
  /// For a healthy cluster: all marks must be stored, and each abandoned series needs its event.
  void check_at_rest();

  /// The IDs of the instances whose containers run.
  std::multiset<std::string> running();
  /// The first violation; empty: there is none.
  const std::string& failure() const { return failure_; }
  const std::map<std::string, std::uint64_t>& reached() const { return reached_; }

 private:
  struct Series {
    std::string name;        // Its file in the volume, which holds the number of the last mark.
    std::string volume;      // Only series with the same value may share storage.
    std::string first_path;  // The last part of its first path, which names an image's volume.
    std::uint64_t last = 0;
    std::string location = {};
    std::set<std::uint32_t> failed_nodes = {};  // Since the cluster was last healthy with it.
    bool needs_event = false;                   // It was left behind.
  };

  struct Writer {
    ContainerHost* host;
    std::size_t span;
    container::InstanceKey instance;
    container::Storage storage;
    Series* series;

    bool runs() const { return !host->machine().spans()[span].ended; }
    SimData* data() const { return host->volumes().data_of(storage); }
  };

  void start(ContainerHost& host, const SimMachine::Span& span);
  Series& series_for(const Writer& writer, const std::string& target);
  /// Whether a node that has failed has all of the series' marks in a Docker volume.
  bool is_on_failed_node(const Series& series);
  void check_overlap(const Writer& writer);
  void write(const Writer& writer);
  void tick();
  void fail(const std::string& text);

  ApiCluster& cluster_;
  std::deque<Series> series_;
  std::map<std::string, Series*> current_;
  std::vector<Writer> writers_;
  std::set<std::string> events_;
  std::map<std::string, std::uint64_t> reached_;
  std::string failure_;
};

/// `db` for the service `db-new`.
inline std::string role_of(const std::string& service) {
  return service.substr(0, service.find('-'));
}

}  // namespace sim
