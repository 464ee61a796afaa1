#pragma once

#include "base/log/verdict.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

// The handlers behind apply(), one file an area. apply() has seen to it that a life that speaks is
// its node's newest one, and that a lead is the present one. Each checks everything first and
// changes the state last, so that a refused command leaves no trace.

// apply_nodes.cc
cmdlog::Outcome apply_one(State& state, const FoundCluster& command);
cmdlog::Outcome apply_one(State& state, const IssueToken& command);
cmdlog::Outcome apply_one(State& state, const RevokeToken& command);
cmdlog::Outcome apply_one(State& state, const AddNode& command);
cmdlog::Outcome apply_one(State& state, const RemoveNode& command);
cmdlog::Outcome apply_one(State& state, const SetRole& command);
cmdlog::Outcome apply_one(State& state, const SetAvailability& command);
cmdlog::Outcome apply_one(State& state, const StartNode& command);
cmdlog::Outcome apply_one(State& state, const DescribeNode& command);
cmdlog::Outcome apply_one(State& state, const SetFormatLevel& command);

// apply_lead.cc
cmdlog::Outcome apply_one(State& state, const TakeLead& command);
cmdlog::Outcome apply_one(State& state, const SetReachable& command);
cmdlog::Outcome apply_one(State& state, const StopNode& command);
cmdlog::Outcome apply_one(State& state, const PlaceInstance& command);
cmdlog::Outcome apply_one(State& state, const WithdrawInstance& command);
cmdlog::Outcome apply_one(State& state, const ReclaimDrive& command);

// apply_endings.cc
cmdlog::Outcome apply_one(State& state, const ConfirmStopped& command);
cmdlog::Outcome apply_one(State& state, const GiveUpRun& command);
cmdlog::Outcome apply_one(State& state, const ConfirmDown& command);

// apply_mounts.cc
cmdlog::Outcome apply_one(State& state, const AttachMount& command);
cmdlog::Outcome apply_one(State& state, const RequestFence& command);
cmdlog::Outcome apply_one(State& state, const BeginFence& command);
cmdlog::Outcome apply_one(State& state, const CompleteFence& command);
cmdlog::Outcome apply_one(State& state, const ReleaseFencedClaims& command);
/// Withdraws all users of the node's mount, and marks the mount for the leader to fence.
cmdlog::Outcome begin_fence(State& state, core::NodeId id, const std::string& drive,
                            const char* reason, core::WallMs at_ms);

// apply_settings.cc
cmdlog::Outcome apply_one(State& state, const SetFailoverSettings& command);
cmdlog::Outcome apply_one(State& state, const AcknowledgeSettings& command);
cmdlog::Outcome apply_one(State& state, const SetDefaultDrive& command);

// apply_stacks.cc
cmdlog::Outcome apply_one(State& state, const DeployStack& command);
cmdlog::Outcome apply_one(State& state, const RemoveStack& command);
cmdlog::Outcome apply_one(State& state, const MoveInstance& command);
cmdlog::Outcome apply_one(State& state, const ReportInstances& command);

// apply_files.cc
cmdlog::Outcome apply_one(State& state, const PutFile& command);
cmdlog::Outcome apply_one(State& state, const RemoveFile& command);

// apply_backup.cc
cmdlog::Outcome apply_one(State& state, const SetRecoveryKey& command);
cmdlog::Outcome apply_one(State& state, const SetBackup& command);
cmdlog::Outcome apply_one(State& state, const ReportBackup& command);

// apply_access.cc
cmdlog::Outcome apply_one(State& state, const GrantAccess& command);
cmdlog::Outcome apply_one(State& state, const RevokeAccess& command);

// apply_network.cc
cmdlog::Outcome apply_one(State& state, const SetNetworkSettings& command);
cmdlog::Outcome apply_one(State& state, const CreateNetwork& command);
cmdlog::Outcome apply_one(State& state, const RemoveNetwork& command);
cmdlog::Outcome apply_one(State& state, const SetSuspect& command);
cmdlog::Outcome apply_one(State& state, const WithdrawFloatingIp& command);
cmdlog::Outcome apply_one(State& state, const ReleaseFloatingIp& command);
cmdlog::Outcome apply_one(State& state, const GrantFloatingIp& command);

// apply_rollout.cc
cmdlog::Outcome apply_one(State& state, const RestartService& command);
cmdlog::Outcome apply_one(State& state, const SetUpdatePhase& command);
cmdlog::Outcome apply_one(State& state, const ReleaseRun& command);

// apply_registry.cc
cmdlog::Outcome apply_one(State& state, const SetRegistryLogin& command);
cmdlog::Outcome apply_one(State& state, const RemoveRegistryLogin& command);

// apply_volumes.cc
cmdlog::Outcome apply_one(State& state, const ChangeVolumes& command);
cmdlog::Outcome apply_one(State& state, const ReportVolumes& command);

// apply_volume_jobs.cc
cmdlog::Outcome apply_one(State& state, const BeginVolumeJob& command);
cmdlog::Outcome apply_one(State& state, const EndVolumeJob& command);
cmdlog::Outcome apply_one(State& state, const AttemptVolumeJob& command);
cmdlog::Outcome apply_one(State& state, const SettleVolume& command);

// apply_storage.cc
cmdlog::Outcome apply_one(State& state, const SetCeph& command);

// apply_volume_backups.cc
cmdlog::Outcome apply_one(State& state, const SetVolumeBackupSettings& command);
cmdlog::Outcome apply_one(State& state, const SetVolumePolicy& command);
cmdlog::Outcome apply_one(State& state, const CompleteVolumeBackup& command);
cmdlog::Outcome apply_one(State& state, const FailVolumeBackup& command);
cmdlog::Outcome apply_one(State& state, const ReportRetention& command);

// notifications/apply_notifications.cc
cmdlog::Outcome apply_one(State& state, const SetWebhook& command);
cmdlog::Outcome apply_one(State& state, const RemoveWebhook& command);
cmdlog::Outcome apply_one(State& state, const SetHeartbeat& command);
cmdlog::Outcome apply_one(State& state, const RecordProblems& command);
cmdlog::Outcome apply_one(State& state, const ReportDelivery& command);

// https/apply_https.cc
cmdlog::Outcome apply_one(State& state, const SetHttps& command);
cmdlog::Outcome apply_one(State& state, const ReportDomain& command);
cmdlog::Outcome apply_one(State& state, const BeginOrder& command);
cmdlog::Outcome apply_one(State& state, const EndOrder& command);
cmdlog::Outcome apply_one(State& state, const ClaimAddress& command);
cmdlog::Outcome apply_one(State& state, const ReportAddress& command);

// apply_stops.cc
cmdlog::Outcome apply_one(State& state, const SetStopped& command);
/// Withdraws the runs of the stack's stopped services.
void withdraw_stopped(State& state, const std::string& name);

// key_rotation.cc
cmdlog::Outcome apply_one(State& state, const RotateKeys& command);
cmdlog::Outcome apply_one(State& state, const ReportRotation& command);

}  // namespace container
