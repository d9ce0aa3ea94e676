// The JSON of /api/v1. Times are milliseconds since 1970, sizes bytes, rates per second, durations ms unless the name says otherwise.
// Offsets and other 64-bit integers are JSON numbers (all below 2^53). Lists come whole (10,000 topics are one answer); the page filters and sorts.
// An error is an HTTP status (400 bad input, 401 log in, 403 not allowed, 404, 409 conflict, 429 too many, 502 the cluster answers not) with Problem.

export interface Problem { error: string /* Kafka's name of the error, or a word of ours */; message: string; hint?: string }

// GET /session · POST /session {user,password} | {token} · DELETE /session. Every request that changes something carries the header X-CSRF-Token.
export interface Session {
  principal: string | null; mayLogIn: ("password" | "token" | "certificate")[]; loginRequired: boolean; readOnly: boolean
  csrf: string; version: string; clusterId: string; nodeId: number; notice?: string; routes: string[] /* GET /topics */
}

// GET /overview
export interface Overview {
  level: "ok" | "warning" | "critical"; sentence: string
  problems: { level: "warning" | "critical"; what: string; advice: string; link?: string /* a route of the page, "/topics/orders" */ }[]
  controller: number | null; metadataVersion: string
  nodes: { id: number; alive: boolean; roles: string[]; rack: string | null; address: string }[]
  quorum: { voters: { id: number; lag: number; lastCaughtUpMs: number | null }[]; leaderEpoch: number; highWatermark: number } | null
  topics: number; partitions: number; groups: number; underReplicated: number; offline: number; underMinIsr: number
  disks: { node: number; path: string; usedBytes: number; totalBytes: number; fullAt: number | null; offline: boolean }[]
}

// GET /history?subject=node/1&subject=topic/orders&subject=group/readers&subject=cluster&minutes=60   (values null where nothing was measured)
// metrics: cluster, node: bytesIn bytesOut recordsIn · topic: bytesIn bytesOut recordsIn size · group: lag
export interface History { subject: string; fromMs: number; stepMs: number; metrics: Record<string, (number | null)[]> }   // answer: History[]

// GET /events (server-sent events): event "overview" with Overview, "rates" with Rates, every 2 s, while the page is visible
export interface Rates { atMs: number; bytesIn: number; bytesOut: number; recordsIn: number; lag: Record<string, number> /* by group */ }

// GET /topics
export interface TopicRow {
  name: string; internal: boolean; partitions: number; replicationFactor: number; sizeBytes: number | null; recordsInPerSecond: number | null; bytesInPerSecond: number | null
  retentionMs: number | null /* null: for ever */; retentionBytes: number | null; cleanupPolicy: string; worstLag: { group: string; lag: number } | null; problems: string[] /* "2 partitions lack replicas" */
}
// POST /topics {name, partitions?, replicationFactor?, configs: {}} (?validateOnly=true) · DELETE /topics/{topic}
// GET /topics/{topic}
export interface Topic { name: string; id: string; internal: boolean; partitions: Partition[]; groups: { group: string; type: string; state: string; lag: number }[] }
export interface Partition {
  partition: number; leader: number | null; replicas: number[]; isr: number[]; leaderEpoch: number; startOffset: number | null; endOffset: number | null /* high watermark */
  stableOffset: number | null; sizeBytes: number | null; directory: string | null; segments: number | null
}
// GET /topics/{topic}/producers?partition=0
export interface Producer { partition: number; producerId: number; epoch: number; lastSequence: number; lastTimestampMs: number | null; transactionStartOffset: number | null }
// POST /topics/{topic}/partitions {count} · POST /topics/{topic}/delete-records {beforeOffsets: {"0": 17}} (-1: up to the end)

// GET /configs?type=topic|broker|group|client-metrics|broker-logger&name=orders · PATCH the same with {set: {name: value}, reset: [name], ifUnchanged: {name: the value that was seen}} → 409 when another changed it
export interface Config { name: string; value: string | null; source: string /* DYNAMIC_TOPIC_CONFIG… */; isDefault: boolean; readOnly: boolean; sensitive: boolean; type: string; documentation: string | null; synonyms: { name: string; value: string | null; source: string }[] }

// GET /topics/{topic}/messages?from=beginning|end|offset:17|time:1700000000000&partition=0&limit=50&filter=…&key=auto&value=auto
// `from=end` gives the last `limit` records. Stops after a byte and a time budget: `scanned` and `more` say so; go on with `from=cursor:…`
export interface Messages { records: Message[]; scanned: number; scannedBytes: number; more: string | null /* cursor */; stopped: "limit" | "end" | "budget" }
export interface Message {
  partition: number; offset: number; timestampMs: number; timestampType: "create" | "append"; key: Shown | null; value: Shown | null; headers: { key: string; value: Shown | null }[]
  masked: boolean
}
// text is never markup. A value over 64 KiB is cut: bytes says how many there are; GET /topics/{topic}/messages/{partition}/{offset}/value gives all as a download
export interface Shown { format: "text" | "json" | "hex" | "msgpack" | "avro" | "protobuf" | "number"; text: string; bytes: number; cut: boolean; schema?: string }
// GET /topics/{topic}/tail (server-sent events: "record" with Message, "dropped" with {records, bytes} when the byte budget is used up) same query as messages
// POST /topics/{topic}/messages {partition?, key: string|null, value: string|null, encoding: "text"|"hex"|"base64", headers: [{key, value}]} → {partition, offset, timestampMs}
// POST /filter/check {filter} → {problem: string|null, position: number|null}. Filter language: key, value, headers["x"], partition, offset, time, size; value.customer.id for JSON;
// == != < <= > >= contains startswith matches(regex, linear time) and or not ( ). Run at the node.

// GET /groups
export interface GroupRow { group: string; type: "classic" | "consumer" | "share" | "streams"; state: string; members: number; topics: string[]; lag: number | null; coordinator: number; protocol: string }
// GET /groups/{group} · DELETE /groups/{group}
export interface Group extends GroupRow {
  groupEpoch: number | null; assignmentEpoch: number | null
  membersList: { id: string; clientId: string; host: string; instanceId: string | null; epoch: number | null; subscribed: string[]; assigned: { topic: string; partition: number }[]; target: { topic: string; partition: number }[] | null }[]
  offsets: { topic: string; partition: number; committed: number | null; end: number; lag: number | null; leaderEpoch: number | null; metadata: string | null; member: string | null }[]
  timeline: { atMs: number; members: string[]; what: string /* in words: left */; rebalance: "done" | "under way" | "interrupted" | null; tookMs: number | null }[]
  why: string[] /* what keeps it from being stable, or from progress */
}
// POST /groups/{group}/reset {topics?: {"orders": [0, 1]|null}, to: {earliest: true}|{latest: true}|{offset: n}|{time: ms}|{by: n}, dryRun: true} → ResetRow[]
export interface ResetRow { topic: string; partition: number; from: number | null; to: number; moves: number; error: string | null }

// GET /transactions · POST /transactions/abort {topic, partition, producerId, producerEpoch, coordinatorEpoch}
export interface Transaction {
  transactionalId: string; producerId: number; epoch: number; state: string; coordinator: number; startedMs: number | null; timeoutMs: number | null
  partitions: { topic: string; partition: number; startOffset: number | null; coordinatorEpoch: number | null; holdsBack: number /* records beyond the last stable offset */ }[]
}

// GET /share-groups/{group}
export interface ShareGroup extends Group {
  sharePartitions: { topic: string; partition: number; startOffset: number; endOffset: number | null; available: number | null; acquired: number | null; archived: number; lag: number | null; deliveries: Record<string, number> /* how many records by delivery count */ }[]
  deadLetters: { topic: string; records: number } | null
}
// POST /share-groups/{group}/resend {topic, partition, offset} — sends a dead letter back to its topic

// GET /nodes · GET /nodes/{id}
export interface Node {
  id: number; alive: boolean; fenced: boolean; roles: string[]; rack: string | null; version: string | null; listeners: { name: string; address: string }[]; epoch: number
  leaders: number; replicas: number; cpuPercent: number | null; memoryBytes: number | null; connections: number | null; startedMs: number | null
  directories: { path: string; usedBytes: number; totalBytes: number; replicas: number; offline: boolean; cordoned: boolean; fullAt: number | null }[]
  recovery: { phase: string; logs: number; openedLogs: number } | null
  actors?: { path: string; count: number; mailbox: number }[] /* only /nodes/{id} */
  quotas?: { user: string; clientId: string; quota: string; used: number; limit: number }[] /* as actors; empty names stand for all */
}

// GET /reassignments · POST /reassignments/plan {topics: [..]|null, brokers: [..]} → Plan · POST /reassignments {moves, throttle?} · DELETE /reassignments {partitions} · POST /elections {partitions|null}
export interface Plan { moves: { topic: string; partition: number; from: number[]; to: number[]; bytes: number }[]; bytes: number }
export interface Reassignment { topic: string; partition: number; replicas: number[]; adding: number[]; removing: number[]; doneBytes: number | null; totalBytes: number | null }

// GET /users · PUT /users/{name} {password, mechanism} · DELETE /users/{name}
export interface User { name: string; mechanisms: { mechanism: string; iterations: number }[] }
// GET /acls · POST /acls Acl · DELETE /acls Acl · GET /acls/why?principal=&host=&operation=&resourceType=&resourceName=
export interface Acl { resourceType: string; resourceName: string; patternType: "LITERAL" | "PREFIXED"; principal: string; host: string; operation: string; permission: "ALLOW" | "DENY" }
export interface Why { allowed: boolean; sentence: string; rule: Acl | null; command: string | null }
// GET /quotas · PUT /quotas {entity, set: {producer_byte_rate: 1000}, reset: []}
export interface Quota { entity: { user?: string | null; clientId?: string | null; ip?: string | null } /* null: the default */; values: Record<string, number> }
// GET /tokens
export interface Token { id: string; owner: string; renewers: string[]; issuedMs: number; expiresMs: number; maxMs: number }

// GET /clients — who pushes telemetry (KIP-714), beside its group or producer
export interface Client { instanceId: string; clientId: string; principal: string; address: string; software: string; group: string | null; lastPushMs: number | null; metrics: Record<string, number> }

// GET /audit?limit=200
export interface Audit { atMs: number; principal: string; client: string; host: string; operation: string; resource: string; allowed: boolean; reason: string }
