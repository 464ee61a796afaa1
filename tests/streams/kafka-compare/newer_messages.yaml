# Definitions in the form of Kafka's own, of messages that kafka-python has none of yet.
ConsumerGroupHeartbeatRequest:
  apiKey: 68
  flexibleVersions: 0+
  fields:
  - {name: GroupId, type: string, versions: 0+}
  - {name: MemberId, type: string, versions: 0+}
  - {name: MemberEpoch, type: int32, versions: 0+}
  - {name: InstanceId, type: string, versions: 0+, default: "null"}
  - {name: RackId, type: string, versions: 0+, default: "null"}
  - {name: RebalanceTimeoutMs, type: int32, versions: 0+, default: -1}
  - {name: SubscribedTopicNames, type: "[]string", versions: 0+, default: "null"}
  - {name: SubscribedTopicRegex, type: string, versions: 1+, default: "null"}
  - {name: ServerAssignor, type: string, versions: 0+, default: "null"}
  - {name: TopicPartitions, type: "[]TopicPartitions", versions: 0+, default: "null"}
  commonStructs: &held
  - name: TopicPartitions
    fields:
    - {name: TopicId, type: uuid, versions: 0+}
    - {name: Partitions, type: "[]int32", versions: 0+}

ConsumerGroupHeartbeatResponse:
  flexibleVersions: 0+
  fields:
  - {name: ThrottleTimeMs, type: int32, versions: 0+}
  - {name: ErrorCode, type: int16, versions: 0+}
  - {name: ErrorMessage, type: string, versions: 0+}
  - {name: MemberId, type: string, versions: 0+}
  - {name: MemberEpoch, type: int32, versions: 0+}
  - {name: HeartbeatIntervalMs, type: int32, versions: 0+}
  - name: Assignment
    type: Assignment
    versions: 0+
    nullableVersions: 0+
    fields: [{name: TopicPartitions, type: "[]TopicPartitions", versions: 0+}]
  commonStructs: *held

ConsumerGroupDescribeRequest:
  apiKey: 69
  flexibleVersions: 0+
  fields:
  - {name: GroupIds, type: "[]string", versions: 0+}
  - {name: IncludeAuthorizedOperations, type: bool, versions: 0+}

ConsumerGroupDescribeResponse:
  flexibleVersions: 0+
  fields:
  - {name: ThrottleTimeMs, type: int32, versions: 0+}
  - name: Groups
    type: "[]DescribedGroup"
    versions: 0+
    fields:
    - {name: ErrorCode, type: int16, versions: 0+}
    - {name: ErrorMessage, type: string, versions: 0+}
    - {name: GroupId, type: string, versions: 0+}
    - {name: GroupState, type: string, versions: 0+}
    - {name: GroupEpoch, type: int32, versions: 0+}
    - {name: AssignmentEpoch, type: int32, versions: 0+}
    - {name: AssignorName, type: string, versions: 0+}
    - name: Members
      type: "[]Member"
      versions: 0+
      fields:
      - {name: MemberId, type: string, versions: 0+}
      - {name: InstanceId, type: string, versions: 0+}
      - {name: RackId, type: string, versions: 0+}
      - {name: MemberEpoch, type: int32, versions: 0+}
      - {name: ClientId, type: string, versions: 0+}
      - {name: ClientHost, type: string, versions: 0+}
      - {name: SubscribedTopicNames, type: "[]string", versions: 0+}
      - {name: SubscribedTopicRegex, type: string, versions: 0+}
      - {name: Assignment, type: Assignment, versions: 0+}
      - {name: TargetAssignment, type: Assignment, versions: 0+}
      - {name: MemberType, type: int8, versions: 1+}
    - {name: AuthorizedOperations, type: int32, versions: 0+}
  commonStructs:
  - name: Assignment
    fields: [{name: TopicPartitions, type: "[]TopicPartitions", versions: 0+}]
  - name: TopicPartitions
    fields:
    - {name: TopicId, type: uuid, versions: 0+}
    - {name: TopicName, type: string, versions: 0+}
    - {name: Partitions, type: "[]int32", versions: 0+}
