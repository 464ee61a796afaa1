#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

// Keeps the users and writers of volume rows in step with the runs. Part of apply.

/// Assigns the instance to the copies of its volumes on `node`, and adds the rows that are missing.
/// Its anonymous and image volumes on other nodes are left behind.
void assign_volumes(State& state, const InstanceKey& instance, core::NodeId node);

/// Sets VolumeRow::has_driver of the existing volumes that the stack declares with a driver.
void mark_driver_volumes(State& state, const std::string& stack);

/// Records a placed run as a writer of the volumes that it mounts writable.
void add_volume_writer(State& state, const Run& run);

/// For a run that has stopped or was given up.
void remove_volume_writer(State& state, const Run& run);

/// Withdraws every run that mounts the copy, including completed ones and readers.
void withdraw_volume_users(State& state, const VolumeKey& key);

/// Carries out an edit that is_current(): withdraws the runs on retired and dropped copies, and
/// changes the mounts of all stacks to the new locations.
void change_volumes(State& state, const VolumeChanges& changes, core::WallMs at_ms);

/// Derives the rows of a cluster that has just reached kVolumeRows. No run changes.
void infer_volume_rows(State& state);

/// Drops the rows of a one-off run's anonymous and image volumes, which would grow without limit.
/// The nodes keep and list the data.
void forget_volumes_of_run(State& state, const std::string& stack);

/// Marks the copies on a removed node as missing.
void lose_volumes_of_node(State& state, const std::string& node);

}  // namespace container
