import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { changePartitions, request } from "../api/client";
import { asProblem } from "../api/hooks";
import type { Group, Problem, ResetRow } from "../api/types";
import { route } from "../router";
import { count, plural } from "../ui/format";
import { ActionDialog, Failure, Field, Skeleton } from "../ui/parts";
import { Table } from "../ui/Table";

type Kind = "earliest" | "latest" | "offset" | "time" | "by";
const kinds: [Kind, string][] = [["earliest", "earliest"], ["latest", "latest"], ["time", "timestamp"], ["offset", "specific offset"], ["by", "relative offset (+/-)"]];

/** Moves a group to other offsets, and shows before what moves and how far. */
export function ResetOffsets({ group, onClose }: { group: Group; onClose: () => void }): JSX.Element {
    const [topic, setTopic] = useState("");
    const [kind, setKind] = useState<Kind>("earliest");
    const [number, setNumber] = useState(0);
    const [at, setAt] = useState("");
    const [rows, setRows] = useState<ResetRow[] | null>(null);
    const [problem, setProblem] = useState<Problem | null>(null);
    const topics = [...new Set(group.offsets.map((one) => one.topic))].sort();
    const to = kind === "time" ? { time: at === "" ? Date.now() : new Date(at).getTime() } : kind === "earliest" || kind === "latest" ? { [kind]: true } : { [kind]: number };
    const body = { ...(topic === "" ? {} : { topics: { [topic]: null } }), to };
    const path = `${route("groups", group.group)}/reset`;

    useEffect(() => {
        const abort = new AbortController();
        setRows(null);
        setProblem(null);
        const timer = setTimeout(() => void request<ResetRow[]>("POST", path, { ...body, dryRun: true }, abort.signal)
            .then(setRows, (error: unknown) => abort.signal.aborted || setProblem(asProblem(error))), 200);
        return () => {
            clearTimeout(timer);
            abort.abort();
        };
    }, [topic, kind, number, at]);

    const moved = (rows ?? []).filter((row) => row.error === null && row.moves !== 0);
    return (
        <ActionDialog title={`Reset offsets for ${group.group}`} act="Reset" wide ready={moved.length > 0} onClose={onClose} done={`Reset the offsets of ${group.group} in ${plural(moved.length, "partition")}`}
            work={() => changePartitions("POST", path, { ...body, dryRun: false })}>
            {group.members > 0 && <p class="is-warning">The group has {plural(group.members, "active member")}. Stop all consumers first, or they would overwrite the new offsets.</p>}
            <div class="row">
                <Field label="Topic"><select value={topic} onChange={(event) => setTopic(event.currentTarget.value)}><option value="">all committed partitions</option>{topics.map((one) => <option key={one}>{one}</option>)}</select></Field>
                <Field label="Reset to"><select value={kind} onChange={(event) => setKind(event.currentTarget.value as Kind)}>{kinds.map(([value, name]) => <option key={value} value={value}>{name}</option>)}</select></Field>
                {kind === "time" && <Field label="Time"><input type="datetime-local" step={1} value={at} onInput={(event) => setAt(event.currentTarget.value)} /></Field>}
                {(kind === "offset" || kind === "by") && <Field label={kind === "by" ? "Shift by" : "Offset"}><input type="number" value={number} onInput={(event) => setNumber(event.currentTarget.valueAsNumber || 0)} /></Field>}
            </div>
            {problem ? <Failure problem={problem} /> : rows === null ? <Skeleton rows={4} /> : (
                <div class="preview" tabIndex={0} role="region" aria-label="Offset preview">
                    <Table label="Offset preview" rows={rows} rowKey={(row) => `${row.topic} ${row.partition}`} empty="No offsets to reset." columns={[
                        { id: "topic", head: "Topic", cell: (row) => row.topic, title: (row) => row.topic },
                        { id: "partition", head: "Part.", width: 4, number: true, cell: (row) => row.partition },
                        { id: "from", head: "From", width: 7, from: "medium", number: true, cell: (row) => count(row.from) },
                        { id: "to", head: "To", width: 7, number: true, cell: (row) => count(row.to) },
                        { id: "moves", head: "Change", width: 7, number: true, title: (row) => row.error ?? "", cell: (row) => (row.error ? <span class="is-critical">{row.error}</span> : row.moves > 0 ? `+${count(row.moves)}` : count(row.moves)) },
                    ]} />
                </div>
            )}
        </ActionDialog>
    );
}
