#pragma once

#include <cstdint>

#include "containers/model/state/command.h"

namespace container {

// Format levels of the container service's log that this build reads and writes (rule Q18): 2 came
// with SetFormatLevel and the commands behind it, 3 with RotateKeys, sealed environments and
// State::drive_ids, 4 with SetDefaultDrive, 5 with instance volumes, 6 with the cluster network,
// 7 with rolling update policies and stack history, 8 with storage fencing.
// docs/internals/formats/container-log.md.
inline constexpr std::uint32_t kOldestFormat = 1;
inline constexpr std::uint32_t kNewestFormat = 8;

/// From this level on apply() judges some commands otherwise than before: whatever changes that has
/// to ask for the cluster's level.
inline constexpr std::uint32_t kFormatOfDriveIds = 3;
inline constexpr std::uint32_t kFormatOfSealedEnvironments = 3;
inline constexpr std::uint32_t kFormatOfKeptHomes = 3;
inline constexpr std::uint32_t kFormatOfInheritedHomes = 4;

/// Earlier builds refuse what has these fields: nobody fills them below the level.
inline constexpr std::uint32_t kFormatOfLackedImages = 4;  // NodeFacts::lacked_images.
inline constexpr std::uint32_t kFormatOfFullNews = 4;  // Beat::handovers, ProbeNews::is_unheard.
inline constexpr std::uint32_t kFormatOfDefaultDrive = 4;  // DeployStack::is_new.
inline constexpr std::uint32_t kFormatOfExposedPorts = 4;  // And Mount::is_uncopied.
/// InstanceRow::arrived and has_moved, NodeFacts::volumes, Mount::creates_source, and
/// Mount::is_uncopied of a drive.
inline constexpr std::uint32_t kFormatOfInstanceVolumes = 5;
/// State::network, NodeFacts::network, the addresses of runs, and the fields that choose_network()
/// sets.
inline constexpr std::uint32_t kFormatOfClusterNetwork = 6;
/// Stack history, UpdateRow, State::logins, Mount::upload, network_mode service:NAME, and the
/// fields of ServiceSpec from `update` on.
inline constexpr std::uint32_t kFormatOfOperations = 7;
/// MountRow and its commands, Drive::client, and the drive timeout.
inline constexpr std::uint32_t kFormatOfStorageFencing = 8;

/// Removes the options of kFormatOfOperations that earlier releases accepted and ignored.
void drop_update_options(StackSpec& spec);

/// Whether the stack uses something that came with kFormatOfOperations.
bool needs_operations_format(const StackSpec& spec);

/// Takes out of a spec what came with kFormatOfExposedPorts: earlier builds ignored those keys.
void drop_exposed_and_uncopied(StackSpec& spec);

/// The first level whose builds read the command. Nobody proposes what the cluster's level does not
/// have: nodes of an earlier build would stop at it.
std::uint32_t format_of(const Command& command);

}  // namespace container
