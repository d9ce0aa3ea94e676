import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { has, request } from "../api/client";
import { type Loaded, useApi } from "../api/hooks";
import { useMirrors } from "../api/links";
import type { TopicRow } from "../api/types";
import { go, parts, route, useParam } from "../router";
import { bytes, count, duration, none, plural, rate } from "../ui/format";
import { ActionDialog, Field, Page, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { DeletedTopics } from "./DeletedTopics";
import { Topic } from "./Topic";
import { type Setting, TopicSettings, toConfigs } from "./TopicSettings";

/** All topics, or one. */
export const Topics = (): JSX.Element => (parts.value[1] === undefined ? <List /> : <Topic key={parts.value[1]} name={parts.value[1]} />);

function List(): JSX.Element {
    const loaded = useApi<TopicRow[]>("/topics", 15_000);
    const [search] = useParam("q");
    const [internal, setInternal] = useParam("internal");
    const [only, setOnly] = useParam("only");
    const [creates, setCreates] = useState(false);
    useSoon(loaded);
    const mirrors = useMirrors();
    const all = useMemo(() => {
        const mirrored = new Set(mirrors?.map((mirror) => mirror.topic));
        return (loaded.data ?? []).filter((topic) => internal !== "" || !topic.internal)
            .map((topic) => ({ ...topic, mirror: mirrored.has(topic.name) }));
    }, [loaded.data, internal, mirrors]);
    const rows = useMemo(() => {
        const matches = matcher(search);
        return all.filter((topic) => matches(topic.name) && (only === "" || topic.problems.length > 0));
    }, [all, search, only]);
    const hasIssues = useMemo(() => rows.some((topic) => topic.problems.length > 0), [rows]);
    const shown = useMemo(() => columns.filter(({ id }) => id !== "problems" || hasIssues), [hasIssues]);
    const create = has("POST", "/topics") && <button type="button" class="primary" onClick={() => setCreates(true)}>Create a topic</button>;
    return (
        <Page title="Topics" actions={create}>
            <div class="tools">
                <Search label="Search topics" of="topic" total={all.length} found={rows.length} />
                <label class="check"><input type="checkbox" checked={only !== ""} onChange={(event) => setOnly(event.currentTarget.checked ? "problems" : "")} />Unhealthy only</label>
                <label class="check"><input type="checkbox" checked={internal !== ""} onChange={(event) => setInternal(event.currentTarget.checked ? "yes" : "")} />Show internal topics</label>
            </div>
            <Show of={loaded}>
                {() => (
                    <Table label="Topics" rows={rows} columns={shown} rowKey={(topic) => topic.name} sort="name"
                        empty={all.length > 0 ? <p>No matching topics.</p> : <><p><strong>There are no topics yet.</strong></p><p>Create a topic here, or produce a record if automatic topic creation is enabled.</p>{create}</>} />
                )}
            </Show>
            <DeletedTopics />
            {creates && <Create example={loaded.data?.[0]?.name} onClose={() => setCreates(false)} />}
        </Page>
    );
}

/** Sizes, rates and lags may be missing from the first answer after a while: asks once more, and a few times when sizes still lack. */
function useSoon({ data, reload }: Loaded<TopicRow[]>): void {
    const turns = useRef(0);
    useEffect(() => {
        if (data === null || turns.current >= 5 || (turns.current > 0 && !data.some((topic) => topic.sizeBytes === null))) {
            return;
        }

        turns.current++;
        const timer = setTimeout(reload, 2000);
        return () => clearTimeout(timer);
    }, [data, reload]);
}

const retention = (topic: TopicRow): string =>
    // The policy is empty for a user who may not read the topic's settings.
    topic.cleanupPolicy === "" ? "" : topic.cleanupPolicy === "compact" ? "compacted"
        : `${topic.retentionMs === null ? "forever" : duration(topic.retentionMs)}${topic.cleanupPolicy.includes("compact") ? ", compacted" : ""}`;

const columns: Column<TopicRow & { mirror: boolean }>[] = [
    { id: "name", head: "Name", value: (topic) => topic.name, title: (topic) => topic.name,
        cell: (topic) => <><a href={route("topics", topic.name)}>{topic.name}</a>{topic.mirror && <> <Tag>mirror</Tag></>}</> },
    { id: "problems", head: "Issues", width: 15, from: "medium", value: (topic) => topic.problems.length || null, title: (topic) => topic.problems.join("\n"),
        cell: (topic) => topic.problems[0] !== undefined && <Tag level="warning">{topic.problems[0]}{topic.problems.length > 1 && ` +${topic.problems.length - 1}`}</Tag> },
    { id: "partitions", head: "Partitions", width: 7, from: "medium", number: true, value: (topic) => topic.partitions, cell: (topic) => count(topic.partitions) },
    { id: "replicas", head: "Replicas", width: 6.5, from: "wide", number: true, value: (topic) => topic.replicationFactor, cell: (topic) => topic.replicationFactor },
    { id: "size", head: "Size", width: 6.3, number: true, value: (topic) => topic.sizeBytes, cell: (topic) => bytes(topic.sizeBytes) },
    { id: "records", head: "Records/s", width: 6.6, number: true, value: (topic) => topic.recordsInPerSecond, cell: (topic) => rate(topic.recordsInPerSecond) },
    { id: "bytes", head: "Bytes/s", width: 6.4, from: "wide", number: true, value: (topic) => topic.bytesInPerSecond, cell: (topic) => bytes(topic.bytesInPerSecond) },
    { id: "retention", head: "Retention", width: 8.5, from: "wide", number: true, value: (topic) => topic.retentionMs ?? Number.MAX_SAFE_INTEGER, cell: retention, title: (topic) => (topic.retentionBytes === null ? "" : `at most ${bytes(topic.retentionBytes)} per partition`) },
    { id: "lag", head: "Max lag", width: 7, from: "medium", number: true, value: (topic) => topic.worstLag?.lag ?? null, title: (topic) => (topic.worstLag ? `group ${topic.worstLag.group}` : "No groups consume this topic."),
        cell: (topic) => (topic.worstLag ? <a href={route("groups", topic.worstLag.group)}>{count(topic.worstLag.lag)}</a> : none) },
];

const kept: [string, string][] = [["", "broker default"], ["3600000", "1 hour"], ["86400000", "1 day"], ["604800000", "7 days"], ["2592000000", "30 days"], ["-1", "forever"]];

function Create({ example, onClose }: { example: string | undefined; onClose: () => void }): JSX.Element {
    const [name, setName] = useState("");
    const [partitions, setPartitions] = useState("");
    const [replicas, setReplicas] = useState("");
    const [retentionMs, setRetentionMs] = useState("");
    const [compacted, setCompacted] = useState(false);
    const [settings, setSettings] = useState<Setting[]>([]);
    const work = async () => {
        const preset = compacted ? { name: "cleanup.policy", value: "compact" } : { name: "retention.ms", value: retentionMs };
        const configs = toConfigs(preset.value === "" ? settings : [preset, ...settings]);
        await request("POST", "/topics", { name, configs, ...(partitions === "" ? {} : { partitions: Number(partitions) }), ...(replicas === "" ? {} : { replicationFactor: Number(replicas) }) });
        go(route("topics", name));
    };
    const copies = Number(partitions || 1) * Number(replicas || 1);
    return (
        <ActionDialog title="Create a topic" act="Create" ready={name !== ""} work={work} done={`Created topic ${name}`} onClose={onClose}>
            <Field label="Name" hint="Letters, digits, dots, dashes and underscores">
                <input value={name} required autofocus maxLength={249} pattern="[a-zA-Z0-9._\-]+" autocomplete="off" spellcheck={false} onInput={(event) => setName(event.currentTarget.value)} />
            </Field>
            <div class="row">
                <Field label="Partitions"><input type="number" min={1} max={100000} value={partitions} placeholder="default" onInput={(event) => setPartitions(event.currentTarget.value)} /></Field>
                <Field label="Replication factor"><input type="number" min={1} max={1000} value={replicas} placeholder="default" onInput={(event) => setReplicas(event.currentTarget.value)} /></Field>
            </div>
            <Field label="Retention">
                <select value={retentionMs} disabled={compacted} onChange={(event) => setRetentionMs(event.currentTarget.value)}>{kept.map(([value, text]) => <option key={value} value={value}>{text}</option>)}</select>
            </Field>
            <label class="check"><input type="checkbox" checked={compacted} onChange={(event) => setCompacted(event.currentTarget.checked)} />Compact (retain the latest record for each key)</label>
            <TopicSettings settings={settings} example={example} onChange={setSettings} />
            {partitions !== "" && replicas !== "" && <p class="muted">The topic will have {plural(copies, "replica")} in total.</p>}
        </ActionDialog>
    );
}
