# What is asked of a real Kafka broker and of clouduler: player.py says how, docs/internals/kafka.md why.
#
# A story may have topics that are there before it begins, `play`: versions that it is one of, and `alone: yes` if it asks of all there is. Its
# steps are facts, each with a request and perhaps:
#   keep: {word: Field}   the answer's first field of that name is $word from here on
#   by: word              on a connection of its own
#   later: yes            its answer is read by a step of its own: {answer: word}
#   until: {Field: 1}     it is asked again until the answer says so
#   version: 99           in this one alone
#   versions: 4+          only in these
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

stories:

- story: Versions
  alone: yes
  steps:
  - what a server can do:
      ApiVersions: {ClientSoftwareName: compare, ClientSoftwareVersion: "1"}
  - a client without a name:
      ApiVersions: {ClientSoftwareName: "", ClientSoftwareVersion: ""}
      versions: 3+
  - a version that is not known yet:
      ApiVersions: {ClientSoftwareName: compare, ClientSoftwareVersion: "1"}
      version: 99
  - one of another API:
      Metadata: {Topics: []}
      version: 99

- story: Cluster
  alone: yes
  topics: {one: 2, two: 1}
  steps:
  - all topics:
      Metadata: {Topics: null}
      versions: 1+
  - no topics:
      Metadata: {Topics: []}
  - some topics:
      Metadata: {Topics: [{Name: $two}, {Name: $one}, {Name: $two}], IncludeTopicAuthorizedOperations: true}
  - a topic that is not there:
      Metadata: {Name: $nowhere, AllowAutoTopicCreation: false}
      versions: 4+
  - a topic that cannot be:
      Metadata: {Name: "no topic"}
  - what a cluster is:
      DescribeCluster: {}
  - what a cluster allows:
      DescribeCluster: {IncludeClusterAuthorizedOperations: true}
  - controllers are not for clients:
      DescribeCluster: {EndpointType: 2}

- story: Topics by their ids
  topics: {t: 1}
  play: {Metadata: 12-12, DeleteTopics: 6-6}
  steps:
  - by its id:
      Metadata: {TopicId: $t, Name: null, AllowAutoTopicCreation: false}
  - by an id that no topic has:
      Metadata: {TopicId: 00000000-0000-0000-0000-0000000000ff, Name: null, AllowAutoTopicCreation: false}
  - deleted by an id that no topic has:
      DeleteTopics: {TopicId: 00000000-0000-0000-0000-0000000000ff, Name: null}
  - deleted by name and id:
      DeleteTopics: {TopicId: $t, Name: $t}
  - deleted by its id:
      DeleteTopics: {TopicId: $t, Name: null}

- story: Topics that come by themselves
  steps:
  - asked for once:
      Metadata: {Name: $t, AllowAutoTopicCreation: true}
  - asked for until it is there:
      Metadata: {Name: $t, AllowAutoTopicCreation: true}
      until: {LeaderId: 1}

- story: Topics are created
  topics: {there: 1}
  steps:
  - only looked at:
      CreateTopics: {Name: $t, NumPartitions: 3, validateOnly: true}
  - created:
      CreateTopics: {Name: $t, NumPartitions: 3}
  - created again:
      CreateTopics: {Name: $t, NumPartitions: 3}
  - looked at when it is there:
      CreateTopics: {Name: $there, validateOnly: true}
  - as many partitions and replicas as is usual:
      CreateTopics: {Name: $usual, NumPartitions: -1, ReplicationFactor: -1}
  - with a blank in its name:
      CreateTopics: {Name: "a b"}
  - without a name:
      CreateTopics: {Name: ""}
  - two dots:
      CreateTopics: {Name: ".."}
  - a name of 250 letters:
      CreateTopics: {Name: {letters: 250}}
  - twice in one request:
      CreateTopics: {Topics: [{Name: $twice}, {Name: $twice}, {Name: $besides}]}
  - no partitions:
      CreateTopics: {Name: $none, NumPartitions: 0}
  - more replicas than servers:
      CreateTopics: {Name: $spread, ReplicationFactor: 3}
  - no replicas:
      CreateTopics: {Name: $lost, ReplicationFactor: 0}
  - with a configuration:
      CreateTopics: {Name: $kept, Configs: [{Name: retention.ms, Value: "1000000"}]}
  - with a configuration that is none:
      CreateTopics: {Name: $odd, Configs: [{Name: no.such.thing, Value: "1"}]}
  - with a value that makes no sense:
      CreateTopics: {Name: $odd, Configs: [{Name: retention.ms, Value: soon}]}
  - with a value that is too small:
      CreateTopics: {Name: $odd, Configs: [{Name: max.message.bytes, Value: "-5"}]}
  - with no value:
      CreateTopics: {Name: $odd, Configs: [{Name: retention.ms, Value: null}]}
  - on a server that there is not:
      CreateTopics: {Name: $placed, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [77]}]}
  - placed and counted:
      CreateTopics: {Name: $placed, NumPartitions: 2, Assignments: [{PartitionIndex: 0, BrokerIds: [1]}]}
  - nothing:
      CreateTopics: {Topics: []}

- story: Topics grow
  topics: {t: 2, u: 1}
  steps:
  - only looked at:
      CreatePartitions: {Name: $t, Count: 4, ValidateOnly: true}
  - grown:
      CreatePartitions: {Name: $t, Count: 4}
  - grown to what it is:
      CreatePartitions: {Name: $t, Count: 4}
      until: {ErrorCode: 37}
  - shrunk:
      CreatePartitions: {Name: $t, Count: 1}
  - to nothing:
      CreatePartitions: {Name: $t, Count: 0}
  - not there:
      CreatePartitions: {Name: $nowhere, Count: 4}
  - twice in one request:
      CreatePartitions: {Topics: [{Name: $u, Count: 4}, {Name: $u, Count: 5}]}
  - on a server that there is not:
      CreatePartitions: {Name: $u, Count: 6, Assignments: [{BrokerIds: [77]}]}

- story: Topics go
  topics: {t: 1, u: 1}
  steps:
  - deleted:
      DeleteTopics: {TopicNames: [$t], Name: $t}
  - deleted again:
      DeleteTopics: {TopicNames: [$t], Name: $t}
      until: {ErrorCode: 3}
  - a name that cannot be:
      DeleteTopics: {TopicNames: ["a b"], Name: "a b"}
  - twice in one request:
      DeleteTopics: {TopicNames: [$u, $u], Topics: [{Name: $u}, {Name: $u}]}
  - asked about until it is gone:
      ListOffsets: {Name: $t, Timestamp: -1}
      until: {ErrorCode: 3}
  - produced to when it is gone:
      Produce: {Name: $t, Records: {values: [a]}}
      until: {ErrorCode: 3}
  - fetched from when it is gone:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0}

- story: Records are produced
  topics: {t: 1, odd: 18, small: {max.message.bytes: "100"}, keyed: {cleanup.policy: compact}}
  steps:
  - three records:
      Produce: {Name: $t, Records: {values: [a, b, c]}}
  - acknowledged by the leader alone:
      Produce: {Name: $t, Acks: 1, Records: {values: [d]}}
  - acknowledged by nobody:
      Produce: {Name: $t, Acks: 0, Records: {values: [e]}}
  - packed by gzip:
      Produce: {Name: $t, Records: {values: [f, g], attributes: 1}}
  - by two servers:
      Produce: {Name: $t, Acks: 2, Records: {values: [a]}}
  - to a topic that is not there:
      Produce: {Name: $nowhere, Records: {values: [a]}}
  - to a partition that is not there:
      Produce: {Name: $t, Index: 7, Records: {values: [a]}}
  - to a partition below nought:
      Produce: {Name: $t, Index: -1, Records: {values: [a]}}
  - to one that is there and one that is not:
      Produce: {Name: $t, PartitionData: [{Index: 7, Records: {values: [a]}}, {Index: 0, Records: {values: [h]}}]}
  - a wrong checksum:
      Produce: {Name: $odd, Index: 0, Records: {values: [a], damage: 1}}
  - the format before last:
      Produce: {Name: $odd, Index: 1, Records: {values: [a], magic: 1}}
  - a format to come:
      Produce: {Name: $odd, Index: 2, Records: {values: [a], magic: 3}}
  - no batch:
      Produce: {Name: $odd, Index: 3, Records: []}
  - a batch without records:
      Produce: {Name: $odd, Index: 4, Records: {values: []}}
  - two batches:
      Produce: {Name: $odd, Index: 5, Records: [{values: [a]}, {values: [b]}]}
  - fewer records than it counts:
      Produce: {Name: $odd, Index: 6, Records: {values: [a], count: 2, last: 1}}
  - more records than it counts:
      Produce: {Name: $odd, Index: 7, Records: {values: [a, b], count: 1, last: 0}}
  - a last record that does not fit its count:
      Produce: {Name: $odd, Index: 8, Records: {values: [a, b], last: 5}}
  - a batch that is longer than what there is:
      Produce: {Name: $odd, Index: 9, Records: {values: [a], longer: 10}}
  - a batch that is shorter than what there is:
      Produce: {Name: $odd, Index: 10, Records: {values: [a], longer: -3}}
  - packed by a method that there is not:
      Produce: {Name: $odd, Index: 11, Records: {values: [a], attributes: 7}}
  - said to be gzip and is not:
      Produce: {Name: $odd, Index: 12, Records: {values: [a], attributes: 1, instead: nonsense}}
  - a marker that only servers write:
      Produce: {Name: $odd, Index: 13, Records: {values: [a], attributes: 32}}
  - of a transaction without a producer:
      Produce: {Name: $odd, Index: 14, Records: {values: [a], attributes: 16}}
  - with the server's kind of time:
      Produce: {Name: $odd, Index: 15, Records: {values: [a], attributes: 8}}
  - from the year 2100:
      Produce: {Name: $odd, Index: 16, Records: {values: [a], time: 4102444800000}}
  - a newest time that no record has:
      Produce: {Name: $odd, Index: 17, Records: {values: [a], newest: 1600000000000}}
  - more than the topic's limit:
      Produce: {Name: $small, Records: {values: 200}}
  - without a key where one is wanted:
      Produce: {Name: $keyed, Records: {values: [a]}}
  - with a key where one is wanted:
      Produce: {Name: $keyed, Records: {values: [a], key: k}}
  - all that was taken:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0}
  - nonsense that was taken:
      Fetch: {Topic: $odd, TopicId: $odd, Partitions: [{Partition: 0, FetchOffset: 0}, {Partition: 1, FetchOffset: 0}, {Partition: 2, FetchOffset: 0}, {Partition: 3, FetchOffset: 0}, {Partition: 4, FetchOffset: 0}, {Partition: 5, FetchOffset: 0}, {Partition: 6, FetchOffset: 0}, {Partition: 7, FetchOffset: 0}, {Partition: 8, FetchOffset: 0}, {Partition: 9, FetchOffset: 0}, {Partition: 10, FetchOffset: 0}, {Partition: 11, FetchOffset: 0}, {Partition: 12, FetchOffset: 0}, {Partition: 13, FetchOffset: 0}, {Partition: 14, FetchOffset: 0}, {Partition: 15, FetchOffset: 0}, {Partition: 16, FetchOffset: 0}, {Partition: 17, FetchOffset: 0}]}

- story: Nobody is told of a failure
  topics: {t: 1}
  steps:
  - a wrong checksum:
      Produce: {Name: $t, Acks: 0, Records: {values: [a], damage: 1}}
  - the connection afterwards:
      ListOffsets: {Name: $t, Timestamp: -1}

- story: Batches are numbered
  topics: {t: 1, u: 1}
  steps:
  - a producer:
      InitProducerId: {TransactionalId: null}
      keep: {producer: ProducerId}
  - its first batch:
      Produce: {Name: $t, Records: &first {values: [a, b], producer: $producer, epoch: 0, sequence: 0}}
  - its second batch:
      Produce: {Name: $t, Records: &second {values: [c], producer: $producer, epoch: 0, sequence: 2}}
  - its first batch again:
      Produce: {Name: $t, Records: *first}
  - its second batch again:
      Produce: {Name: $t, Records: *second}
  - part of a batch again:
      Produce: {Name: $t, Records: {values: [b], producer: $producer, epoch: 0, sequence: 1}}
  - one was left out:
      Produce: {Name: $t, Records: {values: [e], producer: $producer, epoch: 0, sequence: 4}}
  - the next epoch does not begin anew:
      Produce: {Name: $t, Records: {values: [e], producer: $producer, epoch: 1, sequence: 3}}
  - the next epoch begins anew:
      Produce: {Name: $t, Records: {values: [d], producer: $producer, epoch: 1, sequence: 0}}
  - the epoch before:
      Produce: {Name: $t, Records: {values: [e], producer: $producer, epoch: 0, sequence: 3}}
  - a producer that nobody knows begins somewhere:
      Produce: {Name: $u, Records: {values: [a], producer: 999999, epoch: 0, sequence: 7}}
  - numbers up to the last one:
      Produce: {Name: $u, Records: {values: [a, b], producer: 999998, epoch: 0, sequence: 2147483646}}
  - numbers from nought on:
      Produce: {Name: $u, Records: {values: [c], producer: 999998, epoch: 0, sequence: 0}}
  - a number below nought:
      Produce: {Name: $u, Records: {values: [a], producer: $producer, epoch: 0, sequence: -1}}
  - an epoch below nought:
      Produce: {Name: $u, Records: {values: [a], producer: $producer, epoch: -1, sequence: 0}}
  - who has produced:
      DescribeProducers: {Name: $t, PartitionIndexes: [0]}
  - who has produced to what is not there:
      DescribeProducers: {Name: $nowhere, PartitionIndexes: [0]}
  - a producer with a past:
      InitProducerId: {TransactionalId: null, ProducerId: $producer, ProducerEpoch: 0}
  - all that was taken:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0}

- story: Records are fetched
  topics: {t: 2}
  steps:
  - first batch:
      Produce: {Name: $t, Records: {values: [a, b, c]}}
  - second batch:
      Produce: {Name: $t, Records: {values: [d, e]}}
  - from the start:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0}
  - from the middle of a batch:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 1}
  - at the end:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 5}
  - beyond the end:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 6}
  - before the start:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: -1}
  - less than a batch:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, PartitionMaxBytes: 1}
  - nothing:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, MaxBytes: 0, PartitionMaxBytes: 0}
  - more than there is:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 3, MinBytes: 100000}
  - committed ones:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 3, IsolationLevel: 1}
  - a topic that is not there:
      Fetch: {Topic: $nowhere, TopicId: 00000000-0000-0000-0000-0000000000ff, FetchOffset: 0}
  - a partition that is not there:
      Fetch: {Topic: $t, TopicId: $t, Partition: 7, FetchOffset: 0}
  - two partitions:
      Fetch: {Topic: $t, TopicId: $t, Partitions: [{Partition: 1, FetchOffset: 0}, {Partition: 0, FetchOffset: 3}]}
  - a batch in the other one:
      Produce: {Name: $t, Index: 1, Records: {values: [z]}}
  - two partitions and space for one:
      Fetch: {Topic: $t, TopicId: $t, MaxBytes: 1, Partitions: [{Partition: 1, FetchOffset: 0}, {Partition: 0, FetchOffset: 0}]}
  - the same partition twice:
      Fetch: {Topic: $t, TopicId: $t, Partitions: [{Partition: 0, FetchOffset: 0}, {Partition: 0, FetchOffset: 3}]}
  - an epoch to come:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, CurrentLeaderEpoch: 1000}
  - a last epoch to come:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 5, LastFetchedEpoch: 1000}
  - no topics:
      Fetch: {Topics: []}

- story: Fetches remember their partitions
  topics: {t: 2}
  play: {Fetch: 7-16}
  steps:
  - a batch:
      Produce: {Name: $t, Records: {values: [a]}}
  - a session begins:
      Fetch: {Topic: $t, TopicId: $t, Partitions: [{Partition: 0, FetchOffset: 0}, {Partition: 1, FetchOffset: 0}], SessionId: 0, SessionEpoch: 0}
  - a session that nobody knows:
      Fetch: {Topics: [], SessionId: 12345, SessionEpoch: 1}
  - a session ends that nobody knows:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, SessionId: 12345, SessionEpoch: -1}

- story: Offsets by time
  topics: {t: 1, empty: 1}
  steps:
  - three batches:
      Produce: {Name: $t, Records: {values: [a, b], time: 1700000000000}}
  - the second:
      Produce: {Name: $t, Records: {values: [c, d, e], time: 1700000100000}}
  - the third is older:
      Produce: {Name: $t, Records: {values: [f], time: 1700000050000}}
  - the newest:
      ListOffsets: {Name: $t, Timestamp: -1}
  - the newest that is committed:
      ListOffsets: {Name: $t, Timestamp: -1, IsolationLevel: 1}
  - the oldest:
      ListOffsets: {Name: $t, Timestamp: -2}
  - with the newest time:
      ListOffsets: {Name: $t, Timestamp: -3}
  - the oldest that is here:
      ListOffsets: {Name: $t, Timestamp: -4}
  - the newest that is elsewhere:
      ListOffsets: {Name: $t, Timestamp: -5}
  - a question that does not exist:
      ListOffsets: {Name: $t, Timestamp: -77}
  - at a time before all:
      ListOffsets: {Name: $t, Timestamp: 5}
  - at the time of a record:
      ListOffsets: {Name: $t, Timestamp: 1700000101000}
  - between two batches:
      ListOffsets: {Name: $t, Timestamp: 1700000060000}
  - at a time after all:
      ListOffsets: {Name: $t, Timestamp: 1800000000000}
  - the newest time of nothing:
      ListOffsets: {Name: $empty, Timestamp: -3}
  - a topic that is not there:
      ListOffsets: {Name: $nowhere, Timestamp: -1}
  - a partition that is not there:
      ListOffsets: {Name: $t, PartitionIndex: 7, Timestamp: -1}
  - the same partition twice:
      ListOffsets: {Name: $t, Partitions: [{PartitionIndex: 0, Timestamp: -1}, {PartitionIndex: 0, Timestamp: -2}]}
  - an epoch to come:
      ListOffsets: {Name: $t, CurrentLeaderEpoch: 1000, Timestamp: -1}

- story: Epochs of leaders
  topics: {t: 1}
  play: {ListOffsets: 4-8}
  steps:
  - two records:
      Produce: {Name: $t, Records: {values: [a, b]}}
  - the epoch:
      ListOffsets: {Name: $t, Timestamp: -1}
      keep: {epoch: LeaderEpoch}
  - where it ends:
      OffsetForLeaderEpoch: {Topic: $t, LeaderEpoch: $epoch, CurrentLeaderEpoch: $epoch}
  - where one to come ends:
      OffsetForLeaderEpoch: {Topic: $t, LeaderEpoch: 1000}
  - where none ends:
      OffsetForLeaderEpoch: {Topic: $t, LeaderEpoch: -1}
  - asked for in one to come:
      OffsetForLeaderEpoch: {Topic: $t, CurrentLeaderEpoch: 1000, LeaderEpoch: $epoch}
  - of a topic that is not there:
      OffsetForLeaderEpoch: {Topic: $nowhere, LeaderEpoch: 0}
  - fetched in it:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, CurrentLeaderEpoch: $epoch, LastFetchedEpoch: $epoch}

- story: Records are deleted
  topics: {t: 1}
  steps:
  - five records:
      Produce: {Name: $t, Records: {values: [a, b, c, d, e]}}
  - the first two:
      DeleteRecords: {Name: $t, Offset: 2}
  - the first one again:
      DeleteRecords: {Name: $t, Offset: 1}
  - more than there are:
      DeleteRecords: {Name: $t, Offset: 6}
  - fewer than none:
      DeleteRecords: {Name: $t, Offset: -2}
  - of a topic that is not there:
      DeleteRecords: {Name: $nowhere, Offset: 0}
  - of a partition that is not there:
      DeleteRecords: {Name: $t, PartitionIndex: 7, Offset: 0}
  - the first that is left:
      ListOffsets: {Name: $t, Timestamp: -2}
  - fetched before it:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 1}
  - fetched from it:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 2}
  - one more record:
      Produce: {Name: $t, Records: {values: [f]}}
  - all:
      DeleteRecords: {Name: $t, Offset: -1}
  - fetched when all are gone:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 6}

- story: Configurations
  topics: {t: 1}
  steps:
  - some that were not set:
      DescribeConfigs: {ResourceType: 2, ResourceName: $t, ConfigurationKeys: &some [cleanup.policy, compression.type, max.message.bytes, min.insync.replicas, retention.ms, retention.bytes, segment.bytes, message.timestamp.type], IncludeSynonyms: true}
  - one that there is not:
      DescribeConfigs: {ResourceType: 2, ResourceName: $t, ConfigurationKeys: [no.such.thing]}
  - of a topic that is not there:
      DescribeConfigs: {ResourceType: 2, ResourceName: $nowhere, ConfigurationKeys: null}
  - of a topic that cannot be:
      DescribeConfigs: {ResourceType: 2, ResourceName: "a b", ConfigurationKeys: null}
  - of a server:
      DescribeConfigs: {ResourceType: 4, ResourceName: "1", ConfigurationKeys: [log.retention.ms]}
  - of a server that there is not:
      DescribeConfigs: {ResourceType: 4, ResourceName: "77", ConfigurationKeys: null}
  - of a server without a number:
      DescribeConfigs: {ResourceType: 4, ResourceName: me, ConfigurationKeys: null}
  - of a kind that there is not:
      DescribeConfigs: {ResourceType: 99, ResourceName: $t, ConfigurationKeys: null}
  - one is set:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: "1000000"}]}
  - only looked at:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.bytes, ConfigOperation: 0, Value: "77"}], ValidateOnly: true}
  - added to a list:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: cleanup.policy, ConfigOperation: 2, Value: compact}]}
  - added to what is no list:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.ms, ConfigOperation: 2, Value: "5"}]}
  - a name that there is not:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: no.such.thing, ConfigOperation: 0, Value: "5"}]}
  - a value that makes no sense:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: soon}]}
  - no value:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: null}]}
  - an operation that there is not:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.ms, ConfigOperation: 9, Value: "5"}]}
  - one name twice:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: "5"}, {Name: retention.ms, ConfigOperation: 0, Value: "6"}]}
  - set for a topic that is not there:
      IncrementalAlterConfigs: {ResourceType: 2, ResourceName: $nowhere, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: "5"}]}
  - set for a kind that there is not:
      IncrementalAlterConfigs: {ResourceType: 99, ResourceName: $t, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: "5"}]}
  - what was set:
      DescribeConfigs: {ResourceType: 2, ResourceName: $t, ConfigurationKeys: [cleanup.policy, retention.ms, retention.bytes]}
      until: {Value: "delete,compact"}
  - all at once:
      AlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: retention.bytes, Value: "1000000"}]}
  - all at once with a name that there is not:
      AlterConfigs: {ResourceType: 2, ResourceName: $t, Configs: [{Name: no.such.thing, Value: "1"}]}
  - all at once for a topic that is not there:
      AlterConfigs: {ResourceType: 2, ResourceName: $nowhere, Configs: [{Name: retention.bytes, Value: "1"}]}
  - what was left of it:
      DescribeConfigs: {ResourceType: 2, ResourceName: $t, ConfigurationKeys: [retention.ms, retention.bytes, cleanup.policy]}
      until: {Value: delete}

- story: Directories
  topics: {t: 2}
  steps:
  - a record:
      Produce: {Name: $t, Records: {values: [a]}}
  - of a topic:
      DescribeLogDirs: {Topic: $t, Partitions: [0, 1]}
  - of a topic that is not there:
      DescribeLogDirs: {Topic: $nowhere, Partitions: [0]}
  - of all:
      DescribeLogDirs: {Topics: null}

- story: Who there is, where nobody is asked
  steps:
  - a method:
      SaslHandshake: {Mechanism: PLAIN}
  - a password:
      SaslAuthenticate: {AuthBytes: secret}

- story: Coordinators
  steps:
  - of a group:
      FindCoordinator: {Key: $g, CoordinatorKeys: [$g], KeyType: 0}
  - of a transaction:
      FindCoordinator: {Key: $x, CoordinatorKeys: [$x], KeyType: 1}
  - of nobody:
      FindCoordinator: {Key: "", CoordinatorKeys: [""], KeyType: 0}
  - of a kind that there is not:
      FindCoordinator: {Key: $g, CoordinatorKeys: [$g], KeyType: 9}
  - of two groups:
      FindCoordinator: {Key: $g, CoordinatorKeys: [$g, $h], KeyType: 0}

- story: A member of a group
  topics: {t: 2}
  steps:
  - without a group:
      JoinGroup: {GroupId: "", MemberId: "", Protocols: &protocols [{Name: range, Metadata: [$t]}]}
  - with an id that nobody gave it:
      JoinGroup: {GroupId: $g, MemberId: $stranger, Protocols: *protocols}
  - too short a patience:
      JoinGroup: {GroupId: $g, MemberId: "", SessionTimeoutMs: 10, Protocols: *protocols}
  - no protocols:
      JoinGroup: {GroupId: $g, MemberId: "", Protocols: []}
  - without a kind:
      JoinGroup: {GroupId: $g, MemberId: "", ProtocolType: "", Protocols: *protocols}
  - for the first time:
      JoinGroup: {GroupId: $g, MemberId: "", Protocols: *protocols}
      keep: {member: MemberId}
  - with its id:
      JoinGroup: {GroupId: $g, MemberId: $member, Protocols: *protocols}
      keep: {generation: GenerationId}
  - a sign of life before the shares are known:
      Heartbeat: {GroupId: $g, MemberId: $member, GenerationId: $generation}
  - positions before the shares are known:
      OffsetCommit: {GroupId: $g, MemberId: $member, GenerationIdOrMemberEpoch: $generation, Name: $t, CommittedOffset: 5}
  - the group before the shares are known:
      DescribeGroups: {Groups: [$g], IncludeAuthorizedOperations: true}
  - shares of another generation:
      SyncGroup: {GroupId: $g, MemberId: $member, GenerationId: 77, ProtocolType: consumer, ProtocolName: range, Assignments: []}
  - shares of a stranger:
      SyncGroup: {GroupId: $g, MemberId: $stranger, GenerationId: $generation, ProtocolType: consumer, ProtocolName: range, Assignments: []}
  - shares of a protocol that was not chosen:
      SyncGroup: {GroupId: $g, MemberId: $member, GenerationId: $generation, ProtocolType: consumer, ProtocolName: sticky, Assignments: []}
      versions: 5+
  - the shares:
      SyncGroup: {GroupId: $g, MemberId: $member, GenerationId: $generation, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $member, Assignment: both}]}
  - the shares once more:
      SyncGroup: {GroupId: $g, MemberId: $member, GenerationId: $generation, ProtocolType: consumer, ProtocolName: range, Assignments: []}
  - a sign of life:
      Heartbeat: {GroupId: $g, MemberId: $member, GenerationId: $generation}
  - a sign of life of another generation:
      Heartbeat: {GroupId: $g, MemberId: $member, GenerationId: 77}
  - a sign of life of a stranger:
      Heartbeat: {GroupId: $g, MemberId: $stranger, GenerationId: $generation}
  - a sign of life in a group that there is not:
      Heartbeat: {GroupId: $nobody, MemberId: $stranger, GenerationId: 1}
  - a sign of life in no group:
      Heartbeat: {GroupId: "", MemberId: $stranger, GenerationId: 1}
  - positions:
      OffsetCommit: {GroupId: $g, MemberId: $member, GenerationIdOrMemberEpoch: $generation, Name: $t, CommittedOffset: 5, CommittedLeaderEpoch: 0, CommittedMetadata: note}
  - positions of another generation:
      OffsetCommit: {GroupId: $g, MemberId: $member, GenerationIdOrMemberEpoch: 77, Name: $t, CommittedOffset: 6}
  - positions of a stranger:
      OffsetCommit: {GroupId: $g, MemberId: $stranger, GenerationIdOrMemberEpoch: $generation, Name: $t, CommittedOffset: 6}
  - positions of somebody without a generation:
      OffsetCommit: {GroupId: $g, MemberId: "", GenerationIdOrMemberEpoch: -1, Name: $t, CommittedOffset: 6}
  - where it is:
      OffsetFetch: {GroupId: $g, Name: $t, PartitionIndexes: [0, 1]}
  - the group:
      DescribeGroups: {Groups: [$g, $nobody], IncludeAuthorizedOperations: true}
  - all groups:
      ListGroups: {}
  - all groups that are stable:
      ListGroups: {StatesFilter: [Stable]}
  - all groups that are empty:
      ListGroups: {StatesFilter: [Empty]}
  - all groups of the newer kind:
      ListGroups: {TypesFilter: [consumer]}
  - it may not go:
      DeleteGroups: {GroupsNames: [$g, $nobody]}
  - a stranger leaves:
      LeaveGroup: {GroupId: $g, MemberId: $stranger}
  - it leaves:
      LeaveGroup: {GroupId: $g, MemberId: $member}
  - it leaves again:
      LeaveGroup: {GroupId: $g, MemberId: $member}
  - a sign of life when it has left:
      Heartbeat: {GroupId: $g, MemberId: $member, GenerationId: $generation}
  - the group without members:
      DescribeGroups: {Groups: [$g]}
  - positions from outside:
      OffsetCommit: {GroupId: $g, MemberId: "", GenerationIdOrMemberEpoch: -1, Name: $t, CommittedOffset: 9}
  - it may go:
      DeleteGroups: {GroupsNames: [$g]}
  - it is gone:
      DeleteGroups: {GroupsNames: [$g]}
  - where it was:
      OffsetFetch: {GroupId: $g, Name: $t}

- story: Two members of a group
  topics: {t: 2}
  play: {JoinGroup: 4-9}
  steps:
  - the first is given an id:
      JoinGroup: {GroupId: $g, MemberId: "", Protocols: *protocols}
      keep: {first: MemberId}
  - the first joins:
      JoinGroup: {GroupId: $g, MemberId: $first, Protocols: *protocols}
  - the first has all:
      SyncGroup: {GroupId: $g, MemberId: $first, GenerationId: 1, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $first, Assignment: both}]}
  - the second speaks another protocol:
      JoinGroup: {GroupId: $g, MemberId: "", Protocols: [{Name: sticky, Metadata: [$t]}]}
  - the second is of another kind:
      JoinGroup: {GroupId: $g, MemberId: "", ProtocolType: connect, Protocols: *protocols}
  - the second is given an id:
      JoinGroup: {GroupId: $g, MemberId: "", Protocols: *protocols}
      keep: {second: MemberId}
  - the second joins:
      JoinGroup: {GroupId: $g, MemberId: $second, Protocols: *protocols}
      by: second
      later: yes
  - the first hears of it:
      Heartbeat: {GroupId: $g, MemberId: $first, GenerationId: 1}
      until: {ErrorCode: 27}
  - its positions are still taken:
      OffsetCommit: {GroupId: $g, MemberId: $first, GenerationIdOrMemberEpoch: 1, Name: $t, CommittedOffset: 5}
  - its shares are not valid any more:
      SyncGroup: {GroupId: $g, MemberId: $first, GenerationId: 1, ProtocolType: consumer, ProtocolName: range, Assignments: []}
  - the group meanwhile:
      DescribeGroups: {Groups: [$g]}
  - the first joins again:
      JoinGroup: {GroupId: $g, MemberId: $first, Protocols: *protocols}
  - the second has joined:
      answer: second
  - the second waits for its share:
      SyncGroup: {GroupId: $g, MemberId: $second, GenerationId: 2, ProtocolType: consumer, ProtocolName: range, Assignments: []}
      by: second
      later: yes
  - the first shares out:
      SyncGroup: {GroupId: $g, MemberId: $first, GenerationId: 2, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $first, Assignment: "0"}, {MemberId: $second, Assignment: "1"}]}
  - the second has its share:
      answer: second
  - the second joins again though nothing changed:
      JoinGroup: {GroupId: $g, MemberId: $second, Protocols: *protocols}
  - the group:
      DescribeGroups: {Groups: [$g]}
  - the second leaves:
      LeaveGroup: {GroupId: $g, MemberId: $second}
  - the first hears that it has left:
      Heartbeat: {GroupId: $g, MemberId: $first, GenerationId: 2}
      until: {ErrorCode: 27}
  - the first leaves:
      LeaveGroup: {GroupId: $g, MemberId: $first}

- story: A leader that joins again
  topics: {t: 2}
  play: {JoinGroup: 5-9}
  steps:
  - it joins:
      JoinGroup: {GroupId: $g, MemberId: "", GroupInstanceId: one, Protocols: *protocols}
      keep: {member: MemberId}
  - it has all:
      SyncGroup: {GroupId: $g, MemberId: $member, GenerationId: 1, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $member, Assignment: both}]}
  - it joins again by its id:
      JoinGroup: {GroupId: $g, MemberId: $member, GroupInstanceId: one, Protocols: *protocols}
  - its old generation:
      Heartbeat: {GroupId: $g, MemberId: $member, GenerationId: 1}
  - it has another protocol now:
      JoinGroup: {GroupId: $g, MemberId: $member, GroupInstanceId: one, Protocols: [{Name: sticky, Metadata: [$t]}, {Name: range, Metadata: [$t]}]}
  - it shares out nothing:
      SyncGroup: {GroupId: $g, MemberId: $member, GenerationId: 3, ProtocolType: consumer, ProtocolName: sticky, Assignments: []}

- story: A member that stays the same
  topics: {t: 2}
  play: {JoinGroup: 5-9, SyncGroup: 3-5, Heartbeat: 3-4, LeaveGroup: 3-5, OffsetCommit: 7-9}
  steps:
  - it joins:
      JoinGroup: {GroupId: $g, MemberId: "", GroupInstanceId: me, Protocols: *protocols}
      keep: {before: MemberId}
  - it has all:
      SyncGroup: {GroupId: $g, MemberId: $before, GroupInstanceId: me, GenerationId: 1, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $before, Assignment: both}]}
  - it starts anew:
      JoinGroup: {GroupId: $g, MemberId: "", GroupInstanceId: me, Protocols: *protocols}
      keep: {member: MemberId, generation: GenerationId}
  - it still has all:
      SyncGroup: {GroupId: $g, MemberId: $member, GroupInstanceId: me, GenerationId: $generation, ProtocolType: consumer, ProtocolName: range, Assignments: []}
  - who it was is not it any more:
      Heartbeat: {GroupId: $g, MemberId: $before, GroupInstanceId: me, GenerationId: $generation}
  - who it was joins:
      JoinGroup: {GroupId: $g, MemberId: $before, GroupInstanceId: me, Protocols: *protocols}
  - who it was has positions:
      OffsetCommit: {GroupId: $g, MemberId: $before, GroupInstanceId: me, GenerationIdOrMemberEpoch: $generation, Name: $t, CommittedOffset: 5}
  - somebody that nobody knows:
      Heartbeat: {GroupId: $g, MemberId: $member, GroupInstanceId: you, GenerationId: $generation}
  - it lives:
      Heartbeat: {GroupId: $g, MemberId: $member, GroupInstanceId: me, GenerationId: $generation}
  - the group:
      DescribeGroups: {Groups: [$g]}
  - who it was leaves:
      LeaveGroup: {GroupId: $g, MemberId: $before, GroupInstanceId: me}
  - it is sent away by its name:
      LeaveGroup: {GroupId: $g, MemberId: "", GroupInstanceId: me}
  - it is sent away again:
      LeaveGroup: {GroupId: $g, MemberId: "", GroupInstanceId: me}

- story: Positions without members
  topics: {t: 2}
  steps:
  - of a group that there is not:
      OffsetFetch: {GroupId: $g, Name: $t, PartitionIndexes: [0, 1]}
  - kept:
      OffsetCommit: {GroupId: $g, Name: $t, CommittedOffset: 5, CommittedLeaderEpoch: 0, CommittedMetadata: note}
  - kept with a generation that there is not:
      OffsetCommit: {GroupId: $g, MemberId: $stranger, GenerationIdOrMemberEpoch: 3, Name: $t, CommittedOffset: 6}
  - kept for a topic that is not there:
      OffsetCommit: {GroupId: $g, Name: $nowhere, CommittedOffset: 5}
  - kept for a partition that is not there:
      OffsetCommit: {GroupId: $g, Name: $t, PartitionIndex: 7, CommittedOffset: 5}
  - with too long a note:
      OffsetCommit: {GroupId: $g, Name: $t, CommittedOffset: 6, CommittedMetadata: {letters: 5000}}
  - without a note:
      OffsetCommit: {GroupId: $g, Name: $t, PartitionIndex: 1, CommittedOffset: 7, CommittedMetadata: null}
  - below nought:
      OffsetCommit: {GroupId: $g, Name: $t, CommittedOffset: -3}
  - of no group:
      OffsetCommit: {GroupId: "", Name: $t, CommittedOffset: 6}
  - asked for:
      OffsetFetch: {GroupId: $g, Name: $t, PartitionIndexes: [0, 1, 7]}
  - asked for by a stranger:
      OffsetFetch: {GroupId: $g, MemberId: $stranger, MemberEpoch: 3, Name: $t}
      versions: 9+
  - asked for a topic that is not there:
      OffsetFetch: {GroupId: $g, Name: $nowhere}
  - the group:
      DescribeGroups: {Groups: [$g]}

- story: A topic that is made again
  topics: {t: 1}
  steps:
  - a position:
      OffsetCommit: {GroupId: $g, Name: $t, CommittedOffset: 5}
  - the topic goes:
      DeleteTopics: {TopicNames: [$t], Name: $t}
  - it is gone:
      Metadata: {Name: $t, AllowAutoTopicCreation: false}
      until: {ErrorCode: 3}
      versions: 4+
  - the position meanwhile:
      OffsetFetch: {GroupId: $g, Name: $t}
      until: {CommittedOffset: -1}
  - it comes again:
      CreateTopics: {Name: $t}
  - it has no position:
      OffsetFetch: {GroupId: $g, Name: $t}

- story: Positions are deleted
  topics: {t: 2, u: 1}
  play: {JoinGroup: 5-9, SyncGroup: 3-5}
  steps:
  - two positions:
      OffsetCommit: {GroupId: $g, Name: $t, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}, {PartitionIndex: 1, CommittedOffset: 6}]}
  - one goes:
      OffsetDelete: {GroupId: $g, Name: $t, PartitionIndex: 0}
  - one that is not there goes:
      OffsetDelete: {GroupId: $g, Topics: [{Name: $u, Partitions: [{PartitionIndex: 0}]}, {Name: $nowhere, Partitions: [{PartitionIndex: 0}]}]}
  - of a group that there is not:
      OffsetDelete: {GroupId: $nobody, Name: $t, PartitionIndex: 0}
  - one is left:
      OffsetFetch: {GroupId: $g, Name: $t, PartitionIndexes: [0, 1]}
  - a member comes:
      JoinGroup: {GroupId: $g, MemberId: "", GroupInstanceId: me, Protocols: *protocols}
      keep: {member: MemberId, generation: GenerationId}
  - it has all:
      SyncGroup: {GroupId: $g, MemberId: $member, GroupInstanceId: me, GenerationId: $generation, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $member, Assignment: both}]}
  - those that somebody needs:
      OffsetDelete: {GroupId: $g, Topics: [{Name: $t, Partitions: [{PartitionIndex: 1}]}, {Name: $u, Partitions: [{PartitionIndex: 0}]}]}

- story: All positions of a group
  topics: {t: 2}
  play: {OffsetFetch: 2-9}
  steps:
  - kept:
      OffsetCommit: {GroupId: $g, Name: $t, PartitionIndex: 1, CommittedOffset: 5}
  - asked for:
      OffsetFetch: {GroupId: $g, Topics: null}
  - asked for when no transaction is open:
      OffsetFetch: {GroupId: $g, Topics: null, RequireStable: true}
  - of a group that there is not:
      OffsetFetch: {GroupId: $nobody, Topics: null}

- story: Partitions that the server shares out
  topics: {t: 2}
  steps:
  - without a group:
      ConsumerGroupHeartbeat: {GroupId: "", MemberId: $member, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
  - without topics:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, TopicPartitions: []}
  - with partitions from the start:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: [{TopicId: $t, Partitions: [0]}]}
  - without a patience:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, RebalanceTimeoutMs: -1, SubscribedTopicNames: [$t], TopicPartitions: []}
  - by a method that there is not:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, ServerAssignor: best, SubscribedTopicNames: [$t], TopicPartitions: []}
  - in an epoch before it has joined:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 3}
  - it joins:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
      keep: {epoch: MemberEpoch}
  - it has them:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: $epoch, TopicPartitions: [{TopicId: $t, Partitions: [0, 1]}]}
  - nothing is new:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: $epoch, RebalanceTimeoutMs: -1}
  - an epoch to come:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 77}
  - a stranger:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $stranger, MemberEpoch: 1}
  - an epoch below all:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: -7}
  - the group:
      ConsumerGroupDescribe: {GroupIds: [$g, $nobody], IncludeAuthorizedOperations: true}
  - the group as those of the older kind are seen:
      DescribeGroups: {Groups: [$g]}
  - all groups:
      ListGroups: {}
  - positions:
      OffsetCommit: {GroupId: $g, MemberId: $member, GenerationIdOrMemberEpoch: $epoch, Name: $t, CommittedOffset: 5}
  - positions of an epoch to come:
      OffsetCommit: {GroupId: $g, MemberId: $member, GenerationIdOrMemberEpoch: 77, Name: $t, CommittedOffset: 5}
  - positions of a stranger:
      OffsetCommit: {GroupId: $g, MemberId: $stranger, GenerationIdOrMemberEpoch: 1, Name: $t, CommittedOffset: 5}
  - positions from outside:
      OffsetCommit: {GroupId: $g, Name: $t, CommittedOffset: 5}
  - where it is:
      OffsetFetch: {GroupId: $g, MemberId: $member, MemberEpoch: $epoch, Name: $t}
  - where it is in an epoch to come:
      OffsetFetch: {GroupId: $g, MemberId: $member, MemberEpoch: 77, Name: $t}
      versions: 9+
  - it may not go:
      DeleteGroups: {GroupsNames: [$g]}
  - it leaves:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: -1}
  - the group without members:
      ConsumerGroupDescribe: {GroupIds: [$g]}

- story: The server shares partitions out between two
  topics: {t: 2}
  steps:
  - the first has all:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $first, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
      keep: {one: MemberEpoch}
  - the second waits:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $second, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
      keep: {two: MemberEpoch}
  - the first is to give one up:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $first, MemberEpoch: $one, TopicPartitions: [{TopicId: $t, Partitions: [0, 1]}]}
      until: {Partitions: [0]}
  - the group meanwhile:
      ConsumerGroupDescribe: {GroupIds: [$g]}
  - the first gives it up:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $first, MemberEpoch: $one, TopicPartitions: [{TopicId: $t, Partitions: [0]}]}
  - the second has it:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $second, MemberEpoch: $two, TopicPartitions: []}
      until: {Partitions: [1]}
  - the group:
      ConsumerGroupDescribe: {GroupIds: [$g]}

- story: A member that the server knows again
  topics: {t: 1}
  steps:
  - it joins:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $before, InstanceId: me, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
      keep: {epoch: MemberEpoch}
  - another one of its name:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $other, InstanceId: me, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
  - it leaves for a while:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $before, InstanceId: me, MemberEpoch: -2}
  - it comes again:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $after, InstanceId: me, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
  - who it was:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $before, InstanceId: me, MemberEpoch: $epoch}

- story: Members of both kinds
  topics: {t: 1}
  play: {JoinGroup: 5-9}
  steps:
  - one of the older kind:
      JoinGroup: {GroupId: $old, MemberId: "", GroupInstanceId: one, Protocols: *protocols}
  - one of the newer kind comes to it:
      ConsumerGroupHeartbeat: {GroupId: $old, MemberId: $member, MemberEpoch: 0, SubscribedTopicNames: [$nowhere], TopicPartitions: []}
  - one of the newer kind:
      ConsumerGroupHeartbeat: {GroupId: $new, MemberId: $member, MemberEpoch: 0, SubscribedTopicNames: [$t], TopicPartitions: []}
  - one of the older kind comes to it:
      JoinGroup: {GroupId: $new, MemberId: "", GroupInstanceId: one, Protocols: *protocols}

- story: A pattern of topics
  topics: {t: 1}
  play: {ConsumerGroupHeartbeat: 1-1}
  steps:
  - one that is none:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, SubscribedTopicRegex: "(", TopicPartitions: []}
  - one that finds it:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, SubscribedTopicRegex: "^$t$", TopicPartitions: []}
  - it has it:
      ConsumerGroupHeartbeat: {GroupId: $g, MemberId: $member, MemberEpoch: 0, SubscribedTopicRegex: "^$t$", TopicPartitions: []}
      until: {Partitions: [0]}

- story: A transaction
  topics: {t: 2, u: 1}
  steps:
  - without a name:
      InitProducerId: {TransactionalId: ""}
  - with too much patience:
      InitProducerId: {TransactionalId: $x, TransactionTimeoutMs: 100000000}
  - without patience:
      InitProducerId: {TransactionalId: $x, TransactionTimeoutMs: 0}
  - a producer:
      InitProducerId: {TransactionalId: $x}
      keep: {producer: ProducerId}
  - an end before there was a start:
      EndTxn: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, Committed: true}
  - a batch of a partition that has no part in it:
      Produce: {Name: $t, TransactionalId: $x, Records: &part {values: [a, b], transactional: yes, producer: $producer, epoch: 0, sequence: 0}}
  - a partition takes part:
      AddPartitionsToTxn: &add {V3AndBelowTransactionalId: $x, V3AndBelowProducerId: $producer, V3AndBelowProducerEpoch: 0, Name: $t, Partitions: [0]}
  - it takes part again:
      AddPartitionsToTxn: *add
  - one that is not there takes part:
      AddPartitionsToTxn: {V3AndBelowTransactionalId: $x, V3AndBelowProducerId: $producer, V3AndBelowProducerEpoch: 0, Name: $t, Partitions: [7, 1]}
  - one of a producer that there is not:
      AddPartitionsToTxn: {V3AndBelowTransactionalId: $x, V3AndBelowProducerId: 999999, V3AndBelowProducerEpoch: 0, Name: $t, Partitions: [1]}
  - one of a transaction that there is not:
      AddPartitionsToTxn: {V3AndBelowTransactionalId: $nobody, V3AndBelowProducerId: $producer, V3AndBelowProducerEpoch: 0, Name: $t, Partitions: [1]}
  - one of an epoch to come:
      AddPartitionsToTxn: {V3AndBelowTransactionalId: $x, V3AndBelowProducerId: $producer, V3AndBelowProducerEpoch: 5, Name: $t, Partitions: [1]}
  - its first batch:
      Produce: {Name: $t, TransactionalId: $x, Records: *part}
  - a batch of somebody else:
      Produce: {Name: $t, Records: {values: [c]}}
  - all records:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0}
  - committed records:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, IsolationLevel: 1}
  - the end of all:
      ListOffsets: {Name: $t, Timestamp: -1}
  - the end of what is committed:
      ListOffsets: {Name: $t, Timestamp: -1, IsolationLevel: 1}
  - a time in what is not committed:
      ListOffsets: {Name: $t, Timestamp: 5, IsolationLevel: 1}
  - who produces:
      DescribeProducers: {Name: $t, PartitionIndexes: [0]}
  - the transaction:
      DescribeTransactions: {TransactionalIds: [$x, $nobody]}
  - all that are open:
      ListTransactions: {StateFilters: [Ongoing]}
  - all of a state that there is not:
      ListTransactions: {StateFilters: [Confused]}
  - all that are older than a day:
      ListTransactions: {DurationFilter: 86400000}
      versions: 1+
  - it commits:
      EndTxn: &commit {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, Committed: true}
  - it commits again:
      EndTxn: *commit
  - it aborts what is committed:
      EndTxn: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, Committed: false}
  - committed records in the end:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, IsolationLevel: 1}
      until: {LastStableOffset: 4}
  - a late batch:
      Produce: {Name: $t, TransactionalId: $x, Records: {values: [z], transactional: yes, producer: $producer, epoch: 0, sequence: 2}}
  - the next one takes part:
      AddPartitionsToTxn: *add
  - its batch:
      Produce: {Name: $t, TransactionalId: $x, Records: {values: [e], transactional: yes, producer: $producer, epoch: 0, sequence: 2}}
  - it aborts:
      EndTxn: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, Committed: false}
  - aborted records:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, IsolationLevel: 1}
      until: {LastStableOffset: 6}
  - who has produced:
      DescribeProducers: {Name: $t, PartitionIndexes: [0]}
  - the transaction in the end:
      DescribeTransactions: {TransactionalIds: [$x]}
      until: {TransactionState: CompleteAbort}

- story: A batch beside a transaction
  topics: {t: 1}
  steps:
  - a producer:
      InitProducerId: {TransactionalId: $x}
      keep: {producer: ProducerId}
  - its partition:
      AddPartitionsToTxn: *add
  - its batch:
      Produce: {Name: $t, TransactionalId: $x, Records: *part}
  - a batch that has no part in it:
      Produce: {Name: $t, Records: {values: [d], producer: $producer, epoch: 0, sequence: 2}}

- story: Two producers of one name
  topics: {t: 1}
  steps:
  - the first:
      InitProducerId: {TransactionalId: $x}
      keep: {producer: ProducerId}
  - its partition:
      AddPartitionsToTxn: *add
  - its batch:
      Produce: {Name: $t, TransactionalId: $x, Records: *part}
  - the second:
      InitProducerId: {TransactionalId: $x}
      keep: {epoch: ProducerEpoch}
  - a batch of the first:
      Produce: {Name: $t, TransactionalId: $x, Records: {values: [c], transactional: yes, producer: $producer, epoch: 0, sequence: 2}}
  - a partition of the first:
      AddPartitionsToTxn: *add
  - positions of the first:
      AddOffsetsToTxn: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, GroupId: $g}
  - an end of the first:
      EndTxn: *commit
  - the first starts anew where it was:
      InitProducerId: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0}
  - the second goes on where it is:
      InitProducerId: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: $epoch}
  - nothing was committed:
      Fetch: {Topic: $t, TopicId: $t, FetchOffset: 0, IsolationLevel: 1}
      until: {LastStableOffset: 3}

- story: Positions in a transaction
  topics: {t: 2}
  steps:
  - a producer:
      InitProducerId: {TransactionalId: $x}
      keep: {producer: ProducerId}
  - a group takes part:
      AddOffsetsToTxn: &offsets {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, GroupId: $g}
  - positions:
      TxnOffsetCommit: &position {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, GroupId: $g, Name: $t, CommittedOffset: 5}
  - positions of a member that there is not:
      TxnOffsetCommit: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, GroupId: $g, MemberId: $stranger, GenerationId: 3, Name: $t, CommittedOffset: 6}
      versions: 3+
  - positions of a partition that is not there:
      TxnOffsetCommit: {TransactionalId: $x, ProducerId: $producer, ProducerEpoch: 0, GroupId: $g, Name: $t, PartitionIndex: 7, CommittedOffset: 5}
  - seen before the end:
      OffsetFetch: {GroupId: $g, Name: $t, PartitionIndexes: [0, 1]}
  - seen by who wants no open ones:
      OffsetFetch: {GroupId: $g, Name: $t, PartitionIndexes: [0, 1], RequireStable: true}
      versions: 7+
  - it commits:
      EndTxn: *commit
  - seen after the end:
      OffsetFetch: {GroupId: $g, Name: $t, PartitionIndexes: [0, 1], RequireStable: true}
      until: {CommittedOffset: 5}
  - late positions:
      TxnOffsetCommit: *position
