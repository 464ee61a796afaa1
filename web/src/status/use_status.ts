import { createContext } from "preact"
import { useContext } from "preact/hooks"
import type { Status } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import type { Live } from "../net/live.ts"

const EVERY_MS = 2000
const TIMEOUT_MS = 5000 // The node responds from memory, so a longer wait would only hide its failure.

export function useLiveStatus<Response>(path: "/v1/status" | "/admin/status"): Live<Response> {
  return useLive<Response>(path, EVERY_MS, TIMEOUT_MS)
}

export const StatusContext = createContext<Status | undefined>(undefined)

/** The status of the container cluster, which is requested once for all parts of a page. */
export function useStatus(): Status | undefined {
  return useContext(StatusContext)
}
