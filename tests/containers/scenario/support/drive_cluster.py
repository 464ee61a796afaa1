"""The base of test clusters in which each host has its own mount of a replicated drive."""
from conftest import wait_for
from container_cluster import ContainerCluster
from docker_host import IMAGE


def shell_service(script, *volumes, on=None, **more):
    """A compose service that runs a shell script, on the node `on` if that is given."""
    placement = {"deploy": {"placement": {"constraints": [f"node.name == {on}"]}}} if on else {}
    return {"image": IMAGE, "pull_policy": "never", "restart": "always", "network_mode": "none", "volumes": volumes,
            "command": ["sh", "-ec", "trap exit TERM; " + script.replace("$", "$$")]} | placement | more


class DriveCluster(ContainerCluster):
    def others(self, node):
        return [other for other in self.nodes.values() if other is not node]

    def drive_status(self, node, drive="shared"):
        """The status of a node's mount, as another node reports it."""
        drives = self.others(node)[0].get("/v1/drives")["drives"]
        return next((row for one in drives if one["name"] == drive for row in one["nodes"] if row["node"] == node.name), {})

    def wait_drive(self, node, state, drive="shared"):
        wait_for(f"drive {drive} to be {state} on {node.name}", lambda: self.drive_status(node, drive).get("state") == state)

    def wait_moved(self, id, node):
        """Waits until the instance runs on a node other than `node`, and returns that node."""
        others = self.others(node)
        return self.nodes[self.wait_running(id, on={other.name for other in others}, at=others[0])]

    def move(self, id, node):
        if self.wait_running(id) != node.name:
            node.post(f"/v1/instances/{id}/move", {"to": node.name})
            self.wait_running(id, on={node.name})

    def last_event_index(self):
        return self.leader().get("/v1/events")["events"][-1]["index"]

    def events(self, after, what=None):
        return [event for event in self.leader().get(f"/v1/events?after={after}&limit=1000")["events"] if what in (None, event["what"])]
