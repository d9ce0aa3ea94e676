import { Fragment, type JSX } from "preact";
import { useState } from "preact/hooks";
import { has, request } from "../api/client";
import { useAction, useApi } from "../api/hooks";
import { type ClusterLink, isActive, lagOf, type MirrorPartition, type MirrorTopic, stateOf } from "../api/links";
import { parts, route, useParam } from "../router";
import { count, duration, none, plural } from "../ui/format";
import { Copy, DeleteDialog, Facts, Failure, Page, Section, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { LinkForm } from "./LinkForm";
import { LinkSwitch } from "./LinkSwitch";

const maxIssues = 10;
const levels: Record<string, "ok" | "critical"> = { mirroring: "ok", writable: "ok", stopped: "critical" };

export const LinkState = ({ state }: { state: string }): JSX.Element => <Tag level={levels[state] ?? "warning"}>{state}</Tag>;

/** A cluster link, or one of its topics. The actions apply to what the page shows. */
export function Link({ name }: { name: string }): JSX.Element {
    const loaded = useApi<ClusterLink>(route("links", name), 2000);
    const [dialog, setDialog] = useState<"promote" | "failover" | "edit" | "delete" | null>(null);
    const { busy, problem, run } = useAction();
    const link = loaded.data;
    const topic = parts.value[2];
    const topics = link?.topics.filter((one) => topic === undefined || one.name === topic) ?? [];
    const state = stateOf(topics, link?.paused);
    const any = (wanted: string) => topics.some((one) => one.state === wanted);
    const resumable = link?.paused ? topic === undefined : any("paused") || any("promoting") || state === "stopped";
    const close = () => {
        setDialog(null);
        loaded.reload();
    };
    const command = (verb: string, label: string) => {
        const send = () => request("POST", route("links", name, verb), { topic }).then(loaded.reload);
        return <button type="button" disabled={busy} onClick={() => void run(send)}>{label}</button>;
    };
    const opener = (opens: typeof dialog, label: string, style = "") =>
        <button type="button" class={style} onClick={() => setDialog(opens)}>{label}</button>;
    const actions = link && has("POST", "/links/{link}/pause") && (
        <>
            {!link.paused && any("mirroring") && command("pause", "Pause")}
            {resumable && command("resume", any("promoting") ? "Cancel promotion" : "Resume")}
            {topic === undefined && opener("edit", "Edit")}
            {topics.some(isActive) ? <>{opener("promote", "Promote")}{opener("failover", "Fail over", "danger")}</>
                : topic === undefined && opener("delete", "Delete", "danger")}
        </>
    );
    const under = topic === undefined ? link && `from ${link.source}`
        : <><a href={route("links", name)}>{name}</a> · <a href={route("topics", topic)}>View topic</a></>;
    return (
        <Page title={topic ?? name} under={<><a href="/links">Cluster links</a> · {under}</>} actions={actions}>
            {problem && <Failure problem={problem} />}
            <Show of={loaded}>
                {(data) => (
                    <>
                        <Issues warnings={data.warnings} topics={topics} />
                        <Facts facts={[
                            { name: "State", value: <LinkState state={state} /> },
                            { name: "Lag (records)", value: count(lagOf(topics).records) },
                            { name: "Lag (time)", value: duration(lagOf(topics).ms) },
                            { name: "Partitions", value: count(topics.flatMap((one) => one.partitions).length) },
                        ]} />
                        {topic === undefined ? <Details link={data} /> : (
                            <Table label="Mirror partitions" rows={topics[0]?.partitions ?? []} columns={partitionColumns}
                                rowKey={(one) => String(one.partition)} empty={<p>This link does not mirror {topic}.</p>} />
                        )}
                    </>
                )}
            </Show>
            {(dialog === "promote" || dialog === "failover")
                && <LinkSwitch key={topic} link={name} topic={topic} verb={dialog} onClose={close} />}
            {dialog === "edit" && link && <LinkForm link={link} onClose={close} />}
            {dialog === "delete" && (
                <DeleteDialog kind="link" name={name} then="/links" onClose={() => setDialog(null)}
                    work={() => request("DELETE", route("links", name))} loses="This deletes the link's settings. Its topics remain." />
            )}
        </Page>
    );
}

function Issues({ warnings, topics }: { warnings: string[]; topics: MirrorTopic[] }): JSX.Element | null {
    const partitions = topics.filter(isActive).flatMap(({ name, partitions }) => partitions.map((one) => ({ ...one, name })));
    const stopped = partitions.filter((one) => one.stopReason);
    const notes = [...new Set([...warnings, ...partitions.flatMap((one) => (one.error && !one.stopReason ? [one.error] : []))])];
    const omitted = Math.max(0, stopped.length - maxIssues) + Math.max(0, notes.length - maxIssues);
    return stopped.length + notes.length === 0 ? null : (
        <div class={`health ${stopped.length > 0 ? "critical" : "warning"}`}>
            {stopped.length > 0 && <p>{plural(stopped.length, "partition")} stopped</p>}
            <ul>
                {stopped.slice(0, maxIssues).map(({ name, partition, stopReason, error, remedy }) => (
                    <li key={`${name}-${partition}`} class="critical">
                        <strong>{name}-{partition}: {stopReason}</strong>
                        <div>{error}</div>
                        {remedy && <div><code>{remedy}</code> <Copy text={() => remedy}>Copy</Copy></div>}
                    </li>
                ))}
                {notes.slice(0, maxIssues).map((note) => <li key={note}>{note}</li>)}
                {omitted > 0 && <li>Run <code>actorbroker links --describe</code> to see {count(omitted)} more.</li>}
            </ul>
        </div>
    );
}

function Details({ link }: { link: ClusterLink }): JSX.Element {
    const [search] = useParam("q");
    const matches = matcher(search);
    const rows = link.topics.filter((topic) => matches(topic.name));
    const columns: Column<MirrorTopic>[] = [
        { id: "name", head: "Topic", value: (one) => one.name, title: (one) => `${one.sourceName} at the source`,
            cell: (one) => <a href={route("links", link.name, one.name)}>{one.name}</a> },
        { id: "state", head: "State", width: 8, value: (one) => stateOf([one]),
            cell: (one) => <LinkState state={stateOf([one], link.paused)} /> },
        { id: "partitions", head: "Partitions", width: 7, from: "medium", number: true, cell: (one) => count(one.partitions.length) },
        { id: "records", head: "Lag (records)", width: 9, number: true, value: (one) => lagOf([one]).records,
            cell: (one) => count(lagOf([one]).records) },
        { id: "time", head: "Lag (time)", width: 8, from: "medium", number: true, value: (one) => lagOf([one]).ms,
            cell: (one) => duration(lagOf([one]).ms) },
    ];
    return (
        <>
            <div class="tools"><Search label="Search topics" of="topic" total={link.topics.length} found={rows.length} /></div>
            <Table label="Mirror topics" rows={rows} columns={columns} rowKey={(topic) => topic.name} sort="name"
                empty={<p>No matching topics.</p>} />
            <Section title="Settings" aside={<>source cluster ID <code>{link.sourceClusterId}</code></>}>
                <dl class="pairs">
                    {Object.entries(link.settings).map(([key, value]) => (
                        <Fragment key={key}><dt>{key}</dt><dd>{value === null ? <Tag>hidden</Tag> : value || none}</dd></Fragment>
                    ))}
                </dl>
            </Section>
        </>
    );
}

const partitionColumns: Column<MirrorPartition>[] = [
    { id: "partition", head: "Partition", width: 6, number: true, cell: (one) => one.partition },
    { id: "issue", head: "Issue", title: (one) => one.error ?? "",
        cell: (one) => (one.stopReason ? <Tag level="critical">{one.stopReason}</Tag> : one.error) },
    { id: "leader", head: "Leader", width: 5.5, from: "wide", number: true, cell: (one) => (one.leader < 0 ? none : one.leader) },
    { id: "source", head: "Source end", width: 9, from: "medium", number: true, cell: (one) => count(one.sourceEndOffset) },
    { id: "end", head: "Local end", width: 9, from: "medium", number: true, cell: (one) => count(one.endOffset) },
    { id: "switch", head: "Switch offset", width: 9, from: "wide", number: true, cell: (one) => count(one.switchOffset) },
    { id: "records", head: "Lag (records)", width: 9, number: true, cell: (one) => count(one.lagRecords) },
    { id: "time", head: "Lag (time)", width: 8, from: "medium", number: true,
        cell: (one) => duration(one.lagSeconds && one.lagSeconds * 1000) },
];
