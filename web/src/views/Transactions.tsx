import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { has, request } from "../api/client";
import { useApi } from "../api/hooks";
import type { Transaction } from "../api/types";
import { route, useParam } from "../router";
import { count, duration, none, plural, time } from "../ui/format";
import { ActionDialog, Page, Section, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";

/** Whether a transaction has records that readers of committed ones wait for. */
const open = (one: Transaction): boolean => one.partitions.length > 0 && !/^complete|empty|dead/i.test(one.state);

/** Open transactions first, with what they hold back. */
export function Transactions(): JSX.Element {
    const loaded = useApi<Transaction[]>("/transactions", 5000);
    const [search] = useParam("q");
    const [ended, setEnded] = useParam("ended");
    const [picked, setPicked] = useParam("id");
    const all = useMemo(() => (loaded.data ?? []).filter((one) => ended !== "" || open(one)), [loaded.data, ended]);
    const rows = useMemo(() => all.filter((one) => matcher(search)(`${one.transactionalId} ${one.producerId} ${one.partitions.map((part) => part.topic).join(" ")}`)), [all, search]);
    const shown = loaded.data?.find((one) => one.transactionalId === picked);
    return (
        <Page title="Transactions">
            <div class="tools">
                <Search label="Search IDs and topics" of="transaction" total={all.length} found={rows.length} />
                <label class="check"><input type="checkbox" checked={ended !== ""} onChange={(event) => setEnded(event.currentTarget.checked ? "yes" : "")} />Show completed</label>
            </div>
            <Show of={loaded}>
                {(data) => <Table label="Transactions" rows={rows} columns={columns} rowKey={(one) => one.transactionalId} sort="-started" picked={picked} onPick={(one) => setPicked(one.transactionalId === picked ? "" : one.transactionalId)}
                    empty={search !== "" ? <p>No matching transactions.</p> : <><p><strong>No open transactions.</strong></p>{data.length > 0 && ended === "" && <p>{plural(data.length, "completed transaction")} hidden.</p>}</>} />}
            </Show>
            {shown && <Partitions of={shown} changed={loaded.reload} />}
        </Page>
    );
}

const back = (one: Transaction): number => one.partitions.reduce((sum, part) => sum + part.holdsBack, 0);

const columns: Column<Transaction>[] = [
    { id: "id", head: "Transactional ID", value: (one) => one.transactionalId, title: (one) => one.transactionalId, cell: (one) => <button type="button" class="link">{one.transactionalId}</button> },
    { id: "state", head: "State", width: 10, value: (one) => one.state, cell: (one) => <Tag level={/ongoing|prepare/i.test(one.state) ? "warning" : undefined}>{one.state.toLowerCase()}</Tag> },
    { id: "started", head: "Open for", width: 8.5, number: true, value: (one) => (one.startedMs === null || !open(one) ? null : -one.startedMs), cell: (one) => (one.startedMs === null || !open(one) ? none : duration(Math.max(0, Date.now() - one.startedMs))), title: (one) => time(one.startedMs) },
    { id: "timeout", head: "Timeout", width: 8, from: "wide", number: true, value: (one) => one.timeoutMs, cell: (one) => duration(one.timeoutMs) },
    { id: "producer", head: "Producer ID", width: 8, from: "medium", number: true, value: (one) => one.producerId, cell: (one) => one.producerId },
    { id: "partitions", head: "Partitions", width: 7, from: "medium", number: true, value: (one) => one.partitions.length, cell: (one) => count(one.partitions.length) },
    { id: "back", head: "Blocked", width: 7.5, from: "medium", number: true, value: back, cell: (one) => count(back(one)), title: () => "Records that read_committed consumers cannot read yet" },
];

type Part = Transaction["partitions"][number];

function Partitions({ of, changed }: { of: Transaction; changed: () => void }): JSX.Element {
    const [aborted, setAborted] = useState<Part | null>(null);
    const parts: Column<Part>[] = [
        { id: "topic", head: "Topic", cell: (part) => <a href={route("topics", part.topic)}>{part.topic}</a>, title: (part) => part.topic },
        { id: "partition", head: "Part.", width: 4.5, number: true, cell: (part) => part.partition },
        { id: "start", head: "Start offset", width: 8, number: true, cell: (part) => count(part.startOffset) },
        { id: "back", head: "Blocked", width: 7.5, from: "medium", number: true, cell: (part) => count(part.holdsBack) },
        ...(has("POST", "/transactions/abort") ? [{ id: "abort", head: "", width: 6, cell: (part: Part) => (open(of) ? <button type="button" class="small danger" onClick={() => setAborted(part)}>Abort</button> : null) }] : []),
    ];
    return (
        <Section title={`Partitions of ${of.transactionalId}`} aside={`coordinator: node ${of.coordinator} · epoch ${of.epoch}`}>
            <Table label="Partitions of the transaction" rows={of.partitions} columns={parts} rowKey={(part) => `${part.topic} ${part.partition}`} empty={<p>The transaction has no partitions.</p>} />
            {aborted && (
                <ActionDialog title="Abort transaction" act="Abort" danger onClose={() => { setAborted(null); changed(); }} done="Transaction aborted"
                    work={() => request("POST", "/transactions/abort", { topic: aborted.topic, partition: aborted.partition, producerId: of.producerId, producerEpoch: of.epoch, coordinatorEpoch: aborted.coordinatorEpoch })}>
                    <p>Consumers with read_committed will skip the records that {of.transactionalId} wrote to partition {aborted.partition} of {aborted.topic} since offset {count(aborted.startOffset)}.</p>
                    <p>If the producer is still running, it will receive an error.</p>
                </ActionDialog>
            )}
        </Section>
    );
}
