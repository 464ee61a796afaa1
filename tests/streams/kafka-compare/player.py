"""Plays script.yaml against a server: every story as often as its APIs have versions, the newest ones first.

Each time has connections, topics, groups and so on of its own, so that most stories can be played side by side."""
import concurrent.futures
import pathlib
import re
import time
import uuid

import yaml

import messages
from connection import PATIENCE_SEC, Closed, Connection
from telling import Words, fields_of

HERE = pathlib.Path(__file__).parent
SCRIPT = yaml.safe_load((HERE / "script.yaml").read_text())
assert sorted(SCRIPT["subjects"]) == sorted(path.stem for path in HERE.glob("stories/*.yaml")), "script.yaml must list every subject"
SCRIPT["stories"] = [story for subject in SCRIPT["subjects"]
                     for story in yaml.safe_load((HERE / f"stories/{subject}.yaml").read_text())["stories"]]
CLOSED = "the connection is closed"
DIFFERENT_AFTER_SEC = 10  # What an answer does not say by then, though a step waits for it, it never will.
# A client tries again: the coordinator begins its work, or an earlier transaction is not quite over.
COMES_BY_ITSELF = {14, 15, 16, 51}


def find(answer, name):
    """The first field of that name, however deep; None if there is none."""
    if isinstance(answer, dict):
        if name in answer:
            return answer[name]
        answer = list(answer.values())
    for part in answer if isinstance(answer, list) else []:
        found = find(part, name)
        if found is not None:
            return found
    return None


def errors(answer):
    if isinstance(answer, dict):
        return {answer.get("ErrorCode")}.union(*map(errors, answer.values()))
    return set().union(*map(errors, answer)) if isinstance(answer, list) else set()


def versions_in(story, versions):
    """A story may be one of some versions only."""
    return versions | {api: tuple(map(int, some.split("-"))) for api, some in story.get("play", {}).items() if api in versions}


def until(condition, patience_sec):
    """Whether it came to pass."""
    deadline = time.monotonic() + patience_sec
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.02)
    return True


def move_to_first_broker(connection, topics):
    moves = [{"Name": name, "PartitionIndex": 0, "Replicas": [1]} for name in topics]
    moved = connection.call("AlterPartitionReassignments", 0, TimeoutMs=60000, Topics=moves)
    assert errors(moved) <= {None, 0}, moved


class Round:
    """A story once. `number` says how far from the newest versions."""

    def __init__(self, addresses, story, number, versions):
        self.addresses = addresses
        self.address, self.story, self.number, self.versions = addresses[0], story, number, versions_in(story, versions)
        self.words = Words(f"-{SCRIPT['stories'].index(story)}-{number}")
        self.connections = {}

    def play(self):
        """{fact: (API, version, {field: value})}, of versions that no round before this one has played."""
        self.make_topics(self.story.get("topics", {}))
        answers = {}
        for one in self.story["steps"]:
            (fact, told), = one.items()
            try:
                api, version, answer = self.step(told)
            except Exception as error:
                error.add_note(f"{self.story['story']}: {fact}, {self.number} before the newest version")
                raise
            for word, field in told.get("keep", {}).items():
                self.words.keep(word, field, find(answer, field))
            is_new = "version" in told or api in self.versions and version == self.versions[api][1] - self.number
            if answer is not None and is_new:
                assert fact not in answers, f"two steps say: {fact}"
                answers[fact] = api, version, self.compared_fields(told, answer)
        for connection in self.connections.values():
            connection.socket.close()
        return answers

    def compared_fields(self, told, answer):
        self.words.base_epoch = self.words.filled(told.get("since"))
        return {path: value for path, value in fields_of(answer, self.words)
                if "fields" not in told or set(path.split(".")) & set(told["fields"])}

    def step(self, told):
        """Returns (API, its version, what was answered); None: nothing was asked, or nothing is said yet."""
        broker = told.get("at", 1)
        name = told.get("by", f"broker {broker}")
        if "answer" in told:
            name = told["answer"]
            return *self.connections[name].open, self.read(name)
        api = next(key for key in told if key[0].isupper())
        if api not in self.versions:
            return api, 0, None
        oldest, newest = self.versions[api]
        version = told.get("version", max(oldest, newest - self.number))
        is_repeated = "version" in told and self.number > 0
        if is_repeated or not messages.within(told.get("versions", "0+"), version):
            return api, version, None
        values = self.words.filled(SCRIPT["unless told"].get(api, {}) | (told[api] or {}))
        wanted = self.words.filled(told.get("until", {}))
        answer = None

        def ask():
            nonlocal answer
            if name not in self.connections:
                self.connections[name] = Connection(self.addresses[broker - 1])
            try:
                self.connections[name].ask(api, version, values, self.topic_id)
            except Closed:
                del self.connections[name]
                answer = CLOSED
                return True
            if "later" in told or values.get("Acks") == 0:
                return True
            answer = self.read(name)
            if "lists" in told and repr(self.words.filled(told["lists"])) not in repr(answer):
                return False
            if "lacks" in told and repr(told["lacks"]) in repr(answer):
                return False
            return not errors(answer) & COMES_BY_ITSELF and all(find(answer, key) == value for key, value in wanted.items())
        until(ask, PATIENCE_SEC if "setup" in self.story else DIFFERENT_AFTER_SEC)
        return api, version, answer

    def read(self, name):
        try:
            return self.connections[name].answer()
        except Closed:
            del self.connections[name]
            return CLOSED

    def topic_id(self, name):
        """Kept, so that it can be asked for when the topic is gone."""
        if re.fullmatch(r"[0-9a-f-]{36}", name):
            return uuid.UUID(name)
        word = "id of " + name
        if word not in self.words.values:
            with Connection(self.address) as helper:
                found = helper.call("Metadata", 12, Topics=[{"Name": name}], AllowAutoTopicCreation=False)
            self.words.keep(word, "TopicId", found["Topics"][0]["TopicId"])
        return self.words.values[word]

    def make_topics(self, wanted):
        """{word: how many partitions, or the configurations of one}"""
        if not wanted:
            return
        topics = []
        for word, told in wanted.items():
            configs = [{"Name": name, "Value": value} for name, value in told.items()] if isinstance(told, dict) else []
            topics.append({"Name": self.words.value_of(word), "NumPartitions": 1 if configs else told, "ReplicationFactor": 1,
                           "Configs": configs})
        ends = [{"Name": one["Name"], "Partitions": [{"PartitionIndex": index, "Timestamp": -1} for index in range(one["NumPartitions"])]}
                for one in topics]
        with Connection(self.address) as helper:
            made = helper.call("CreateTopics", 7, Topics=topics, timeoutMs=60000)
            assert errors(made) <= {None, 0}, made
            if len(self.addresses) > 1:
                move_to_first_broker(helper, [one["Name"] for one in topics])
            assert until(lambda: errors(helper.call("ListOffsets", 7, ReplicaId=-1, Topics=ends)) <= {None, 0}, PATIENCE_SEC)
        for one in topics:
            self.topic_id(one["Name"])


def stories_of(setup):
    return [story for story in SCRIPT["stories"] if story.get("setup", "single") == setup]


def play(addresses, versions, setup="single"):
    """Plays the stories of one setup against its brokers. Returns {(story, fact): {(API, version): {field: value}}}."""
    answers = {}

    def rounds(story):
        some = versions_in(story, versions)
        apis = {api for step in story["steps"] for told in step.values() for api in told if api in some}
        count = max((some[api][1] - some[api][0] + 1 for api in apis), default=0)
        return [Round(addresses, story, number, versions) for number in range(count)]

    def add(story, played):
        for fact, (api, version, answer) in played.items():
            answers.setdefault((story["story"], fact), {})[api, version] = answer
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        pending = []
        for story in stories_of(setup):
            if story.get("alone"):
                for one in rounds(story):
                    add(story, one.play())
            else:
                pending += [(story, pool.submit(one.play)) for one in rounds(story)]
        for story, one in pending:
            add(story, one.result())
    return answers
