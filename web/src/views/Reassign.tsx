import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { changePartitions, has, request } from "../api/client";
import { useAction, useApi } from "../api/hooks";
import type { Node, Plan, Reassignment, TopicRow } from "../api/types";
import { route } from "../router";
import { bytes, plural, share } from "../ui/format";
import { ActionDialog, Failure, Field, Meter, Page, Section, Show } from "../ui/parts";
import { type Column, matcher, Table } from "../ui/Table";

type Move = Plan["moves"][number];

/** Replicas on their way to other nodes, and a plan for more. */
export function Reassign(): JSX.Element {
    const loaded = useApi<Reassignment[]>("/reassignments", 3000);
    const [dialog, setDialog] = useState<"elect" | Reassignment | null>(null);
    const columns: Column<Reassignment>[] = [
        ...progress,
        ...(has("DELETE", "/reassignments") ? [{ id: "cancel", head: "", width: 6.3, cell: (one: Reassignment) => <button type="button" class="small" onClick={() => setDialog(one)}>Cancel</button> }] : []),
    ];
    return (
        <Page title="Reassign" actions={has("POST", "/elections") && <button type="button" onClick={() => setDialog("elect")}>Elect preferred leaders</button>}>
            <Section title="In progress">
                <Show of={loaded}>{(moving) => <Table label="Ongoing reassignments" rows={moving} columns={columns} rowKey={(one) => `${one.topic} ${one.partition}`} empty={<p>No reassignments in progress.</p>} />}</Show>
            </Section>
            {has("POST", "/reassignments/plan") && <Planning started={loaded.reload} />}
            {dialog === "elect" && (
                <ActionDialog title="Elect preferred leaders" act="Elect" onClose={() => setDialog(null)} done="Preferred leader election finished" work={() => changePartitions("POST", "/elections", { partitions: null })}>
                    <p>Leadership moves to the first replica of each partition, if that replica is in sync. Clients of affected partitions pause briefly.</p>
                </ActionDialog>
            )}
            {dialog !== null && dialog !== "elect" && (
                <ActionDialog title="Cancel reassignment" act="Cancel reassignment" danger onClose={() => { setDialog(null); loaded.reload(); }} done="Reassignment canceled"
                    work={() => changePartitions("DELETE", "/reassignments", { partitions: [{ topic: dialog.topic, partition: dialog.partition }] })}>
                    <p>Partition {dialog.partition} of {dialog.topic} keeps its original replicas. Data already copied to node {dialog.adding.join(", ")} is discarded.</p>
                </ActionDialog>
            )}
        </Page>
    );
}

const progress: Column<Reassignment>[] = [
    { id: "topic", head: "Topic", cell: (one) => <a href={route("topics", one.topic)}>{one.topic}</a>, title: (one) => one.topic },
    { id: "partition", head: "Part.", width: 4.5, number: true, cell: (one) => one.partition },
    { id: "adding", head: "To", width: 6, cell: (one) => one.adding.join(", ") },
    { id: "removing", head: "From", width: 6, cell: (one) => one.removing.join(", ") },
    { id: "done", head: "Copied", width: 12, from: "medium", number: true, cell: (one) => share(one.doneBytes, one.totalBytes) },
    { id: "share", head: "Progress", width: 8, from: "medium", cell: (one) => one.totalBytes !== null && one.doneBytes !== null && <Meter used={one.doneBytes} total={one.totalBytes} label={`Progress of ${one.topic} ${one.partition}`} /> },
];

/** Chooses topics and nodes, shows what would move, and only then moves it. */
function Planning({ started }: { started: () => void }): JSX.Element {
    const topics = useApi<TopicRow[]>("/topics").data ?? [];
    const nodes = useApi<Node[]>("/nodes").data ?? [];
    const [search, setSearch] = useState("");
    const [without, setWithout] = useState<number[]>([]);
    const [plan, setPlan] = useState<Plan | null>(null);
    const [throttle, setThrottle] = useState("");
    const [starts, setStarts] = useState(false);
    const { busy, problem, run } = useAction();
    const chosen = topics.filter((topic) => matcher(search)(topic.name));
    const brokers = nodes.filter((node) => node.roles.includes("broker") && !without.includes(node.id)).map((node) => node.id);
    const make = () => void run(async () => setPlan(await request<Plan>("POST", "/reassignments/plan", { topics: search === "" ? null : chosen.map((topic) => topic.name), brokers })));
    const limit = throttle === "" ? {} : { throttle: Number(throttle) * 1024 * 1024 };
    return (
        <Section title="Plan a reassignment" aside="spreads replicas evenly across the selected nodes">
            <div class="tools">
                <Field label={search === "" ? "Topics" : `Topics: ${plural(chosen.length, "match", "matches")}`}>
                    <input type="search" value={search} placeholder="all topics" onInput={(event) => { setSearch(event.currentTarget.value); setPlan(null); }} />
                </Field>
                <fieldset>
                    <legend>Nodes to use</legend>
                    <div class="ticks">
                        {nodes.filter((node) => node.roles.includes("broker")).map((node) => (
                            <label key={node.id} class="check">
                                <input type="checkbox" checked={!without.includes(node.id)} onChange={(event) => { setWithout(event.currentTarget.checked ? without.filter((id) => id !== node.id) : [...without, node.id]); setPlan(null); }} />
                                {node.id}{!node.alive && " (offline)"}
                            </label>
                        ))}
                    </div>
                </fieldset>
                <button type="button" disabled={busy || brokers.length === 0 || (search !== "" && chosen.length === 0)} onClick={make}>{busy ? "Planning…" : "Preview plan"}</button>
            </div>
            {problem && <Failure problem={problem} />}
            {plan && plan.moves.length === 0 && <p class="empty">The replicas are already balanced.</p>}
            {plan && plan.moves.length > 0 && (
                <>
                    <Table label="Planned moves" rows={plan.moves} columns={moves} rowKey={(move) => `${move.topic} ${move.partition}`} sort="-bytes" param="moves" />
                    <div class="tools">
                        <Field label="Throttle (MiB/s)"><input type="number" min={1} value={throttle} placeholder="no limit" onInput={(event) => setThrottle(event.currentTarget.value)} /></Field>
                        {has("POST", "/reassignments") && <button type="button" class="primary" onClick={() => setStarts(true)}>Move {bytes(plan.bytes)}</button>}
                    </div>
                </>
            )}
            {starts && plan && (
                <ActionDialog title="Move replicas" act="Move" onClose={() => setStarts(false)} done="Reassignment started"
                    work={async () => { await changePartitions("POST", "/reassignments", { moves: plan.moves, ...limit }); setPlan(null); started(); }}>
                    <p>This reassigns {plural(plan.moves.length, "partition")} and copies {bytes(plan.bytes)}{throttle !== "" && ` at up to ${throttle} MiB/s`}. The partitions stay available, and you can cancel the reassignment.</p>
                </ActionDialog>
            )}
        </Section>
    );
}

const moves: Column<Move>[] = [
    { id: "topic", head: "Topic", value: (move) => move.topic, cell: (move) => move.topic, title: (move) => move.topic },
    { id: "partition", head: "Part.", width: 4.5, number: true, value: (move) => move.partition, cell: (move) => move.partition },
    { id: "from", head: "Current", width: 8, cell: (move) => move.from.join(", ") },
    { id: "to", head: "Proposed", width: 8, cell: (move) => move.to.map((node, index) => <span key={node}>{index > 0 && ", "}{move.from.includes(node) ? node : <strong>{node}</strong>}</span>) },
    { id: "bytes", head: "To copy", width: 7, from: "medium", number: true, value: (move) => move.bytes, cell: (move) => bytes(move.bytes) },
];
