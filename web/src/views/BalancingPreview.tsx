import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type BalancingPlan, type BalancingRequest, titleOf } from "../api/balancing";
import { has, request } from "../api/client";
import { useAction } from "../api/hooks";
import { bytes, count, none, plural } from "../ui/format";
import { ActionDialog, Failure, Section, Skeleton } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

type Broker = BalancingPlan["brokers"][number];

const maxNotes = 5;

/** Planning is expensive in a large cluster, so it waits until the user stops typing. */
const debounceMs = 250;

/** Shows what an operation would change, and starts it after a confirmation. */
export function BalancingPreview({ body, onStarted }: { body: BalancingRequest; onStarted: () => void }): JSX.Element {
    const { problem, run } = useAction();
    const [plan, setPlan] = useState<BalancingPlan | null>(null);
    const [attempt, setAttempt] = useState(0);
    const [confirming, setConfirming] = useState(false);
    const refresh = () => { setPlan(null); setAttempt(attempt + 1); };
    useEffect(() => {
        const abort = new AbortController();
        const load = async () => setPlan(await request<BalancingPlan>("POST", "/balancing/plan", body, abort.signal));
        const timer = setTimeout(() => void run(load), debounceMs);
        return () => { clearTimeout(timer); abort.abort(); };
    }, [attempt]);
    if (!plan) {
        return problem ? <Failure problem={problem} retry={refresh} /> : <Skeleton rows={4} />;
    }

    const refreshButton = <button type="button" onClick={refresh}>Plan again</button>;
    if (plan.refusals.length > 0) {
        return <><Notes level="critical" title="The operation cannot run" notes={plan.refusals} /><div class="tools">{refreshButton}</div></>;
    }

    const summary = plan.moves.length === 0 ? "Nothing needs to move."
        : `The plan changes ${plural(plan.moves.length, "partition")} and copies ${plan.bytes > 0 ? bytes(plan.bytes) : "no data"}.`;
    const canStart = has("POST", "/balancing") && (plan.moves.length > 0 || plan.running > 0 || body.brokers !== undefined);
    return (
        <>
            {plan.warnings.length > 0 && <Notes level="warning" title="Before you start" notes={plan.warnings} />}
            <p><strong>{summary}</strong>{plan.running > 0 && ` It includes the result of ${plural(plan.running, "running reassignment")}.`}</p>
            <div class="tools">
                {canStart && <button type="button" class="primary" onClick={() => setConfirming(true)}>Start</button>}
                {refreshButton}
            </div>
            <Section title="Before and after">
                <Table label="Nodes before and after" rows={plan.brokers} columns={brokers} rowKey={(row) => String(row.id)} />
            </Section>
            {plan.moves.length > 0 && (
                <Section title="Moves">
                    <Table label="Planned moves" rows={plan.moves} columns={moves} rowKey={(move) => `${move.topic} ${move.partition}`} />
                </Section>
            )}
            {confirming && (
                <ActionDialog title={titleOf(body)} act="Start" danger={body.operation === "decommission"} done="Operation started"
                    onClose={() => setConfirming(false)} work={async () => { await request("POST", "/balancing", body); onStarted(); }}>
                    <p>{summary} The operation continues if you close this page.</p>
                </ActionDialog>
            )}
        </>
    );
}

const Notes = ({ level, title, notes }: { level: "warning" | "critical"; title: string; notes: string[] }): JSX.Element => (
    <div class={`health ${level}`} role="alert">
        <p>{title}</p>
        <ul>
            {notes.slice(0, maxNotes).map((note) => <li key={note}>{note}</li>)}
            {notes.length > maxNotes && <li>And {count(notes.length - maxNotes)} more.</li>}
        </ul>
    </div>
);

const change = (id: keyof Broker["before"], head: string, format: (value: number | undefined) => string): Column<Broker> => ({
    id, head, number: true,
    cell: ({ before, after }) => <>{format(before[id])}{before[id] !== after[id] && <> → <strong>{format(after[id])}</strong></>}</>,
});

const brokers: Column<Broker>[] = [
    { id: "id", head: "Node", width: 4, cell: (row) => row.id },
    { id: "rack", head: "Rack", width: 7, from: "wide", cell: (row) => row.rack ?? none },
    { ...change("replicas", "Replicas", count), from: "medium" },
    change("leaders", "Leaders", count),
    change("bytes", "Data", bytes),
    { ...change("bytesPerSecond", "Traffic", (value) => `${bytes(value)}/s`), from: "wide" },
];

const moves: Column<BalancingPlan["moves"][number]>[] = [
    { id: "topic", head: "Partition", value: (move) => move.topic, title: (move) => move.topic,
        cell: (move) => `${move.topic}-${move.partition}` },
    { id: "from", head: "Current", width: 6, cell: (move) => move.from.join(", ") },
    { id: "to", head: "Planned", width: 6, cell: (move) => move.to.join(", ") },
    { id: "bytes", head: "To copy", width: 7, from: "medium", number: true, value: (move) => move.bytes, cell: (move) => bytes(move.bytes) },
    { id: "reason", head: "Reason", from: "medium", value: (move) => move.reason, cell: (move) => move.reason },
];
