# What is asked of a real Kafka broker and of clouduler: player.py says how, docs/internals/kafka.md why.
#
# A story may have topics that are there before it begins, `play`: versions that it is one of, and `alone: yes` if it asks of all there is. Its
# steps are facts, each with a request and perhaps:
#   keep: {word: Field}   the answer's first field of that name is $word from here on
#   by: word              on a connection of its own
#   later: yes            its answer is read by a step of its own: {answer: word}
#   until: {Field: 1}     it is asked again until the answer says so
#   lists: $word          the request is repeated until the response contains that name
#   lacks: text           the request is repeated while the response contains that value
#   version: 99           in this one alone
#   versions: 4+          only in these
#   at: 2                 the request goes to this broker
#   since: $word          leader epochs are recorded as older than, the same as, or newer than this one
#   fields: [Field]       only these fields of the response are compared
# A story's `setup` selects its servers from setups.py. In a pair, its topics start on broker 1.
# Another $word is a name that only this story has, each time it is played. Requests are flat: a field goes to the structure that has one of its name.
# `Records` are as batches.py says.

unless told:
  Produce: {Acks: -1, TimeoutMs: 30000, Index: 0}
  Fetch: {MaxWaitMs: 50, MinBytes: 1, MaxBytes: 50000000, PartitionMaxBytes: 1000000, Partition: 0}
  ListOffsets: {ReplicaId: -1, PartitionIndex: 0}
  OffsetForLeaderEpoch: {ReplicaId: -1, Partition: 0}
  CreateTopics: {timeoutMs: 30000, NumPartitions: 1, ReplicationFactor: 1}
  CreatePartitions: {TimeoutMs: 30000, Assignments: null}
  DeleteTopics: {TimeoutMs: 30000}
  DeleteRecords: {TimeoutMs: 30000, PartitionIndex: 0}
  InitProducerId: {TransactionTimeoutMs: 60000}
  JoinGroup: {SessionTimeoutMs: 30000, RebalanceTimeoutMs: 30000, ProtocolType: consumer}
  OffsetCommit: {PartitionIndex: 0, CommittedMetadata: ""}
  OffsetFetch: {PartitionIndexes: [0]}
  TxnOffsetCommit: {PartitionIndex: 0, CommittedMetadata: ""}
  ConsumerGroupHeartbeat: {RebalanceTimeoutMs: 30000}
  AlterPartitionReassignments: {TimeoutMs: 30000, PartitionIndex: 0}
  DescribeAcls: {ResourceTypeFilter: 1, ResourceNameFilter: null, PatternTypeFilter: 1, PrincipalFilter: null, HostFilter: null, Operation: 1, PermissionType: 1}

# The files in stories/, in the order in which they are played.
subjects: [cluster, topics, records, configs, topic_configs, group_configs, groups, transactions, admin, compaction, transfers]
