# Each topic becomes compacted after its writes, so that Kafka cleans them in one round. A later timestamp or a full segment
# starts a new segment, which makes the earlier records cleanable.
stories:

- story: A compacted topic
  setup: cleaning
  topics:
    t: {segment.ms: "1", min.cleanable.dirty.ratio: "0"}
  steps:
  - offset 0 will be removed:
      Produce: &hot {Name: $t, Records: {values: {hot: old}}}
  - offset 1 stays:
      Produce: {Name: $t, Records: {values: {cold: cold}}}
  - offset 2 will be removed:
      Produce: *hot
  - offset 3 will be removed:
      Produce: *hot
  - of offsets 4 to 6, the middle one stays:
      Produce: {Name: $t, Records: {values: {hot: old, plain: plain, warm: old}}}
  - of the compressed offsets 7 to 9, the middle one stays:
      Produce: {Name: $t, Records: {values: {hot: old, gzip: gzip, warm: old}, attributes: 1}}
  - offset 10 will be removed:
      Produce: {Name: $t, Records: {values: {last: old}}}
  - offsets 11 to 13 stay:
      Produce: {Name: $t, Records: {values: {hot: new, warm: new, last: new}}}
  - a new segment:
      Produce: {Name: $t, Records: {values: {end: end}, time: 1700000100000}}
  - compaction is enabled:
      IncrementalAlterConfigs: &compact {ResourceType: 2, ResourceName: $t, Name: cleanup.policy, ConfigOperation: 0, Value: compact}
  - from the last gap:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 10}
      until: {BaseOffset: 11}
  - from the start:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0}
  - from a gap that exceeds the byte limit:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 2, PartitionMaxBytes: 1}
  - a byte limit that ends after a gap:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 1, PartitionMaxBytes: 170}
  - from the removed end of a batch:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 6}
  - committed records:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, IsolationLevel: 1}
  - the first offset:
      ListOffsets: {Name: $t, Timestamp: -2}
  - the time of a removed record:
      ListOffsets: {Name: $t, Timestamp: 1700000000000}

- story: Expired markers and tombstones
  setup: cleaning
  play: {Fetch: 10-13, Produce: 9-9, ListOffsets: 7-7, InitProducerId: 4-4, FindCoordinator: 4-4}
  topics:
    t: {segment.bytes: "1048576", segment.ms: "1", min.cleanable.dirty.ratio: "0", delete.retention.ms: "0"}
  steps:
  - the coordinator:
      FindCoordinator: {Key: $x, CoordinatorKeys: [$x], KeyType: 1}
  - a producer:
      InitProducerId: {TransactionalId: $x}
      keep: {producer: ProducerId}
  - offset 0 stays:
      Produce: {Name: $t, Records: {values: {cold: cold}}}
  - the first transaction begins:
      AddPartitionsToTxn: &add {V3AndBelowTransactionalId: $x, V3AndBelowProducerId: $producer, V3AndBelowProducerEpoch: 0, Name: $t, Partitions: [0]}
  - offset 1 will be aborted:
      Produce: {Name: $t, TransactionalId: $x, Records: {values: {cold: aborted}, transactional: yes, producer: $producer, epoch: 0, sequence: 0}}
  - offset 2 aborts it:
      EndTxn: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, Committed: false}
  - the second transaction begins:
      AddPartitionsToTxn: *add
      until: {PartitionErrorCode: 0}
  - offset 3 stays:
      Produce: {Name: $t, TransactionalId: $x, Records: {values: {kept: committed}, transactional: yes, producer: $producer, epoch: 0, sequence: 1}}
  - offset 4 commits it:
      EndTxn: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, Committed: true}
  - the marker is written:
      ListOffsets: {Name: $t, Timestamp: -1}
      until: {Offset: 5}
  - offset 5 will be deleted:
      Produce: {Name: $t, Records: {values: {gone: private}}}
  - offset 6 is its tombstone:
      Produce: {Name: $t, Records: {values: {gone: null}}}
  - offset 7 fills a segment:
      Produce: {Name: $t, Records: {key: a, values: 600000}}
  - offset 8 starts a new segment:
      Produce: {Name: $t, Records: {key: b, values: 600000}}
  - compaction is enabled:
      IncrementalAlterConfigs: *compact
  - the first round removes the value:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 5, PartitionMaxBytes: 1}
      lacks: private
      fields: [ErrorCode]
  - offset 9 starts the second round:
      Produce: {Name: $t, Records: {key: c, values: 600000}}
  - from the removed tombstone:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 6, PartitionMaxBytes: 1}
      until: {BaseOffset: 7}
  - offset 10 starts the third round:
      Produce: {Name: $t, Records: {key: d, values: 600000}}
  - from the removed marker:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 2, PartitionMaxBytes: 1, IsolationLevel: 1}
      until: {BaseOffset: 3}
  - committed records:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, PartitionMaxBytes: 1000, IsolationLevel: 1}
