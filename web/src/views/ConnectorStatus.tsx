import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { connectPath, lagOf, mayChangeConnectors, type Metrics, partitionLag, type PartitionPosition, type Status, type TaskMetrics, total }
    from "../api/connect";
import { useApi } from "../api/hooks";
import type { History } from "../api/types";
import { route } from "../router";
import { Chart } from "../ui/Chart";
import { ago, count, none, rate, visible } from "../ui/format";
import { Facts, Failure, Section, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

const stepMs = 2000;
const maxSamples = 150;
const levels: Record<string, "ok" | "warning" | "critical"> =
    { RUNNING: "ok", FAILED: "critical", DEGRADED: "warning", UNASSIGNED: "warning", RESTARTING: "warning" };

type Task = Status["tasks"][number] & Partial<TaskMetrics>;

export const StateTag = ({ state }: { state: string }): JSX.Element => <Tag level={levels[state]}>{state.toLowerCase()}</Tag>;

export function ConnectorStatus({ name, status, restartTask }: {
    name: string; status: Status; restartTask: (id: number) => void;
}): JSX.Element {
    const { data: metrics, problem, reload } = useApi<Metrics>(connectPath("connectors", name, "metrics"), stepMs);
    const topics = useApi<Record<string, { topics: string[] }>>(connectPath("connectors", name, "topics"), 5000).data?.[name]?.topics ?? [];
    const sum = (value: (task: TaskMetrics) => number) => metrics && total(metrics.tasks, value);
    const tasks: Task[] = status.tasks.map((task) => ({ ...metrics?.tasks.find(({ id }) => id === task.id), ...task }));
    const [throughput, errors, lag] = [sum((task) => task.records_per_second), sum((task) => task.errors_total), lagOf(status, metrics)];
    const history = useSamples(problem ? { throughput: null, lag: null } : { throughput, lag });
    const isSink = status.type === "sink";
    const restart: Column<Task> = { id: "restart", head: "Action", width: 6, cell: ({ id }) =>
        <button type="button" class="small" aria-label={`Restart task ${id}`} onClick={() => restartTask(id)}>Restart</button> };
    const line = (metric: string) => [{ subject: "connector", metric, name: metric }];
    return (
        <>
            {problem && <Failure problem={problem} retry={reload} />}
            {status.connector.state === "FAILED" && <Trace of="The connector" trace={status.connector.trace} />}
            {tasks.filter(({ state }) => state === "FAILED").map((task) =>
                <Trace key={task.id} of={`Task ${task.id}`} trace={task.trace} restartMs={task.next_restart_ms} />)}
            {tasks.filter(({ state, trace }) => state !== "FAILED" && trace).map(({ id, trace = "" }) => (
                <div key={id} class="failure">
                    <p><strong>Task {id} continues, but part of its work has stopped.</strong></p>
                    {trace.split("\n").map((text) => <p key={text}>{visible(text)}</p>)}
                </div>
            ))}
            <Facts facts={[
                { name: "Records/s", value: rate(throughput) },
                { name: "Records", value: count(sum((task) => task.records_total)) },
                ...(isSink ? [{ name: "Lag", value: count(lag) }] : []),
                { name: "Errors", value: count(errors), level: errors ? "warning" : undefined, link: route("connectors", name, "errors") },
                { name: "Skipped", value: count(sum((task) => task.skipped_total)) },
                ...(isSink ? [{ name: "Dead letters", value: count(sum((task) => task.dead_letters_total)) }] : []),
            ]} />
            <div class={isSink ? "columns" : ""}>
                <Chart title="Throughput" history={history} lines={line("throughput")} unit="records/s" />
                {isSink && <Chart title="Lag" history={history} lines={line("lag")} unit="records" />}
            </div>
            <Section title="Tasks" aside={metrics?.principal && `Principal: ${visible(metrics.principal)}`}>
                <Table label="Tasks" rows={tasks} columns={mayChangeConnectors() ? [...taskColumns, restart] : taskColumns}
                    rowKey={({ id }) => String(id)} empty={<p>The connector has no tasks.</p>} />
            </Section>
            {isSink && metrics?.partitions?.length ? (
                <Section title="Partitions">
                    <Table label="Partitions" rows={metrics.partitions} columns={partitionColumns} sort="topic" param="partitions"
                        rowKey={(row) => `${row.topic}/${row.partition}`} />
                </Section>
            ) : topics.length > 0 && (
                <Section title="Topics">
                    <div class="ticks">{topics.map((topic) => <a key={topic} href={route("topics", topic)}>{topic}</a>)}</div>
                </Section>
            )}
        </>
    );
}

function Trace({ of, trace = "", restartMs }: { of: string; trace?: string; restartMs?: number }): JSX.Element {
    const [message = "", ...rest] = trace.trim().split(/\r?\n/);
    return (
        <div class="failure">
            <p><strong>{of} failed.</strong>{restartMs !== undefined && ` It restarts ${ago(Math.max(restartMs, Date.now()))}.`}</p>
            <p>{visible(message.replace(/^[\w.]+Exception: /, ""))}</p>
            {rest.length > 0 && <details><summary>Stack trace</summary><p class="text">{visible(trace.replaceAll("\r", ""))}</p></details>}
        </div>
    );
}

/** Samples values while the page is open, because nodes store no history for connectors. */
function useSamples(values: Record<string, number | null>): History[] | null {
    const latest = useRef(values);
    latest.current = values;
    const [history, setHistory] = useState<History[] | null>(null);
    useEffect(() => {
        const sample = (before: History | undefined): History[] => {
            const fromMs = Date.now() - (maxSamples - 1) * stepMs;
            const passed = before ? Math.round((fromMs - before.fromMs) / stepMs) : 0;
            const metrics = Object.entries(latest.current).map(([name, value]) =>
                [name, [...Array.from({ length: maxSamples - 1 }, (_, step) => before?.metrics[name]?.[step + passed] ?? null), value]]);
            return [{ subject: "connector", fromMs, stepMs, metrics: Object.fromEntries(metrics) as History["metrics"] }];
        };
        const timer = setInterval(() => document.hidden || setHistory((before) => sample(before?.[0])), stepMs);
        return () => clearInterval(timer);
    }, []);
    return history;
}

const taskColumns: Column<Task>[] = [
    { id: "id", head: "Task", width: 4, cell: (task) => task.id },
    { id: "state", head: "State", width: 8, cell: (task) => <StateTag state={task.state} /> },
    { id: "worker", head: "Worker", cell: (task) => task.worker_id ?? none },
    { id: "rate", head: "Records/s", width: 7, from: "medium", number: true, cell: (task) => rate(task.records_per_second) },
    { id: "records", head: "Records", width: 9, from: "wide", number: true, cell: (task) => count(task.records_total) },
    { id: "errors", head: "Errors", width: 6, from: "wide", number: true, cell: (task) => count(task.errors_total) },
    { id: "restarts", head: "Restarts", width: 6, from: "medium", number: true, cell: (task) => count(task.restarts) },
];

const partitionColumns: Column<PartitionPosition>[] = [
    { id: "topic", head: "Topic", value: (row) => row.topic, cell: (row) => <a href={route("topics", row.topic)}>{row.topic}</a> },
    { id: "partition", head: "Partition", width: 6, number: true, value: (row) => row.partition, cell: (row) => row.partition },
    { id: "offset", head: "Committed", width: 9, from: "medium", number: true, cell: (row) => count(row.offset) },
    { id: "end", head: "End offset", width: 9, from: "medium", number: true, cell: (row) => count(row.end_offset) },
    { id: "lag", head: "Uncommitted", width: 9, number: true, value: partitionLag, cell: (row) => count(partitionLag(row)) },
];
