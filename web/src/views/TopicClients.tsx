import type { JSX } from "preact";
import { useApi } from "../api/hooks";
import type { FlowEdge, TopicClient, TopicClients as Answer } from "../api/types";
import { type Index, indexOf, isBehind } from "../flow/graph";
import { flowLink, KindIcon, kindOf, nameOf, pageOf, trafficOf } from "../flow/objects";
import { useFlow } from "../flow/useFlow";
import { route } from "../router";
import { ago, bytes, count, rate, time, visible } from "../ui/format";
import { Omissions, Section, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

const maxNeighbours = 5;

/** A topic's writers, readers and schemas at a glance. */
export function TopicConnections({ topic }: { topic: string }): JSX.Element {
    const loaded = useFlow(topic);
    const id = `topic:${topic}`;
    const index = loaded.data && indexOf(loaded.data);
    const incoming = index?.incoming.get(id) ?? [];
    const lists: [string, FlowEdge[], string][] = [
        ["Written by", incoming.filter(({ kind }) => kind !== "schema"), "No recent writers"],
        ["Read by", index?.outgoing.get(id) ?? [], "No groups or recent readers"],
        ["Schema", incoming.filter(({ kind }) => kind === "schema"), "No subject is named after this topic"],
    ];
    const placeholder = loaded.problem?.message ?? (loaded.data?.pending === false ? null : "Loading…");
    return (
        <Section title="Connections" aside={<a href={flowLink(id)}>Show in the flow diagram</a>}>
            <div class="connections">
                {lists.map(([title, edges, empty]) => (
                    <div key={title}>
                        <h3>{title}</h3>
                        {index && edges.length > 0
                            ? <Neighbours label={title} index={index} edges={edges} />
                            : <p class="muted">{placeholder ?? empty}</p>}
                    </div>
                ))}
            </div>
            <Omissions sentences={loaded.data?.omissions ?? []} />
        </Section>
    );
}

const Neighbours = ({ label, index, edges }: { label: string; index: Index; edges: FlowEdge[] }): JSX.Element => (
    <ul aria-label={label}>
        {edges.slice(0, maxNeighbours).map((edge) => {
            const node = index.nodes.get(edge.kind === "reads" ? edge.to : edge.from)!;
            const lag = edge.lag ? `lag ${count(edge.lag)}` : null;
            const note = edge.kind === "deadLetters" ? "dead letters" : [trafficOf(edge), lag].filter(Boolean).join(", ");
            return (
                <li key={node.id}>
                    <KindIcon node={node} /><span class="unseen">{kindOf(node)}</span>
                    <a href={pageOf(index, node)} title={`${kindOf(node)} ${nameOf(node)}`}>{nameOf(node)}</a>
                    {node.level ? <Tag level={node.level === "critical" ? "critical" : "warning"}>{node.status ?? "unhealthy"}</Tag>
                        : isBehind(index, edge) ? <Tag level="warning">{lag}</Tag>
                        : <span class="muted figures">{note || node.status}</span>}
                </li>
            );
        })}
        {edges.length > maxNeighbours && <li class="muted">and {count(edges.length - maxNeighbours)} more</li>}
    </ul>
);

/** The clients that have recently written to a topic, or read from it. */
export function TopicClients({ topic, side }: { topic: string; side: "writers" | "readers" }): JSX.Element {
    const loaded = useApi<Answer>(route("topics", topic, "clients"), 5000);
    const title = side === "writers" ? "Writers" : "Readers";
    return (
        <Section title={title} aside="All clients of the last 15 minutes">
            <Show of={loaded}>{(clients) => (
                <>
                    <Table label={title} rows={clients[side]} sort="client" param={side} empty={<p>No recent {side}.</p>}
                        columns={columns.filter(({ id }) => side === "writers" || id !== "records")}
                        rowKey={(one) => JSON.stringify([one.clientId, one.principal, one.address])} />
                    <Omissions sentences={clients.omissions} />
                </>
            )}</Show>
        </Section>
    );
}

const columns: Column<TopicClient>[] = [
    { id: "client", head: "Client ID", value: (one) => one.clientId, title: (one) => `${one.clientId}, ${one.principal} at ${one.address}`,
        cell: (one) => visible(one.clientId) || <span class="muted">none</span> },
    { id: "principal", head: "Principal", from: "medium", value: (one) => one.principal, title: (one) => one.principal,
        cell: (one) => visible(one.principal) },
    { id: "address", head: "Address", width: 10, from: "wide", value: (one) => one.address, title: (one) => one.address,
        cell: (one) => one.address },
    { id: "records", head: "Records/s", width: 7, from: "medium", number: true, value: (one) => one.recordRate,
        cell: (one) => rate(one.recordRate) },
    { id: "bytes", head: "Bytes/s", width: 6.5, number: true, value: (one) => one.byteRate, cell: (one) => bytes(one.byteRate) },
    { id: "active", head: "Last active", width: 10, number: true, value: (one) => one.lastActiveMs, title: (one) => time(one.lastActiveMs),
        cell: (one) => ago(one.lastActiveMs) },
];
