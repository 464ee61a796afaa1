"""Answers as any server would have to give them: what is random, or the server's own, has a word in its place."""
import re
import uuid

import messages

# Told as `some`, if there is one: no two servers have them in common.
RANDOM = {"ClusterId", "Host", "Port", "ProducerId", "MemberId", "Leader", "TopicId", "LogAppendTimeMs", "LastTimestamp",
          "TransactionStartTimeMs", "SessionId", "MemberEpoch", "GroupEpoch", "AssignmentEpoch", "FinalizedFeaturesEpoch",
          "LogDir", "PartitionSize", "TotalBytes", "UsableBytes", "LogEndOffset", "LastFetchTimestamp", "LastCaughtUpTimestamp"}
LEADER_EPOCHS = {"LeaderEpoch", "PartitionLeaderEpoch"}  # The same, and the first one is 0.
NOTHING = (None, "", -1, 0, messages.NO_ID)
# What is not part of a transaction Kafka refuses as INVALID_TXN_STATE or as TRANSACTION_ABORTABLE, as it happens.
ABORTABLE, INVALID_TXN_STATE = 120, 48
OF_THE_TOPIC = 1  # A configuration's source.
# By which the elements of a list are told apart.
KEYS = ("Name", "Topic", "TopicName", "TopicId", "PartitionIndex", "Partition", "Index", "GroupId", "MemberId", "ResourceName",
        "TransactionalId", "TransactionState", "Key", "ApiKey", "BaseOffset", "NodeId", "BrokerId", "ProducerId", "User")


class Words:
    """The `$words` of a story that is played: each stands for a value that was kept, else for a name that only this story has."""

    def __init__(self, tag):
        self.tag = tag
        self.values = {}
        self.fields = {}  # Of answers, that values were kept from.
        self.base_epoch = None  # If set, leader epochs are reported relative to it.

    def keep(self, word, field, value):
        self.values[word], self.fields[word] = value, field

    def value_of(self, word):
        return self.values.setdefault(word, word + self.tag)

    def filled(self, value):
        """What the script says, with values in the place of words."""
        if isinstance(value, dict) and "letters" in value:
            return "x" * value["letters"]
        if isinstance(value, dict):
            return {self.filled(key): self.filled(one) for key, one in value.items()}
        if isinstance(value, list):
            return [self.filled(one) for one in value]
        if not isinstance(value, str):
            return value
        if re.fullmatch(r"\$\w+", value):
            return self.value_of(value[1:])
        return re.sub(r"\$(\w+)", lambda match: str(self.value_of(match[1])), value)

    def told(self, field, value):
        """What an answer says, with words in the place of values."""
        if isinstance(value, list):
            return [self.told(field, one) for one in value]
        if isinstance(value, bytes):
            value = value.decode("latin-1")
        for word, kept in self.values.items():
            if kept == value and (isinstance(value, uuid.UUID) or field == self.fields.get(word) == "ProducerId"):
                return "$" + word.removeprefix("id of ").removesuffix(self.tag)
        if isinstance(value, str):
            for word, kept in self.values.items():
                if isinstance(kept, str) and len(kept) > 3:
                    value = re.sub(rf"(?<!\w){re.escape(kept)}(?!\w)", "$" + word, value, flags=re.ASCII)
            value = value if len(value) < 200 else f"{len(value)} letters"
        if field in LEADER_EPOCHS and value >= 0 and self.base_epoch is not None:
            return "same" if value == self.base_epoch else "newer" if value > self.base_epoch else "older"
        if field in RANDOM and value not in NOTHING and "$" not in str(value) or field in LEADER_EPOCHS and value >= 0:
            return "some"
        if field == "ErrorCode" and value == ABORTABLE:
            return INVALID_TXN_STATE
        return str(value) if isinstance(value, uuid.UUID) else value

    def is_foreign(self, part):
        """Lists of all that there is hold other stories' things, too."""
        keys = ("Name", "GroupId", "TransactionalId", "ResourceName", "Topic")
        name = next((part[key] for key in keys if part.get(key) is not None), self.tag)
        is_of_another = re.search(r"-\d+-\d+$", name) and not name.endswith(self.tag)
        return is_of_another or name.startswith("__") or part.get("GroupId") == ""


def fields_of(answer, words, path=""):
    """Pairs of a field, as Topics.$t.Partitions.0.ErrorCode, and its value. Elements of lists are called by what they are of."""
    if isinstance(answer, dict) and "Magic" in answer:
        yield path, batch(answer, words)
    elif isinstance(answer, dict):
        for name, part in answer.items():
            yield from fields_of(part, words, f"{path}.{name}" if path else name)
    elif isinstance(answer, list) and answer and isinstance(answer[0], dict):
        seen = {}
        parts = [part for part in answer if not words.is_foreign(part)]
        if path.endswith("Configs") and path.startswith("Topics"):
            # What was not set DescribeConfigs tells of; CreateTopics need not tell all of it again.
            parts = [part for part in parts if part["ConfigSource"] == OF_THE_TOPIC]
        if not parts:
            yield path, []
        for number, part in enumerate(parts):
            name = next((name for name in KEYS if part.get(name) not in (None, "", messages.NO_ID)), None)
            key = number if name is None else words.told(name, part[name])
            seen[key] = seen.get(key, 0) + 1
            rest = {field: value for field, value in part.items() if field != name}
            yield from fields_of(rest, words, f"{path}.{key}" + "'" * (seen[key] - 1))
    elif path.startswith("Topics.__cluster_metadata.") and path.endswith("HighWatermark"):
        yield path, words.told("LogEndOffset", answer)
    else:
        yield path or "Answer", words.told(path.rpartition(".")[2], answer)


def batch(told, words):
    """In one line."""
    epoch = words.told("LeaderEpoch", told["PartitionLeaderEpoch"])
    text = f"to {told['LastOffset']}, leader epoch {epoch}, magic {told['Magic']}, attributes {told['Attributes']}, times {told['Times']}"
    if told["ProducerId"] >= 0:
        producer = words.told("ProducerId", told["ProducerId"])
        text += f", producer {producer} in epoch {told['ProducerEpoch']} from {told['BaseSequence']}"
    return f"{text}{'' if told['ChecksumIsRight'] else ', WRONG CHECKSUM'}: {told['Values']}"
