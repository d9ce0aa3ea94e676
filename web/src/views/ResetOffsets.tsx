import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { changePartitions } from "../api/client";
import { usePreview } from "../api/hooks";
import type { Group, ResetRow } from "../api/types";
import { route } from "../router";
import { count, plural } from "../ui/format";
import { ActionDialog, Failure, Field, Skeleton } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

const kinds = {
    ago: "a while ago", earliest: "earliest", latest: "latest", time: "timestamp", offset: "specific offset", by: "relative offset (+/-)",
};
type Kind = keyof typeof kinds;

const unitsMs = { minutes: 60_000, hours: 3_600_000, days: 86_400_000 };
type Unit = keyof typeof unitsMs;

/** Returns the request's `to`, or null while the input is empty or invalid. */
function targetOf(kind: Kind, text: string, unit: Unit): Record<string, number | boolean> | null {
    const number = text === "" ? NaN : Number(text);
    switch (kind) {
        case "earliest": case "latest": return { [kind]: true };
        case "time": return Number.isNaN(Date.parse(text)) ? null : { time: Date.parse(text) };
        case "ago": return number > 0 ? { time: Math.max(0, Math.round(Date.now() - number * unitsMs[unit])) } : null;
        default: return Number.isSafeInteger(number) ? { [kind]: number } : null;
    }
}

interface Props {
    group: Group;
    /** Preselects one partition, and skipping one record in it. */
    partition?: { topic: string; partition: number } | undefined;
    onClose: () => void;
}

/** Moves a group to other offsets, after a preview of the records that it skips or reads again. */
export function ResetOffsets({ group, partition: initial, onClose }: Props): JSX.Element {
    const [topic, setTopic] = useState(initial?.topic ?? "");
    const [partition, setPartition] = useState(initial ? String(initial.partition) : "");
    const [kind, setKind] = useState<Kind>(initial ? "by" : "ago");
    const [text, setText] = useState("1");
    const [unit, setUnit] = useState<Unit>("hours");
    const topics = [...new Set(group.offsets.map((one) => one.topic))].sort();
    const partitions = group.offsets.filter((one) => one.topic === topic).map((one) => one.partition).sort((a, b) => a - b);
    const path = `${route("groups", group.group)}/reset`;

    const live = group.members > 0 && (group.type === "classic" || group.type === "consumer");

    // The reset uses the same point in time as its preview.
    const body = useMemo(() => {
        const to = targetOf(kind, text, unit);
        return to && { to, ...(topic === "" ? {} : { topics: { [topic]: partition === "" ? null : [Number(partition)] } }) };
    }, [topic, partition, kind, text, unit]);
    const { data: rows, problem } = usePreview<ResetRow[]>(body && path, { ...body, live, dryRun: true });
    const moved = (rows ?? []).filter((row) => row.error === null && (row.moves !== 0 || row.from === null));
    const total = (sign: number) => moved.reduce((sum, row) => sum + Math.max(0, sign * row.moves), 0);
    const [skipped, repeated] = [total(1), total(-1)];
    const onInput = (event: { currentTarget: HTMLInputElement }) => setText(event.currentTarget.value);
    const chooseKind = (next: Kind) => {
        setKind(next);
        setText(next === "ago" ? "1" : "");
    };
    const chooseTopic = (next: string) => {
        setTopic(next);
        setPartition("");
    };
    return (
        <ActionDialog title={`Reset offsets for ${group.group}`} act="Reset" wide danger={skipped > 0} ready={moved.length > 0}
            onClose={onClose} done={`Reset the offsets of ${group.group} in ${plural(moved.length, "partition")}`}
            work={() => changePartitions("POST", path, { ...body, live, dryRun: false })}>
            {live && <p>The group has {plural(group.members, "active member")}. They are paused for the reset, and keep running.</p>}
            {group.members > 0 && !live && (
                <p class="is-warning">
                    The group has {plural(group.members, "active member")}. Stop all consumers first, or they would overwrite the new
                    offsets.
                </p>
            )}
            <div class="row">
                <Field label="Reset to">
                    <select value={kind} onChange={(event) => chooseKind(event.currentTarget.value as Kind)}>
                        {Object.entries(kinds).map(([value, name]) => <option key={value} value={value}>{name}</option>)}
                    </select>
                </Field>
                {kind === "time" && <Field label="Time"><input type="datetime-local" step={1} value={text} onInput={onInput} /></Field>}
                {kind === "offset" && <Field label="Offset"><input type="number" min={0} value={text} onInput={onInput} /></Field>}
                {kind === "by" && <Field label="Shift by"><input type="number" value={text} onInput={onInput} /></Field>}
                {kind === "ago" && (
                    <>
                        <Field label="Go back"><input type="number" min={0} step="any" value={text} onInput={onInput} /></Field>
                        <Field label="Unit">
                            <select value={unit} onChange={(event) => setUnit(event.currentTarget.value as Unit)}>
                                {Object.keys(unitsMs).map((name) => <option key={name}>{name}</option>)}
                            </select>
                        </Field>
                    </>
                )}
            </div>
            <div class="row">
                <Field label="Topic">
                    <select value={topic} onChange={(event) => chooseTopic(event.currentTarget.value)}>
                        <option value="">all committed partitions</option>
                        {topics.map((one) => <option key={one}>{one}</option>)}
                    </select>
                </Field>
                <Field label="Partition">
                    <select value={partition} disabled={topic === ""} onChange={(event) => setPartition(event.currentTarget.value)}>
                        <option value="">all</option>
                        {partitions.map((one) => <option key={one} value={one}>{one}</option>)}
                    </select>
                </Field>
            </div>
            {skipped > 0 && <p class="is-critical" role="alert">The group will skip up to {plural(skipped, "unread record")}.</p>}
            {repeated > 0 && <p>The group will read up to {plural(repeated, "record")} again.</p>}
            {body === null ? <p class="muted">Enter {kind === "time" ? "a time" : "a number"} to see the new offsets.</p>
                : problem ? <Failure problem={problem} />
                : rows === null ? <Skeleton rows={4} /> : (
                    <div class="preview" tabIndex={0} role="region" aria-label="Offset preview">
                        <Table label="Offset preview" rows={rows} rowKey={(row) => `${row.topic} ${row.partition}`} columns={columns}
                            empty="No offsets to reset." />
                    </div>
                )}
        </ActionDialog>
    );
}

const columns: Column<ResetRow>[] = [
    { id: "topic", head: "Topic", cell: (row) => row.topic, title: (row) => row.topic },
    { id: "partition", head: "Part.", width: 4, number: true, cell: (row) => row.partition },
    { id: "from", head: "From", width: 7, from: "medium", number: true, cell: (row) => count(row.from) },
    { id: "to", head: "To", width: 7, number: true, cell: (row) => count(row.to) },
    { id: "moves", head: "Change", width: 7, number: true, title: (row) => row.error ?? "",
        cell: (row) => (row.error ? <span class="is-critical">{row.error}</span> : `${row.moves > 0 ? "+" : ""}${count(row.moves)}`) },
];
