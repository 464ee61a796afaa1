// Lists and single resources share a schema, in which the details are optional. These types have the details.
import type { File, Node, Stack, Storage } from "./container_api.ts"

type OfRespondingNode = "quorum" | "quorum_age" | "guard_stops_in"

export type WholeStack = Required<Stack>
export type WholeNode = Node & Required<Omit<Node, OfRespondingNode>>
export type WholeConfig = Required<File>
export type StorageResponse = { configured: false } | Required<Storage> & { configured: true }
