#pragma once

#include "base/log/verdict.h"
#include "streams/model/state/command.h"
#include "streams/model/state/view.h"

namespace stream {

// The handlers behind apply(), one file an area. apply() has seen to it that the life is live. Each
// checks everything first and changes the state last, so that a refused command leaves no trace.

// apply_create.cc
cmdlog::Outcome apply_one(View& state, const CreateStream& command);

// apply_ownership.cc
cmdlog::Outcome apply_one(View& state, const OpenStream& command);
cmdlog::Outcome apply_one(View& state, const AdoptLife& command);
cmdlog::Outcome apply_one(View& state, const cluster::AbandonWal& command);
cmdlog::Outcome apply_one(View& state, const ReleaseStream& command);
cmdlog::Outcome apply_one(View& state, const ReleaseStreams& command);
cmdlog::Outcome apply_one(View& state, const PlaceStreams& command);
cmdlog::Outcome apply_one(View& state, const TransferStream& command);

// leadership/opening.cc
cmdlog::Outcome apply_one(View& state, const OpenStreams& command);

// apply_commit.cc
cmdlog::Outcome apply_one(View& state, const CommitObject& command);

// apply_objects.cc
cmdlog::Outcome apply_one(View& state, const ReserveObjects& command);
cmdlog::Outcome apply_one(View& state, const ReserveProducers& command);
cmdlog::Outcome apply_one(View& state, const CompactObjects& command);
cmdlog::Outcome apply_one(View& state, const AbandonObjects& command);
cmdlog::Outcome apply_one(View& state, const ForgetObjects& command);

// apply_removal.cc
cmdlog::Outcome apply_one(View& state, const TrimStream& command);
cmdlog::Outcome apply_one(View& state, const DeleteStream& command);
cmdlog::Outcome apply_one(View& state, const ExpireStream& command);
cmdlog::Outcome apply_one(View& state, const TouchStreams& command);

// apply_topics.cc
cmdlog::Outcome apply_one(View& state, const ConfigureTopic& command);
cmdlog::Outcome apply_one(View& state, const DateStreams& command);

// apply_transactions.cc
cmdlog::Outcome apply_one(View& state, const BeginProducer& command);
cmdlog::Outcome apply_one(View& state, const JoinTransaction& command);
cmdlog::Outcome apply_one(View& state, const EndTransaction& command);
cmdlog::Outcome apply_one(View& state, const MarkStreams& command);
cmdlog::Outcome apply_one(View& state, const ForgetProducers& command);

// archive/apply_archive.cc
cmdlog::Outcome apply_one(View& state, const cluster::RegisterNode& command);
/// Sets up the state of the features that the format level has reached since it was `before`.
void start_features(View& state, std::uint32_t before);
cmdlog::Outcome apply_one(View& state, const cluster::SetFormatLevel& command);
cmdlog::Outcome apply_one(View& state, const NoteArchived& command);

// backup/apply_backup.cc
cmdlog::Outcome apply_one(View& state, const BeginBackup& command);
cmdlog::Outcome apply_one(View& state, const ReportBackupCut& command);
cmdlog::Outcome apply_one(View& state, const EndBackup& command);

// balance/apply_balance.cc
cmdlog::Outcome apply_one(View& state, const SetBalancing& command);
cmdlog::Outcome apply_one(View& state, const SetNodeMode& command);
cmdlog::Outcome apply_one(View& state, const ReportTimeouts& command);
cmdlog::Outcome apply_one(View& state, const ReportTraffic& command);
cmdlog::Outcome apply_one(View& state, const MoveStreams& command);
cmdlog::Outcome apply_one(View& state, const PinStream& command);

// cleaner/apply_cleaner.cc
cmdlog::Outcome apply_one(View& state, const EnableCompaction& command);
cmdlog::Outcome apply_one(View& state, const RequestCompaction& command);
cmdlog::Outcome apply_one(View& state, const CleanExtents& command);
cmdlog::Outcome apply_one(View& state, const FinishCleaning& command);

// loss/apply_loss.cc
cmdlog::Outcome apply_one(View& state, const AbandonRecords& command);

// retention/apply_retention.cc
cmdlog::Outcome apply_one(View& state, const SetRetentionDefault& command);
cmdlog::Outcome apply_one(View& state, const SetRetention& command);
cmdlog::Outcome apply_one(View& state, const ApplyRetentionDefaults& command);
/// Whether the format level has retention of streams, and the limits are in range.
bool accepts_retention(const View& state, const Retention& retention);

// erasure/apply_erasure.cc
cmdlog::Outcome apply_one(View& state, const ScheduleErasure& command);
cmdlog::Outcome apply_one(View& state, const BeginErasure& command);
cmdlog::Outcome apply_one(View& state, const ReportErasedWal& command);
cmdlog::Outcome apply_one(View& state, const FinishErasure& command);
/// Every command that removes records calls this, so that an erasure round follows.
void note_removal(View& state);

// groups/apply_group_config.cc
cmdlog::Outcome apply_one(View& state, const ConfigureGroup& command);
/// Whether the group's name and settings are within the limits of ConfigureGroup.
bool is_sound_group_config(const std::string& group, const GroupSettings& settings);

/// Whether every build takes so many settings, of that size.
bool is_sound(const TopicSettings& settings);

/// True if [position, position + bytes) lies within an object of `object_bytes` bytes.
inline bool fits(const Extent& extent, std::uint64_t object_bytes) {
  return extent.bytes > 0 && extent.bytes <= object_bytes &&
         extent.position <= object_bytes - extent.bytes;
}

}  // namespace stream
