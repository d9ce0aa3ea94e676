import type { JSX } from "preact";
import { has, query } from "../api/client";
import { useApi } from "../api/hooks";
import type { History, Node } from "../api/types";
import { go, parts, route } from "../router";
import { Chart } from "../ui/Chart";
import { bytes, count, duration, none, plural, share, time } from "../ui/format";
import { Facts, Meter, Page, Section, Show, Tabs, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { Configs } from "./Configs";
import { NodeMemory } from "./NodeMemory";
import { NodeSettings } from "./NodeSettings";

/** All nodes, or one. */
export const Nodes = (): JSX.Element => (parts.value[1] === undefined ? <List /> : <One key={parts.value[1]} id={parts.value[1]} />);

type Level = "ok" | "warning" | "critical";

/** The most important thing to know about a node. */
function stateOf({ alive, recovery, fenced, health }: Node): [string, Level] {
    const states: [boolean, string, Level][] = [
        [!alive, "offline", "critical"],
        [recovery !== null, "starting", "warning"],
        [fenced, "fenced", "warning"],
        [health?.disk === "hung", "hung disk", "critical"],
        [health?.clock === "wrong", "wrong clock", "critical"],
        [health?.disk === "slow", "slow disk", "warning"],
        [health?.demoted === true, "demoted", "warning"],
    ];
    const [, name, level] = states.find(([applies]) => applies) ?? [true, "online", "ok"];
    return [name, level];
}

function State({ node }: { node: Node }): JSX.Element {
    const [name, level] = stateOf(node);
    return <Tag level={level}>{name}</Tag>;
}

const milliseconds = (value: number): string => (value < 2000 ? `${value} ms` : duration(value));

function clockOffset({ clock, clockOffsetMs }: NonNullable<Node["health"]>): string {
    return clock === "unconfirmed" ? clock : (clockOffsetMs < 0 ? "−" : "+") + milliseconds(Math.abs(clockOffsetMs));
}

const percent = (value: number | null): string => (value === null ? none : `${value < 10 ? value.toFixed(1) : Math.round(value)} %`);

const balancing = (label: string, operation: string, nodes?: string) => has("POST", "/balancing")
    && <button type="button" onClick={() => go(route("balancing", operation) + query({ nodes }))}>{label}</button>;

function List(): JSX.Element {
    const loaded = useApi<Node[]>("/nodes", 5000);
    return (
        <Page title="Nodes" actions={balancing("Rebalance", "rebalance")}>
            <Show of={loaded}>{(nodes) => <Table label="Nodes" rows={nodes} columns={columns} rowKey={(node) => String(node.id)} sort="id" />}</Show>
        </Page>
    );
}

const used = (node: Node): [number, number] => [node.directories.reduce((sum, one) => sum + one.usedBytes, 0), node.directories.reduce((sum, one) => sum + one.totalBytes, 0)];

const columns: Column<Node>[] = [
    { id: "id", head: "Node", width: 5, value: (node) => node.id, cell: (node) => <a href={route("nodes", node.id)}>{node.id}</a> },
    { id: "state", head: "State", width: 8, value: (node) => Number(node.alive), cell: (node) => <State node={node} /> },
    { id: "roles", head: "Roles", value: (node) => node.roles.join(), title: (node) => node.roles.join(", "), cell: (node) => node.roles.join(", ") },
    { id: "rack", head: "Rack", width: 5, from: "wide", value: (node) => node.rack, cell: (node) => node.rack ?? none },
    { id: "version", head: "Version", width: 5.2, from: "wide", value: (node) => node.version, cell: (node) => node.version ?? none },
    { id: "leaders", head: "Leaders", width: 6, from: "medium", number: true, value: (node) => node.leaders, cell: (node) => count(node.leaders) },
    { id: "replicas", head: "Replicas", width: 6.2, from: "medium", number: true, value: (node) => node.replicas, cell: (node) => count(node.replicas) },
    { id: "connections", head: "Connections", width: 7.8, from: "wide", number: true, value: (node) => node.connections, cell: (node) => count(node.connections) },
    { id: "cpu", head: "CPU", width: 5, number: true, value: (node) => node.cpuPercent, cell: (node) => percent(node.cpuPercent) },
    { id: "memory", head: "Memory", width: 6.4, number: true, value: (node) => node.memoryBytes, cell: (node) => bytes(node.memoryBytes) },
    { id: "disk", head: "Disks", width: 7, from: "medium", value: (node) => used(node)[0], title: (node) => share(...used(node)),
        cell: (node) => (node.directories.some((one) => one.offline) ? <Tag level="critical">offline</Tag> : used(node)[1] > 0 && <Meter used={used(node)[0]} total={used(node)[1]} label={`Disk usage of node ${node.id}`} />) },
];

function One({ id }: { id: string }): JSX.Element {
    const loaded = useApi<Node>(route("nodes", id), 5000);
    const tabs = [
        { id: "now", name: "Status", link: route("nodes", id) },
        { id: "configs", name: "Configs", link: route("nodes", id, "configs") },
        { id: "settings", name: "Effective settings", link: route("nodes", id, "settings") },
    ];
    const tab = tabs.find((one) => one.id === parts.value[2])?.id ?? "now";
    const actions = loaded.data?.roles.includes("broker")
        && <>{balancing("Maintenance", "maintenance", id)}{balancing("Decommission", "decommission", id)}</>;
    return (
        <Page title={`Node ${id}`} under={<a href="/nodes">Nodes</a>} actions={actions}>
            {has("GET", "/configs") && <Tabs label="Node sections" now={tab} tabs={tabs} />}
            {tab === "now" && <Show of={loaded}>{(node) => <Details node={node} />}</Show>}
            {tab === "configs" && <Configs type="broker" name={id} />}
            {tab === "settings" && <NodeSettings id={id} />}
        </Page>
    );
}

function Details({ node }: { node: Node }): JSX.Element {
    const subject = `node/${node.id}`;
    const history = useApi<History[]>(has("GET", "/history") ? `/history${query({ subject, minutes: 60 })}` : null, 10_000);
    const [state, level] = stateOf(node);
    const problems = node.health?.problems ?? [];
    return (
        <>
            {problems.length > 0 && (
                <div class={`health ${problems[0]?.level}`} role="status">
                    <ul>
                        {problems.map((problem) => (
                            <li key={problem.what} class={problem.level}>
                                <strong>{problem.what}</strong>
                                <div class="muted">{problem.advice}</div>
                            </li>
                        ))}
                    </ul>
                </div>
            )}
            {node.recovery && <p class="why">Starting: {node.recovery.phase}, {count(node.recovery.openedLogs)} of {plural(node.recovery.logs, "log")} opened.</p>}
            <Facts facts={[
                { name: "State", value: state, level: level === "ok" ? undefined : level },
                { name: "Uptime", value: node.startedMs === null || !node.alive ? none : duration(Date.now() - node.startedMs) },
                { name: "CPU", value: percent(node.cpuPercent) },
                { name: "Memory", value: bytes(node.memoryBytes) },
                { name: "Connections", value: count(node.connections) },
                { name: "Leaders", value: count(node.leaders) },
                { name: "Replicas", value: count(node.replicas) },
                ...(node.health ? [{ name: "Sync latency", value: milliseconds(node.health.syncLatencyMs) }] : []),
            ]} />
            {has("GET", "/history") && <Chart title="Throughput" history={history.data} unit="bytes/s" lines={[{ subject, metric: "bytesIn", name: "in" }, { subject, metric: "bytesOut", name: "out" }]} />}
            <Section title="Log directories">
                <Table label="Log directories" rows={node.directories} columns={directories} rowKey={(one) => one.path} empty={<p>The node has no log directories or is not responding.</p>} />
            </Section>
            <dl class="pairs">
                <dt>Roles</dt><dd>{node.roles.join(", ")}</dd>
                <dt>Rack</dt><dd>{node.rack ?? none}</dd>
                <dt>Version</dt><dd>{node.version ?? none}</dd>
                <dt>Epoch</dt><dd>{node.epoch}</dd>
                {node.health && <><dt>Clock offset</dt><dd>{clockOffset(node.health)}</dd></>}
                {node.listeners.map((listener) => [<dt key={listener.name}>Listener {listener.name}</dt>, <dd key={listener.address}>{listener.address}</dd>])}
            </dl>
            {node.memory && <NodeMemory memory={node.memory} />}
            {node.quotas && node.quotas.length > 0 && (
                <Section title="Quotas" aside="usage on this node">
                    <Table label="Quotas in use" rows={node.quotas} columns={quotas} rowKey={(one) => `${one.quota} ${one.user} ${one.clientId}`} sort="-share" param="quotas" />
                </Section>
            )}
            {node.actors && node.actors.length > 0 && (
                <Section title="Actors" aside="counts and mailbox sizes">
                    <Table label="Actors" rows={node.actors} columns={actors} rowKey={(one) => one.path} sort="path" param="actors" />
                </Section>
            )}
        </>
    );
}

type Directory = Node["directories"][number];

const directories: Column<Directory>[] = [
    { id: "path", head: "Path", cell: (one) => <span class="path"><bdi>{one.path}</bdi></span>, title: (one) => one.path },
    { id: "state", head: "State", width: 7, cell: (one) => (one.offline ? <Tag level="critical">offline</Tag> : one.cordoned ? <Tag level="warning">cordoned</Tag> : <Tag level="ok">online</Tag>) },
    { id: "replicas", head: "Replicas", width: 6.2, from: "medium", number: true, cell: (one) => count(one.replicas) },
    { id: "used", head: "Used", width: 12, number: true, cell: (one) => share(one.usedBytes, one.totalBytes) },
    { id: "share", head: "Usage", width: 7, from: "medium", cell: (one) => <Meter used={one.usedBytes} total={one.totalBytes} label={`Disk usage of ${one.path}`} /> },
    { id: "full", head: "Full in", width: 7, from: "wide", number: true, title: (one) => time(one.fullAt), cell: (one) => (one.fullAt === null ? none : duration(Math.max(0, one.fullAt - Date.now()))) },
];

type Quota = NonNullable<Node["quotas"]>[number];

const names: Record<string, string> = {
    producer_byte_rate: "producing", consumer_byte_rate: "fetching", request_percentage: "request time", max_connections: "connections",
    max_queues: "queues", max_partitions: "partitions", max_memory_bytes: "memory", max_stored_bytes: "stored bytes",
};
const amount = (one: Quota, value: number): string =>
    one.quota === "request_percentage" ? percent(value)
    : one.quota.endsWith("_rate") ? `${bytes(value)}/s`
    : one.quota.endsWith("_bytes") ? bytes(value)
    : `${value}`;

const quotas: Column<Quota>[] = [
    { id: "user", head: "User", value: (one) => one.user, cell: (one) => one.user || <span class="muted">all</span> },
    { id: "client", head: "Client", from: "medium", value: (one) => one.clientId, cell: (one) => one.clientId || <span class="muted">all</span> },
    { id: "quota", head: "Type", width: 9, value: (one) => one.quota, cell: (one) => names[one.quota] ?? one.quota },
    { id: "used", head: "Used", width: 7.5, number: true, value: (one) => one.used, cell: (one) => amount(one, one.used) },
    { id: "limit", head: "Quota", width: 7.5, from: "medium", number: true, value: (one) => one.limit, cell: (one) => amount(one, one.limit) },
    { id: "share", head: "Usage", width: 7, value: (one) => one.used / one.limit, cell: (one) => <Meter used={one.used} total={one.limit} label={`Quota usage of ${one.user || one.clientId}`} /> },
];

const actors: Column<NonNullable<Node["actors"]>[number]>[] = [
    { id: "path", head: "Path", value: (one) => one.path, title: (one) => one.path, cell: (one) => <code>{one.path}</code> },
    { id: "count", head: "Actors", width: 7, number: true, value: (one) => one.count, cell: (one) => count(one.count) },
    { id: "mailbox", head: "Queued", width: 7, number: true, value: (one) => one.mailbox, cell: (one) => count(one.mailbox) },
];
