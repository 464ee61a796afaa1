#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"

namespace container {

// What follows from a stack's spec alone.

/// Whether a host path is one of the system's own (devices, sockets of daemons) and so holds no
/// data of a service.
bool is_of_the_machine(std::string_view path);

/// Whether the mount's data is on the container's node, and keeps the service there.
bool is_local(const Mount& mount);

/// Clears the options that only control how a mount's missing source is created.
void drop_first_start_options(Mount& mount);

/// Whether containers made of one fit the other as they are: what differs is how many there are and
/// where, when they are started, and what becomes of them when they end.
bool makes_same_containers(const ServiceSpec& left, const ServiceSpec& right);

/// No registry can have such a name, because the top-level domain is reserved.
inline constexpr const char* kSentImagePrefix = "clouduler.invalid/image:";

/// Whether image_of() names the image by its content, so that it is the same on every node.
bool is_pinned_image(const ServiceSpec& spec);

/// Whether Docker takes both names for the same tag, as it does `app` and `docker.io/app:latest`.
bool is_same_image_name(std::string_view left, std::string_view right);

/// The name under which nodes keep the image with this ServiceSpec::image_id.
std::string sent_image_name(const std::string& image_id);

/// What nodes fetch and run: exactly the image that was meant at the deployment, if that is known.
std::string image_of(const ServiceSpec& spec);

/// Whether an instance of it belongs to the node where it first ran, because its data is there: a
/// volume, or a path that it writes to (rule Q13).
bool is_tied(const ServiceSpec& spec);

/// What Docker calls the stack's volume `key`.
std::string volume_name(const StackSpec& stack, const std::string& stack_name,
                        const std::string& key);

/// The path on the drive that a drive mount gives to the container, including its subpath.
std::string drive_path_of(const Mount& mount);

/// The key of the named volume that replaces an anonymous volume of `service` which other services
/// mount with `volumes_from`.
std::string shared_volume_key(const std::string& service, const std::string& target);

/// Whether the mount is such a volume of the service itself.
bool is_shared_anonymous(const ServiceSpec& service, const Mount& mount);

/// Whether the mount is a volume that the stack declares with a driver or driver options.
bool has_driver(const StackSpec& stack, const Mount& mount);

/// Docker's name of the stack's network `key`.
std::string network_name(const StackSpec& stack, const std::string& stack_name,
                         const std::string& key);

/// Whether the network that a service uses spans the nodes.
bool is_cluster_network(const StackSpec& stack, const NetworkUse& use);

/// Whether the service uses at least one such network.
bool is_on_cluster_network(const StackSpec& stack, const ServiceSpec& service);

/// The published side of a port, such as `80/tcp`.
std::string host_port_text(const PublishedPort& port);

/// Whether the port is published on one address of the host instead of all.
bool has_host_address(const PublishedPort& port);

/// Whether an entry of the service's `extra_hosts` resolves to its node.
bool uses_host_gateway(const ServiceSpec& service);

/// The service whose network namespace the service joins (`network_mode: service:NAME`), or empty.
std::string network_owner(const ServiceSpec& service);

/// Docker's name of an instance's container.
std::string container_name_of(const InstanceKey& instance, const ServiceSpec& service);

/// The host name of an instance whose service sets none, the same for each of its containers.
/// Empty: Docker chooses, or the container shares another host name.
std::string default_host_name(const StackSpec& stack, const InstanceKey& instance);

/// What ties it: Docker's names of volumes, and paths, which begin with a slash.
std::set<std::string> local_data_of(const StackSpec& stack, const std::string& stack_name,
                                    const ServiceSpec& spec);

}  // namespace container
