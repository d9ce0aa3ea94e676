import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { changePartitions, has, query, request, session } from "../api/client";
import { useApi, usePreview } from "../api/hooks";
import { useMirrors } from "../api/links";
import type { ChangePreview, History, Partition, Producer, Topic as Answer } from "../api/types";
import { go, parts, route } from "../router";
import { Chart } from "../ui/Chart";
import { ago, bytes, count, none, plural, time } from "../ui/format";
import { ActionDialog, Consequences, DeleteDialog, Facts, Field, Page, Section, Show, Tabs, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { Configs, SettingDialog } from "./Configs";
import { ProtectionDialog } from "./DeletedTopics";
import { Messages } from "./Messages";
import { TopicClients, TopicConnections } from "./TopicClients";

/** A topic: its partitions, records, settings, and who writes and reads it. */
export function Topic({ name }: { name: string }): JSX.Element {
    const loaded = useApi<Answer>(route("topics", name), 5000);
    const [dialog, setDialog] = useState<"partitions" | "records" | "retention" | "protection" | "delete" | null>(null);
    const now = parts.value[2] ?? "partitions";
    const topic = loaded.data;
    const mirror = useMirrors()?.find((one) => one.topic === name);
    const tabs = [
        { id: "partitions", name: "Partitions", link: route("topics", name), ...(topic ? { count: topic.partitions.length } : {}) },
        ...(has("GET", "/topics/{topic}/messages") ? [{ id: "messages", name: "Messages", link: route("topics", name, "messages") }] : []),
        ...(has("GET", "/configs") ? [{ id: "configs", name: "Configs", link: route("topics", name, "configs") }] : []),
        ...(has("GET", "/topics/{topic}/producers") ? [{ id: "producers", name: "Producers", link: route("topics", name, "producers") }] : []),
        { id: "groups", name: "Groups", link: route("topics", name, "groups"), ...(topic ? { count: topic.groups.length } : {}) },
    ];
    const actions = topic && !topic.internal && (
        <>
            {session.value?.sql && <a class="button" href={`/queries${query({ topic: name })}`}>Query in SQL</a>}
            {!mirror && !topic.protected && has("POST", "/topics/{topic}/partitions")
                && <button type="button" onClick={() => setDialog("partitions")}>Add partitions</button>}
            {!mirror && !topic.protected && has("PATCH", "/configs")
                && <button type="button" onClick={() => setDialog("retention")}>Change retention</button>}
            {has("POST", "/balancing") && (
                <button type="button" onClick={() => go(`/balancing/replication-factor${query({ topic: name })}`)}>Replication factor</button>
            )}
            {!mirror && !topic.protected && has("POST", "/topics/{topic}/delete-records")
                && <button type="button" onClick={() => setDialog("records")}>Delete records</button>}
            {has("PUT", "/topics/{topic}/deletion-protection") && (
                <button type="button" onClick={() => setDialog("protection")}>{topic.deletionProtection ? "Unprotect" : "Protect"}</button>
            )}
            {(mirror || !topic.protected) && !topic.deletionProtection && has("DELETE", "/topics/{topic}")
                && <button type="button" class="danger" onClick={() => setDialog("delete")}>Delete</button>}
        </>
    );
    const close = () => {
        setDialog(null);
        loaded.reload();
    };
    return (
        <Page title={name} under={<><a href="/topics">Topics</a>{topic && <> · ID <code>{topic.id}</code>{topic.internal && " · internal"}</>}</>} actions={actions}>
            {mirror && (
                <p><Tag>mirror</Tag> Link <a href={route("links", mirror.link, name)}>{mirror.link}</a> makes this topic read-only.</p>
            )}
            {topic?.owner && <p><Tag>{topic.protected ? "protected" : "owned"}</Tag> This topic stores {topic.owner}.</p>}
            {topic?.deletionProtection && <p><Tag>deletion protection</Tag> No API can delete this topic until it is unprotected.</p>}
            <Tabs label="Topic sections" tabs={tabs} now={now} />
            {now === "messages" ? <Messages topic={name} partitions={topic?.partitions.length ?? null} />
                : now === "configs" ? <Configs key={dialog === "retention"} type="topic" name={name} />
                : now === "producers" ? <Producers topic={name} />
                : <Show of={loaded}>{(data) => (now === "groups" ? <Readers topic={data} /> : <Partitions topic={data} />)}</Show>}
            {topic && dialog === "partitions" && <AddPartitions topic={topic} onClose={close} />}
            {topic && dialog === "records" && <DeleteRecords topic={topic} onClose={close} />}
            {dialog === "retention" && <SettingDialog type="topic" name={name} setting="retention.ms" onClose={close} />}
            {topic && dialog === "protection" && (
                <ProtectionDialog topic={name} enabled={topic.deletionProtection === true} onClose={close} />
            )}
            {dialog === "delete" && (
                <DeleteDialog kind="topic" name={name} then="/topics" onClose={() => setDialog(null)} work={() => request("DELETE", route("topics", name))}
                    loses={`This deletes the topic and all its records${topic ? ` (${bytes(size(topic))})` : ""}. `
                        + "It can be undeleted only if the cluster retains deleted topics."}>
                    <DeletedRecords topic={name} beforeOffsets={{}} />
                </DeleteDialog>
            )}
        </Page>
    );
}

const size = (topic: Answer): number => topic.partitions.reduce((sum, partition) => sum + (partition.sizeBytes ?? 0), 0);
const records = ({ startOffset, endOffset }: Partition): number | null => (startOffset === null || endOffset === null ? null : endOffset - startOffset);

function Partitions({ topic }: { topic: Answer }): JSX.Element {
    const subject = `topic/${topic.name}`;
    const history = useApi<History[]>(has("GET", "/history") ? `/history${query({ subject, minutes: 60 })}` : null, 10_000);
    const lacking = topic.partitions.filter((partition) => partition.isr.length < partition.replicas.length).length;
    const headless = topic.partitions.filter((partition) => partition.leader === null).length;
    return (
        <>
            <Facts facts={[
                { name: "Records (estimate)", value: count(topic.partitions.reduce((sum, partition) => sum + (records(partition) ?? 0), 0)) },
                { name: "Size per replica", value: bytes(size(topic)) },
                { name: "Replication factor", value: topic.partitions[0]?.replicas.length ?? none },
                { name: "Under-replicated", value: count(lacking), level: lacking > 0 ? "warning" : undefined },
                { name: "Offline partitions", value: count(headless), level: headless > 0 ? "critical" : undefined },
            ]} />
            {has("GET", "/flow") && !topic.internal && <TopicConnections topic={topic.name} />}
            {has("GET", "/history") && (
                <div class="columns">
                    <Chart title="Throughput" history={history.data} unit="bytes/s" lines={[{ subject, metric: "bytesIn", name: "in" }, { subject, metric: "bytesOut", name: "out" }]} />
                    <Chart title="Size" history={history.data} unit="bytes" lines={[{ subject, metric: "size", name: "size" }]} />
                </div>
            )}
            <Table label="Partitions" rows={topic.partitions} columns={partitions(topic.name)} rowKey={(partition) => String(partition.partition)} sort="partition" />
        </>
    );
}

const partitions = (topic: string): Column<Partition>[] => [
    { id: "partition", head: "Partition", width: 6.5, number: true, value: (one) => one.partition,
        cell: (one) => (has("GET", "/topics/{topic}/messages") ? <a href={`${route("topics", topic, "messages")}?partition=${one.partition}`}>{one.partition}</a> : one.partition) },
    { id: "leader", head: "Leader", width: 6, number: true, value: (one) => one.leader, cell: (one) => one.leader ?? <Tag level="critical">none</Tag> },
    { id: "replicas", head: "Replicas", cell: (one) => one.replicas.map((node, index) => (
        <span key={node} class={one.isr.includes(node) ? "" : "is-warning"} title={one.isr.includes(node) ? "in sync" : "not in sync"}>{index > 0 && ", "}{node}{one.isr.includes(node) ? "" : " (out of sync)"}</span>
    )) },
    { id: "start", head: "Start", width: 8, from: "wide", number: true, value: (one) => one.startOffset, cell: (one) => count(one.startOffset) },
    { id: "end", head: "End", width: 8, number: true, value: (one) => one.endOffset, cell: (one) => count(one.endOffset),
        title: (one) => (one.stableOffset !== null && one.endOffset !== null && one.stableOffset < one.endOffset ? `An open transaction blocks read_committed consumers at offset ${count(one.stableOffset)}.` : "") },
    { id: "stable", head: "Stable", width: 8, from: "wide", number: true, value: (one) => one.stableOffset, cell: (one) => count(one.stableOffset) },
    { id: "size", head: "Size", width: 6.5, from: "medium", number: true, value: (one) => one.sizeBytes, cell: (one) => bytes(one.sizeBytes) },
    { id: "segments", head: "Segments", width: 6.5, from: "wide", number: true, value: (one) => one.segments, cell: (one) => count(one.segments), title: (one) => one.directory ?? "" },
    { id: "epoch", head: "Epoch", width: 5, from: "wide", number: true, value: (one) => one.leaderEpoch, cell: (one) => one.leaderEpoch },
];

function Producers({ topic }: { topic: string }): JSX.Element {
    const loaded = useApi<Producer[]>(`${route("topics", topic)}/producers`, 5000);
    return (
        <>
            {has("GET", "/topics/{topic}/clients") && <TopicClients topic={topic} side="writers" />}
            <Section title="Idempotent and transactional producers">
                <Show of={loaded}>{(producers) => (
                    <Table label="Producers" rows={producers} columns={producerColumns} sort="partition" param="order"
                        rowKey={(one) => `${one.partition} ${one.producerId}`} empty={<p>No active producer IDs.</p>} />
                )}</Show>
            </Section>
        </>
    );
}

const producerColumns: Column<Producer>[] = [
    { id: "partition", head: "Partition", width: 7, number: true, value: (one) => one.partition, cell: (one) => one.partition },
    { id: "producer", head: "Producer ID", number: true, value: (one) => one.producerId, cell: (one) => one.producerId },
    { id: "epoch", head: "Epoch", width: 6, from: "medium", number: true, value: (one) => one.epoch, cell: (one) => one.epoch },
    { id: "sequence", head: "Last sequence", width: 9, from: "medium", number: true, value: (one) => one.lastSequence, cell: (one) => count(one.lastSequence) },
    { id: "last", head: "Last record", width: 11, number: true, value: (one) => one.lastTimestampMs, cell: (one) => ago(one.lastTimestampMs), title: (one) => time(one.lastTimestampMs) },
    { id: "transaction", head: "Transaction start offset", width: 13, from: "wide", number: true, value: (one) => one.transactionStartOffset, cell: (one) => count(one.transactionStartOffset) },
];

const Readers = ({ topic }: { topic: Answer }): JSX.Element => (
    <>
        <Groups topic={topic} />
        {has("GET", "/topics/{topic}/clients") && <TopicClients topic={topic.name} side="readers" />}
    </>
);

const Groups = ({ topic }: { topic: Answer }): JSX.Element => (
    <Table label="Consumer groups" rows={topic.groups} rowKey={(one) => one.group} sort="group" param="order" empty={<p>No groups consume this topic.</p>} columns={[
        { id: "group", head: "Group", value: (one) => one.group, title: (one) => one.group, cell: ({ type, group }) =>
            (has("GET", "/groups") ? <a href={route(type === "share" ? "share-groups" : "groups", group)}>{group}</a> : group) },
        { id: "type", head: "Type", width: 8, from: "medium", value: (one) => one.type, cell: (one) => one.type },
        { id: "state", head: "State", width: 9, value: (one) => one.state, cell: (one) => <Tag level={one.state.toLowerCase() === "stable" ? "ok" : undefined}>{one.state.toLowerCase()}</Tag> },
        { id: "lag", head: "Lag", width: 8, number: true, value: (one) => one.lag, cell: (one) => count(one.lag) },
    ]} />
);

function AddPartitions({ topic, onClose }: { topic: Answer; onClose: () => void }): JSX.Element {
    const before = topic.partitions.length;
    const [total, setTotal] = useState(before + 1);
    return (
        <ActionDialog title={`Add partitions to ${topic.name}`} act="Add" ready={total > before} onClose={onClose} done={`${topic.name} now has ${plural(total, "partition")}`}
            work={() => request("POST", `${route("topics", topic.name)}/partitions`, { count: total })}>
            <Field label="Total partitions" hint={`Currently ${before}. The partition count cannot be reduced later.`}>
                <input type="number" min={before + 1} max={100000} value={total} onInput={(event) => setTotal(event.currentTarget.valueAsNumber)} />
            </Field>
            <p>New records may go to a different partition than existing records with the same key.</p>
        </ActionDialog>
    );
}

function DeleteRecords({ topic, onClose }: { topic: Answer; onClose: () => void }): JSX.Element {
    const [partition, setPartition] = useState("");
    const [before, setBefore] = useState("");
    const of = topic.partitions.filter((one) => partition === "" || one.partition === Number(partition));
    const goes = of.reduce((sum, one) => sum + Math.max(0, Math.min(before === "" ? Infinity : Number(before), one.endOffset ?? 0) - (one.startOffset ?? 0)), 0);
    const offsets = Object.fromEntries(of.map((one) => [one.partition, before === "" ? -1 : Number(before)]));
    return (
        <ActionDialog title={`Delete records from ${topic.name}`} act="Delete records" danger ready={goes > 0} onClose={onClose} done={`Deleted records from ${topic.name}`}
            work={() => changePartitions("POST", `${route("topics", topic.name)}/delete-records`, { beforeOffsets: offsets })}>
            <div class="row">
                <Field label="Partition">
                    <select value={partition} onChange={(event) => setPartition(event.currentTarget.value)}>
                        <option value="">all</option>
                        {topic.partitions.map((one) => <option key={one.partition} value={one.partition}>{one.partition}</option>)}
                    </select>
                </Field>
                <Field label="Before offset" hint="Leave empty to delete all records"><input type="number" min={0} value={before} onInput={(event) => setBefore(event.currentTarget.value)} /></Field>
            </div>
            <p>This deletes records from {plural(of.length, "partition")}. It cannot be undone.</p>
            <DeletedRecords topic={topic.name} beforeOffsets={offsets} />
        </ActionDialog>
    );
}

/** Counts the records before some offsets, or all, and names the groups that have not read them. */
function DeletedRecords({ topic, beforeOffsets }: { topic: string; beforeOffsets: Record<string, number> }): JSX.Element {
    return <Consequences of={usePreview<ChangePreview>(route("topics", topic, "deletion-preview"), { beforeOffsets })} />;
}
