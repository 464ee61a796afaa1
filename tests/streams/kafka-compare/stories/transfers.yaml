stories:

- story: A transfer
  setup: pair
  play: &with_epochs {Metadata: 7-12, Fetch: 9-16, ListOffsets: 4-7}
  topics: {t: 1}
  steps:
  - a record at the first leader:
      Produce: {Name: $t, Records: {values: [a]}}
  - &first_leader
    the first leader:
      Metadata: &topic {Topics: [{Name: $t}], AllowAutoTopicCreation: false}
      keep: {first: LeaderEpoch}
      fields: [Partitions]
  - &move
    the partition moves:
      AlterPartitionReassignments: {Name: $t, Replicas: [2]}
  - &new_leader
    the new leader has a new epoch:
      Metadata: *topic
      until: {LeaderId: 2}
      keep: {second: LeaderEpoch}
      since: $first
      fields: [Partitions]
  - &serves
    the new leader serves that epoch:
      ListOffsets: {Name: $t, Timestamp: -1, CurrentLeaderEpoch: $second}
      at: 2
      until: {ErrorCode: 0}
      since: $second
  - &stale_fetch
    a fetch with the old epoch:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, CurrentLeaderEpoch: $first}
      at: 2
      since: $second
      fields: [ErrorCode, CurrentLeader]
  - the end of the old epoch before an append:
      OffsetForLeaderEpoch: {Topic: $t, LeaderEpoch: $first, CurrentLeaderEpoch: $second}
      at: 2
      since: $first
  - &append
    a record at the new leader:
      Produce: {Name: $t, Records: {values: [b]}}
      at: 2
  - &same_epoch
    the append does not change the epoch:
      Metadata: *topic
      at: 2
      since: $second
      fields: [Partitions]
  - &records
    the epochs of the records:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, CurrentLeaderEpoch: $second}
      at: 2
      since: $second
  - the end of the old epoch:
      OffsetForLeaderEpoch: {Topic: $t, LeaderEpoch: $first, CurrentLeaderEpoch: $second}
      at: 2
      since: $first
  - a fetch from the old leader:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0}
      since: $second
      fields: [ErrorCode, CurrentLeader]
  - a record for the old leader:
      Produce: {Name: $t, Records: {values: [c]}}
      since: $second
      fields: [ErrorCode, CurrentLeader]
  - the partition moves back:
      AlterPartitionReassignments: {Name: $t, Replicas: [1]}
  - the first leader returns with a new epoch:
      DescribeTopicPartitions: {Topics: [{Name: $t}], Cursor: null}
      until: {LeaderId: 1}
      since: $second
      fields: [Partitions]

- story: A transfer of an empty partition
  setup: pair
  play: *with_epochs
  topics: {t: 1}
  steps: [*first_leader, *move, *new_leader, *serves, *stale_fetch, *append, *same_epoch, *records]

- story: Log directories of a reassignment
  setup: pair
  play: {DescribeLogDirs: 4-4}
  topics: {t: 1}
  steps:
  - the directory:
      DescribeLogDirs: {Topic: $t, Partitions: [0]}
      keep: {directory: LogDir}
      fields: [ErrorCode]
  - to the current directory:
      AlterReplicaLogDirs: &stay {Path: $directory, Name: $t, Partitions: [0]}
  - to an unknown directory:
      AlterReplicaLogDirs: {Path: /unknown, Name: $t, Partitions: [0]}
  - unknown partitions:
      AlterReplicaLogDirs: {Path: $directory, Topics: [{Name: $t}, {Name: $missing}], Partitions: [7, -1]}
  - no directories:
      AlterReplicaLogDirs: {Dirs: []}
  - *move
  - at the former broker:
      AlterReplicaLogDirs: *stay
      until: {ErrorCode: 9}
