#pragma once

#include <optional>
#include <string>
#include <vector>

#include "containers/model/volume_jobs/job_rules.h"

namespace container {

// Derives from the state which nodes carry out a volume job, and why the job is waiting.

/// Why the node cannot read and write the storage at present; empty: it can.
std::string find_access_problem(const State& state, const std::string& node,
                                const Storage& storage);

/// The nodes whose containers can mount a copy: its own node, or the reachable nodes that have its
/// replicated drive.
Words nodes_with_access(const State& state, const VolumeKey& key, const Storage& storage);

/// One of nodes_with_access(), and `preferred` if possible. Empty: there is none.
std::string choose_node(const State& state, const VolumeKey& key, const Storage& storage,
                        const std::string& preferred);

/// Why the job cannot make progress at present; empty: its nodes are ready.
std::string find_job_problem(const State& state, const VolumeJob& job);

/// A run that may still write to one of the job's volumes.
std::optional<Run> find_job_writer(const State& state, const VolumeJob& job);

/// The job that staged the row's data, or retired the row; null if it is not known.
const VolumeJob* find_job_of(const State& state, const VolumeKey& key);

/// The node that must rename a row's data now. Empty: the row is not ready, or no node can.
std::string settler_of(const State& state, const VolumeKey& key);

/// The rows of a job that has switched whose data a member must still rename.
std::vector<VolumeKey> unsettled_rows(const State& state, const VolumeJob& job);

/// The existing instances that use a copy, or would at their next start.
std::vector<InstanceKey> instances_using(const State& state, const VolumeKey& key);

/// An unfinished one-off run that uses a copy. A service starts again after a job, but the run
/// would end halfway.
std::optional<InstanceKey> find_one_off_user(const State& state, const VolumeKey& key);

/// The copies on the node that keep instances there, each with those instances.
std::map<VolumeKey, std::vector<InstanceKey>> volumes_holding(const State& state,
                                                              core::NodeId node);

}  // namespace container
