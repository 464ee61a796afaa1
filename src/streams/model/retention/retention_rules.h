#pragma once

#include "streams/model/state/view.h"
#include "streams/model/topic_settings.h"

namespace stream {

// Each limit of a stream comes from the first source that sets it: the stream's own retention, the
// configuration of its topic, and the default that the stream has inherited.

bool is_valid(const Retention& retention);

/// The row's retention, which is empty if it has none.
StreamRetention retention_of(const StreamRow& row);

/// The default that a stream inherits at its creation. A new partition of an existing topic
/// inherits from the topic's first partition instead.
Retention default_for_new(const View& view, const CreateStream& command);

/// Whether an existing stream gets the default of topics. The row does not record the protocol that
/// created it, so a byte stream that is named like a partition counts as one.
bool counts_as_partition(const View& view, const StreamRow& row);

/// The default that ApplyRetentionDefaults gives to an existing stream.
Retention default_for_existing(const View& view, const StreamRow& row);

/// The configuration of the topic of which the stream is a partition. Null if there is none.
const TopicSettings* topic_settings_of(const View& view, const StreamRow& row);

/// The rules of the stream's topic, with the limits that apply if the stream has `retention`.
TopicRules rules_with_retention(const TopicSettings* topic, const StreamRetention& retention);

/// The limits that apply to the stream. Neither is kUnlimitedRetention.
Retention effective_retention(const View& view, const StreamRow& row);
/// The same if the row had `retention`.
Retention effective_retention(const View& view, const StreamRow& row,
                              const StreamRetention& retention);

}  // namespace stream
