import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, request } from "../api/client";
import { useApi } from "../api/hooks";
import type { GroupRow, ShareGroup } from "../api/types";
import { parts, route } from "../router";
import { count, none, plural } from "../ui/format";
import { Pager, usePage } from "../ui/paging";
import { ActionDialog, DeleteDialog, Field, Page, Section, Show } from "../ui/parts";
import { type Column, Search, Table } from "../ui/Table";
import { GroupHead, Members, Timeline } from "./Group";
import { groupColumns } from "./Groups";
import { PauseButtons } from "./Steering";

/** Groups whose members share partitions record by record, or one of them. */
export const ShareGroups = (): JSX.Element => (parts.value[1] === undefined ? <List /> : <One key={parts.value[1]} name={parts.value[1]} />);

function List(): JSX.Element {
    const loaded = usePage<GroupRow>("/groups", "group", 10_000, { type: "share" });
    return (
        <Page title="Share groups">
            <div class="tools">
                <Search label="Search share groups" of="group" total={loaded.data?.total ?? 0} found={loaded.data?.found ?? 0} />
                <Pager of={loaded.data} />
            </div>
            <Show of={loaded}>
                {({ rows, total }) => <Table label="Share groups" rows={rows} columns={groupColumns.filter((column) => column.id !== "type")} rowKey={(group) => group.group} sort="group"
                    empty={total > 0 ? <p>No matching groups.</p> : <><p><strong>There are no share groups yet.</strong></p><p>Share groups consume a topic like a queue. Try <code>actorbroker share-consume --topic TOPIC</code></p></>} />}
            </Show>
        </Page>
    );
}

function One({ name }: { name: string }): JSX.Element {
    const loaded = useApi<ShareGroup>(route("share-groups", name), 5000);
    const [dialog, setDialog] = useState<"resend" | "delete" | null>(null);
    const letters = loaded.data?.deadLetters;
    return (
        <Page title={name} under={<a href="/share-groups">Share groups</a>} actions={(
            <>
                {loaded.data && <PauseButtons group={loaded.data} changed={loaded.reload} />}
                {letters && has("POST", "/share-groups/{group}/resend") && <button type="button" onClick={() => setDialog("resend")}>Resend a dead letter</button>}
                {has("DELETE", "/groups/{group}") && <button type="button" class="danger" onClick={() => setDialog("delete")}>Delete</button>}
            </>
        )}>
            <Show of={loaded}>
                {(group) => (
                    <>
                        <GroupHead group={group} />
                        <Section title="Partitions">
                            <Table label="Partitions" rows={group.sharePartitions ?? []} columns={columns} rowKey={(one) => `${one.topic} ${one.partition}`} sort="-lag" empty={<p>The group has not consumed any records yet.</p>} />
                        </Section>
                        {group.deadLetters && <Section title="Dead letters"><p>{plural(group.deadLetters.records, "record")} could not be processed. See <a href={route("topics", group.deadLetters.topic, "messages")}>{group.deadLetters.topic}</a>.</p></Section>}
                        <Members group={group} />
                        <Timeline group={group} />
                    </>
                )}
            </Show>
            {dialog === "resend" && letters && <Resend group={name} topic={letters.topic} onClose={() => { setDialog(null); loaded.reload(); }} />}
            {dialog === "delete" && <DeleteDialog kind="group" name={name} then="/share-groups" onClose={() => setDialog(null)} loses="This deletes the group's delivery state. The group must have no active members." work={() => request("DELETE", route("groups", name))} />}
        </Page>
    );
}

type Part = NonNullable<ShareGroup["sharePartitions"]>[number];

/** `1×: 20, 2×: 3` */
const deliveries = (one: Part): string => Object.entries(one.deliveries).map(([times, records]) => `${times}×: ${count(records)}`).join(", ") || none;

const columns: Column<Part>[] = [
    { id: "topic", head: "Topic", value: (one) => one.topic, title: (one) => one.topic, cell: (one) => <a href={route("topics", one.topic)}>{one.topic}</a> },
    { id: "partition", head: "Part.", width: 4.5, number: true, value: (one) => one.partition, cell: (one) => one.partition },
    { id: "start", head: "Start offset", width: 8, from: "medium", number: true, value: (one) => one.startOffset, cell: (one) => count(one.startOffset) },
    { id: "available", head: "Available", width: 6.8, from: "medium", number: true, value: (one) => one.available, cell: (one) => count(one.available) },
    { id: "acquired", head: "Acquired", width: 6.8, from: "medium", number: true, value: (one) => one.acquired, cell: (one) => count(one.acquired), title: () => "Records that members are processing" },
    { id: "archived", head: "Archived", width: 6.5, from: "wide", number: true, value: (one) => one.archived, cell: (one) => count(one.archived) },
    { id: "deliveries", head: "Delivery counts", width: 14, from: "wide", cell: deliveries, title: deliveries },
    { id: "lag", head: "Lag", width: 6.5, number: true, value: (one) => one.lag, cell: (one) => count(one.lag) },
];

function Resend({ group, topic, onClose }: { group: string; topic: string; onClose: () => void }): JSX.Element {
    const [partition, setPartition] = useState(0);
    const [offset, setOffset] = useState("");
    return (
        <ActionDialog title="Resend a dead letter" act="Resend" ready={offset !== ""} onClose={onClose} done={`Resent the record at offset ${offset}`}
            work={() => request("POST", `${route("share-groups", group)}/resend`, { topic, partition, offset: Number(offset) })}>
            <p>The record is produced to its original topic. Browse the dead letters in <a href={route("topics", topic, "messages")}>{topic}</a>.</p>
            <div class="row">
                <Field label="Dead letter partition"><input type="number" min={0} value={partition} onInput={(event) => setPartition(event.currentTarget.valueAsNumber || 0)} /></Field>
                <Field label="Dead letter offset"><input type="number" min={0} value={offset} onInput={(event) => setOffset(event.currentTarget.value)} /></Field>
            </div>
        </ActionDialog>
    );
}
