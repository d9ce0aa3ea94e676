import type * as api from "../src/api/types";

/** Made-up answers for tests of components. The program never serves them. */
const now = Date.now();

const session: api.Session = {
    principal: null, mayLogIn: [], loginRequired: false, readOnly: false, csrf: "token", version: "0.3.0", clusterId: "kVtWYm3ySXyQ2nAz1bCd0w", nodeId: 1,
    notice: "Nobody has to log in here, so the console can be reached from this machine only.", routes: [],
};

const overview: api.Overview = {
    level: "warning", sentence: "The cluster works, but 3 partitions lack replicas.",
    problems: [{ level: "warning", what: "Node 3 is away since 4 minutes", advice: "Start it again, or move its replicas when it doesn't come back.", link: "/nodes/3" }],
    controller: 1, metadataVersion: "4.3-IV0",
    nodes: [1, 2, 3].map((id) => ({ id, alive: id !== 3, roles: ["broker", "controller"], rack: null, address: `127.0.0.1:${9091 + id}` })),
    quorum: { voters: [1, 2, 3].map((id) => ({ id, lag: id === 3 ? 812 : 0, lastCaughtUpMs: now - (id === 3 ? 240_000 : 0) })), leaderEpoch: 4, highWatermark: 88_123 },
    topics: 10_004, partitions: 40_012, groups: 2000, underReplicated: 3, offline: 0, underMinIsr: 0,
    disks: [1, 2, 3].map((node) => ({ node, path: `/var/lib/actorbroker/data-${node}`, usedBytes: node * 31e9, totalBytes: 100e9, fullAt: node === 2 ? now + 9 * 86_400_000 : null, offline: false })),
};

const wave = (steps: number, high: number, phase = 0) => Array.from({ length: steps }, (_, step) => (step < 20 ? null : Math.round(high * (1.2 + Math.sin(step / 20 + phase) + Math.sin(step * 7.3) * 0.1))));
const history = (subject: string): api.History => ({
    subject, fromMs: now - 3_600_000, stepMs: 10_000,
    metrics: { bytesIn: wave(360, 4e6), bytesOut: wave(360, 7e6, 1), recordsIn: wave(360, 9000), size: wave(360, 3e9), lag: wave(360, 1200, 2) },
});

const hostile = "<img src=x onerror=alert(1)><script>alert(2)</script>";
const topics: api.TopicRow[] = ["orders", "payments", "customers", "clicks.eu-west", ...Array.from({ length: 10_000 }, (_, index) => `topic-${index}`)].map((name, index) => ({
    name, internal: false, partitions: (index % 7) + 1, replicationFactor: 3, sizeBytes: index % 9 === 8 ? null : index * 81_234, recordsInPerSecond: index % 5 === 0 ? index * 3.7 : 0, bytesInPerSecond: index % 5 === 0 ? index * 370 : 0,
    retentionMs: index === 2 ? null : 604_800_000, retentionBytes: null, cleanupPolicy: index === 2 ? "compact" : "delete", worstLag: index % 4 === 0 ? { group: "readers", lag: index * 11 } : null,
    problems: index === 1 ? ["2 partitions lack replicas"] : [],
}));
topics.push({ ...topics[0]!, name: "__consumer_offsets", internal: true });

const partition = (index: number): api.Partition => ({
    partition: index, leader: (index % 3) + 1, replicas: [1, 2, 3], isr: index === 1 ? [1, 2] : [1, 2, 3], leaderEpoch: 4, startOffset: 120 * index, endOffset: 120_000 + index * 77, stableOffset: 120_000 + index * 77 - (index === 2 ? 40 : 0),
    sizeBytes: 81_234_567 + index * 1_000_000, directory: "/var/lib/actorbroker/data-1", segments: 4,
});

const shown = (text: string, format: api.Shown["format"] = "text"): api.Shown => ({ format, text, bytes: text.length, cut: false });
const values = [shown(JSON.stringify({ id: 90071992547409931, customer: { id: 17, name: hostile }, items: [], total: 12.5 }), "json"), shown(hostile), shown("\u202egnihtemos\u202c from right to left"), shown("00 ff 1c", "hex"), null, shown("")];
const record = (index: number): api.Message => ({
    partition: index % 3, offset: 120_000 + index, timestampMs: now - index * 1234, timestampType: "create", key: index % 4 === 3 ? null : shown(`customer-${index % 40}`), value: values[index % values.length]!,
    headers: index % 2 === 0 ? [{ key: "trace", value: shown("4bf92f3577b34da6") }] : [], masked: index === 4,
});

const groupRow = (group: string, index: number, type: api.GroupRow["type"] = "consumer"): api.GroupRow => ({
    group, type, state: index % 5 === 4 ? "Empty" : index % 7 === 6 ? "Assigning" : "Stable", members: index % 5 === 4 ? 0 : 3, topics: ["orders", "payments"], lag: index * 17, coordinator: (index % 3) + 1, protocol: "uniform",
});
const groups = [groupRow("readers", 3), groupRow("workers", 2, "share"), ...Array.from({ length: 1998 }, (_, index) => groupRow(`group-${index}`, index, index % 2 ? "classic" : "consumer"))];
const group = (name: string): api.Group => ({
    ...groupRow(name, 1), groupEpoch: 12, assignmentEpoch: 12,
    membersList: [0, 1, 2].map((index) => ({ id: `member-${index}`, clientId: `reports-${index}`, host: "/127.0.0.1", instanceId: index === 0 ? "static-1" : null, epoch: 12, subscribed: ["orders"], assigned: [{ topic: "orders", partition: index }], target: null })),
    offsets: [0, 1, 2].map((index) => ({ topic: "orders", partition: index, committed: 119_000 + index, end: 120_000, lag: 1000 - index, leaderEpoch: 4, metadata: null, member: `reports-${index}` })),
    timeline: [{ atMs: now - 89_000, members: ["reports-2"], what: "joined", rebalance: "done", tookMs: 812 }, { atMs: now - 90_000, members: ["reports-1"], what: "removed by an administrator", rebalance: null, tookMs: null }],
    why: ["Partition 0 of orders has not moved for 4 minutes: reports-0 polls, but commits nothing."],
});
const shareGroup = (name: string): api.ShareGroup => ({
    ...group(name), type: "share", why: [], sharePartitions: [0, 1, 2].map((index) => ({ topic: "orders", partition: index, startOffset: 1000, endOffset: 1400, available: 300, acquired: 40, archived: index, lag: 388, deliveries: { 1: 280, 2: 20 } })),
    deadLetters: { topic: "orders.dead", records: 3 },
});

const node = (id: number): api.Node => ({
    id, alive: id !== 3, fenced: id === 3, roles: ["broker", "controller"], rack: "r1", version: "0.3.0", listeners: [{ name: "PLAINTEXT", address: `127.0.0.1:${9091 + id}` }], epoch: 40 + id, leaders: 13_000, replicas: 40_000,
    cpuPercent: id === 3 ? null : 12.4, memoryBytes: id === 3 ? null : 212e6, connections: id === 3 ? null : 42, startedMs: now - 86_400_000,
    directories: [{ path: `/var/lib/actorbroker/data-${id}`, usedBytes: id * 31e9, totalBytes: 100e9, replicas: 40_000, offline: false, cordoned: false, fullAt: null }], recovery: null,
    actors: [{ path: "/user/replicas", count: 40_000, mailbox: 3 }, { path: "/user/coordinators", count: 50, mailbox: 0 }],
    quotas: [{ user: "alice", clientId: "", quota: "producer_byte_rate", used: 800_000, limit: 1_048_576 }],
});

const configs: api.Config[] = ["retention.ms", "cleanup.policy", "segment.bytes", "compression.type", "min.insync.replicas"].map((name, index) => ({
    name, value: ["604800000", "delete", "1073741824", "producer", "1"][index]!, source: index === 0 ? "DYNAMIC_TOPIC_CONFIG" : "DEFAULT_CONFIG", isDefault: index !== 0, readOnly: false, sensitive: false, type: "STRING", documentation: `What ${name} means.`,
    synonyms: [{ name, value: "604800000", source: "DEFAULT_CONFIG" }],
}));

const acls: api.Acl[] = [
    { resourceType: "TOPIC", resourceName: "orders", patternType: "PREFIXED", principal: "User:alice", host: "*", operation: "READ", permission: "ALLOW" },
    { resourceType: "GROUP", resourceName: "*", patternType: "LITERAL", principal: "User:*", host: "*", operation: "DELETE", permission: "DENY" },
];

const answers: Record<string, (match: string[], query: URLSearchParams, body: unknown) => unknown> = {
    "GET /session": () => ({ ...session, routes: Object.keys(answers) }),
    "GET /overview": () => overview,
    "GET /history": (_, query) => query.getAll("subject").map(history),
    "GET /topics": () => topics,
    "POST /topics": () => ({}),
    "GET /topics/{topic}": ([name]): api.Topic => ({ name: name!, id: "Jx1w2v0RQ0u3M1l9pXbT5A", internal: name!.startsWith("__"), partitions: [0, 1, 2].map(partition), groups: [{ group: "readers", type: "consumer", state: "Stable", lag: 2997 }] }),
    "DELETE /topics/{topic}": () => ({}),
    "POST /topics/{topic}/partitions": () => ({}),
    "POST /topics/{topic}/delete-records": () => [],
    "GET /topics/{topic}/producers": (): api.Producer[] => [{ partition: 0, producerId: 4001, epoch: 2, lastSequence: 1233, lastTimestampMs: now - 4000, transactionStartOffset: null }],
    "GET /topics/{topic}/messages": (_, query): api.Messages => ({ records: query.get("filter") === "none" ? [] : Array.from({ length: Number(query.get("limit") ?? 50) }, (_, index) => record(index)), scanned: 12_345, scannedBytes: 3e6, more: "cursor:abc", stopped: "limit" }),
    "POST /topics/{topic}/messages": () => ({ partition: 1, offset: 120_101, timestampMs: now }),
    "POST /filter/check": (_, __, body) => ((body as { filter: string }).filter.includes("===") ? { problem: "There is no operator ===; use ==", position: 6 } : { problem: null, position: null }),
    "GET /configs": () => configs,
    "PATCH /configs": () => ({}),
    "GET /groups": () => groups,
    "GET /groups/{group}": ([name]) => group(name!),
    "DELETE /groups/{group}": () => ({}),
    "POST /groups/{group}/reset": (): api.ResetRow[] => [0, 1, 2].map((index) => ({ topic: "orders", partition: index, from: 119_000, to: 0, moves: -119_000, error: null })),
    "GET /share-groups/{group}": ([name]) => shareGroup(name!),
    "POST /share-groups/{group}/resend": () => ({}),
    "GET /transactions": (): api.Transaction[] => [{
        transactionalId: "billing-1", producerId: 4002, epoch: 7, state: "Ongoing", coordinator: 2, startedMs: now - 95_000, timeoutMs: 60_000, partitions: [{ topic: "orders", partition: 2, startOffset: 120_114, coordinatorEpoch: 3, holdsBack: 40 }],
    }],
    "POST /transactions/abort": () => ({}),
    "GET /nodes": () => [1, 2, 3].map(node),
    "GET /nodes/{id}": ([id]) => node(Number(id)),
    "GET /reassignments": (): api.Reassignment[] => [{ topic: "orders", partition: 1, replicas: [1, 2, 3], adding: [3], removing: [1], doneBytes: 31e6, totalBytes: 80e6 }],
    "POST /reassignments/plan": (): api.Plan => ({ moves: [{ topic: "payments", partition: 0, from: [1, 2], to: [2, 3], bytes: 12e6 }], bytes: 12e6 }),
    "POST /reassignments": () => [],
    "DELETE /reassignments": () => [],
    "POST /elections": () => [],
    "GET /security": (): api.SecurityFeatures => ({ authorizer: true, delegationTokens: true }),
    "GET /users": (): api.User[] => [{ name: "alice", mechanisms: [{ mechanism: "SCRAM-SHA-512", iterations: 8192 }] }],
    "PUT /users/{name}": () => ({}),
    "DELETE /users/{name}": () => ({}),
    "GET /acls": () => acls,
    "POST /acls": () => ({}),
    "DELETE /acls": () => ({}),
    "GET /acls/why": (): api.Why => ({ allowed: false, sentence: "No: no rule lets alice write to payments.", rule: null, command: "actorbroker acls --add --allow-principal User:alice --operation WRITE --topic payments" }),
    "GET /quotas": (): api.Quota[] => [{ entity: { user: "alice" }, values: { producer_byte_rate: 1_048_576 } }, { entity: { clientId: null }, values: { request_percentage: 50 } }],
    "PUT /quotas": () => ({}),
    "GET /tokens": (): api.Token[] => [{ id: "mS9-Ffx2", owner: "User:alice", renewers: [], issuedMs: now - 3_600_000, expiresMs: now + 82_800_000, maxMs: now + 600_000_000 }],
    "GET /clients": (): api.Client[] => [{ instanceId: "f1b2", clientId: "reports-0", principal: "User:alice", address: "127.0.0.1", software: "apache-kafka-java 4.3.0", group: "readers", lastPushMs: now - 12_000, metrics: { "org.apache.kafka.consumer.fetch.latency.avg": 12.4 } }],
    "GET /audit": (): api.Audit[] => [
        { atMs: now - 60_000, principal: "User:alice", client: "console", host: "127.0.0.1", operation: "CREATE_TOPICS", resource: "topic orders", allowed: true, reason: "" },
        { atMs: now - 30_000, principal: "User:bob", client: "kcat", host: "127.0.0.1", operation: "ALTER_CONFIGS", resource: "topic orders", allowed: false, reason: "no rule allows it" },
    ],
};

/** Answers a request of the page, or null where there is no such route. */
export function answer(method: string, url: string, body: unknown): unknown {
    const { pathname, searchParams } = new URL(url, "http://127.0.0.1");
    const path = pathname.replace("/api/v1", "");
    for (const [known, make] of Object.entries(answers)) {
        const match = new RegExp(`^${known.replace(/\{[^}]+\}/g, "([^/]+)")}$`).exec(`${method} ${path}`);
        if (match) {
            return make(match.slice(1).map(decodeURIComponent), searchParams, body);
        }
    }

    return null;
}
