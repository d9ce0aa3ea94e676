import type { JSX } from "preact";
import { query } from "../api/client";
import { useApi } from "../api/hooks";
import type { Schemas } from "../api/types";
import { route, useParam } from "../router";
import { bytes, count, none, rate, visible } from "../ui/format";
import { Meter, Omissions, Page, Section, Show } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

type Usage = Schemas["ClusterUsage"];
type Row<Name extends keyof Usage> = Usage[Name][number];

/** The heaviest producers, consumers, topics and keys, and what fills the disks. */
export function Top(): JSX.Element {
    const [limit, setLimit] = useParam("limit", "10");
    const loaded = useApi<Usage>(`/top${query({ limit })}`, 5000);
    const rows = (
        <select aria-label="Rows" value={limit} onChange={(event) => setLimit(event.currentTarget.value)}>
            {["10", "50", "200"].map((one) => <option key={one} value={one}>top {one}</option>)}
        </select>
    );
    return <Page title="Top" actions={rows}><Show of={loaded}>{(usage) => <Rankings usage={usage} />}</Show></Page>;
}

function Rankings({ usage }: { usage: Usage }): JSX.Element {
    const clientKey = (client: Row<"producers">): string => `${client.clientId} ${client.principal} ${client.address}`;
    return (
        <>
            <Omissions sentences={usage.omissions} />
            <Ranking title="Producers" rows={usage.producers} columns={[...clients, recordRate]} rowKey={clientKey}
                empty="No client has produced in the last 15 minutes." />
            <Ranking title="Consumers" rows={usage.consumers} columns={clients} rowKey={clientKey}
                empty="No client has consumed in the last 15 minutes." />
            <Ranking title="Busiest topics" rows={usage.topics} columns={topics} rowKey={(one) => one.topic}
                empty="No topic has traffic." />
            <Ranking title="Hot keys" aside="sampled from the busiest partitions" rows={usage.keys} columns={keys}
                rowKey={(one) => `${usage.keys.indexOf(one)}`} empty="No key is frequent in the topics that you may read." />
            <Ranking title="Largest topics" aside="with all replicas" rows={usage.storage} columns={storage} rowKey={(one) => one.topic}
                empty="No topic has records." />
            <Ranking title="Disks" rows={usage.disks} columns={disks} rowKey={(one) => `${one.broker} ${one.path}`}
                empty="No log directory is visible." />
        </>
    );
}

interface RankingProps<T> {
    title: string;
    aside?: string;
    rows: readonly T[];
    columns: readonly Column<T>[];
    rowKey: (row: T) => string;
    empty: string;
}

function Ranking<T>({ title, aside, rows, columns, rowKey, empty }: RankingProps<T>): JSX.Element {
    return (
        <Section title={title} aside={aside}>
            {rows.length === 0 ? <p class="muted">{empty}</p>
                : <Table label={title} rows={rows} columns={columns} rowKey={rowKey} empty={null} />}
        </Section>
    );
}

const topicLink = (topic: string): JSX.Element => <a href={route("topics", topic)}>{topic}</a>;
const perSecond = (value: number): string => `${bytes(value)}/s`;
const percent = (share: number): string => `${Math.round(share * 100)} %`;

const topic: Column<{ topic: string }> = { id: "topic", head: "Topic", title: (one) => one.topic, cell: (one) => topicLink(one.topic) };

const recordRate: Column<{ recordRate: number | null }> =
    { id: "records", head: "Records/s", width: 7, number: true, cell: (one) => rate(one.recordRate) };

const clients: Column<Row<"producers">>[] = [
    { id: "client", head: "Client", title: (one) => one.clientId, cell: (one) => visible(one.clientId) || none },
    { id: "principal", head: "Principal", from: "wide", title: (one) => one.principal, cell: (one) => one.principal },
    { id: "address", head: "Address", width: 10, from: "wide", cell: (one) => one.address },
    { id: "topics", head: "Topics", from: "medium", title: (one) => one.topics.join(", "),
        cell: (one) => one.topics.slice(0, 3).map((name, index) => <span key={name}>{index > 0 && ", "}{topicLink(name)}</span>) },
    { id: "bytes", head: "Traffic", width: 7.5, number: true, cell: (one) => perSecond(one.byteRate) },
];

const topics: Column<Row<"topics">>[] = [
    topic,
    { id: "in", head: "In", width: 7.5, number: true, cell: (one) => perSecond(one.bytesIn) },
    { id: "out", head: "Out", width: 7.5, number: true, cell: (one) => perSecond(one.bytesOut) },
    { id: "records", head: "Records/s", width: 7, from: "medium", number: true, cell: (one) => rate(one.recordsIn) },
];

const keys: Column<Row<"keys">>[] = [
    { id: "key", head: "Key", title: (one) => one.key, cell: (one) => <code>{visible(one.key)}</code> },
    topic,
    { id: "partition", head: "Part.", width: 4.5, from: "medium", number: true, cell: (one) => one.partition },
    { id: "share", head: "Of partition", width: 7.5, from: "medium", number: true, cell: (one) => percent(one.share) },
    recordRate,
];

const storage: Column<Row<"storage">>[] = [
    topic,
    { id: "replicas", head: "Replicas", width: 6.5, from: "medium", number: true, cell: (one) => count(one.replicas) },
    { id: "share", head: "Of all", width: 5.5, number: true, cell: (one) => percent(one.share) },
    { id: "size", head: "On disk", width: 7, number: true, cell: (one) => bytes(one.sizeBytes) },
];

const disks: Column<Row<"disks">>[] = [
    { id: "node", head: "Node", width: 4.5, cell: (one) => <a href={route("nodes", one.broker)}>{one.broker}</a> },
    { id: "path", head: "Directory", title: (one) => one.path, cell: (one) => one.path },
    { id: "largest", head: "Largest topic", from: "wide", cell: (one) => (one.largestTopic ? topicLink(one.largestTopic) : none) },
    { id: "used", head: "Volume", width: 8, from: "medium", cell: ({ totalBytes, freeBytes, path }) => (
        totalBytes === null || freeBytes === null ? none
            : <Meter used={totalBytes - freeBytes} total={totalBytes} label={`Use of ${path}`} />
    ) },
    { id: "logs", head: "Logs", width: 7, from: "medium", number: true, cell: (one) => bytes(one.logBytes) },
    { id: "free", head: "Free", width: 7, number: true, cell: (one) => bytes(one.freeBytes) },
];
