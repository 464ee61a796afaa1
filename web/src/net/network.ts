// The responses of a container node's network routes: docs/reference/container-api.md.

export interface TunnelNode {
  name: string
  state: "up" | "down" | "fenced" | "suspect" | "unsupported" | "unknown"
  problem: string | null
  /** The nodes that do not respond to this node through the tunnel. */
  unreached: string[]
  blocked_ports: string[]
}

export interface FloatingIp {
  address: string
  holder: string | null
  withdrawn: boolean
  /** The hardware address of another machine that has the address. Earlier releases omit it. */
  used_by?: string | null
}

export interface NetworkStatus {
  enabled: boolean
  mtu: number
  floating_ip: FloatingIp | null
  nodes: TunnelNode[]
  warnings: string[]
}

export interface Network {
  name: string
  subnet: string
  internal: boolean
  standalone: boolean
  stacks: string[]
  free_addresses: number
}

export interface ServicePort {
  published: number | null
  target: number
  protocol: string
  mode: string
  host_ip: string | null
}

export interface Backend {
  instance: string
  node: string | null
  state: "serving" | "unhealthy" | "suspect" | "starting" | "fenced"
  /** By network name. */
  addresses: Record<string, string>
}

export interface Service {
  id: string
  stack: string
  name: string
  cluster_network: boolean
  endpoint_mode: "vip" | "dnsrr"
  healthy: number
  networks: { name: string, virtual_ip: string | null }[]
  ports: ServicePort[]
  backends: Backend[]
}
