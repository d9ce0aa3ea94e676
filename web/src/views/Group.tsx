import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, query, request } from "../api/client";
import { useApi } from "../api/hooks";
import type { Group as Answer, History } from "../api/types";
import { route } from "../router";
import { Chart } from "../ui/Chart";
import { ago, count, duration, none, plural, time } from "../ui/format";
import { DeleteDialog, Facts, Page, Section, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { causeTag } from "./lagCauses";
import { ResetOffsets } from "./ResetOffsets";
import { PauseButtons, SkipDialog } from "./Steering";
import { StreamsTasks } from "./StreamsTasks";
import { Topology } from "./Topology";

type Row = Answer["offsets"][number];

/** A group: who is in it, what it has read, and what happened to it. */
export function Group({ name }: { name: string }): JSX.Element {
    const loaded = useApi<Answer>(route("groups", name), 5000);
    const [dialog, setDialog] = useState<"reset" | "skip" | "delete" | null>(null);
    const [partition, setPartition] = useState<Row | undefined>();
    const open = (which: "reset" | "skip", row?: Row): void => {
        setPartition(row);
        setDialog(which);
    };
    const close = (): void => {
        setDialog(null);
        loaded.reload();
    };
    const group = loaded.data;
    const actions = group && (
        <>
            <PauseButtons group={group} changed={loaded.reload} />
            {has("POST", "/groups/{group}/reset") && group.offsets.length > 0 && (
                <button type="button" onClick={() => open("reset")}>Reset offsets</button>
            )}
            {has("DELETE", "/groups/{group}") && <button type="button" class="danger" onClick={() => setDialog("delete")}>Delete</button>}
        </>
    );
    return (
        <Page title={name} under={<><a href="/groups">Groups</a>{group && ` · ${group.type}`}</>} actions={actions}>
            <Show of={loaded}>{(data) => <Details group={data} open={open} />}</Show>
            {group && dialog === "reset" && <ResetOffsets group={group} partition={partition} onClose={close} />}
            {partition && dialog === "skip" && (
                <SkipDialog group={name} topic={partition.topic} partition={partition.partition} onClose={close} />
            )}
            {dialog === "delete" && <DeleteDialog kind="group" name={name} then="/groups" onClose={() => setDialog(null)} loses="This deletes the group's committed offsets. The group must have no active members." work={() => request("DELETE", route("groups", name))} />}
        </Page>
    );
}

function Details({ group, open }: { group: Answer; open: (dialog: "reset" | "skip", row: Row) => void }): JSX.Element {
    const maySkip = (group.type === "classic" || group.type === "consumer") && has("POST", "/groups/{group}/skip");
    const action: Column<Row> = { id: "reset", head: "Action", width: maySkip ? 9 : 5.5, from: "medium", cell: (one) => (
        <>
            <button type="button" class="small" aria-label={`Reset ${one.topic} ${one.partition}`} onClick={() => open("reset", one)}>
                Reset
            </button>
            {" "}
            {maySkip && (
                <button type="button" class="small" aria-label={`Skip in ${one.topic} ${one.partition}`}
                    disabled={one.committed === null || !one.lag} onClick={() => open("skip", one)}>
                    Skip
                </button>
            )}
        </>
    ) };
    const columns = has("POST", "/groups/{group}/reset") ? [...offsets, action] : offsets;
    const uncommitted = group.type === "share" ? 0 : group.offsets.filter((row) => row.committed === null).length;
    const note = uncommitted > 0 && `${plural(uncommitted, "uncommitted partition")}, with lag counted from the earliest offset`;
    return (
        <>
            <GroupHead group={group} />
            {group.type === "streams" && has("GET", "/groups/{group}/tasks") && <StreamsTasks group={group.group} />}
            <Section title="Offsets" aside={note}>
                <Table label="Offsets" rows={group.offsets} columns={columns} rowKey={(one) => `${one.topic} ${one.partition}`} sort="-lag" empty={<p>The group has no subscriptions or committed offsets.</p>} />
            </Section>
            <Members group={group} />
            {group.type === "streams" && has("GET", "/groups/{group}/topology") && <Topology group={group.group} />}
            <Timeline group={group} />
        </>
    );
}

/** What groups of all types have at the top: state, lag, its history, and what is wrong. */
export function GroupHead({ group }: { group: Answer }): JSX.Element {
    const subject = `group/${group.group}`;
    const history = useApi<History[]>(has("GET", "/history") ? `/history${query({ subject, minutes: 60 })}` : null, 10_000);
    const findings = group.findings ?? [];
    const measured = history.data?.some((one) => one.metrics["lag"]?.some((value) => value !== null));
    return (
        <>
            <Facts facts={[
                { name: "State", value: group.state.toLowerCase(), level: /stable|empty/i.test(group.state) ? undefined : "warning" },
                { name: "Lag", value: count(group.lag) },
                { name: "Oldest unread", value: duration(group.lagMs), level: group.cause ? "warning" : undefined },
                ...(group.catchUpMs ? [{ name: "Catches up in", value: duration(group.catchUpMs) }] : []),
                { name: "Members", value: count(group.members) },
                { name: "Protocol", value: group.protocol || none },
                { name: "Coordinator", value: `node ${group.coordinator}`, link: has("GET", "/nodes") ? route("nodes", group.coordinator) : undefined },
                ...(group.groupEpoch === null ? [] : [{ name: "Epoch", value: group.assignmentEpoch === group.groupEpoch ? group.groupEpoch : `${group.groupEpoch} (assigned: ${group.assignmentEpoch ?? none})` }]),
            ]} />
            {findings.length > 0 && (
                <ul class="why" aria-label="Why the group is behind">{findings.map((text) => <li key={text}>{text}</li>)}</ul>
            )}
            {group.why.length > 0 && <ul class="why" aria-label="Why the group is not stable">{group.why.map((reason) => <li key={reason}>{reason}</li>)}</ul>}
            {has("GET", "/history") && (group.type !== "share" || measured) && <Chart title={group.type === "share" ? "Lag" : "Lag of committed partitions"} history={history.data} unit="records" lines={[{ subject, metric: "lag", name: "lag" }]} />}
        </>
    );
}

/** Links a committed offset to the next record that the group has to read. */
function NextRecord({ row }: { row: Row }): JSX.Element {
    const { topic, partition, committed, next = null } = row;
    if (next === null || !has("GET", "/topics/{topic}/messages")) {
        return <>{count(committed)}</>;
    }
    const record = query({ partition, from: `offset:${next}`, record: `${partition}:${next}` });
    return <a href={route("topics", topic, "messages") + record} title="Open the next unread record">{count(committed)}</a>;
}

const offsets: Column<Row>[] = [
    { id: "topic", head: "Topic", value: (one) => one.topic, title: (one) => one.topic, cell: (one) => <a href={route("topics", one.topic)}>{one.topic}</a> },
    { id: "partition", head: "Part.", width: 4.5, number: true, value: (one) => one.partition, cell: (one) => one.partition },
    { id: "committed", head: "Committed", width: 7.5, from: "medium", number: true, value: (one) => one.committed,
        cell: (one) => (one.committed === null ? <Tag>none</Tag> : <NextRecord row={one} />) },
    { id: "end", head: "End", width: 7.5, from: "medium", number: true, value: (one) => one.end, cell: (one) => count(one.end) },
    { id: "lag", head: "Lag", width: 7, number: true, value: (one) => one.lag, cell: (one) => count(one.lag) },
    { id: "age", head: "Oldest unread", width: 8.5, from: "medium", number: true, value: (one) => one.lagMs ?? null,
        cell: (one) => duration(one.lagMs) },
    { id: "cause", head: "Cause", width: 9, from: "wide", value: (one) => one.cause ?? null, cell: (one) => causeTag(one.cause) },
    { id: "member", head: "Member", from: "wide", value: (one) => one.member, title: (one) => one.member ?? "", cell: (one) => one.member ?? <span class="muted">unassigned</span> },
];

type Member = Answer["membersList"][number];

/** `orders 0, 1 · payments 2` */
const places = (all: { topic: string; partition: number }[]): string =>
    [...Map.groupBy(all, (one) => one.topic)].map(([topic, of]) => `${topic} ${of.map((one) => one.partition).sort((a, b) => a - b).join(", ")}`).join(" · ") || "none";

const members: Column<Member>[] = [
    { id: "client", head: "Client", value: (member) => member.clientId, title: (member) => `${member.clientId}\n${member.id}`, cell: (member) => <>{member.clientId}{member.instanceId && <> <Tag>{member.instanceId}</Tag></>}</> },
    { id: "host", head: "Host", width: 10, from: "medium", value: (member) => member.host, title: (member) => member.host, cell: (member) => member.host.replace(/^\//, "") },
    { id: "epoch", head: "Epoch", width: 5, from: "wide", number: true, value: (member) => member.epoch, cell: (member) => member.epoch ?? none },
    { id: "assigned", head: "Assignment", title: (member) => places(member.assigned), cell: (member) => places(member.assigned) },
    { id: "target", head: "Target assignment", from: "wide", title: (member) => (member.target ? places(member.target) : ""),
        cell: (member) => (member.target === null || places(member.target) === places(member.assigned) ? <span class="muted">unchanged</span> : places(member.target)) },
];

export const Members = ({ group }: { group: Answer }): JSX.Element => (
    <Section title="Members" aside={plural(group.membersList.length, "member")}>
        <Table label="Members" rows={group.membersList} columns={members} rowKey={(member) => member.id} sort="client" param="members" empty={<p>The group has no active members. Its offsets are retained.</p>} />
    </Section>
);

/** `took 3 s`: how the rebalance went that began with an event. */
function rebalance({ rebalance: how, tookMs }: Answer["timeline"][number]): string {
    return how === null ? "" : how === "under way" ? `rebalancing for ${duration(tookMs)}` : how === "interrupted" ? `rebalance restarted after ${duration(tookMs)}` : tookMs === 0 ? "" : `rebalance took ${duration(tookMs)}`;
}

/** Who came and went, by the coordinator's own word. */
export function Timeline({ group }: { group: Answer }): JSX.Element | null {
    return group.timeline.length === 0 ? null : (
        <Section title="Timeline">
            <ol class="timeline" tabIndex={0} aria-label="Timeline">
                {group.timeline.map((event, index) => (
                    <li key={index}>
                        <span class="muted figures" title={ago(event.atMs)}>{time(event.atMs)}</span>
                        <span>{event.members.length > 0 ? <><strong>{event.members.join(", ")}</strong> {event.what}</> : event.what.charAt(0).toUpperCase() + event.what.slice(1)}</span>
                        <span class="muted figures">{rebalance(event)}</span>
                    </li>
                ))}
            </ol>
        </Section>
    );
}
