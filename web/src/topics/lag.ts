import type { ConsumerGroup } from "../net/stream_api.ts"

/** How far a group is behind in one topic. */
export interface TopicLag {
  group: string
  state: string
  members: number
  topic: string | null // None: it has no position anywhere...
  lag: number | undefined // ...and then no lag.
  /** The partition that is furthest behind, if it is not the only one that is. */
  worst: { partition: number, lag: number } | undefined
}

/** A row for each topic that a group reads. */
export function lagsOf({ name, state, members, positions }: ConsumerGroup): TopicLag[] {
  const group = { group: name, state, members }
  if (positions.length === 0) return [{ ...group, topic: null, lag: undefined, worst: undefined }]
  return [...new Set(positions.map(one => one.topic))].map(topic => {
    const known = positions.filter(one => one.topic === topic)
    const behind = known.filter(one => one.lag > 0).sort((a, b) => b.lag - a.lag)
    return { ...group, topic, lag: known.reduce((sum, one) => sum + one.lag, 0), worst: behind.length > 1 ? behind[0] : undefined }
  })
}
